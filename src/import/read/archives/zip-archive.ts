/** Lists and streams the entries of a ZIP archive. */
import { type FileEntry, Reader, ZipReader } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { readRange } from '../../../base/bytes/bytes.ts';
import { ARCHIVE_ENTRIES_MAX } from '../../../base/limits/formats.ts';
import type { InnerFile, StoredFile } from '../rows.ts';
import { checkUnpackedSize } from './unpacked-size.ts';

export interface ArchiveEntry extends InnerFile {
  /** The unpacked size. An entry that turns out to be larger is corrupt. */
  readonly size: number;
}

/** Throws if the archive is corrupt or exceeds a limit. */
export async function entriesOf(file: StoredFile): Promise<readonly ArchiveEntry[]> {
  const entries: ArchiveEntry[] = [];
  let bytes = 0;
  let declaredCount = 0;
  const listing = new ZipReader(new ArchiveReader(file)).getEntriesGenerator({
    onprogress(_, total) {
      declaredCount = total;
    },
  });
  for await (const entry of listing) {
    if (Math.max(declaredCount, entries.length + 1) > ARCHIVE_ENTRIES_MAX) {
      throw new Error(`it has more than ${ARCHIVE_ENTRIES_MAX} entries; unpack it`);
    }
    const { filename: name, uncompressedSize: size } = entry;
    // Entries can share their compressed bytes, so the limit applies to their sum.
    bytes += size;
    checkUnpackedSize(bytes, file.size);
    entries.push({ name, size, chunks: () => unzipped(entry as FileEntry) });
  }
  return entries;
}

class ArchiveReader extends Reader<StoredFile> {
  readonly #file: StoredFile;

  constructor(file: StoredFile) {
    super(file);
    this.#file = file;
    this.size = file.size;
  }

  override readUint8Array(from: number, length: number): Promise<Uint8Array> {
    return readRange(this.#file, Math.min(from, this.size), from + length);
  }
}

/** Streams a decompressed entry, with backpressure from the consumer. */
async function* unzipped(entry: FileEntry): AsyncGenerator<Uint8Array> {
  let stream: TransformStreamDefaultController<Uint8Array> | undefined;
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start(controller) {
      stream = controller;
    },
  });
  const done = entry.getData(writable, {
    checkSignature: true,
    useWebWorkers: false,
    useCompressionStream: true,
  });
  // zip.js leaves the stream open if it fails before the first byte, as with an encrypted entry.
  done.catch((error) => stream?.error(error));
  const reader = readable.getReader();
  try {
    for (let bytes = 0; ;) {
      const { done: hasEnded, value } = await reader.read();
      if (hasEnded) break;
      bytes += value.length;
      if (bytes > entry.uncompressedSize) {
        throw new Error(`${entry.filename} is larger than the archive declares`);
      }
      yield value;
    }
    await done;
  } finally {
    void reader.cancel().catch(() => {});
  }
}
