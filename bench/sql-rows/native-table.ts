/** A native, in-process DuckDB table with the benchmark data. It is the baseline of sql-rows.ts. */
import { availableParallelism } from 'node:os';
import { type Engine, openEngine, readRows, scanDictionary } from '../../src/engine/api.ts';
import type { CpuRow } from '../lib/tsbs/cpu-data.ts';

const COLUMNS = [
  { name: 'time', type: 'bigint' },
  { name: 'hostname', type: 'varchar' },
  { name: 'usage_user', type: 'double' },
  { name: 'usage_system', type: 'double' },
] as const;
const VECTOR_ROWS = 2048;

export class NativeTable {
  readonly #engine: Engine;

  private constructor(engine: Engine) {
    this.#engine = engine;
  }

  static async of(
    rows: Iterator<CpuRow>,
    hostName: (host: number) => string,
    tempDirectory: string,
  ): Promise<NativeTable> {
    const engine = await openEngine({
      memoryLimitBytes: 4 * 2 ** 30,
      threads: availableParallelism(),
      tempDirectory,
      allowedDirectories: [],
    });
    const names: string[] = [];
    const dictionary = scanDictionary(names);
    const scan = engine.addScan({
      columns: COLUMNS,
      open: () => ({
        next([time, hostname, user, system]) {
          let count = 0;
          while (count < VECTOR_ROWS) {
            const { value, done } = rows.next();
            if (done === true) break;
            const { host, timeMs, values } = value as CpuRow;
            names[host] ??= hostName(host);
            time!.bigints[count] = BigInt(timeMs) * 1_000_000n;
            hostname!.putCodes(dictionary, [host], { from: 0, until: 1, row: count });
            user!.doubles[count] = values[0] ?? 0;
            system!.doubles[count] = values[1] ?? 0;
            count += 1;
          }
          return count;
        },
      }),
    });
    await readRows(engine, `CREATE TABLE cpu AS SELECT * FROM tile_scan(${scan})`);
    engine.dropScan(scan);
    return new NativeTable(engine);
  }

  /** Runs a query that returns a single number. */
  async execute(sql: string): Promise<number> {
    const rows = await readRows(this.#engine, sql);
    return Number(rows[0]?.[0]);
  }

  close(): Promise<void> {
    return this.#engine.close();
  }
}
