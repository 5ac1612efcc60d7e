/**
 * The two layouts in which a table function passes a cursor's rows to DuckDB.
 *
 *   rows   2,048 per call, flat                   host  time  value
 *                                                 a     1     5.0
 *                                                 a     2     5.5
 *   runs   tens of thousands per call, as         host  time    value
 *          lists that SQL unnests                 a     [1, 2]  [5.0, 5.5]
 *
 * On each call, a DuckDB thread waits for the JavaScript thread to wake up and fill the rows. On an
 * idle machine this handoff takes ten times as long as filling the rows, so runs are faster for
 * large scans. Their strings are also hashed and compared only once per run. For small scans,
 * unnesting costs more than it saves.
 */

import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import { SCAN_CELLS_MAX, SCAN_RUN_ROWS_MAX, SCAN_RUN_ROWS_MIN } from '../base/limits/query.ts';
import { quotedName } from '../base/text/sql-quotes.ts';
import { ScanBuffer } from './scan-buffer.ts';
import {
  SCAN_ROWS_MAX,
  SCAN_RUNS_MAX,
  type ScanCursor,
  type ScanDictionary,
  type ScanSource,
  type SourceColumn,
} from './scan-source.ts';
import type { VectorType } from './vector.ts';

/** Fills the chunks of a scan that DuckDB asks for. */
export interface ScanOutput {
  /** Returns the number of the chunk's rows, which is 0 at the end. */
  fill(chunk: duckdb.DataChunk): number;
}

/** A table function and the layout in which it returns the rows of a source. */
export interface ScanLayout {
  readonly function: string;
  columns(source: ScanSource): readonly { readonly name: string; readonly type: VectorType }[];
  open(source: ScanSource, projected: readonly number[]): ScanOutput;
}

/** Returns the FROM item that reads a source row by row, whatever its size. */
export function rowsTableOf(id: number): string {
  return `${ROWS.function}(${id})`;
}

/** Returns the SQL that reads a source in the layout that suits its size and width. */
export function tableText(id: number, { columns, rowsEstimated = 0 }: ScanSource): string {
  // Runs of this many columns would have no more rows per call, and need several times the memory.
  const isWide = columns.length * SCAN_ROWS_MAX >= SCAN_CELLS_MAX;
  if (rowsEstimated < SCAN_RUN_ROWS_MIN || isWide) return rowsTableOf(id);
  const names = columns.map(({ name }) => quotedName(name));
  const taken = columns.map((column, at) =>
    column.isOfRun ? names[at] : `unnest(${names[at]}) AS ${names[at]}`,
  );
  // At least one list is needed to carry the number of rows in a run.
  if (columns.every(({ isOfRun }) => isOfRun)) taken.push(`unnest(${LENGTH})`);
  return `(SELECT ${names.join(', ')} FROM (SELECT ${taken.join(', ')} FROM ${RUNS.function}(${id})))`;
}

export const ROWS: ScanLayout = {
  function: 'tile_scan',
  columns: ({ columns }) => columns,
  open(source, projected) {
    const buffers = projected.map((at) => new ScanBuffer(source.columns[at]!.type));
    const cursor = source.open(projected);
    return {
      fill(chunk) {
        const rows = filled(cursor, buffers, SCAN_ROWS_MAX);
        if (rows === 0) return 0;
        for (const [k, buffer] of buffers.entries()) {
          buffer.flush(duckdb.data_chunk_get_vector(chunk, k), rows);
        }
        return rows;
      },
    };
  },
};

/** Name of a dummy list column that only carries the length of each run. */
const LENGTH = 'tile_runs_length';

export const RUNS: ScanLayout = {
  function: 'tile_runs',
  columns: ({ columns }) => [
    ...columns.map(({ name, type, isOfRun }) => ({ name, type: isOfRun ? type : { list: type } })),
    { name: LENGTH, type: { list: 'boolean' } },
  ],
  open: (source, projected) => new RunOutput(source, projected),
};

class RunOutput implements ScanOutput {
  readonly #cursor: ScanCursor;
  /** The columns of the source among those of the chunk. */
  readonly #buffers: readonly ScanBuffer[];
  readonly #rowsMax: number;
  /** The position of the column of lengths, or -1. */
  readonly #lengthAt: number;
  /** Offset and length of each run in the lists, as DuckDB list entries. */
  readonly #entries = new Int32Array(4 * SCAN_RUNS_MAX);

  constructor(source: ScanSource, projected: readonly number[]) {
    this.#lengthAt = projected.indexOf(source.columns.length);
    const columns = projected.filter((at) => at < source.columns.length);
    const typeOf = (at: number): SourceColumn => source.columns[at]!;
    this.#buffers = columns.map((at) => {
      const { type, isOfRun } = typeOf(at);
      return isOfRun ? new RunBuffer(type) : new ScanBuffer(type);
    });
    const lists = Math.max(1, columns.filter((at) => !typeOf(at).isOfRun).length);
    const rows = Math.floor(SCAN_CELLS_MAX / lists);
    this.#rowsMax = Math.max(SCAN_ROWS_MAX, Math.min(SCAN_RUN_ROWS_MAX, rows));
    this.#cursor = source.open(columns);
  }

  fill(chunk: duckdb.DataChunk): number {
    const rows = filled(this.#cursor, this.#buffers, this.#rowsMax);
    if (rows === 0) return 0;
    const runs = this.#divide(rows);
    for (const [at, buffer] of this.#buffers.entries()) {
      const k = this.#lengthAt >= 0 && at >= this.#lengthAt ? at + 1 : at;
      const vector = duckdb.data_chunk_get_vector(chunk, k);
      if (buffer instanceof RunBuffer) buffer.flush(vector, runs);
      else buffer.flush(this.#listOf(vector, runs, rows), rows);
    }
    if (this.#lengthAt >= 0) {
      this.#listOf(duckdb.data_chunk_get_vector(chunk, this.#lengthAt), runs, rows);
    }
    return runs;
  }

  /** Finds where the runs end. Returns their number. */
  #divide(rows: number): number {
    const ofRuns = this.#buffers.filter((buffer) => buffer instanceof RunBuffer);
    const [first] = ofRuns;
    const runs = first?.runs ?? 1;
    assert(
      ofRuns.every((buffer) => buffer.runs === runs),
      'all columns have the same runs',
    );
    let from = 0;
    for (let run = 0; run < runs; run++) {
      const until = first?.ends[run] ?? rows;
      this.#entries[4 * run] = from;
      this.#entries[4 * run + 2] = until - from;
      from = until;
    }
    assert(from === rows, 'the runs have all rows');
    return runs;
  }

  /** Gives a vector of lists its entries, and returns the one for their values. */
  #listOf(vector: duckdb.Vector, runs: number, rows: number): duckdb.Vector {
    duckdb.copy_data_to_vector(vector, 0, this.#entries.buffer, 0, 16 * runs);
    duckdb.list_vector_reserve(vector, rows);
    duckdb.list_vector_set_size(vector, rows);
    return duckdb.list_vector_get_child(vector);
  }
}

/** A column with one string per run. */
class RunBuffer extends ScanBuffer {
  runs = 0;
  /** The row at which each run ends, exclusive. */
  readonly ends = new Int32Array(SCAN_RUNS_MAX);

  override begin(): void {
    super.begin(SCAN_RUNS_MAX);
    this.runs = 0;
  }

  override setNulls(_from: number, until: number): void {
    this.setNull(this.#next(until));
  }

  override fillText(dictionary: ScanDictionary, code: number, _from: number, until: number): void {
    const run = this.#next(until);
    if (code < 0) this.setNull(run);
    else this.fillCells(dictionary, code, run, run + 1);
  }

  #next(until: number): number {
    const run = this.runs;
    assert(run < SCAN_RUNS_MAX, 'the buffer has capacity for the run');
    this.ends[run] = until;
    this.runs += 1;
    return run;
  }
}

function filled(cursor: ScanCursor, buffers: readonly ScanBuffer[], rowsMax: number): number {
  for (const buffer of buffers) buffer.begin(rowsMax);
  const rows = cursor.next(buffers, rowsMax);
  assert(rows >= 0 && rows <= rowsMax, `a cursor filled ${rows} rows`);
  return rows;
}
