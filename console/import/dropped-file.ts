/**
 * The queue of files that the user has dropped on the console or picked. Files added together are
 * imported into one table. Each later group gets its own dialog.
 */
import { computed, signal } from '@preact/signals';

const all = signal<readonly (readonly File[])[]>([]);
/** The index in `all` of the group whose dialog is open or opens next. */
export const fileIndex = signal(0);
export const droppedFiles = computed(() => all.value[fileIndex.value]);
export const hasNextFiles = computed(() => fileIndex.value + 1 < all.value.length);

addEventListener('dragover', (event) => event.preventDefault());
addEventListener('drop', (event) => {
  event.preventDefault();
  void takeFiles(event.dataTransfer?.files);
});

/** Queues files for import. Each table in an archive or workbook counts as a separate file. */
export async function takeFiles(more: Iterable<File> = []): Promise<void> {
  // Copy the list, because the browser clears it after the event.
  const dropped = [...more];
  if (dropped.length === 0) return;
  const { tablesIn } = await import('./read-file.ts');
  const files = (await Promise.all(dropped.map((file) => tablesIn(file)))).flat();
  if (files.length > 0) all.value = [...all.value, files];
}

/** Closes the dialog and opens the one for the next group of files. */
export function showNextFiles(): void {
  fileIndex.value += 1;
}
