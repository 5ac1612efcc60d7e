/**
 * Defines the batch, the unit of rows that window functions and ASOF joins take and return
 * (scan/execute/by-series/batches.ts). A batch consists of whole partitions. A partition has all
 * rows with the same PARTITION BY or join keys, in order of time:
 *
 *     partition   host a      host b
 *     time        10 20 30    10 25       starts = [0, 3, 5]
 *
 * Columns are identified by their ids in the logical plan. Each is computed when it is first
 * requested, so unused ones are never copied. A batch implements the interface of a Parquet row
 * group (OpenRowGroup), so the ordinary filters, expressions and aggregates can read it.
 */
import { assertDefined } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { KernelColumn } from '../../../operators/api.ts';
import {
  type ColumnChunk,
  type OpenRowGroup,
  VectorRows,
  type ZoneMap,
} from '../rows/open-tile.ts';
import { NO_BYTES } from '../rows/vector.ts';
import type { Arena, Cells } from './cells.ts';
import type { JointDictionary } from './joint-dictionary.ts';

/** The id of the time by which a batch is ordered. */
export const TIME_ID = -1;

/**
 * What all batches of one execution share: reusable memory, and the dictionary of their strings.
 */
export interface BatchSpace {
  readonly arena: Arena;
  readonly dictionary: JointDictionary;
}

/** Computes the column with this id, or returns undefined if there is none. */
type ColumnSource = (id: number) => Cells | undefined;

/** A batch keeps no minimum or maximum, so filters always have to read its rows. */
const UNKNOWN: ZoneMap = { bounds: [Number.NaN, Number.NaN], nulls: 'some' };

export class Batch implements OpenRowGroup {
  readonly index = 0;
  readonly place = 0;
  readonly reader = undefined;
  readonly minTime = -(2n ** 63n);
  readonly maxTime = 2n ** 63n - 1n;
  readonly rows: number;
  /** The first row of each partition, and the end of the last one. A partition may be empty. */
  readonly starts: Int32Array;
  readonly space: BatchSpace;
  readonly #source: ColumnSource;
  readonly #cells = new Map<number, Cells | undefined>();
  readonly #chunks = new Map<Cells, ColumnChunk>();

  constructor(space: BatchSpace, starts: Int32Array, source: ColumnSource) {
    this.space = space;
    this.starts = starts;
    this.rows = starts.at(-1)!;
    this.#source = source;
  }

  get times(): Int32Array {
    return this.find(TIME_ID)!.ints;
  }

  /** Returns the column with this id, or undefined if the batch has none. */
  find(id: number): Cells | undefined {
    if (!this.#cells.has(id)) this.#cells.set(id, this.#source(id));
    return this.#cells.get(id);
  }

  /** Plans address every column of a batch as a measure, except for its time. */
  cellsOf(column: KernelColumn): Cells {
    const id = column.kind === 'measure' ? column.columnId : TIME_ID;
    return assertDefined(this.find(id), 'a column of a batch');
  }

  /** Returns the same rows with further columns. */
  extended(source: ColumnSource): Batch {
    return new Batch(this.space, this.starts, (id) => this.find(id) ?? source(id));
  }

  /**
   * Returns the columns for another batch, whose nth row is row `rows[n]` of this one. NO_ROW gives
   * a row of NULLs.
   */
  sourceAt(rows: Int32Array): ColumnSource {
    return (id) => {
      const cells = this.find(id);
      return cells && this.space.arena.gathered(cells, rows);
    };
  }

  /** Returns a batch with only the given rows, whose numbers must ascend. */
  only(rows: Int32Array): Batch {
    if (rows.length === this.rows) return this;
    const starts = this.starts.slice();
    for (let partition = 0, kept = 0; partition < starts.length; partition++) {
      for (const start = starts[partition]!; kept < rows.length && rows[kept]! < start;) kept++;
      starts[partition] = kept;
    }
    return new Batch(this.space, starts, this.sourceAt(rows));
  }

  /**
   * Yields the rows in vectors of up to 1,024, for filters and aggregates. The `slice` of a vector
   * is the number of its first row in the batch. The yielded object is reused.
   */
  *vectors(): Generator<VectorRows, void> {
    const rows = new VectorRows(this);
    for (let first = 0; first < this.rows; first += CHUNK_ROWS_MAX) {
      rows.moveTo(first, 0, Math.min(CHUNK_ROWS_MAX, this.rows - first));
      yield rows;
    }
  }

  zoneOf(): ZoneMap {
    return UNKNOWN;
  }

  chunkOf(column: KernelColumn): ColumnChunk {
    const cells = this.cellsOf(column);
    if (!this.#chunks.has(cells)) this.#chunks.set(cells, chunkOf(cells, this.space));
    return this.#chunks.get(cells)!;
  }
}

/** Adapts a column to the form of row groups, which has bytes for booleans and bits for NULLs. */
function chunkOf({ type, ints, doubles, valid }: Cells, space: BatchSpace): ColumnChunk {
  const { arena, dictionary } = space;
  const bytes = type === 'boolean' ? arena.bytes(ints.length) : NO_BYTES;
  if (type === 'boolean') bytes.set(ints);
  const nulls = valid && bitsOf(valid, arena);
  return {
    dictionary,
    locate(first, cells) {
      cells.doubles = doubles;
      cells.ints = ints;
      cells.bytes = bytes;
      cells.base = first;
      cells.bits = nulls?.inVector[first / CHUNK_ROWS_MAX] ? nulls.bits : undefined;
      cells.firstBit = first;
      return true;
    },
  };
}

/** Converts validity bytes to a bitmap. `inVector` has a 1 for each vector that contains a NULL. */
function bitsOf(valid: Uint8Array, arena: Arena) {
  const inVector = new Uint8Array(Math.ceil(valid.length / CHUNK_ROWS_MAX));
  const bits = arena.bytes((inVector.length * CHUNK_ROWS_MAX) / 8).fill(0xff);
  for (let row = 0; row < valid.length; row++) {
    if (valid[row] === 1) continue;
    bits[row >> 3]! &= ~(1 << (row & 7));
    inVector[(row / CHUNK_ROWS_MAX) | 0] = 1;
  }
  return { bits, inVector };
}
