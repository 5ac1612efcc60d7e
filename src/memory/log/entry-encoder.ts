/**
 * Encodes the accepted rows of a batch as a WAL entry (batch-format.ts).
 *
 * After the append, the tile applies this same buffer, so live readers and recovery get their rows
 * from identical bytes. The buffers come from a small pool.
 */
import { Buffer } from 'node:buffer';
import type { GenerationId, TableId } from '../../base/brand.ts';
import { packColumn } from '../chunks/packed-column.ts';
import type { Dictionary } from '../series/dictionary.ts';
import type { SeriesTable } from '../series/series-table.ts';
import {
  type Entry,
  type EntryCounts,
  type EntrySections,
  entryOf,
  sectionBytes,
  sectionsOf,
  writeHeader,
} from './batch-format.ts';
import { TextList } from './text-list.ts';
import type { ColumnTypes, WriteBatch } from './write-batch.ts';

/** Number of buffers kept for reuse, which is more than a full pipeline of group commits needs. */
const POOLED_BUFFERS_MAX = 64;
const POOLED_BYTES_MAX = 1024 * 1024;

export interface EncodedEntry {
  readonly entry: Entry;
  readonly bytes: Uint8Array;
  /** Ids of the series whose definitions this entry carries. */
  readonly defined: readonly number[];
  readonly buffer: EntryBuffer;
}

export interface EncodeRequest {
  readonly generation: GenerationId;
  readonly table: TableId;
  readonly batch: WriteBatch;
  /** Numbers of the rows of the batch that the entry holds, ascending. */
  readonly accepted: Int32Array;
  readonly columnTypes: ColumnTypes;
  readonly series: SeriesTable;
  readonly dictionary: Dictionary;
}

const NONE: readonly number[] = [];
/** A row is compared with this many earlier shapes. An entry may have the same shape twice. */
const COMPARED_SHAPES_MAX = 64;

interface Definitions {
  readonly ints: readonly number[];
  readonly dimensions: readonly number[];
}

interface Shapes {
  /** The shape of each accepted row. The array may be longer. */
  readonly ofRow: Int32Array;
  readonly starts: number[];
  readonly columns: number[];
}

/** Memory for one entry at a time. */
interface EntryBuffer {
  readonly bytes: Buffer<ArrayBuffer>;
  readonly ints: Int32Array;
  /** The views of the last entry. Creating them costs more than encoding a few rows. */
  sections: EntrySections | undefined;
}

export class EntryEncoder {
  readonly #pool: EntryBuffer[] = [];

  encode(request: EncodeRequest): EncodedEntry {
    const { batch, accepted } = request;
    const shapes = shapesOf(request);
    const defined = undefinedSeries(request);
    const { texts } = batch;
    const textsOfRows = texts.count;
    const definitions = definitionsOf(defined, request);
    const counts: EntryCounts = {
      rows: accepted.length,
      cells: cellsOf(batch, accepted),
      shapes: shapes.starts.length - 1,
      columns: shapes.columns.length,
      definitions: defined.length,
      dimensions: definitions.dimensions.length / 2,
      texts: texts.count,
    };
    const fixed = sectionBytes(counts);
    const textBytes = texts.end;
    const buffer = this.#take(fixed + textBytes);
    const sections = sectionsIn(buffer, counts);
    fillRows(sections, request);
    copyInto(sections.shape, shapes.ofRow);
    const { starts, columns } = shapes;
    for (let i = 0; i < starts.length; i++) sections.shapeStart[i] = starts[i]!;
    for (let i = 0; i < columns.length; i++) sections.columns[i] = columns[i]!;
    if (defined.length > 0) {
      sections.definitions.set(definitions.ints);
      sections.dimensions.set(definitions.dimensions);
    }
    if (textBytes > 0) texts.bytes.copy(buffer.bytes, fixed, 0, textBytes);
    for (let i = 0; i < texts.count; i++) sections.textLengths[i] = texts.lengthOf(i);
    texts.count = textsOfRows;
    const { generation, table } = request;
    writeHeader(buffer.ints, { generation, table, counts, textBytes });
    const written = TextList.over(buffer.bytes, fixed, sections.textLengths);
    const entry = entryOf(sections, { generation, table, texts: written });
    const bytes = new Uint8Array(buffer.bytes.buffer, 0, fixed + textBytes);
    return { entry, bytes, defined, buffer };
  }

  /** Returns the entry's buffer to the pool, once the entry has been applied or has failed. */
  release({ buffer }: EncodedEntry): void {
    if (this.#pool.length < POOLED_BUFFERS_MAX && buffer.bytes.length <= POOLED_BYTES_MAX) {
      this.#pool.push(buffer);
    }
  }

  #take(bytes: number): EntryBuffer {
    const pooled = this.#pool.pop();
    if (pooled !== undefined && pooled.bytes.length >= bytes) return pooled;
    let size = 16 * 1024;
    while (size < bytes) size *= 2;
    const memory = new ArrayBuffer(size);
    return { bytes: Buffer.from(memory), ints: new Int32Array(memory), sections: undefined };
  }
}

/** Returns the sections of an entry, with zeros in the padding between them. */
function sectionsIn(buffer: EntryBuffer, counts: EntryCounts): EntrySections {
  if (buffer.sections === undefined || !areEqual(buffer.sections.counts, counts)) {
    buffer.ints.fill(0, 0, sectionBytes(counts) / 4);
    buffer.sections = sectionsOf(buffer.ints.buffer, 0, counts);
  }
  return buffer.sections;
}

function areEqual(a: EntryCounts, b: EntryCounts): boolean {
  return (
    a.rows === b.rows &&
    a.cells === b.cells &&
    a.shapes === b.shapes &&
    a.columns === b.columns &&
    a.definitions === b.definitions &&
    a.dimensions === b.dimensions &&
    a.texts === b.texts
  );
}

/** Up to this length, a loop is faster than creating a view for set(). */
const LOOPED_INTS_MAX = 128;

/** Fills `target` from the start of `source`. */
function copyInto(target: Int32Array, source: Int32Array): void {
  const { length } = target;
  if (length > LOOPED_INTS_MAX) target.set(source.subarray(0, length));
  else for (let i = 0; i < length; i++) target[i] = source[i]!;
}

function cellsOf(batch: WriteBatch, accepted: Int32Array): number {
  if (accepted.length === batch.rows) return batch.cellCount;
  let cells = 0;
  for (const row of accepted) cells += batch.cellStart[row + 1]! - batch.cellStart[row]!;
  return cells;
}

/**
 * This array is reused for every entry, because allocating memory outside the heap is expensive.
 */
let scratch = new Int32Array(128);

function shapesOf(request: EncodeRequest): Shapes {
  const { batch, accepted, columnTypes } = request;
  if (scratch.length < accepted.length) scratch = new Int32Array(accepted.length * 2);
  const ofRow = scratch;
  /** For each shape a row that has it, to compare other rows with. */
  const examples: number[] = [];
  const starts = [0];
  const columns: number[] = [];
  let shape = -1;
  for (let i = 0; i < accepted.length; i++) {
    const row = accepted[i]!;
    if (shape < 0 || !hasSameColumns(batch, row, examples[shape]!)) {
      shape = exampleLike(batch, row, examples);
    }
    if (shape < 0) {
      shape = examples.push(row) - 1;
      for (let cell = batch.cellStart[row]!; cell < batch.cellStart[row + 1]!; cell++) {
        const id = batch.cellColumn[cell]!;
        columns.push(packColumn({ id, type: columnTypes(id) }));
      }
      starts.push(columns.length);
    }
    ofRow[i] = shape;
  }
  return { ofRow, starts, columns };
}

/** Index of a recent example with the same columns, or -1. */
function exampleLike(batch: WriteBatch, row: number, examples: readonly number[]): number {
  for (let at = Math.max(0, examples.length - COMPARED_SHAPES_MAX); at < examples.length; at++)
    if (hasSameColumns(batch, row, examples[at]!)) return at;
  return -1;
}

function hasSameColumns(batch: WriteBatch, row: number, other: number): boolean {
  const { cellStart, cellColumn } = batch;
  const from = cellStart[row]!;
  const otherFrom = cellStart[other]!;
  const count = cellStart[row + 1]! - from;
  if (cellStart[other + 1]! - otherFrom !== count) return false;
  for (let i = 0; i < count; i++) {
    if (cellColumn[from + i] !== cellColumn[otherFrom + i]) return false;
  }
  return true;
}

/** The distinct series of accepted rows that are not yet defined in the WAL. */
function undefinedSeries(request: EncodeRequest): readonly number[] {
  const { batch, accepted, series } = request;
  let found: Set<number> | undefined;
  for (let i = 0; i < accepted.length; i++) {
    const id = batch.seriesId[accepted[i]!]!;
    if (series.isLogged[id] === 1) continue;
    found ??= new Set();
    found.add(id);
  }
  return found === undefined ? NONE : [...found];
}

/**
 * Encodes the definitions. Their strings are added to the batch's, so that the string indexes in
 * varchar cells stay valid.
 */
function definitionsOf(defined: readonly number[], request: EncodeRequest): Definitions {
  if (defined.length === 0) return { ints: NONE, dimensions: NONE };
  const { series, dictionary } = request;
  const numbers = new Map<number, number>();
  const textOf = (code: number): number => {
    let number = numbers.get(code);
    if (number === undefined) {
      number = dictionary.copyTo(request.batch.texts, code);
      numbers.set(code, number);
    }
    return number;
  };
  const ints: number[] = [];
  const dimensions: number[] = [];
  const addDimension = (dimension: number, code: number): void => {
    dimensions.push(dimension, textOf(code));
  };
  for (const id of defined) {
    const key = series.keyOf(id);
    const measure = textOf(key.measureCode());
    const before = dimensions.length;
    key.forEachDimension(addDimension);
    const count = (dimensions.length - before) / 2;
    ints.push(id, series.spaceHigh[id]! | 0, series.spaceLow[id]! | 0, measure, count);
  }
  return { ints, dimensions };
}

function fillRows(sections: EntrySections, request: EncodeRequest): void {
  const { batch, accepted } = request;
  const { rows } = batch;
  if (accepted.length === rows) {
    copyInto(sections.series, batch.seriesId);
    copyInto(sections.time, batch.time.i32);
    copyInto(sections.version, batch.version.i32);
    copyInto(sections.cells, batch.cells.i32);
    return;
  }
  let at = 0;
  accepted.forEach((row, i) => {
    sections.series[i] = batch.seriesId[row]!;
    sections.time.set(batch.time.i32.subarray(row * 2, row * 2 + 2), i * 2);
    sections.version.set(batch.version.i32.subarray(row * 2, row * 2 + 2), i * 2);
    const from = batch.cellStart[row]! * 2;
    const until = batch.cellStart[row + 1]! * 2;
    sections.cells.set(batch.cells.i32.subarray(from, until), at);
    at += until - from;
  });
}
