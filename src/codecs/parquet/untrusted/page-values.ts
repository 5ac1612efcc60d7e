/**
 * Checks the counts and lengths inside a data page. hyparquet expands a run to its declared length,
 * so a single damaged byte could otherwise make it fill an array with two billion values.
 *
 *   repetition levels │ definition levels │ values
 *
 * Only what controls an allocation or a loop is checked. hyparquet detects reads beyond the page.
 */
import type { DataReader, Encoding } from 'hyparquet';
import { deltaBinaryUnpack } from 'hyparquet/src/delta.js';
import { readRleBitPackedHybrid } from 'hyparquet/src/encoding.js';
import { readVarInt } from 'hyparquet/src/thrift.js';
import { PARQUET_PAGE_BYTES_MAX } from '../../../base/limits/formats.ts';

/** Writers pad the last run of a page, DuckDB to 256 values. */
const PADDING_VALUES_MAX = 4096;
const DELTA_BLOCK_VALUES_MAX = 2 ** 24;

export function readerOf(bytes: Uint8Array, offset = 0): DataReader {
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset };
}

export function bitWidth(value: number): number {
  return 32 - Math.clz32(value);
}

/** Checks the runs of the RLE/bit-packed hybrid that hold up to `count` values. */
export function checkRuns({ view, offset }: DataReader, bits: number, count: number): void {
  if (bits > 32) throw new Error(`a page has values of ${bits} bits`);
  const reader = { view, offset };
  for (let seen = 0; seen < count && reader.offset < view.byteLength;) {
    const header = readVarInt(reader);
    const isPacked = (header & 1) === 1;
    const length = header >>> 1;
    seen += isPacked ? length * 8 : length;
    if (seen > count + PADDING_VALUES_MAX) throw new Error('a run is longer than its page');
    // hyparquet reads at least one byte of a bit-packed run.
    reader.offset += isPacked ? Math.max(1, length * bits) : (bits + 7) >> 3;
  }
}

/** Checks the levels of a version 1 page, and returns the offset after them. */
export function checkLevels({ view, offset }: DataReader, levelMax: number, count: number): number {
  if (levelMax === 0) return offset;
  checkRuns({ view, offset: offset + 4 }, bitWidth(levelMax), count);
  return offset + 4 + view.getUint32(offset, true);
}

/** Counts the values that are not NULL, from the checked definition levels of a version 1 page. */
export function countDefined(
  { view, offset }: DataReader,
  levelMax: number,
  count: number,
): number {
  const levels = levelsOf({ view, offset: offset + 4 }, levelMax, count);
  return levels === undefined ? count : countLevels(levels, levelMax);
}

/** Counts the levels that equal `level`. The methods of typed arrays would take ten times as long. */
export function countLevels(levels: Uint8Array, level: number): number {
  let count = 0;
  for (let at = 0; at < levels.length; at++) count += ((levels[at]! ^ level) - 1) >>> 31;
  return count;
}

/** Decodes checked levels. Returns undefined if they are one run of the highest level. */
export function levelsOf(
  { view, offset }: DataReader,
  levelMax: number,
  count: number,
): Uint8Array | undefined {
  if (levelMax === 0 || count === 0) return undefined;
  const run = { view, offset };
  if (readVarInt(run) === 2 * count && view.getUint8(run.offset) === levelMax) return undefined;
  const levels = new Uint8Array(count);
  readRleBitPackedHybrid({ view, offset }, bitWidth(levelMax), levels, view.byteLength - offset);
  for (let at = 0; at < count; at++)
    if (levels[at]! > levelMax) throw new RangeError('a level is too high');
  return levels;
}

interface Values {
  readonly encoding: Encoding;
  /** Whether runs are preceded by their length in bytes instead of their bit width. */
  readonly isBoolean: boolean;
  /** The number of values including NULLs. */
  readonly count: number;
  /** Returns the number of values without NULLs. */
  readonly defined: () => number;
}

export function checkValues(reader: DataReader, values: Values): void {
  const { view, offset } = reader;
  const { encoding, count } = values;
  if (offset >= view.byteLength) return;
  if (encoding === 'RLE' || encoding.endsWith('_DICTIONARY')) {
    if (values.isBoolean) checkRuns({ view, offset: offset + 4 }, 1, count);
    else checkRuns({ view, offset: offset + 1 }, view.getUint8(offset), count);
  } else if (encoding === 'DELTA_BYTE_ARRAY') checkPrefixes(reader, values.defined());
  else if (encoding.startsWith('DELTA_')) checkDeltaHeader(reader);
}

function checkDeltaHeader({ view, offset }: DataReader): void {
  const reader = { view, offset };
  const blockValues = readVarInt(reader);
  const miniblocks = readVarInt(reader);
  const isValid = miniblocks > 0 && blockValues > 0 && blockValues <= DELTA_BLOCK_VALUES_MAX;
  if (!isValid || blockValues % miniblocks !== 0) throw new Error('a page has invalid deltas');
}

/** Each string of this encoding is a prefix of the previous string, followed by a suffix. */
function checkPrefixes(reader: DataReader, count: number): void {
  const [prefixes, suffixes] = [new Int32Array(count), new Int32Array(count)];
  for (const lengths of [prefixes, suffixes]) {
    checkDeltaHeader(reader);
    deltaBinaryUnpack(reader, count, lengths);
  }
  for (let at = 0, length = 0, total = 0; at < count; at++) {
    const prefix = prefixes[at]!;
    if (prefix < 0 || prefix > length) throw new Error('a page has invalid deltas');
    length = prefix + suffixes[at]!;
    total += length;
    if (total > PARQUET_PAGE_BYTES_MAX) throw pageTooLarge();
  }
}

export function pageTooLarge(): Error {
  return new Error(`a page is larger than ${PARQUET_PAGE_BYTES_MAX / 1024 / 1024} MB`);
}
