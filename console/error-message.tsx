/** Shows an error message and announces it to screen readers. Renders nothing if it is empty. */
export function ErrorMessage({ text }: { text: string }) {
  if (text === '') return null;
  return (
    <p class="error" role="alert">
      {text}
    </p>
  );
}
