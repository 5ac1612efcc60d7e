/** Tracks the open popup; there is at most one. Esc or a click outside closes it. */
import { signal } from '@preact/signals';

export type PopupName = 'range' | 'history' | 'saved' | 'pin' | 'downloads';

export const popup = signal<PopupName | undefined>(undefined);

export function togglePopup(name: PopupName): void {
  popup.value = popup.value === name ? undefined : name;
}

export function closePopup(): void {
  popup.value = undefined;
}

addEventListener('keydown', (event) => {
  if (event.key !== 'Escape' || popup.value === undefined) return;
  event.preventDefault();
  closePopup();
});
addEventListener('pointerdown', ({ target }) => {
  if (!(target as Element).closest('.popup, [aria-expanded]')) closePopup();
});
