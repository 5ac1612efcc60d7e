/**
 * Registers the table functions through which SQL reads a ScanSource by id: `tile_scan(BIGINT)` and
 * `tile_runs(BIGINT)`, one for each layout in scan-output.ts.
 *
 *   bind  ─► the source's columns and row estimate      (while the statement is planned)
 *   init  ─► a cursor and its buffers                   (once for each scan in the running plan)
 *   main  ─► cursor.next() and one memcpy a column      (until it says 0)
 *
 * DuckDB calls these functions on the thread that opened the engine, while its own threads wait.
 * Its threads take turns reading one cursor, so the rest of the plan runs in parallel.
 */
import duckdb from '@duckdb/node-bindings';
import { assertDefined } from '../base/assert.ts';
import type { ThrownErrors } from './engine-error.ts';
import { ROWS, RUNS, type ScanLayout, type ScanOutput, tableText } from './scan-output.ts';
import type { ScanSource } from './scan-source.ts';
import { toLogicalType } from './vector.ts';
import { withoutWaitMarks, withWaitMarks } from './waiting-scan.ts';

/** The state of a scan, which DuckDB keeps while the plan runs. */
interface OpenScan {
  readonly output: ScanOutput;
  ended: boolean;
}

export class TileScans {
  readonly #scans = new Map<number, ScanSource>();
  readonly #thrown: ThrownErrors;
  readonly #threads: number;
  #nextId = 1;

  constructor(thrown: ThrownErrors, threads: number) {
    this.#thrown = thrown;
    this.#threads = threads;
  }

  add(source: ScanSource): number {
    const id = this.#nextId++;
    this.#scans.set(id, source.mayWait ? withWaitMarks(source) : source);
    return id;
  }

  tableOf(id: number): string {
    const source = this.#scanOf(id);
    const table = tableText(id, source);
    return source.mayWait ? withoutWaitMarks(table, source) : table;
  }

  drop(id: number): void {
    this.#scans.delete(id);
  }

  register(connection: duckdb.Connection): void {
    for (const layout of [ROWS, RUNS]) this.#register(connection, layout);
  }

  #register(connection: duckdb.Connection, layout: ScanLayout): void {
    const handle = duckdb.create_table_function();
    duckdb.table_function_set_name(handle, layout.function);
    duckdb.table_function_add_parameter(handle, toLogicalType('bigint'));
    duckdb.table_function_supports_projection_pushdown(handle, true);
    duckdb.table_function_set_bind(handle, (info) => this.#marked(() => this.#bind(info, layout)));
    duckdb.table_function_set_init(handle, (info) => this.#marked(() => this.#init(info, layout)));
    duckdb.table_function_set_function(handle, (info, output) =>
      this.#marked(() => fill(duckdb.function_get_init_data(info) as OpenScan, output)),
    );
    duckdb.register_table_function(connection, handle);
    duckdb.destroy_table_function_sync(handle);
  }

  #scanOf(id: number): ScanSource {
    return assertDefined(this.#scans.get(id), `scan ${id}`);
  }

  #bind(info: duckdb.TableFunctionBindInfo, layout: ScanLayout): void {
    const id = Number(duckdb.get_int64(duckdb.bind_get_parameter(info, 0)));
    const source = this.#scanOf(id);
    for (const { name, type } of layout.columns(source)) {
      duckdb.bind_add_result_column(info, name, toLogicalType(type));
    }
    const { rowsEstimated } = source;
    if (rowsEstimated !== undefined) {
      // DuckDB estimates that unnesting yields one row per list.
      duckdb.bind_set_cardinality(info, Math.max(0, Math.round(rowsEstimated)), false);
    }
    duckdb.bind_set_bind_data(info, source);
  }

  #init(info: duckdb.TableFunctionInitInfo, layout: ScanLayout): void {
    const source = duckdb.init_get_bind_data(info) as ScanSource;
    const projected = Array.from({ length: duckdb.init_get_column_count(info) }, (_, k) =>
      duckdb.init_get_column_index(info, k),
    );
    const output = layout.open(source, projected);
    const open: OpenScan = { output, ended: false };
    duckdb.init_set_init_data(info, open);
    duckdb.init_set_max_threads(info, this.#threads);
  }

  #marked(act: () => void): void {
    try {
      act();
    } catch (error) {
      throw this.#thrown.mark(error);
    }
  }
}

function fill(open: OpenScan, chunk: duckdb.DataChunk): void {
  const rows = open.ended ? 0 : open.output.fill(chunk);
  if (rows === 0) open.ended = true;
  duckdb.data_chunk_set_size(chunk, rows);
}
