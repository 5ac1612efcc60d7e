/**
 * Encodes a column chunk of strings that come in runs, as the keys of an object do. It has a
 * dictionary page and one data page, and the work depends only on the number of runs.
 */
import type { ColumnMetaData } from 'hyparquet';
import { ByteWriter } from 'hyparquet-writer';
import { BloomFilter } from './bloom-filter.ts';
import { joinPages, type Page } from './join-pages.ts';
import type { Compress } from './zstd.ts';

export interface TextRuns {
  readonly lengths: readonly number[];
  /** The code of each run's string, or -1 for NULL. Equal strings may have different codes. */
  readonly codes: readonly number[];
  readonly text: (code: number) => string;
}

const LEVEL = 6;
/** A footer has the bounds of every chunk, so long ones are left out. */
const BOUND_BYTES_MAX = 256;

/** The offsets of the metadata count from the start of `bytes`, and its path is empty. */
export function encodeRuns(runs: TextRuns, compress: Compress) {
  const { entries, indexes } = dictionaryOf(runs);
  const plain = new ByteWriter();
  const filter = new BloomFilter(entries.length);
  for (const entry of entries) {
    plain.appendUint32(entry.length);
    plain.appendBytes(entry);
    filter.add(plain.view, plain.offset - entry.length, plain.offset);
  }
  const data = new ByteWriter();
  const { rows, nulls } = writeLevels(data, runs);
  const width = 32 - Math.clz32(Math.max(1, entries.length - 1));
  if (nulls < rows) data.appendUint8(width);
  for (const [run, index] of indexes.entries())
    if (index >= 0) writeRun(data, runs.lengths[run]!, index, width);
  const pageOf = (out: ByteWriter, values: number): Page => ({
    values,
    rawBytes: out.offset,
    compressed: compress(out.getBytes(), LEVEL),
  });
  const { bytes, ...stored } = joinPages(
    nulls === rows
      ? { encoding: 'PLAIN' }
      : { encoding: 'RLE_DICTIONARY', dictionary: pageOf(plain, entries.length) },
    [pageOf(data, rows)],
  );
  const counts = { null_count: BigInt(nulls), distinct_count: BigInt(entries.length) };
  const metadata: ColumnMetaData = {
    ...stored,
    type: 'BYTE_ARRAY',
    path_in_schema: [],
    num_values: BigInt(rows),
    statistics: { ...counts, ...boundsOf(entries) },
  };
  return { bytes, metadata, filter: nulls === rows ? undefined : filter.encode() };
}

function dictionaryOf({ codes, text }: TextRuns) {
  const byText = new Map<string, number>();
  const byCode = new Map([[-1, -1]]);
  const indexes = codes.map((code) => {
    let index = byCode.get(code);
    if (index === undefined) {
      const value = text(code);
      index = byText.get(value) ?? byText.size;
      byText.set(value, index);
      byCode.set(code, index);
    }
    return index;
  });
  return { entries: Array.from(byText.keys(), (value) => Buffer.from(value)), indexes };
}

function writeLevels(out: ByteWriter, { codes, lengths }: TextRuns) {
  let [rows, nulls] = [0, 0];
  out.appendUint32(0);
  for (let run = 0; run < codes.length;) {
    const isNull = codes[run]! < 0;
    const first = rows;
    while (run < codes.length && codes[run]! < 0 === isNull) rows += lengths[run++]!;
    writeRun(out, rows - first, isNull ? 0 : 1, 1);
    if (isNull) nulls += rows - first;
  }
  out.view.setUint32(0, out.offset - 4, true);
  return { rows, nulls };
}

function writeRun(out: ByteWriter, length: number, value: number, width: number): void {
  out.appendVarInt(2 * length);
  for (let shift = 0; shift < width; shift += 8) out.appendUint8((value >> shift) & 0xff);
}

function boundsOf(entries: readonly Buffer[]): ColumnMetaData['statistics'] {
  if (entries.length === 0) return undefined;
  const min = entries.reduce((a, b) => (Buffer.compare(a, b) <= 0 ? a : b));
  const max = entries.reduce((a, b) => (Buffer.compare(a, b) >= 0 ? a : b));
  if (Math.max(min.length, max.length) > BOUND_BYTES_MAX) return undefined;
  return { min_value: min, max_value: max, is_min_value_exact: true, is_max_value_exact: true };
}
