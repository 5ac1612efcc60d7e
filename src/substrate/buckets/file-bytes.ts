/** Reads an open file in chunks. */
import type { DiskFile } from '../../host/files/disk.ts';
import type { ByteRange } from './buckets.ts';

const CHUNK_BYTES = 256 * 1024;

/** Yields newly allocated buffers. Stops early at the end of the file. */
export async function* bytesOf(
  file: DiskFile,
  { from, until }: ByteRange,
): AsyncGenerator<Uint8Array> {
  for (let at = from; at < until;) {
    const chunk = new Uint8Array(Math.min(CHUNK_BYTES, until - at));
    const read = await file.read(chunk, at);
    if (read === 0) return;
    yield read === chunk.length ? chunk : chunk.subarray(0, read);
    at += read;
  }
}
