/**
 * Runs DuckDB directly on the objects that Tessera wrote. This is the baseline for the same engine
 * on the same files, with all CPUs and no server in between. Every row must be in exactly one
 * object.
 */
import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type Engine, openEngine, readRows } from '../../src/engine/api.ts';
import type { Rows } from './compare-results.ts';

const MEMORY_BYTES = 4 * 2 ** 30;

export class ObjectReader {
  /** One SQL relation for each table that has objects, ordered by table id. */
  readonly tables: readonly string[];
  readonly #engine: Engine;

  static async open(dataDir: string, memoryLimitBytes = MEMORY_BYTES): Promise<ObjectReader> {
    const engine = await openEngine({
      memoryLimitBytes,
      threads: availableParallelism(),
      tempDirectory: join(dataDir, 'bench-spill'),
      allowedDirectories: [dataDir],
      cachesFiles: true,
    });
    return new ObjectReader(engine, objectFiles(dataDir));
  }

  private constructor(engine: Engine, files: readonly (readonly string[])[]) {
    this.#engine = engine;
    this.tables = files.map((paths) => {
      const list = paths.map((path) => `'${path}'`).join(', ');
      return `read_parquet([${list}], union_by_name = true)`;
    });
  }

  async executeSql(sql: string): Promise<{ readonly ms: number; readonly rows: Rows }> {
    const startMs = performance.now();
    const rows = await readRows(this.#engine, `SELECT COLUMNS(*)::VARCHAR FROM (${sql})`);
    return { ms: performance.now() - startMs, rows };
  }

  close(): Promise<void> {
    return this.#engine.close();
  }
}

/** The paths of all objects, by table. */
export function objectFiles(dataDir: string): readonly (readonly string[])[] {
  const tiles = join(dataDir, 'objects', 'tiles');
  return readdirSync(tiles)
    .sort((a, b) => Number(a) - Number(b))
    .map((table) => readdirSync(join(tiles, table)).map((file) => join(tiles, table, file)))
    .filter((paths) => paths.length > 0);
}
