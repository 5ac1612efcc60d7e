/** Helpers for byte arrays that also work in a browser. */

/** A browser `File`, or an equivalent for a file on disk. */
export interface StoredFile {
  readonly name: string;
  readonly size: number;
  slice(from: number, until?: number): { arrayBuffer(): Promise<ArrayBuffer> };
}

export async function readRange(
  file: StoredFile,
  from: number,
  until: number,
): Promise<Uint8Array> {
  return new Uint8Array(await file.slice(from, until).arrayBuffer());
}

export function joined(chunks: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const chunk of chunks) {
    all.set(chunk, at);
    at += chunk.length;
  }
  return all;
}

/** Typed arrays are little-endian on all supported platforms. */
export function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
