/**
 * Adds the series index (index-format.ts) to a newly written object. It reads one column at a time,
 * and needs four bytes for each series and key column.
 */
import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { assertDefined } from '../../base/assert.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import { readPageHeader, readTail } from '../../codecs/parquet/api.ts';
import { viewOf } from '../../engine/api.ts';
import type { Disk } from '../../host/files/disk.ts';
import type { CheckedRange, TileObject } from '../../tiles/api.ts';
import { type ColumnContent, type KeyColumn, objectColumn } from '../format/object-layout.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import { readKeyAt } from '../read/object-series.ts';
import {
  type DataPage,
  deltasOf,
  INDEX_VERSION,
  type IndexDirectory,
  type IndexedKey,
  type IndexedPage,
  type PageList,
  packBlock,
  SERIES_PER_BLOCK,
  type TermBlockEntry,
} from './index-format.ts';
import { encodeLists } from './integer-lists.ts';

/** A term block ends when its characters and postings reach this number. */
const TERM_BLOCK_SIZE = 12_000;
/** Queries trust that equal digests mean equal series, so clients must not find a collision. */
const DIGEST_BYTES = 18;

export interface IndexedObject {
  readonly path: string;
  readonly keys: readonly KeyColumn[];
  /** The measure columns. */
  readonly measures: readonly ColumnContent[];
  /** The position of each series' first row, followed by the number of rows. */
  readonly starts: Int32Array;
}

type AddBlock = (block: Parameters<typeof packBlock>[0]) => CheckedRange;

/** Resolves with what the tile index records of the series index. It must precede addTail(). */
export async function addSeriesIndex(
  disk: Disk,
  file: ObjectReader,
  object: IndexedObject,
): Promise<Required<Pick<TileObject, 'index' | 'seriesDigest'>>> {
  const digest = createHash('sha256');
  let directory: CheckedRange | undefined;
  await insertBeforeFooter(disk, object.path, async (offset) => {
    const blocks: Uint8Array[] = [];
    let end = offset;
    const add: AddBlock = (block) => {
      const bytes = packBlock(block);
      blocks.push(bytes);
      end += bytes.length;
      return [end - bytes.length, bytes.length, crc32(bytes)];
    };
    directory = add(await directoryOf(file, object, { add, digest }));
    return Buffer.concat(blocks);
  });
  return {
    index: assertDefined(directory, 'the directory of an index'),
    seriesDigest: digest.digest().toString('base64url', 0, DIGEST_BYTES),
  };
}

async function directoryOf(
  file: ObjectReader,
  { keys, measures, starts }: IndexedObject,
  { add, digest }: { readonly add: AddBlock; readonly digest: Hash },
): Promise<IndexDirectory> {
  const series = starts.length - 1;
  const indexed: IndexedKey[] = [];
  const codes: Int32Array[] = [];
  for (const key of keys) {
    const column = await sortedTerms(file, key, starts.subarray(0, series));
    const { fieldId } = objectColumn(key);
    indexed.push({ fieldId, hasNulls: column.codes.includes(-1), blocks: termBlocks(column, add) });
    codes.push(column.codes);
    digest.update(JSON.stringify([fieldId, series, column.terms])).update(column.codes);
  }
  const seriesBlocks: CheckedRange[] = [];
  for (let from = 0; from < series; from += SERIES_PER_BLOCK) {
    const until = Math.min(series, from + SERIES_PER_BLOCK);
    const lists = [
      starts.subarray(from, until + 1),
      ...codes.map((all) => all.subarray(from, until)),
    ];
    seriesBlocks.push(add(encodeLists(lists.map(deltasOf))));
  }
  const rowVersion = await onlyVersion(file);
  const pageLists: [number, CheckedRange][] = [];
  for (const column of [{ kind: 'time' }, { kind: 'version' }, ...measures] as const) {
    if (column.kind === 'version' && rowVersion !== undefined) continue;
    pageLists.push([objectColumn(column).fieldId, add(await pageListOf(file, column))]);
  }
  const directory = { v: INDEX_VERSION, series, keys: indexed, seriesBlocks, pageLists };
  return rowVersion === undefined ? directory : { ...directory, rowVersion: String(rowVersion) };
}

interface TermColumn {
  readonly terms: readonly string[];
  /** For each series, the position of its value among the terms, or -1. */
  readonly codes: Int32Array;
}

async function sortedTerms(
  file: ObjectReader,
  key: KeyColumn,
  positions: Int32Array,
): Promise<TermColumn> {
  const numbers = new Map<string, number>();
  const codes = new Int32Array(positions.length).fill(-1);
  await readKeyAt(file, { key, positions }, (series, text) => {
    const number = numbers.get(text) ?? numbers.size;
    if (number === numbers.size) numbers.set(text, number);
    codes[series] = number;
  });
  const terms = [...numbers.keys()].sort();
  const ranks = new Int32Array(terms.length);
  for (const [rank, term] of terms.entries()) ranks[numbers.get(term)!] = rank;
  return { terms, codes: codes.map((number) => (number < 0 ? -1 : ranks[number]!)) };
}

function termBlocks({ terms, codes }: TermColumn, add: AddBlock): readonly TermBlockEntry[] {
  // This is a counting sort of the series by their terms.
  const starts = new Int32Array(terms.length + 1);
  for (const code of codes) if (code >= 0) starts[code + 1]!++;
  for (let code = 0; code < terms.length; code++) starts[code + 1]! += starts[code]!;
  const postings = new Int32Array(starts[terms.length]!);
  const next = starts.slice();
  for (let series = 0; series < codes.length; series++) {
    if (codes[series]! >= 0) postings[next[codes[series]!]!++] = series;
  }
  const entries: TermBlockEntry[] = [];
  for (let from = 0, until = 0; from < terms.length; from = until) {
    for (let size = 0; until < terms.length && size < TERM_BLOCK_SIZE; until++) {
      size += terms[until]!.length + starts[until + 1]! - starts[until]!;
    }
    const own = terms.slice(from, until);
    const lists = [
      Int32Array.from(own, ({ length }) => length),
      deltasOf(starts.subarray(from, until + 1)).subarray(1),
      deltasOf(postings.subarray(starts[from], starts[until])),
    ];
    const block = add(encodeLists(lists, own.join('')));
    entries.push([terms[from]!, from, block]);
  }
  return entries;
}

async function onlyVersion(file: ObjectReader): Promise<bigint | undefined> {
  let first: bigint | undefined;
  for (const group of file.groups) {
    const { bigints, cells32 } = viewOf(await file.read(group, { kind: 'version' }), 'bigint');
    first ??= bigints[0];
    if (bigints[0] !== first) return undefined;
    for (let at = 2; at < cells32.length; at++) {
      if (cells32[at] !== cells32[at - 2]) return undefined;
    }
  }
  return first;
}

async function pageListOf(file: ObjectReader, column: ColumnContent): Promise<PageList> {
  const dictionaries: (IndexedPage | null)[] = file.groups.map(() => null);
  const pages: DataPage[] = [];
  const times: [number, number][] = [];
  let format: Pick<PageList, 'type' | 'codec'> | undefined;
  for (const [at, group] of file.groups.entries()) {
    const { type, codec, offset, bytes } = file.pagesOf(group, column);
    format = { type, codec };
    const values = column.kind === 'time' ? viewOf(await file.read(group, column), 'bigint') : null;
    for (let from = 0, row = 0; row < group.until - group.from;) {
      const header = readPageHeader(bytes, from);
      const until = header.end + header.compressedLength;
      const range = [offset + from, until - from, crc32(bytes.subarray(from, until))] as const;
      from = until;
      if (header.kind === 'dictionary') {
        dictionaries[at] = [range, header.length];
        continue;
      }
      if (values) times.push(timesOf(values.bigints.subarray(row, row + header.values)));
      row += header.values;
      pages.push([range, header.length, at, group.from + row]);
    }
  }
  const list = { ...assertDefined(format, 'a row group'), dictionaries, pages };
  return column.kind === 'time' ? { ...list, times } : list;
}

function timesOf(times: BigInt64Array): [firstMs: number, lastMs: number] {
  let [first, last] = [times[0]!, times[0]!];
  for (let row = 1; row < times.length; row++) {
    if (times[row]! < first) first = times[row]!;
    if (times[row]! > last) last = times[row]!;
  }
  return [floorMs(first), floorMs(last)];
}

/**
 * Puts bytes directly before the footer, where other readers of Parquet do not look. `bytesAt`
 * receives the offset that they will have.
 */
async function insertBeforeFooter(
  disk: Disk,
  path: string,
  bytesAt: (offset: number) => Uint8Array | Promise<Uint8Array>,
): Promise<void> {
  const file = await disk.open(path, 'update');
  try {
    const { footerAt, bytes } = await readTail(file);
    const footer = await bytes(footerAt, (await file.size()) - footerAt);
    await file.write([await bytesAt(footerAt), footer], footerAt);
  } finally {
    await file.close();
  }
}
