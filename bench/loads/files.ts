/** Generates a year of history as Parquet and CSV files, and has the bare loop that loads them. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type Engine, openEngine, readRows } from '../../src/engine/api.ts';

export interface Measure {
  readonly name: string;
  readonly type: 'DOUBLE' | 'BIGINT' | 'VARCHAR';
  /** DuckDB's SQL for the value of row `i`, which is reading `tick` of its device. */
  readonly sql: string;
  readonly hasNulls?: boolean;
  readonly isCounter?: boolean;
  /** Only given for strings that have few values. */
  readonly distinctValues?: number;
}

export interface History {
  readonly rows: number;
  readonly devices: number;
  readonly measures: readonly Measure[];
  readonly order: keyof typeof ORDERS;
  /** It has the directories `parquet` and `csv`, each with twelve files. */
  readonly directory: string;
}

const READINGS: readonly Measure[] = [
  {
    name: 'celsius',
    type: 'DOUBLE',
    sql: 'round(18 + 6 * cos(tick / 70) + hash(i) % 90 / 100, 2)',
  },
  { name: 'volts', type: 'DOUBLE', sql: 'round(228 + hash(i, 1) % 450 / 100, 2)' },
  { name: 'amps', type: 'DOUBLE', sql: 'round(hash(i, 2) % 4000 / 10, 1)' },
  { name: 'pulses', type: 'BIGINT', sql: 'tick * 5 + hash(i, 3) % 5', isCounter: true },
];

export const TABLES: Readonly<Record<string, readonly Measure[]>> = {
  readings: READINGS,
  strings: [
    ...READINGS,
    {
      name: 'state',
      type: 'VARCHAR',
      sql: "['idle', 'running', 'blocked'][(1 + hash(i, 4) % 3)::INT]",
      distinctValues: 3,
    },
    {
      name: 'job',
      type: 'VARCHAR',
      sql: "if(hash(i, 5) % 4 = 0, 'job ' || hash(i, 6) % 1000000, NULL)",
      hasNulls: true,
    },
  ],
  wide: [
    ...READINGS,
    ...Array.from({ length: 36 }, (_, at): Measure => {
      const sql = `if(hash(i, ${at}, 1) % 3 = 0, NULL, hash(i, ${at}, 2) % 1000 / 10)`;
      return { name: `probe_${at}`, type: 'DOUBLE', sql, hasNulls: true };
    }),
  ],
};

/** The number of the reading that is row `n` of the files. The factor is a prime. */
export const ORDERS = {
  time: () => 'n',
  device: (ticks: number, devices: number) => `n % ${ticks} * ${devices} + n // ${ticks}`,
  shuffled: (ticks: number, devices: number) => `n * 982451653 % ${ticks * devices}`,
};

const FILES = 12;
const DAY_SECONDS = 86_400;

export async function writeHistory(history: History, formats: readonly string[]): Promise<void> {
  const { rows, devices, measures, order, directory } = history;
  const ticks = Math.floor(rows / devices);
  const start = (Math.floor(Date.now() / 1000 / DAY_SECONDS) - 365) * DAY_SECONDS;
  const step = Math.floor((360 * DAY_SECONDS) / ticks);
  const values = measures.map(({ name, type, sql }) => `CAST(${sql} AS ${type}) AS ${name}`);
  await withDuckDb(directory, async (duckDb) => {
    for (let file = 0; file < FILES; file++) {
      const [from, until] = [file, file + 1].map((at) =>
        Math.floor((at * ticks * devices) / FILES),
      );
      const select = `SELECT make_timestamp((${start} + tick * ${step}) * 1000000) AS time,
          'meter-' || i % ${devices} AS device, 'site-' || i % ${devices} % 40 AS site, ${values.join(', ')}
        FROM (SELECT ${ORDERS[order](ticks, devices)} AS i, i // ${devices} AS tick FROM range(${from}, ${until}) AS t (n))`;
      for (const format of formats) {
        mkdirSync(join(directory, format), { recursive: true });
        const path = join(directory, format, `${String(file).padStart(2, '0')}.${format}`);
        await readRows(duckDb, `COPY (${select}) TO '${path}'`);
      }
    }
  });
}

/** The least that a load has to do: DuckDB reads each file, sorts it by series, and compresses it. */
export async function runBareLoop({ directory }: History): Promise<void> {
  const output = join(directory, 'sorted.parquet');
  await withDuckDb(directory, async (duckDb) => {
    for (const name of readdirSync(join(directory, 'parquet'))) {
      const sorted = `SELECT * FROM '${join(directory, 'parquet', name)}' ORDER BY device, time`;
      await readRows(
        duckDb,
        `COPY (${sorted}) TO '${output}' (COMPRESSION zstd, PARQUET_VERSION v2)`,
      );
    }
  });
  rmSync(output);
}

async function withDuckDb(
  directory: string,
  use: (duckDb: Engine) => Promise<void>,
): Promise<void> {
  const duckDb = await openEngine({
    memoryLimitBytes: 4 * 2 ** 30,
    threads: availableParallelism(),
    tempDirectory: join(directory, 'spill'),
    allowedDirectories: [directory],
  });
  await use(duckDb).finally(() => duckDb.close());
}
