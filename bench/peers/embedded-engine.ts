/**
 * Hosts an embedded engine in a child process. EmbeddedPeer starts it with three arguments:
 * `duckdb` or `chdb`, the file from which the package is resolved, and the data directory. Each
 * request message gets one response. Timing happens in this process, so that it excludes IPC.
 */
import { join } from 'node:path';
import { folderBytes } from '../dashboards/folder.ts';
import { CSV_COLUMNS } from '../dashboards/formats.ts';
import { type Answer, answerOf } from '../dashboards/system.ts';
import { cpuMs } from '../machine.ts';
import { requireFrom } from './packages.ts';

export type Demand =
  | { readonly kind: 'load'; readonly file: string }
  | { readonly kind: 'settle' | 'size' }
  /** With `sendsRows`, the response includes the rows, not only their count and sum. */
  | { readonly kind: 'ask'; readonly sql: string; readonly sendsRows: boolean };

export interface Done {
  readonly ms: number;
  readonly cpuMs: number;
  readonly answer: Answer;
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
  load(file: string): Promise<void>;
  settle(): Promise<void>;
  bytes(): Promise<number>;
  ask(sql: string): Promise<Table>;
}

interface DuckDbConnection {
  run(sql: string): Promise<unknown>;
  runAndReadAll(sql: string): Promise<{ columnNames(): string[]; getRowsJS(): unknown[][] }>;
}

interface DuckDbApi {
  readonly DuckDBInstance: {
    create(file: string): Promise<{ connect(): Promise<DuckDbConnection> }>;
  };
}

interface ChdbApi {
  readonly Session: new (
    directory: string,
  ) => {
    query(sql: string, format?: string): string;
  };
}

const columns = (text: string, double: string, time: string): string =>
  CSV_COLUMNS.map((name) => {
    if (name === 'time') return `${name} ${time}`;
    return `${name} ${name.startsWith('usage_') ? double : text}`;
  }).join(', ');

const ENGINES: Readonly<Record<string, (from: string, directory: string) => Promise<Engine>>> = {
  async duckdb(from, directory) {
    const { DuckDBInstance } = requireFrom<DuckDbApi>(from, '@duckdb/node-api');
    const instance = await DuckDBInstance.create(join(directory, 'cpu.duckdb'));
    const connection = await instance.connect();
    await connection.run(
      `CREATE TABLE IF NOT EXISTS cpu (${columns('VARCHAR', 'DOUBLE', 'TIMESTAMP')})`,
    );
    return {
      async load(file) {
        await connection.run(`COPY cpu FROM '${file}' (FORMAT csv, HEADER false)`);
      },
      async settle() {
        await connection.run('CHECKPOINT');
      },
      bytes: () => Promise.resolve(folderBytes(directory)),
      async ask(sql) {
        const reader = await connection.runAndReadAll(sql);
        return { columns: reader.columnNames(), rows: reader.getRowsJS() };
      },
    };
  },
  chdb(from, directory) {
    const { Session } = requireFrom<ChdbApi>(from, 'chdb');
    const session = new Session(directory);
    const types = columns('LowCardinality(String)', 'Float64', "DateTime64(3, 'UTC')");
    session.query('CREATE DATABASE IF NOT EXISTS bench ENGINE = Atomic');
    session.query(
      `CREATE TABLE IF NOT EXISTS bench.cpu (${types}) ENGINE = MergeTree ORDER BY (hostname, time)`,
    );
    return Promise.resolve({
      load(file) {
        session.query(
          `INSERT INTO bench.cpu SELECT * FROM file('${file}.*', 'RowBinary', '${types.replaceAll("'", "\\'")}')`,
        );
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
      ask(sql) {
        const text = session.query(sql, 'JSONCompact');
        if (text === '') return Promise.resolve(NO_ROWS);
        const answer = JSON.parse(text);
        const names = answer.meta.map(({ name }: { readonly name: string }) => name);
        return Promise.resolve({ columns: names, rows: answer.data });
      },
    });
  },
};

const [name = '', from = '', directory = ''] = process.argv.slice(2);
const engine = await ENGINES[name]?.(from, directory);

process.on('message', (demand: Demand) => {
  void answer(demand).then((done) => process.send?.(done));
});
process.on('disconnect', () => process.exit(0));
process.send?.('ready');

async function answer(demand: Demand): Promise<Done> {
  const startMs = performance.now();
  const cpuBefore = cpuMs();
  let table = NO_ROWS;
  let bytes = 0;
  let error: string | undefined;
  try {
    if (engine === undefined) throw new Error(`${name} is no engine`);
    if (demand.kind === 'ask') table = await engine.ask(demand.sql);
    else if (demand.kind === 'load') await engine.load(demand.file);
    else if (demand.kind === 'size') bytes = await engine.bytes();
    else await engine.settle();
  } catch (thrown) {
    error = String(thrown);
  }
  const ms = performance.now() - startMs;
  const cpu = cpuMs() - cpuBefore;
  const sent = demand.kind === 'ask' && demand.sendsRows ? table : NO_ROWS;
  return {
    ms,
    cpuMs: cpu,
    answer: answerOf(table.columns, table.rows),
    table: sent,
    bytes,
    error,
  };
}
