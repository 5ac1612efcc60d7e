/**
 * Measures throughput under overload for line protocol, WriteRecords and queries, with an offered
 * load of half to ten times the server's peak.
 *
 *   npm run bench -- overload [--seconds 20] [--only lines|records|queries] [--over 2,5]
 *
 * Peak throughput is measured with a few connections that send as fast as they can. The overload
 * then comes from many clients that each send a request every half second and behave like SDKs and
 * agents: one request in flight, a 5 s timeout, and at most three attempts with backoff. Requests
 * that fall due in the meantime are dropped but count as offered.
 *
 * More clients mean more series, which cost more regardless of load, and sealing starts only after
 * a certain number of rows. The peak is therefore measured again for each load level, on a separate
 * server that receives the same clients' requests for the same duration.
 *
 * The load generator shares the machine with the server, so throughput per server CPU-second is the
 * more reliable figure: it falls when the server wastes work. Requests are unsigned to keep the
 * generator cheap. `--cores 0,1` pins the server and the generator to one core each with taskset.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { recordFigures } from './lib/figures.ts';
import { numberFlag, textFlag } from './lib/flags.ts';
import { Connection } from './lib/load.ts';
import { describeMachine, quantile } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { type PreparedRequest, RECORDS_PER_REQUEST } from './lib/signed-requests.ts';

const SECONDS = numberFlag('seconds', 20);
const OVER = textFlag('over')?.split(',').map(Number) ?? [0.5, 1, 2, 5, 10];
/** Time between two requests of a client. */
const INTERVAL_MS = 500;
const TIMEOUT_MS = 5000;
const ATTEMPTS_MAX = 3;
/** Like the SDKs, clients back off for a random fraction of this time, doubled on each retry. */
const BACKOFF_MS = 1000;
const LINES = 1000;
const FIELDS = 10;
/** Rows of a series in one request, a millisecond apart. */
const ROWS_PER_SERIES = 10;
const START_MS = Date.now() - 3_600_000;
const CONNECTIONS = 16;
const QUERIED_ROWS = 64_000;

interface Kind {
  readonly name: string;
  /** Units of work per request: a number of rows, or one query. */
  readonly size: number;
  readonly unit: string;
  /** Returns the request source of the given client. */
  sender(client: number): Sender;
}

interface Sender {
  next(): PreparedRequest;
}

interface Counts {
  stored: number;
  throttled: number;
  abandoned: number;
  readonly latenciesMs: number[];
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function benchmark(): Promise<void> {
  const only = textFlag('only');
  for (const kindOf of [lines, records, queries]) {
    const { name, size, unit } = kindOf();
    if (only !== undefined && only !== name) continue;
    const { rate } = await withServer(kindOf(), (server, first) => best(server, first, SECONDS));
    console.log(`${name}: ${Math.round(rate * size)} ${unit} for ${CONNECTIONS}`);
    console.log(
      '| offered | peak | completed | share of peak | per CPU-second | throttled | abandoned | p50 | p99 |',
    );
    console.log('| ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |');
    for (const over of OVER) {
      const length = Math.max(1, Math.round((rate * over * INTERVAL_MS) / 1000));
      const peakRate = await withClients(kindOf(), length, (server, clients) => {
        const senders = clients.map(({ sender }) => sender);
        return best(server, senders, SECONDS);
      });
      const cells = await withClients(kindOf(), length, (server, clients) =>
        applyLoad(server, clients, { peakRate, size }),
      );
      console.log(
        `| ${over} × (${Math.round(over * rate * size)} ${unit}) | ${cells.join(' | ')} |`,
      );
      const [, , share, , throttled, abandoned, , p99] = cells;
      const figures = { 'share of the peak': share, throttled, abandoned, p99 };
      recordFigures({ table: 'overload', row: `${name}, ${over} times`, cells: figures });
    }
  }
}

/** Each load level gets a new server, so that rows from earlier levels do not slow it down. */
async function withServer<T>(
  kind: Kind,
  work: (server: BenchServer, first: readonly Sender[]) => Promise<T>,
): Promise<T> {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  const server = await BenchServer.start(dataDir, ['--auth', 'none']);
  try {
    const [serverCore, loadCore] = textFlag('cores')?.split(',') ?? [];
    if (serverCore !== undefined) pin(serverCore, server.pid);
    if (loadCore !== undefined) pin(loadCore, process.pid);
    await server.call('CreateDatabase', { DatabaseName: 'bench' });
    await server.call('CreateTable', { DatabaseName: 'bench', TableName: 'cpu' });
    const sendersOf = ({ sender }: Kind) =>
      Array.from({ length: CONNECTIONS }, (_, at) => sender(at));
    if (kind.name === 'queries') await loadTable(server, sendersOf(records()));
    await best(server, sendersOf(kind), 2);
    return await work(server, sendersOf(kind));
  } finally {
    await server.stop('SIGKILL');
    rmSync(dataDir, { recursive: true, force: true });
  }
}

/** Every server gets the same rows, because the cost of a query depends on their number. */
async function loadTable({ port }: BenchServer, senders: readonly Sender[]): Promise<void> {
  const connection = await Connection.open(port);
  for (let at = 0; at < QUERIED_ROWS / RECORDS_PER_REQUEST; at++)
    await connection.send(senders[at % senders.length]!.next());
  connection.close();
}

function withClients<T>(
  kind: Kind,
  count: number,
  work: (server: BenchServer, clients: readonly Client[]) => Promise<T>,
): Promise<T> {
  return withServer(kind, async (server) => {
    const clients = await connected(server, kind, count);
    try {
      return await work(server, clients);
    } finally {
      for (const { connection } of clients) connection.close();
    }
  });
}

function pin(core: string, pid: number): void {
  execFileSync('taskset', ['-a', '-p', '-c', core, String(pid)], { stdio: 'ignore' });
}

interface Speed {
  /** Requests per second. */
  readonly rate: number;
  /** Requests per server CPU-second. */
  readonly perCpu: number;
}

/** Measures peak throughput with a few connections that cycle through the senders. */
async function best(
  server: BenchServer,
  senders: readonly Sender[],
  seconds: number,
): Promise<Speed> {
  const cpuBefore = server.cpuSeconds();
  const untilMs = performance.now() + seconds * 1000;
  let completed = 0;
  const work = async (_: unknown, number: number): Promise<void> => {
    const connection = await Connection.open(server.port);
    for (let at = number; performance.now() < untilMs; at += CONNECTIONS) {
      await connection.send(senders[at % senders.length]!.next());
      completed++;
    }
    connection.close();
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, work));
  return { rate: completed / seconds, perCpu: completed / (server.cpuSeconds() - cpuBefore) };
}

/** Applies the offered load and returns the cells of one row of the result table. */
async function applyLoad(
  server: BenchServer,
  clients: readonly Client[],
  { peakRate, size }: { readonly peakRate: Speed; readonly size: number },
): Promise<readonly (string | number)[]> {
  const counts: Counts = { stored: 0, throttled: 0, abandoned: 0, latenciesMs: [] };
  const cpuBefore = server.cpuSeconds();
  const untilMs = performance.now() + SECONDS * 1000;
  const work = clients.map((one) => client(one, server.port, { untilMs, counts }));
  await sleep(SECONDS * 1000);
  const { stored, throttled, abandoned } = counts;
  const cpu = server.cpuSeconds() - cpuBefore;
  const latenciesMs = [...counts.latenciesMs];
  await Promise.all(work);
  const done = stored / SECONDS;
  return [
    Math.round(peakRate.rate * size),
    Math.round(done * size),
    `${Math.round((done / peakRate.rate) * 100)} %`,
    `${Math.round((stored / cpu / peakRate.perCpu) * 100)} %`,
    throttled,
    abandoned,
    `${Math.round(quantile(latenciesMs, 0.5))} ms`,
    `${Math.round(quantile(latenciesMs, 0.99))} ms`,
  ];
}

interface Client {
  readonly sender: Sender;
  readonly connection: Connection;
}

/** Connects the clients and sends one request from each, so that their series exist. */
async function connected(
  { port }: BenchServer,
  kind: Kind,
  length: number,
): Promise<readonly Client[]> {
  const clients: Client[] = [];
  const work = async (): Promise<void> => {
    for (let number = next++; number < length; number = next++) {
      const client = { sender: kind.sender(number), connection: await Connection.open(port) };
      await client.connection.send(client.sender.next());
      clients.push(client);
    }
  };
  let next = 0;
  await Promise.all(Array.from({ length: CONNECTIONS }, work));
  return clients;
}

async function client(
  { sender, connection: first }: Client,
  port: number,
  { untilMs, counts }: { readonly untilMs: number; readonly counts: Counts },
): Promise<void> {
  let connection: Connection | undefined = first;
  let dueMs = performance.now() + Math.random() * INTERVAL_MS;
  for (; dueMs < untilMs; dueMs = Math.max(dueMs + INTERVAL_MS, performance.now())) {
    await sleep(Math.max(0, dueMs - performance.now()));
    const request = sender.next();
    const sentMs = performance.now();
    for (let attempt = 1; attempt <= ATTEMPTS_MAX && performance.now() < untilMs; attempt++) {
      connection ??= await Connection.open(port).catch(() => undefined);
      const outcome = await attemptOn(connection, request);
      if (outcome === 'stored') {
        counts.stored++;
        counts.latenciesMs.push(performance.now() - sentMs);
        break;
      }
      counts[outcome === 'throttled' ? outcome : 'abandoned']++;
      if (outcome !== 'throttled') {
        connection?.close();
        connection = undefined;
      }
      await sleep(Math.random() * BACKOFF_MS * 2 ** (attempt - 1));
    }
  }
  connection?.close();
}

async function attemptOn(
  connection: Connection | undefined,
  request: PreparedRequest,
): Promise<'stored' | 'throttled' | 'late' | 'closed'> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<'late'>((resolve) => {
    timer = setTimeout(() => resolve('late'), TIMEOUT_MS);
  });
  const sent = connection?.send(request).then(
    () => 'stored' as const,
    // The server keeps the connection open when it throttles a request.
    ({ message }: Error) => (message.startsWith('HTTP/') ? ('throttled' as const) : 'closed'),
  );
  const outcome = await Promise.race([sent ?? ('closed' as const), late]);
  clearTimeout(timer);
  return outcome;
}

function requestOf(headers: string, body: Buffer): PreparedRequest {
  const head = `POST ${headers}\r\nhost: 127.0.0.1\r\ncontent-length: ${body.length}\r\n\r\n`;
  return { head: Buffer.from(head), body };
}

/** Each client has its own series, and each request carries the next rows for all of them. */
class RowSender implements Sender {
  readonly #head: Buffer;
  readonly #template: Buffer;
  readonly #offsets: number[] = [];
  #timeMs = START_MS;

  constructor(headers: string, text: string) {
    const { head, body } = requestOf(headers, Buffer.from(text));
    this.#head = head;
    this.#template = body;
    const mark = String(START_MS);
    for (let at = body.indexOf(mark); at >= 0; at = body.indexOf(mark, at + 1)) {
      this.#offsets.push(at);
    }
  }

  next(): PreparedRequest {
    const body = this.#template;
    for (const [row, at] of this.#offsets.entries()) {
      body.write(String(this.#timeMs + (row % ROWS_PER_SERIES)), at, 'latin1');
    }
    this.#timeMs += ROWS_PER_SERIES;
    return { head: this.#head, body };
  }
}

/** Caches one sender per client, so that a client resumes where it left off. */
function eachOnce(make: (client: number) => Sender): (client: number) => Sender {
  const senders: Sender[] = [];
  return (client) => {
    senders[client] ??= make(client);
    return senders[client];
  };
}

function lines(): Kind {
  const path = '/api/v2/write?bucket=bench&create=all&precision=ms HTTP/1.1';
  const sender = eachOnce((client) => {
    const body = Array.from({ length: LINES }, (_, row) => {
      const fields = Array.from({ length: FIELDS }, (_, at) => `usage_${at}=${at}.5`);
      const host = `host_${client}_${Math.floor(row / ROWS_PER_SERIES)}`;
      return `lines,hostname=${host},region=r${client % 7} ${fields.join(',')} ${START_MS}\n`;
    });
    return new RowSender(path, body.join(''));
  });
  return { name: 'lines', size: LINES, unit: 'rows/s', sender };
}

function records(): Kind {
  const MeasureValues = Array.from({ length: FIELDS }, (_, at) => {
    return { Name: `usage_${at}`, Value: `${at}.5`, Type: 'DOUBLE' };
  });
  const sender = eachOnce((client) => {
    const Records = Array.from({ length: RECORDS_PER_REQUEST }, (_, row) => ({
      Dimensions: [
        { Name: 'hostname', Value: `host_${client}_${Math.floor(row / ROWS_PER_SERIES)}` },
        { Name: 'region', Value: `r${client % 7}` },
      ],
      MeasureName: 'cpu',
      MeasureValueType: 'MULTI',
      MeasureValues,
      Time: String(START_MS),
    }));
    const body = { DatabaseName: 'bench', TableName: 'cpu', Records };
    return new RowSender(`/ HTTP/1.1\r\n${target('WriteRecords')}`, JSON.stringify(body));
  });
  return { name: 'records', size: RECORDS_PER_REQUEST, unit: 'rows/s', sender };
}

function queries(): Kind {
  const sql =
    'SELECT region, BIN(time, 1m) AS t, MAX(usage_1 + usage_2) FROM bench.cpu ' +
    'WHERE time > ago(2h) GROUP BY region, BIN(time, 1m) ORDER BY t LIMIT 10';
  const body = Buffer.from(JSON.stringify({ QueryString: sql }));
  const request = requestOf(`/ HTTP/1.1\r\n${target('Query')}`, body);
  return { name: 'queries', size: 1, unit: 'queries/s', sender: () => ({ next: () => request }) };
}

function target(operation: string): string {
  return (
    `content-type: application/x-amz-json-1.0\r\n` +
    `x-amz-target: Timestream_20181101.${operation}`
  );
}

console.log(`machine   ${describeMachine()}`);
await benchmark();
