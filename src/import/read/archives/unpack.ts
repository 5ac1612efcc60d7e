/** Unpacks container files (packed-file.ts). All tables are streamed. */
import { joined, readRange } from '../../../base/bytes/bytes.ts';
import { ZstandardDecoder } from '../../../codecs/compression/api.ts';
import { whyIgnored } from '../../detect/file-names.ts';
import type { IgnoredInput, InnerFile, StoredFile } from '../rows.ts';
import { withinUnpackedSize } from './unpacked-size.ts';
import { isWorkbook, sheetsOf } from './workbook.ts';
import { entriesOf } from './zip-archive.ts';

const CHUNK_BYTES = 256 * 1024;
const ZIP_BEGIN = 0x50;

export async function tablesOf(
  file: StoredFile,
  ignored: IgnoredInput[],
): Promise<readonly InnerFile[]> {
  try {
    const tables = await innerFiles(file, ignored);
    return tables.map((table) => ({ ...table, chunks: () => checkedChunks(file, table) }));
  } catch (error) {
    throw unreadable(file, error);
  }
}

async function innerFiles(
  file: StoredFile,
  ignored: IgnoredInput[],
): Promise<readonly InnerFile[]> {
  const [first] = await readRange(file, 0, 1);
  if (first !== ZIP_BEGIN) {
    return [{ name: file.name.replace(/\.zst$/i, ''), chunks: () => withoutZstandard(file) }];
  }
  const entries = await entriesOf(file);
  if (isWorkbook(entries)) return await sheetsOf(entries);
  return entries.filter(({ name, size }) => {
    if (name.endsWith('/')) return false;
    const reason = whyIgnored(name, size);
    if (reason !== undefined) ignored.push({ location: `${file.name}/${name}`, reason });
    return reason === undefined;
  });
}

async function* checkedChunks(file: StoredFile, table: InnerFile): AsyncGenerator<Uint8Array> {
  try {
    yield* withinUnpackedSize(table.chunks(), file.size);
  } catch (error) {
    throw unreadable(file, error);
  }
}

/** Joins the blocks into larger chunks, because a block can be as short as one byte. */
async function* withoutZstandard(file: StoredFile): AsyncGenerator<Uint8Array> {
  const decoder = new ZstandardDecoder();
  const blocks: Uint8Array[] = [];
  let bytes = 0;
  for (let from = 0; from < file.size; from += CHUNK_BYTES) {
    const chunk = await readRange(file, from, Math.min(from + CHUNK_BYTES, file.size));
    for (const block of decoder.add(chunk)) {
      blocks.push(block);
      bytes += block.length;
      if (bytes < CHUNK_BYTES) continue;
      yield joined(blocks.splice(0));
      bytes = 0;
    }
  }
  decoder.end();
  yield joined(blocks);
}

function unreadable({ name }: StoredFile, cause: unknown): Error {
  // Node's DecompressionStream reports corrupt data with an empty message.
  const reason = (cause as Error).message || 'the compressed data is damaged';
  return new Error(`${name} cannot be read: ${reason}`, { cause });
}
