/** Shows an error message and announces it to screen readers. Renders nothing if it is empty. */
export function Fault({ text }: { text: string }) {
  if (text === '') return null;
  return (
    <p class="fault" role="alert">
      {text}
    </p>
  );
}
