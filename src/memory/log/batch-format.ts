/**
 * The binary format of a WAL entry, which holds the accepted rows of one request for the active
 * generation of one tile.
 *
 * It is little-endian, with every section aligned to 8 bytes, in this order:
 *
 *   offset  bytes
 *        0      4  magic "TSRB"
 *        4      4  version, 1
 *        8      8  generation id               two u32, low half first
 *       16      8  table id                    two u32, low half first
 *       24      4  rows
 *       28      4  cells
 *       32      4  shapes
 *       36      4  columns, over all shapes
 *       40      4  series definitions
 *       44      4  dimensions, over all definitions
 *       48      4  texts
 *       52      4  bytes of all texts
 *       56      8  zero
 *       64    8 × rows         time, i64 nanoseconds
 *             8 × rows         version, i64
 *             8 × cells        cells, row by row: f64, i64, 0/1, or index of a text
 *             4 × rows         series id
 *             4 × rows         shape
 *             4 × (shapes + 1) where the columns of each shape start
 *             4 × columns      column id << 3 | type (index in STORED_TYPES)
 *            20 × definitions  series id, high and low hash, measure name (text), dimensions
 *             8 × dimensions   dimension id, value (text)
 *             4 × texts        bytes of each
 *                              UTF-8 of all texts
 *
 * A series id refers to its nearest earlier definition in this generation; the first entry of a
 * series carries its definition. The WAL adds a checksum to each entry. An entry that passes the
 * checksum but is inconsistent is rejected here with MalformedEntry.
 */

import { Buffer } from 'node:buffer';
import { assert } from '../../base/assert.ts';
import type { GenerationId, TableId } from '../../base/brand.ts';
import { LABELS_PER_TABLE_MAX, UNUSED_LABELS_MAX } from '../../base/limits/write.ts';
import { unpackColumn } from '../chunks/packed-column.ts';
import { TextList } from './text-list.ts';

export const ENTRY_MAGIC = 0x42525354;
export const ENTRY_VERSION = 1;
export const HEADER_BYTES = 64;
export const DEFINITION_INTS = 5;

export class MalformedEntry extends Error {
  override readonly name = 'MalformedEntry';

  constructor(what: string) {
    super(`malformed entry of the memory store's log: ${what}`);
  }
}

export interface EntryCounts {
  readonly rows: number;
  readonly cells: number;
  readonly shapes: number;
  readonly columns: number;
  readonly definitions: number;
  readonly dimensions: number;
  readonly texts: number;
}

/** The numeric sections of an entry as views over its bytes, to be filled by the writer or read. */
export interface EntrySections {
  readonly counts: EntryCounts;
  /** Times as halves of 64 bits: [2r] is the low half of row r, [2r + 1] the high one. */
  readonly time: Int32Array;
  readonly version: Int32Array;
  readonly cells: Int32Array;
  readonly series: Int32Array;
  readonly shape: Int32Array;
  readonly shapeStart: Int32Array;
  readonly columns: Int32Array;
  readonly definitions: Int32Array;
  readonly dimensions: Int32Array;
  readonly textLengths: Int32Array;
  /** Byte offset in the entry of the UTF-8 strings. */
  readonly textsAt: number;
}

export interface Entry extends EntrySections {
  readonly generation: GenerationId;
  readonly table: TableId;
  readonly texts: TextList;
}

function padded(bytes: number): number {
  return (bytes + 7) & ~7;
}

export function sectionBytes(counts: EntryCounts): number {
  const { rows, cells, shapes, columns, definitions, dimensions, texts } = counts;
  return (
    HEADER_BYTES +
    16 * rows +
    8 * cells +
    2 * padded(4 * rows) +
    padded(4 * (shapes + 1)) +
    padded(4 * columns) +
    padded(4 * DEFINITION_INTS * definitions) +
    8 * dimensions +
    padded(4 * texts)
  );
}

export function sectionsOf(
  buffer: ArrayBufferLike,
  from: number,
  counts: EntryCounts,
): EntrySections {
  let at = from + HEADER_BYTES;
  const take = (ints: number): Int32Array => {
    const view = new Int32Array(buffer, at, ints);
    at += padded(ints * 4);
    return view;
  };
  return {
    counts,
    time: take(2 * counts.rows),
    version: take(2 * counts.rows),
    cells: take(2 * counts.cells),
    series: take(counts.rows),
    shape: take(counts.rows),
    shapeStart: take(counts.shapes + 1),
    columns: take(counts.columns),
    definitions: take(DEFINITION_INTS * counts.definitions),
    dimensions: take(2 * counts.dimensions),
    textLengths: take(counts.texts),
    textsAt: at - from,
  };
}

/** Writes the header; `textBytes` is known once the strings have been written. */
export function writeHeader(
  ints: Int32Array,
  header: {
    readonly generation: GenerationId;
    readonly table: TableId;
    readonly counts: EntryCounts;
    readonly textBytes: number;
  },
): void {
  const { generation, table, counts, textBytes } = header;
  ints[0] = ENTRY_MAGIC;
  ints[1] = ENTRY_VERSION;
  ints[2] = generation | 0;
  ints[3] = Math.floor(generation / 2 ** 32);
  ints[4] = table | 0;
  ints[5] = Math.floor(table / 2 ** 32);
  ints[6] = counts.rows;
  ints[7] = counts.cells;
  ints[8] = counts.shapes;
  ints[9] = counts.columns;
  ints[10] = counts.definitions;
  ints[11] = counts.dimensions;
  ints[12] = counts.texts;
  ints[13] = textBytes;
  ints[14] = 0;
  ints[15] = 0;
}

/** Reads only the entry's table and generation, which decide whether the rest has to be read. */
export function readEntryOwner(payload: Uint8Array): {
  generation: GenerationId;
  table: TableId;
} {
  const header = headerOf(payload);
  return { generation: idAt(header, 8) as GenerationId, table: idAt(header, 16) as TableId };
}

/** Reads only the entry's generation and its number of rows. */
export function readEntrySize(payload: Uint8Array): { generation: GenerationId; rows: number } {
  const header = headerOf(payload);
  return { generation: idAt(header, 8) as GenerationId, rows: header.getInt32(24, true) };
}

/** The result has views of `payload` itself if it is aligned, and of a copy otherwise. */
export function decodeEntry(payload: Uint8Array): Entry {
  const header = headerOf(payload);
  const count = (at: number, what: string): number => {
    const value = header.getInt32(at, true);
    // Each counted item takes at least one byte, so no count can exceed the length.
    check(value >= 0 && value <= payload.length, `${value} ${what}`);
    return value;
  };
  const counts: EntryCounts = {
    rows: count(24, 'rows'),
    cells: count(28, 'cells'),
    shapes: count(32, 'shapes'),
    columns: count(36, 'columns'),
    definitions: count(40, 'definitions'),
    dimensions: count(44, 'dimensions'),
    texts: count(48, 'texts'),
  };
  const textBytes = count(52, 'bytes of text');
  const expected = sectionBytes(counts) + textBytes;
  check(expected === payload.length, `${payload.length} bytes instead of ${expected}`);

  const bytes = (payload.byteOffset & 7) === 0 ? payload : new Uint8Array(payload);
  const sections = sectionsOf(bytes.buffer, bytes.byteOffset, counts);
  checkSections(sections);
  const generation = idAt(header, 8) as GenerationId;
  const table = idAt(header, 16) as TableId;
  return entryOf(sections, { generation, table, texts: readTexts(bytes, sections) });
}

/**
 * Lists every member, because objects made by spreading share no hidden class in V8 and are slow to
 * read.
 */
export function entryOf(
  sections: EntrySections,
  owner: Pick<Entry, 'generation' | 'table' | 'texts'>,
): Entry {
  return {
    generation: owner.generation,
    table: owner.table,
    texts: owner.texts,
    counts: sections.counts,
    time: sections.time,
    version: sections.version,
    cells: sections.cells,
    series: sections.series,
    shape: sections.shape,
    shapeStart: sections.shapeStart,
    columns: sections.columns,
    definitions: sections.definitions,
    dimensions: sections.dimensions,
    textLengths: sections.textLengths,
    textsAt: sections.textsAt,
  };
}

function headerOf(payload: Uint8Array): DataView {
  check(payload.length >= HEADER_BYTES, `only ${payload.length} bytes`);
  const header = new DataView(payload.buffer, payload.byteOffset, HEADER_BYTES);
  check(header.getInt32(0, true) === ENTRY_MAGIC, 'wrong magic');
  const version = header.getInt32(4, true);
  check(version === ENTRY_VERSION, `version ${version} is not known to this release`);
  return header;
}

function idAt(header: DataView, at: number): number {
  const id = header.getUint32(at, true) + header.getUint32(at + 4, true) * 2 ** 32;
  check(Number.isSafeInteger(id), 'an id beyond 2^53');
  return id;
}

/** Checks every index in the entry, so that applying it needs no further checks. */
function checkSections(entry: EntrySections): void {
  const { counts, shapeStart, columns, shape, series } = entry;
  check(shapeStart[0] === 0 && shapeStart[counts.shapes] === counts.columns, 'shapes');
  for (let i = 0; i < counts.shapes; i++) checkShape(columns, shapeStart[i]!, shapeStart[i + 1]!);
  if (counts.shapes > 1) checkTypes(columns);
  let cells = 0;
  for (let row = 0; row < counts.rows; row++) {
    const own = shape[row]!;
    check(own >= 0 && own < counts.shapes, 'a row without a shape');
    check(series[row]! >= 0, 'a negative series id');
    cells = checkTextCells(entry, own, cells);
  }
  check(cells === counts.cells, `${counts.cells} cells instead of ${cells}`);

  let dimensions = 0;
  for (let i = 0; i < counts.definitions; i++) {
    const at = i * DEFINITION_INTS;
    check(entry.definitions[at]! >= 0, 'a negative series id');
    check(isBelow(entry.definitions[at + 3]!, counts.texts), 'a measure name without a text');
    check(isBelow(entry.definitions[at + 4]!, LABELS_PER_TABLE_MAX + 1), 'too many dimensions');
    dimensions += entry.definitions[at + 4]!;
  }
  check(dimensions === counts.dimensions, 'dimensions');
  for (let i = 0; i < counts.dimensions; i++) {
    check(
      isBelow(entry.dimensions[i * 2]!, LABELS_PER_TABLE_MAX + UNUSED_LABELS_MAX),
      'a dimension id out of range',
    );
    check(isBelow(entry.dimensions[i * 2 + 1]!, counts.texts), 'a dimension without a text');
  }
}

/** Checks that a column has the same type in all shapes. */
function checkTypes(columns: Int32Array): void {
  const seenColumns = new Map<number, number>();
  for (const column of columns) {
    const id = column >>> 3;
    check((seenColumns.get(id) ?? column) === column, `column ${id} with two types`);
    seenColumns.set(id, column);
  }
}

function checkShape(columns: Int32Array, from: number, until: number): void {
  check(from <= until && until <= columns.length, 'shapes');
  const seen = until - from > 16 ? new Set<number>() : undefined;
  for (let i = from; i < until; i++) {
    const column = unpackColumn(columns[i]!);
    check(column !== undefined, `column ${columns[i]} has no known type`);
    const id = columns[i]! >>> 3;
    if (seen !== undefined) {
      check(!seen.has(id), `column ${id} twice in one row`);
      seen.add(id);
    } else {
      for (let j = from; j < i; j++) check(columns[j]! >>> 3 !== id, `column ${id} twice`);
    }
  }
}

const VARCHAR = 2;

/** Returns the index of the next row's first cell. */
function checkTextCells(entry: EntrySections, shape: number, firstCell: number): number {
  const from = entry.shapeStart[shape]!;
  const until = entry.shapeStart[shape + 1]!;
  const end = firstCell + until - from;
  check(end <= entry.counts.cells, 'more cells than counted');
  for (let i = from; i < until; i++) {
    if ((entry.columns[i]! & 7) !== VARCHAR) continue;
    const text = entry.cells[2 * (firstCell + i - from)]!;
    check(isBelow(text, entry.counts.texts), 'a cell without a text');
  }
  return end;
}

function readTexts(bytes: Uint8Array, entry: EntrySections): TextList {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = entry.textsAt;
  for (const length of entry.textLengths) {
    check(length >= 0 && at + length <= bytes.length, 'texts that are longer than the entry');
    at += length;
  }
  check(at === bytes.length, 'bytes after the last text');
  return TextList.over(buffer, entry.textsAt, entry.textLengths);
}

function isBelow(value: number, limit: number): boolean {
  return value >= 0 && value < limit;
}

function check(condition: boolean, what: string): asserts condition {
  if (!condition) throw new MalformedEntry(what);
}

assert(isLittleEndian(), 'Tessera keeps little-endian bytes and needs such a processor');

function isLittleEndian(): boolean {
  return new Uint8Array(Uint32Array.of(1).buffer)[0] === 1;
}
