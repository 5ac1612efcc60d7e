/**
 * Driver for QuestDB, which is downloaded from Maven Central and requires `java` and `mvn`. It
 * ingests line protocol over HTTP, and queries use its SQL extensions SAMPLE BY and LATEST ON.
 *
 * With `cairo.commit.mode=sync` it acknowledges a write once it is on disk, like Tessera and
 * InfluxDB; by default it leaves syncing to the operating system. The rows are applied to the table
 * shortly afterwards.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type CpuRow, MEASURES, TAGS } from '../tsbs/cpu-data.ts';
import { NEWEST_BINS, type Query, THRESHOLD } from '../tsbs/queries.ts';
import { digestOf, type ResultDigest } from '../tsbs/system.ts';
import { HttpPeer } from './http-peer.ts';
import { fetchJars } from './packages.ts';
import { PeerProcess, sleep } from './process.ts';

const run = promisify(execFile);
const VERSION = '9.3.4';
const POLL_MS = 100;

/** The options of the Java runtime that affect speed, from the systemd unit in QuestDB's manual. */
const JAVA_OPTIONS = ['-XX:+UseParallelGC', '-XX:+AlwaysPreTouch'];

/**
 * This follows "Schema design" in the manual: tags are symbols, the one by which queries filter has
 * an index, and up to ten million rows a day call for daily partitions.
 */
const CREATE_TABLE = `CREATE TABLE cpu (
  ${TAGS.map((name) => `${name} SYMBOL${name === 'hostname' ? ' INDEX' : ''}`).join(', ')},
  ${MEASURES.map((name) => `${name} DOUBLE`).join(', ')},
  timestamp TIMESTAMP
) TIMESTAMP(timestamp) PARTITION BY DAY WAL`;

interface Table {
  readonly columns: readonly { readonly name: string }[];
  readonly dataset: readonly (readonly unknown[])[];
}

export class QuestDb extends HttpPeer {
  readonly name = 'questdb';
  readonly version = VERSION;
  protected readonly writePath = '/write';
  readonly #directory: string;
  readonly #jars: string;

  /** The package goes into `programs`, and the data into `directory`. */
  static async install(directory: string, programs: string): Promise<QuestDb> {
    for (const program of ['java', 'mvn']) {
      await run(program, ['-version']).catch((cause: unknown) => {
        throw new Error(`it needs ${program}, which does not run here`, { cause });
      });
    }
    return new QuestDb(directory, await fetchJars(programs, `org.questdb:questdb:${VERSION}`));
  }

  private constructor(directory: string, jars: string) {
    super();
    this.#directory = directory;
    this.#jars = jars;
  }

  protected launch(port: number): Promise<PeerProcess> {
    const data = join(this.#directory, 'questdb-data');
    mkdirSync(join(data, 'conf'), { recursive: true });
    writeFileSync(
      join(data, 'conf', 'server.conf'),
      `http.bind.to=127.0.0.1:${port}
http.min.enabled=false
line.tcp.enabled=false
pg.enabled=false
telemetry.enabled=false
cairo.commit.mode=sync
`,
    );
    return PeerProcess.start(
      {
        program: 'java',
        args: [
          ...JAVA_OPTIONS,
          '-p',
          this.#jars,
          '-m',
          'io.questdb/io.questdb.ServerMain',
          '-d',
          data,
        ],
        logFile: join(this.#directory, 'questdb.log'),
        stopSignal: 'SIGTERM',
      },
      () => fetch(`http://127.0.0.1:${port}/ping`),
    );
  }

  override async load(rows: Iterable<CpuRow>): Promise<number> {
    await this.#rows(CREATE_TABLE);
    return await super.load(rows);
  }

  /**
   * Waits until all acknowledged rows are applied to the table, then restarts the server, because
   * only a restart truncates the table's files to their used length.
   */
  async settle(): Promise<void> {
    const waiting = 'SELECT name FROM wal_tables() WHERE writerTxn < sequencerTxn';
    while ((await this.#rows(waiting)).length > 0) await sleep(POLL_MS);
    await this.stop();
    await this.start();
  }

  /** Size of the table, excluding its WAL. */
  async diskBytes(): Promise<number> {
    const [row] = await this.#rows("SELECT sum(diskSize) FROM table_partitions('cpu')");
    return Number(row?.[0]);
  }

  async #rows(sql: string): Promise<Table['dataset']> {
    const response = await fetch(`http://127.0.0.1:${this.http.port}${pathOf(sql)}`);
    if (!response.ok) throw new Error(await response.text());
    return ((await response.json()) as Table).dataset;
  }

  protected pathOf(query: Query): string {
    return pathOf(questSql(query));
  }

  protected digestOf(body: unknown): ResultDigest {
    const { columns, dataset } = body as Table;
    return digestOf(
      columns.map(({ name }) => name),
      dataset,
    );
  }
}

function pathOf(sql: string): string {
  return `/exec?${new URLSearchParams({ query: sql })}`;
}

function questSql({ kind, measures, hosts, binMs, fromMs, untilMs }: Query): string {
  const list = (aggregate: string): string =>
    measures.map((name) => `${aggregate}(${name}) AS ${aggregate}_${name}`).join(', ');
  const timestamp = (ms: number): string => `'${new Date(ms).toISOString()}'`;
  const before = `timestamp < ${timestamp(untilMs)}`;
  const names = hosts.map((name) => `'${name}'`).join(', ');
  const ofHosts = hosts.length === 0 ? '' : `hostname IN (${names}) AND `;
  const where = `${ofHosts}timestamp >= ${timestamp(fromMs)} AND ${before}`;
  const bin = `${binMs / 60_000}m`;
  switch (kind) {
    case 'max-by-time':
      return `SELECT timestamp, ${list('max')} FROM cpu WHERE ${where} SAMPLE BY ${bin}`;
    case 'average-by-host':
      return `SELECT timestamp, hostname, ${list('avg')} FROM cpu WHERE ${where} SAMPLE BY ${bin}`;
    case 'newest-bins':
      return `SELECT timestamp, ${list('max')} FROM cpu WHERE ${before} SAMPLE BY ${bin} ORDER BY timestamp DESC LIMIT ${NEWEST_BINS}`;
    case 'above':
      return `SELECT * FROM cpu WHERE ${measures[0]} > ${THRESHOLD} AND ${where}`;
    case 'newest-rows':
      return 'SELECT * FROM cpu LATEST ON timestamp PARTITION BY hostname';
  }
}
