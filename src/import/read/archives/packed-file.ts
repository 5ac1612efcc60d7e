/**
 * Container files: ZIP archives, Excel workbooks and Zstandard files. Their readers are loaded on
 * demand, because the console rarely needs them.
 */
import type { IgnoredInput, InnerFile, StoredFile } from '../rows.ts';

const BEGINS = [
  [0x50, 0x4b, 0x03, 0x04],
  [0x28, 0xb5, 0x2f, 0xfd],
] as const;

/** Whether these are the first bytes of a file that unpackFile() reads. */
export function isPacked(head: Uint8Array): boolean {
  return BEGINS.some((begin) => begin.every((byte, at) => head[at] === byte));
}

/**
 * Lists the tables of a container, and appends its other files to `ignored`. Throws a user-facing
 * Error if it is corrupt or encrypted.
 */
export async function unpackFile(
  file: StoredFile,
  ignored: IgnoredInput[] = [],
): Promise<readonly InnerFile[]> {
  const { tablesOf } = await import('./unpack.ts');
  return await tablesOf(file, ignored);
}
