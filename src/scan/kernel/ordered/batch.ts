/**
 * Some whole partitions, each in order of time. A column is computed when it is first requested.
 * Filters, expressions and aggregates read a batch as they read a row group of an object.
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

/** What the batches of one run share. */
export interface BatchSpace {
  readonly arena: Arena;
  readonly dictionary: JointDictionary;
}

/** Returns undefined if there is no column with the id. */
type ColumnSource = (id: number) => Cells | undefined;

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

  find(id: number): Cells | undefined {
    if (!this.#cells.has(id)) this.#cells.set(id, this.#source(id));
    return this.#cells.get(id);
  }

  cellsOf(column: KernelColumn): Cells {
    const id = column.kind === 'measure' ? column.columnId : TIME_ID;
    return assertDefined(this.find(id), 'a column of a batch');
  }

  /** Returns the same rows with further columns. */
  extended(source: ColumnSource): Batch {
    return new Batch(this.space, this.starts, (id) => this.find(id) ?? source(id));
  }

  /** Returns the columns of these rows. */
  sourceAt(rows: Int32Array): ColumnSource {
    return (id) => {
      const cells = this.find(id);
      return cells && this.space.arena.gathered(cells, rows);
    };
  }

  /** Keeps these rows, which must ascend. */
  only(rows: Int32Array): Batch {
    if (rows.length === this.rows) return this;
    const starts = this.starts.slice();
    for (let partition = 0, kept = 0; partition < starts.length; partition++) {
      for (const start = starts[partition]!; kept < rows.length && rows[kept]! < start; ) kept++;
      starts[partition] = kept;
    }
    return new Batch(this.space, starts, this.sourceAt(rows));
  }

  /** The `slice` of each vector is the number of its first row. */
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

/** Returns a bit for each valid row, and whether each vector has a NULL. */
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
