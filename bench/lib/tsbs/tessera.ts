/**
 * The Tessera driver. It uses the server as a client would, with write requests of 100 records and
 * signed queries over HTTP. Rows stay in the memory store until `makeMagnetic` is called.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { queryArrow } from '../arrow-client.ts';
import { directoryBytes } from '../directory-size.ts';
import { Connection, sendStream } from '../load.ts';
import { sendInBatches } from '../send-in-batches.ts';
import { BenchServer, objectBytes } from '../server.ts';
import { type PreparedRequest, sign } from '../signed-requests.ts';
import type { CpuRow, DataScope } from './cpu-data.ts';
import { batches, lineOf, recordOf } from './formats.ts';
import { linesAhead } from './lines-ahead.ts';
import type { Query } from './queries.ts';
import { type Dialect, newestRowsBy, sqlOf } from './sql.ts';
import { digestOf, type System, type TimedDigest, type TimedRows } from './system.ts';

const TABLE = 'bench.cpu';
export const RECORDS_PER_REQUEST = 100;
const CONNECTIONS = 8;
/** Batch size and connection count for line protocol, the same as for the other databases. */
const LINES = 10_000;
const LINE_CONNECTIONS = 2;
/** Upper bound on the time to decode one object into the object cache. */
const DECODING_MS_MAX = 2000;

export const DIALECT: Dialect = {
  table: TABLE,
  timestamp: (ms) => `from_milliseconds(${ms})`,
  bin: (ms) => `BIN(time, ${ms / 60_000}m)`,
  newestRows: newestRowsBy('MAX_BY', TABLE),
};

/** The fields of a Query response page that are used here. */
interface Page {
  readonly NextToken?: string;
  readonly ColumnInfo: readonly { readonly Name: string }[];
  readonly Rows: readonly { readonly Data: readonly { readonly ScalarValue?: string }[] }[];
}

export class Tessera implements System {
  readonly name = 'tessera';
  readonly version: string;
  readonly #dataDir: string;
  readonly #hours: number;
  readonly #memoryHours: number;
  readonly #takes: 'records' | 'lines';
  readonly #flags: readonly string[];
  readonly #program: string | undefined;
  #server: BenchServer | undefined;
  #connection: Connection | undefined;

  constructor(options: TesseraOptions) {
    const { dataDir, hours, takes, memoryHours = hours + 24, flags = [], program } = options;
    this.#dataDir = dataDir;
    this.#hours = hours;
    this.#memoryHours = memoryHours;
    this.#takes = takes;
    this.#flags = flags;
    this.#program = program;
    const checkout = program === undefined ? '.' : join(program, '..', '..');
    this.version = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')).version;
  }

  get #running(): BenchServer {
    if (this.#server === undefined) throw new Error('Tessera has not been started');
    return this.#server;
  }

  async start(): Promise<void> {
    const isNew = !existsSync(this.#dataDir);
    const flags = ['--clock', 'manual', ...this.#flags];
    this.#server = await BenchServer.start(this.#dataDir, flags, this.#program);
    if (!isNew) return;
    await this.#server.call('CreateDatabase', { DatabaseName: 'bench' });
    await this.createTable('cpu', this.#memoryHours);
  }

  /** Creates a table in the database `bench`. */
  async createTable(TableName: string, memoryHours: number, partitionKey?: string): Promise<void> {
    const key = { Type: 'DIMENSION', Name: partitionKey, EnforcementInRecord: 'REQUIRED' };
    await this.#running.call('CreateTable', {
      DatabaseName: 'bench',
      TableName,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: memoryHours,
        MagneticStoreRetentionPeriodInDays: 365,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
      ...(partitionKey && { Schema: { CompositePartitionKey: [key] } }),
    });
  }

  get pid(): number {
    return this.#running.pid;
  }

  /** Returns the sum of a metric's series that contain `labels`; 0 if the server has none. */
  metric(name: string, labels?: string): Promise<number> {
    return this.#running.metric(name, labels);
  }

  metricSeries(name: string): Promise<readonly string[]> {
    return this.#running.metricSeries(name);
  }

  /** Preparing requests blocks this thread, so callers with concurrent work lower the limit. */
  async load(rows: Iterable<CpuRow>, preparedBytesMax?: number): Promise<number> {
    const { port } = this.#running;
    const connections = this.#takes === 'records' ? CONNECTIONS : LINE_CONNECTIONS;
    return sendInBatches(port, this.writes(rows), connections, preparedBytesMax);
  }

  /** Loads line protocol into a table of the database `bench`. */
  loadLines(table: string, lines: Iterable<string>): Promise<number> {
    const format = { count: LINES, write: (line: string) => line, separator: '' };
    const requests = function* (to: (body: Buffer) => PreparedRequest): Generator<PreparedRequest> {
      for (const body of batches(lines, format)) yield to(Buffer.from(body));
    };
    const { port } = this.#running;
    const bucket = `bench/${table}`;
    return sendInBatches(
      port,
      requests((body) => this.#lineRequest(body, bucket)),
      LINE_CONNECTIONS,
    );
  }

  /** Like `loadLines`, but the time includes that of generating the request bodies. */
  streamLines(table: string, bodies: AsyncGenerator<Buffer>): Promise<number> {
    const requestOf = (body: Buffer) => this.#lineRequest(body, `bench/${table}`);
    return sendStream(this.#running.port, bodies, requestOf, LINE_CONNECTIONS);
  }

  /** Loads line protocol that a worker thread generates concurrently. */
  loadAhead(scope: DataScope, fromMs: number): Promise<number> {
    const { port } = this.#running;
    return sendInBatches(port, this.#linesAhead(scope, fromMs), LINE_CONNECTIONS);
  }

  async *#linesAhead(scope: DataScope, fromMs: number): AsyncGenerator<PreparedRequest> {
    for await (const body of linesAhead({ scope, fromMs, lines: LINES })) {
      yield this.#lineRequest(body);
    }
  }

  /** Requests of 100 records, or of 10,000 lines. */
  *writes(rows: Iterable<CpuRow>): Generator<PreparedRequest> {
    const { target } = this.#running;
    if (this.#takes === 'records') {
      const count = RECORDS_PER_REQUEST;
      for (const records of batches(rows, { count, write: recordOf, separator: ',' })) {
        const body = `{"DatabaseName":"bench","TableName":"cpu","Records":[${records}]}`;
        yield sign(target, 'WriteRecords', body);
      }
      return;
    }
    for (const lines of batches(rows, { count: LINES, write: lineOf, separator: '' })) {
      yield this.#lineRequest(Buffer.from(lines));
    }
  }

  #lineRequest(body: Buffer, bucket = 'bench'): PreparedRequest {
    const { target } = this.#running;
    const head =
      `POST /api/v2/write?bucket=${bucket} HTTP/1.1\r\nhost: ${target.host}\r\n` +
      `authorization: Token ${target.accessKeyId}:${target.secretAccessKey}\r\n` +
      `content-length: ${body.length}\r\n\r\n`;
    return { head: Buffer.from(head), body };
  }

  /** Waits until the object cache has stopped growing. */
  async settle(): Promise<void> {
    let before = -1;
    for (let bytes = 0; bytes !== before;) {
      before = bytes;
      await sleep(DECODING_MS_MAX);
      bytes = await this.metric('tessera_memory_brought_bytes');
    }
  }

  /** Advances the server's clock and waits for the background work that becomes due. */
  async advance(hours: number): Promise<void> {
    // This can take long enough for the server to close the idle connection.
    this.#connection?.close();
    this.#connection = undefined;
    await this.#running.advance(`${hours}h`);
  }

  /** Advances the clock until all rows are in the magnetic store. */
  async makeMagnetic(): Promise<void> {
    await this.advance(this.#hours + 26);
  }

  /** Upserts the rows with a higher version. They stay in memory because the clock is stopped. */
  async replace(rows: Iterable<CpuRow>): Promise<void> {
    const count = RECORDS_PER_REQUEST;
    for (const records of batches(rows, { count, write: recordOf, separator: ',' })) {
      await this.#running.call('WriteRecords', {
        DatabaseName: 'bench',
        TableName: 'cpu',
        CommonAttributes: { Version: 2 },
        Records: JSON.parse(`[${records}]`),
      });
    }
  }

  get http(): NonNullable<System['http']> {
    return {
      port: this.#running.port,
      request: (query) => this.#query({ QueryString: sqlOf(query, DIALECT) }),
    };
  }

  async execute(query: Query): Promise<TimedDigest> {
    const { ms, columns, rows } = await this.executeSql(sqlOf(query, DIALECT));
    return { ms, digest: digestOf(columns, rows) };
  }

  /** Like `execute`, but fetches the result as Arrow. The time includes decoding it into columns. */
  async executeArrow(query: Query): Promise<TimedDigest> {
    const sql = sqlOf(query, DIALECT);
    const startMs = performance.now();
    const { names, batches } = await queryArrow(this.#running.target, sql);
    const ms = performance.now() - startMs;
    const rows = batches.flatMap((vectors) =>
      Array.from({ length: vectors[0]?.length ?? 0 }, (_, row) => vectors.map((each) => each[row])),
    );
    return { ms, digest: digestOf(names, rows) };
  }

  async executeSql(QueryString: string): Promise<TimedRows> {
    // Connect lazily, because the server may close an idle connection.
    this.#connection ??= await Connection.open(this.#running.port);
    const request = this.#query({ QueryString });
    const startMs = performance.now();
    const pages = await this.#pages(this.#connection, QueryString, request);
    const ms = performance.now() - startMs;
    const columns = pages[0]?.ColumnInfo.map(({ Name }) => Name) ?? [];
    const rows = pages.flatMap((page) =>
      page.Rows.map(({ Data }) => Data.map(({ ScalarValue }) => ScalarValue)),
    );
    return { ms, columns, rows };
  }

  /** Returns all pages of the response. */
  async pages(query: Query): Promise<readonly object[]> {
    const connection = await Connection.open(this.#running.port);
    const QueryString = sqlOf(query, DIALECT);
    const pages = await this.#pages(connection, QueryString, this.#query({ QueryString }));
    connection.close();
    return pages;
  }

  async #pages(
    connection: Connection,
    QueryString: string,
    request: PreparedRequest,
  ): Promise<readonly Page[]> {
    const pages: Page[] = [JSON.parse(await connection.send(request))];
    for (let token = pages[0]?.NextToken; token !== undefined; token = pages.at(-1)?.NextToken) {
      const next = this.#query({ QueryString, NextToken: token });
      pages.push(JSON.parse(await connection.send(next)));
    }
    return pages;
  }

  #query(input: object): PreparedRequest {
    return sign(this.#running.target, 'Query', input);
  }

  cpuSeconds(): number {
    return this.#running.cpuSeconds();
  }

  /**
   * Size of the data directory. For a while after sealing, rows are in both the WAL and objects.
   */
  diskBytes(): Promise<number> {
    return Promise.resolve(directoryBytes(this.#dataDir));
  }

  objectBytes(): number {
    return objectBytes(this.#dataDir);
  }

  async stop(): Promise<void> {
    this.#connection?.close();
    this.#connection = undefined;
    await this.#server?.stop('SIGTERM');
  }
}

export interface TesseraOptions {
  readonly dataDir: string;
  readonly hours: number;
  /**
   * Memory store retention of the table. The default is a day longer than the data set, so that all
   * rows stay in memory.
   */
  readonly memoryHours?: number;
  /** WriteRecords of 100 records, or line protocol of 10,000 lines. */
  readonly takes: 'records' | 'lines';
  /** Additional server flags. */
  readonly flags?: readonly string[];
  /** The bin/tessera.cjs of another checkout. */
  readonly program?: string | undefined;
}
