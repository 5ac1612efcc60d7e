/** Access to an import's files, which are on disk or were dropped onto the console page. */
import type { FieldTypes, StoredFile } from './rows.ts';

export interface FileStore {
  /** Throws FileError if the file does not exist or is not readable. */
  open(path: string): Promise<OpenFile>;
  /** Decompresses gzip, including concatenated gzip streams. */
  gunzip(packed: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
}

export interface OpenFile extends StoredFile {
  readonly modifiedMs: number;
  /** Present if the file is a sheet that has been converted to CSV. */
  readonly fieldTypes?: FieldTypes | undefined;
}

/** A file cannot be read or parsed. The message is a sentence that starts with the file's name. */
export class FileError extends Error {
  override readonly name: string = 'FileError';
}

const CHUNK_BYTES = 256 * 1024;

/**
 * Yields the raw bytes of a file. `onBytes` receives the size of each chunk read. `bytes` is the size
 * that the file had when it was opened, so that every pass over a growing log reads the same rows.
 */
export async function* storedBytes(
  store: FileStore,
  { path, bytes }: { readonly path: string; readonly bytes?: number },
  onBytes?: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  const file = await store.open(path);
  const size = bytes ?? file.size;
  if (size > file.size) throw new FileError(`${path} has become shorter.`);
  for (let from = 0; from < size; from += CHUNK_BYTES) {
    const until = Math.min(from + CHUNK_BYTES, size);
    const chunk = new Uint8Array(await file.slice(from, until).arrayBuffer());
    onBytes?.(chunk.length);
    yield chunk;
  }
}
