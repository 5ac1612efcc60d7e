/**
 * Reads the summary of an object: precomputed aggregates that can replace reading its rows.
 *
 *     readSummary(file, { fromTime, untilTime, columns })  ─►  cells, typed arrays
 *
 * A reader may use a summary instead of rows if both conditions hold:
 *
 *   - The span is entirely within the requested time range. Cells of partly covered spans are
 *     omitted from the result, and their rows must be read.
 *   - No hot row can replace the rows. No row is in two objects of a tile, but a generation of the
 *     tile may have a newer version of a row. `tileSources()` reports the objects in such an
 *     overlap; for these, only spans in which the generation has no rows are usable.
 *
 * A cell covers only this object's rows. Other objects may have rows of the same series and span. A
 * reader adds them in tile index order, so that sums are deterministic.
 */

import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { floorDiv, sumOf } from '../../base/numbers/arithmetic.ts';
import type { Interval } from '../../base/numbers/intervals.ts';
import { readTail, type Tail } from '../../codecs/parquet/api.ts';
import type { Disk, DiskFile } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { FetchFile } from '../cache/object-pins.ts';
import { objectColumn } from '../format/object-layout.ts';
import type { MeasureStatistics, SummaryCells } from './summary-cells.ts';
import {
  decodeArray,
  decodeDirectory,
  decodeTrailer,
  type SummaryArray,
  type SummaryDirectory,
  TRAILER_BYTES,
} from './summary-format.ts';

export interface SummaryRequest {
  readonly fromTime: Nanos;
  /** Exclusive end of the requested time range. */
  readonly untilTime: Nanos;
  /** Ids of the requested measure columns. */
  readonly columns: readonly number[];
}

/** The dictionary-encoded values of one column of the series key. */
export interface SeriesTexts {
  /** For each series the position of its text; -1 where it has none. */
  readonly codes: Int32Array;
  readonly texts: readonly string[];
}

export interface ObjectSummary extends SummaryCells {
  /** Memory that it takes, without arrays that are kept elsewhere. */
  readonly memoryBytes: number;
  /** Spans begin at multiples of this, counted from 1970. */
  readonly spanNanos: bigint;
  /** The values of each dimension that some series has, by dimension id. */
  readonly dimensions: ReadonlyMap<number, SeriesTexts>;
  readonly measureNames: SeriesTexts;
}

/** Heap memory of a summary's objects and maps, and of the accessors of each of its columns. */
const SUMMARY_BYTES = 1500;
const COLUMN_BYTES = 1000;
/** Heap memory of an entry of the directory, which also lists the columns that were not read. */
const DIRECTORY_ENTRY_BYTES = 120;
/** Heap memory of a typed array and its name, without the elements. */
const ARRAY_BYTES = 250;
/** Memory overhead of a string, and of its slot in an array. */
const TEXT_BYTES = 16;
const SLOT_BYTES = 8;
/** JSON.parse() interns strings up to this length. */
const SHARED_LENGTH_MAX = 10;
const MEASURE_NAME = objectColumn({ kind: 'measure-name' }).fieldId;
const DIMENSION_FIRST = objectColumn({ kind: 'dimension', dimensionId: 0 }).fieldId;

/** A cache of unpacked arrays by name, which may evict them. */
export interface SummaryArrays {
  get(name: string): SummaryArray | undefined;
  set(name: string, array: SummaryArray): unknown;
}

/**
 * Returns undefined if the object has no summary. A requested column is missing from `measures` if
 * no row has a value for it, or if a value cannot be summed exactly, such as NaN. Readers must then
 * use the rows. Arrays are unpacked on first access.
 */
export async function readSummary(
  { path, footerAt }: SummedFile,
  request: SummaryRequest,
  { disk = nodeDisk, fetch, arrays = new Map() }: SummaryAccess = {},
): Promise<ObjectSummary | undefined> {
  const release = await fetch?.(path, { summary: request.columns });
  let file: DiskFile | undefined;
  try {
    file = await disk.open(path, 'read');
    const tail = await readTail(file, footerAt);
    const located = await locateSummary(tail, request.columns);
    if (located === undefined) return undefined;
    const groups = [...located.ranges].map(async ([group, [from, until]]) => {
      // Copy the bytes, so that a cached summary does not retain the whole tail.
      const bytes = (await tail.bytes(from, until - from)).slice();
      return [group, { from: from - located.start, bytes }] as const;
    });
    return new PackedSummary(located.directory, new Map(await allEnded(groups)), request, arrays);
  } finally {
    await file?.close();
    release?.();
  }
}

export interface SummedFile {
  readonly path: string;
  /** Required if the file may have its summary, but not its footer. */
  readonly footerAt?: number;
}

interface SummaryAccess {
  readonly disk?: Disk;
  /** Present if the file may lack the summary. */
  readonly fetch?: FetchFile | undefined;
  readonly arrays?: SummaryArrays;
}

/** Finds where a file has the arrays of the cells and those of each of these measures. */
export async function locateSummary(tail: Tail, columns: readonly number[]) {
  const trailerAt = tail.footerAt - TRAILER_BYTES;
  const trailer = decodeTrailer(await tail.bytes(trailerAt, TRAILER_BYTES));
  if (trailer === undefined) return undefined;
  const directoryAt = trailerAt - trailer.directoryBytes;
  const directory = decodeDirectory(await tail.bytes(directoryAt, trailer.directoryBytes));
  const start = directoryAt - trailer.arrayBytes;
  const ranges = new Map<string, Interval>();
  for (const group of ['', ...columns.map(String)]) {
    const [from, until] = byteRangeOf(directory, group);
    ranges.set(group, [start + from, start + until]);
  }
  return { directory, start, ranges };
}

interface PackedArrays {
  /** Where the bytes begin, counted from the first array of the summary. */
  readonly from: number;
  readonly bytes: Uint8Array;
}

class PackedSummary implements ObjectSummary {
  readonly spanNanos: bigint;
  readonly dimensions: ReadonlyMap<number, SeriesTexts>;
  readonly measureNames: SeriesTexts;
  readonly measures: ReadonlyMap<number, MeasureStatistics>;
  readonly #directory: SummaryDirectory;
  readonly #groups: ReadonlyMap<string, PackedArrays>;
  readonly #arrays: SummaryArrays;
  /** Positions of the requested cells; undefined if all are requested. */
  readonly #requested: Int32Array | undefined;

  constructor(
    directory: SummaryDirectory,
    groups: ReadonlyMap<string, PackedArrays>,
    request: SummaryRequest,
    arrays: SummaryArrays,
  ) {
    this.#arrays = arrays;
    this.#directory = directory;
    this.#groups = groups;
    this.spanNanos = BigInt(directory.span);
    this.#requested = cellsWithin(this.#unpacked('', 'spans'), this.spanNanos, request);
    const keys = new Map(directory.keys.map(([id, texts]) => [id, this.#texts(id, texts)]));
    this.measureNames = assertDefined(keys.get(MEASURE_NAME), 'the measure names of a summary');
    keys.delete(MEASURE_NAME);
    this.dimensions = new Map([...keys].map(([id, texts]) => [id - DIMENSION_FIRST, texts]));
    const columns = request.columns.filter((id) => `${id} counts` in directory.arrays);
    this.measures = new Map(columns.map((id) => [id, this.#measure(`${id}`)]));
  }

  get memoryBytes(): number {
    const { keys, arrays } = this.#directory;
    return (
      bytesOfStructure(this) +
      bytesOfTexts(keys.flatMap(([, texts]) => texts)) +
      Object.keys(arrays).length * DIRECTORY_ENTRY_BYTES +
      sumOf([...this.#groups.values()], ({ bytes }) => bytesOfArray(bytes))
    );
  }

  get series(): Int32Array {
    return this.#cells('', 'series');
  }

  get spans(): Int32Array {
    return this.#cells('', 'spans');
  }

  get rows(): Int32Array {
    return this.#cells('', 'rows');
  }

  get firstTimes(): BigInt64Array {
    return this.#times('firstTimes');
  }

  get lastTimes(): BigInt64Array {
    return this.#times('lastTimes');
  }

  #texts(fieldId: number, texts: readonly string[]): SeriesTexts {
    const codes = (): Int32Array => this.#unpacked('', `key ${fieldId}`);
    return {
      texts,
      get codes() {
        return codes();
      },
    };
  }

  #measure(group: string): MeasureStatistics {
    const cells = <A extends SummaryArray>(name: string): A =>
      this.#cells(group, `${group} ${name}`);
    return {
      get counts() {
        return cells<Int32Array>('counts');
      },
      get sums() {
        return cells<Float64Array>('sums');
      },
      get minima() {
        return cells<Float64Array>('minima');
      },
      get maxima() {
        return cells<Float64Array>('maxima');
      },
      get firsts() {
        return cells<Float64Array>('firsts');
      },
      get lasts() {
        return cells<Float64Array>('lasts');
      },
    };
  }

  /** Times are stored as distances from the start of their span. */
  #times(name: string): BigInt64Array {
    return this.#made(`${name} from 1970`, () => {
      const { spans, spanNanos } = this;
      const starts = new Map([...new Set(spans)].map((span) => [span, BigInt(span) * spanNanos]));
      const distances = this.#cells<BigInt64Array>('', name);
      return distances.map((distance, cell) => starts.get(spans[cell]!)! + distance);
    });
  }

  /** Returns an array with one value per requested cell. */
  #cells<A extends SummaryArray>(group: string, name: string): A {
    const requested = this.#requested;
    const array = this.#unpacked<A>(group, name);
    return requested === undefined
      ? array
      : this.#made(`wanted ${name}`, () => picked(array, requested));
  }

  #unpacked<A extends SummaryArray>(group: string, name: string): A {
    return this.#made(name, () => {
      const { from, bytes } = assertDefined(this.#groups.get(group), 'the arrays of a measure');
      const [type, length, offset, packed] = assertDefined(this.#directory.arrays[name], name);
      return decodeArray(type, length, bytes.subarray(offset - from, offset - from + packed)) as A;
    });
  }

  #made<A extends SummaryArray>(name: string, make: () => A): A {
    let array = this.#arrays.get(name);
    if (array === undefined) {
      array = make();
      this.#arrays.set(name, array);
    }
    return array as A;
  }
}

/** Estimates the memory of a summary without its data. It dominates if there are few series. */
export function bytesOfStructure({ dimensions, measures }: ObjectSummary): number {
  return SUMMARY_BYTES + (dimensions.size + measures.size) * COLUMN_BYTES;
}

export function bytesOfArray({ byteLength }: ArrayBufferView): number {
  return ARRAY_BYTES + byteLength;
}

/** Estimates the memory that strings use. V8 interns short ones. */
export function bytesOfTexts(texts: readonly string[]): number {
  const own = texts.filter(({ length }) => length > SHARED_LENGTH_MAX);
  return own.reduce((sum, { length }) => sum + length + TEXT_BYTES, texts.length * SLOT_BYTES);
}

/** Returns the positions of the cells whose span is fully requested; undefined if all are. */
function cellsWithin(
  spans: Int32Array,
  spanNanos: bigint,
  { fromTime, untilTime }: SummaryRequest,
): Int32Array | undefined {
  const first = Number(-floorDiv(-fromTime, spanNanos));
  const end = Number(floorDiv(untilTime, spanNanos));
  const positions = new Int32Array(spans.length);
  let found = 0;
  for (let cell = 0; cell < spans.length; cell++) {
    if (spans[cell]! >= first && spans[cell]! < end) positions[found++] = cell;
  }
  return found === spans.length ? undefined : positions.subarray(0, found);
}

function picked<A extends SummaryArray>(array: A, positions: Int32Array): A {
  const chosen = array.slice(0, positions.length) as A;
  for (let at = 0; at < positions.length; at++) chosen[at] = array[positions[at]!]!;
  return chosen;
}

/** The arrays of a group lie side by side: first those of the cells, then those of each measure. */
function byteRangeOf(
  { arrays }: SummaryDirectory,
  group: string,
): readonly [from: number, until: number] {
  const first = arrays[`${group} counts`];
  const last = arrays[group === '' ? 'lastTimes' : `${group} lasts`];
  return last === undefined ? [0, 0] : [first?.[2] ?? 0, last[2] + last[3]];
}
