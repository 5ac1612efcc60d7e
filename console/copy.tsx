/** Copies text to the clipboard and shows a brief confirmation. */
import { useSignal } from '@preact/signals';

const CONFIRMATION_MS = 2000;

/**
 * Copies a string by selecting it in a hidden field, because navigator.clipboard is unavailable on
 * pages served over plain HTTP from another machine.
 */
export function copyText(text: string): void {
  const focused = document.activeElement as HTMLElement | null;
  const field = document.createElement('textarea');
  field.className = 'hidden';
  field.value = text;
  document.body.append(field);
  field.select();
  document.execCommand('copy');
  field.remove();
  focused?.focus({ preventScroll: true });
}

export interface CopyButtonProps {
  readonly label: string;
  readonly title: string;
  readonly text: () => string;
}

export function CopyButton({ label, title, text }: CopyButtonProps) {
  const isCopied = useSignal(false);
  const copy = () => {
    copyText(text());
    isCopied.value = true;
    setTimeout(() => {
      isCopied.value = false;
    }, CONFIRMATION_MS);
  };
  return (
    <button type="button" class="quiet" title={title} onClick={copy}>
      {isCopied.value ? 'Copied' : label}
    </button>
  );
}
