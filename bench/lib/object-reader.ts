/**
 * Runs DuckDB directly on the objects that Tessera wrote. This is the baseline for the same engine
 * on the same files, with all CPUs and no server in between. Every row must be in exactly one
 * object.
 *
 * It does not use Tessera's engine, whose settings turn off some of DuckDB's optimizers.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import duckdb from '@duckdb/node-bindings';
import type { Rows } from './compare-results.ts';

const MEMORY_BYTES = 4 * 2 ** 30;
/** A string in a vector is its length, followed by either its bytes or a prefix and a pointer. */
const STRING = { bytes: 16, inlineAt: 4, inlineBytesMax: 12, pointerAt: 8 };

export const DUCKDB_VERSION = duckdb.library_version().replace(/^v/, '');

export class ObjectReader {
  /** One SQL relation for each table that has objects, ordered by table id. */
  readonly tables: readonly string[];
  readonly #database: duckdb.Database;
  readonly #connection: duckdb.Connection;

  static async open(dataDir: string, memoryLimitBytes = MEMORY_BYTES): Promise<ObjectReader> {
    const database = await duckdb.open();
    const connection = await duckdb.connect(database);
    for (const setting of [
      `memory_limit = '${memoryLimitBytes} B'`,
      `temp_directory = '${join(dataDir, 'bench-spill')}'`,
      'autoinstall_known_extensions = false',
      // The files never change, and are read many times.
      'parquet_metadata_cache = true',
      "validate_external_file_cache = 'NO_VALIDATION'",
      // "Tuning Workloads" in DuckDB's manual recommends this when memory is short.
      'preserve_insertion_order = false',
    ]) {
      await duckdb.query(connection, `SET ${setting}`);
    }
    return new ObjectReader(database, connection, objectFiles(dataDir));
  }

  private constructor(
    database: duckdb.Database,
    connection: duckdb.Connection,
    files: readonly (readonly string[])[],
  ) {
    this.#database = database;
    this.#connection = connection;
    this.tables = files.map((paths) => {
      const list = paths.map((path) => `'${path}'`).join(', ');
      return `read_parquet([${list}], union_by_name = true)`;
    });
  }

  async executeSql(sql: string): Promise<{ readonly ms: number; readonly rows: Rows }> {
    const startMs = performance.now();
    const result = await duckdb.query(this.#connection, `SELECT COLUMNS(*)::VARCHAR FROM (${sql})`);
    const rows: (string | null)[][] = [];
    for (;;) {
      const chunk = await duckdb.fetch_chunk(result);
      const count = chunk === null ? 0 : duckdb.data_chunk_get_size(chunk);
      if (chunk === null || count === 0) return { ms: performance.now() - startMs, rows };
      const columns = Array.from({ length: duckdb.column_count(result) }, (_, at) =>
        stringsOf(duckdb.data_chunk_get_vector(chunk, at), count),
      );
      for (let row = 0; row < count; row++) rows.push(columns.map((cells) => cells[row] ?? null));
    }
  }

  close(): void {
    duckdb.disconnect_sync(this.#connection);
    duckdb.close_sync(this.#database);
  }
}

function stringsOf(vector: duckdb.Vector, count: number): readonly (string | null)[] {
  const data = Buffer.from(duckdb.vector_get_data(vector, count * STRING.bytes));
  const validity = duckdb.vector_get_validity(vector, Math.ceil(count / 64) * 8);
  return Array.from({ length: count }, (_, row) => {
    if (!duckdb.validity_row_is_valid(validity, row)) return null;
    const at = row * STRING.bytes;
    const length = data.readUInt32LE(at);
    if (length <= STRING.inlineBytesMax)
      return data.toString('utf8', at + STRING.inlineAt, at + STRING.inlineAt + length);
    const pointerAt = data.byteOffset + at + STRING.pointerAt;
    return Buffer.from(duckdb.get_data_from_pointer(data.buffer, pointerAt, length)).toString();
  });
}

/** The paths of all objects, by table. */
export function objectFiles(dataDir: string): readonly (readonly string[])[] {
  const tiles = join(dataDir, 'objects', 'tiles');
  return readdirSync(tiles)
    .sort((a, b) => Number(a) - Number(b))
    .map((table) => readdirSync(join(tiles, table)).map((file) => join(tiles, table, file)))
    .filter((paths) => paths.length > 0);
}
