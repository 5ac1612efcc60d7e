/**
 * Hosts an embedded engine in a child process. EmbeddedPeer starts it with three arguments:
 * `duckdb` or `chdb`, the file from which the package is resolved, and the data directory. Each
 * request message gets one response, and the first message is the version of the engine.
 * Timing happens in this process, so that it excludes IPC.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryBytes } from '../directory-size.ts';
import { cpuMs } from '../machine.ts';
import { CSV_COLUMNS } from '../tsbs/formats.ts';
import { digestOf, type ResultDigest } from '../tsbs/system.ts';
import {
  type Column,
  definitionsOf,
  SERVER_CONFIGURATION,
  SESSION_SETTINGS,
  selectFromFiles,
  timeColumn,
} from './clickhouse.ts';
import { requireFrom } from './packages.ts';

export type EngineRequest =
  | { readonly kind: 'load'; readonly file: string }
  | { readonly kind: 'settle' | 'size' }
  /** With `sendsRows`, the response includes the rows, not only their count and sum. */
  | { readonly kind: 'query'; readonly sql: string; readonly sendsRows: boolean };

export interface EngineResponse {
  readonly ms: number;
  readonly cpuMs: number;
  readonly digest: ResultDigest;
  /** Empty unless the rows were requested. */
  readonly table: Table;
  /** Size on disk, or 0 if it was not requested. */
  readonly bytes: number;
  /** The error message if the request failed. */
  readonly error: string | undefined;
}

interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly unknown[])[];
}

const NO_ROWS: Table = { columns: [], rows: [] };

interface Engine {
  readonly version: string;
  load(file: string): Promise<void>;
  settle(): Promise<void>;
  bytes(): Promise<number>;
  execute(sql: string): Promise<Table>;
}

interface DuckDbConnection {
  run(sql: string): Promise<unknown>;
  runAndReadAll(sql: string): Promise<{ columnNames(): string[]; getRowsJS(): unknown[][] }>;
}

interface DuckDbApi {
  version(): string;
  readonly DuckDBInstance: {
    create(file: string): Promise<{ connect(): Promise<DuckDbConnection> }>;
  };
}

interface ChdbApi {
  readonly Session: new (
    directory: string,
    options: { readonly connectionArgs: readonly string[] },
  ) => {
    query(sql: string, format?: string): string;
  };
}

const isMeasure = (name: string): boolean => name.startsWith('usage_');

const DUCKDB_COLUMNS = CSV_COLUMNS.map((name) =>
  name === 'time' ? 'time TIMESTAMP' : `${name} ${isMeasure(name) ? 'DOUBLE' : 'VARCHAR'}`,
).join(', ');

const CLICKHOUSE_COLUMNS = CSV_COLUMNS.map(
  (name): Column =>
    name === 'time'
      ? timeColumn(3)
      : { name, type: isMeasure(name) ? 'Float64' : 'LowCardinality(String)' },
);

const ENGINES: Readonly<Record<string, (from: string, directory: string) => Promise<Engine>>> = {
  async duckdb(from, directory) {
    const { DuckDBInstance, version } = requireFrom<DuckDbApi>(from, '@duckdb/node-api');
    const instance = await DuckDBInstance.create(join(directory, 'cpu.duckdb'));
    const connection = await instance.connect();
    await connection.run(`CREATE TABLE IF NOT EXISTS cpu (${DUCKDB_COLUMNS})`);
    return {
      version: version().replace(/^v/, ''),
      async load(file) {
        await connection.run(`COPY cpu FROM '${file}' (FORMAT csv, HEADER false)`);
      },
      async settle() {
        await connection.run('CHECKPOINT');
      },
      bytes: () => Promise.resolve(directoryBytes(directory)),
      async execute(sql) {
        const reader = await connection.runAndReadAll(sql);
        return { columns: reader.columnNames(), rows: reader.getRowsJS() };
      },
    };
  },
  chdb(from, directory) {
    const { Session } = requireFrom<ChdbApi>(from, 'chdb');
    const configuration = join(directory, 'clickhouse.xml');
    writeFileSync(configuration, SERVER_CONFIGURATION);
    const session = new Session(directory, { connectionArgs: [`--config-file=${configuration}`] });
    for (const [name, value] of Object.entries(SESSION_SETTINGS))
      session.query(`SET ${name} = ${value}`);
    session.query('CREATE DATABASE IF NOT EXISTS bench ENGINE = Atomic');
    session.query(
      `CREATE TABLE IF NOT EXISTS bench.cpu (${definitionsOf(CLICKHOUSE_COLUMNS)}) ENGINE = MergeTree ORDER BY (hostname, time)`,
    );
    return Promise.resolve({
      version: session.query('SELECT version()', 'TSV').trim(),
      load(file) {
        const rows = selectFromFiles(`${file}.*`, 'RowBinary', CLICKHOUSE_COLUMNS);
        session.query(`INSERT INTO bench.cpu ${rows}`);
        return Promise.resolve();
      },
      settle() {
        session.query('OPTIMIZE TABLE bench.cpu FINAL');
        return Promise.resolve();
      },
      // Merged parts stay on disk for minutes, so count only the active ones.
      bytes() {
        const sum = session.query(
          "SELECT sum(bytes_on_disk) FROM system.parts WHERE active AND database = 'bench'",
          'TSV',
        );
        return Promise.resolve(Number(sum));
      },
      execute(sql) {
        const text = session.query(sql, 'JSONCompact');
        if (text === '') return Promise.resolve(NO_ROWS);
        const response = JSON.parse(text);
        const names = response.meta.map(({ name }: { readonly name: string }) => name);
        return Promise.resolve({ columns: names, rows: response.data });
      },
    });
  },
};

const [name = '', from = '', directory = ''] = process.argv.slice(2);
const engine = await ENGINES[name]?.(from, directory);

process.on('message', (request: EngineRequest) => {
  void handle(request).then((done) => process.send?.(done));
});
process.on('disconnect', () => process.exit(0));
process.send?.(engine?.version ?? 'unknown');

async function handle(request: EngineRequest): Promise<EngineResponse> {
  const startMs = performance.now();
  const cpuBefore = cpuMs();
  let table = NO_ROWS;
  let bytes = 0;
  let error: string | undefined;
  try {
    if (engine === undefined) throw new Error(`${name} is not a known engine`);
    if (request.kind === 'query') table = await engine.execute(request.sql);
    else if (request.kind === 'load') await engine.load(request.file);
    else if (request.kind === 'size') bytes = await engine.bytes();
    else await engine.settle();
  } catch (thrown) {
    error = String(thrown);
  }
  const ms = performance.now() - startMs;
  const cpu = cpuMs() - cpuBefore;
  const sent = request.kind === 'query' && request.sendsRows ? table : NO_ROWS;
  return {
    ms,
    cpuMs: cpu,
    digest: digestOf(table.columns, table.rows),
    table: sent,
    bytes,
    error,
  };
}
