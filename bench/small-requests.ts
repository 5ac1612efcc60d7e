/**
 * Measures the cost of small signed requests, and how much of it stays on the main thread.
 *
 *   npm run bench -- small-requests [--rounds 5] [--requests 4000] [--json FILE]
 *                                   [--against PATH/bin/tessera.cjs]
 *
 * Four request types are sent over eight connections:
 *
 *   query      the per-minute maximum for one host over an hour, with different literals each time
 *   write      WriteRecords with one new record of ten measures
 *   insert     INSERT of one row, with a ClientToken as the SDKs send it
 *   describe   DescribeDatabase, which is little more than HTTP, signature verification and JSON
 *
 * Each is sent to a server without request threads, to one that has at least one, and to a bare
 * Node server that replays the same responses and so shows the cost of HTTP alone. With `--against`,
 * another build of the server also runs in every round.
 *
 * For the serial share, idle connections keep the main thread from getting any of the eight, so it
 * does only what no other thread can. The projection assumes that all other work scales perfectly.
 */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { occupyMainThread } from '../test/support/servers/occupy-main-thread.ts';
import { BareServer } from './lib/bare-server.ts';
import { recordFigures } from './lib/figures.ts';
import { numberFlag, textFlag } from './lib/flags.ts';
import { writeResults } from './lib/json-file.ts';
import { sendAll, sendOne } from './lib/load.ts';
import { cpuSeconds, describeMachine, mainThreadMs, median } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { type PreparedRequest, sign } from './lib/signed-requests.ts';
import { cpuRows, type DataScope } from './lib/tsbs/cpu-data.ts';
import { batches, recordOf } from './lib/tsbs/formats.ts';
import { queryTypes } from './lib/tsbs/queries.ts';
import { sqlOf } from './lib/tsbs/sql.ts';
import { DIALECT } from './lib/tsbs/tessera.ts';

const SCOPE: DataScope = { hosts: 10, hours: 3 };
const ROUNDS = numberFlag('rounds', 5);
const REQUESTS = numberFlag('requests', 4000);
/** The first rounds warm up the JIT compiler and are not counted. */
const WARM_ROUNDS = 4;
/** The devices that send one record at a time, for as many rounds as there are. */
const FLEET: DataScope = {
  hosts: Math.ceil(((ROUNDS + WARM_ROUNDS + 1) * REQUESTS) / 360),
  hours: 1,
};
const CONNECTIONS = 8;
const RECORDS_PER_REQUEST = 100;
/** Number of distinct responses that the bare server cycles through. */
const RESPONSES = 50;
const PROJECTED_CORES = [8, 32];
const THREADS = ['--request-threads', `${Math.max(1, availableParallelism() - 2)}`];
const SERIAL = 'serial share';

interface Variant {
  readonly type: string;
  readonly server: string;
  readonly port: number;
  readonly pid: number;
  /** Returns the requests of the next round. */
  readonly requests: () => readonly PreparedRequest[];
  readonly rounds: Round[];
}

interface Round {
  readonly per_second: number;
  /** CPU microseconds per request, of all threads and of the main thread. */
  readonly cpu_us: number;
  readonly main_thread_us: number;
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const servers: BenchServer[] = [];
const bareServers: BareServer[] = [];
try {
  await benchmark();
} finally {
  for (const bare of bareServers) bare.stop();
  await Promise.all(servers.map((server) => server.stop('SIGTERM')));
  rmSync(directory, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  const own = variantsOf('one thread', await start(['--request-threads', '0']));
  const variants = [...own, ...variantsOf('with threads', await start(THREADS))];
  variants.push(...variantsOf(SERIAL, await start(THREADS, { isOccupied: true })));
  const program = textFlag('against');
  if (program !== undefined)
    variants.push(...variantsOf('other build', await start([], { program })));
  for (const variant of own) variants.push(await bareVariant(variant));
  for (let round = 0; round < WARM_ROUNDS + ROUNDS; round++) {
    for (const variant of variants) variant.rounds.push(await runRound(variant));
  }
  const results = own.flatMap(({ type }) =>
    variants.filter((each) => each.type === type).map(resultOf),
  );
  console.log(`${' '.repeat(24)}per second    CPU µs   main µs`);
  for (const { type, server, per_second, cpu_us, main_thread_us } of results) {
    const figures = [per_second, cpu_us, main_thread_us].map((each) => `${each}`.padStart(10));
    console.log(`${type.padEnd(10)}${server.padEnd(14)}${figures.join('')}`);
    const cells = {
      'per second': per_second,
      'CPU, µs': cpu_us,
      'main thread, µs': main_thread_us,
    };
    recordFigures({ table: 'small requests', row: `${type}, ${server}`, cells });
  }
  for (const result of results) if (result.server === SERIAL) printProjection(result);
  writeResults({ small_requests: { machine, results } });
}

function resultOf({ type, server, rounds }: Variant) {
  const of = (figure: keyof Round): number =>
    Math.round(median(rounds.slice(WARM_ROUNDS).map((round) => round[figure])));
  const [per_second, cpu_us, main_thread_us] = [
    of('per_second'),
    of('cpu_us'),
    of('main_thread_us'),
  ];
  return { type, server, per_second, cpu_us, main_thread_us };
}

function printProjection({ type, cpu_us, main_thread_us }: ReturnType<typeof resultOf>): void {
  const rates = PROJECTED_CORES.map((cores) => {
    const perSecond = 1e6 / Math.max(main_thread_us, cpu_us / cores);
    return `${Math.round(perSecond)} per second on ${cores} cores`;
  });
  const share = Math.round((100 * main_thread_us) / cpu_us);
  console.log(
    `${type.padEnd(10)}${share} % is serial; projected, not measured: ${rates.join(', ')}`,
  );
}

async function start(
  flags: readonly string[],
  { program, isOccupied }: { readonly program?: string; readonly isOccupied?: boolean } = {},
): Promise<BenchServer> {
  const server = await BenchServer.start(join(directory, String(servers.length)), flags, program);
  servers.push(server);
  if (isOccupied) await occupyMainThread(server.url);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  for (const TableName of ['cpu', 'fleet']) {
    await server.call('CreateTable', { DatabaseName: 'bench', TableName });
  }
  await server.call('Query', {
    QueryString: 'CREATE TABLE bench.inserted (time timestamp, host varchar, value double)',
  });
  await sendAll(server.port, [...writesOf(server, 'cpu', SCOPE, RECORDS_PER_REQUEST)], 1);
  return server;
}

function* writesOf({ target }: BenchServer, table: string, scope: DataScope, count: number) {
  for (const records of batches(cpuRows(scope), { count, write: recordOf, separator: ',' })) {
    const body = `{"DatabaseName":"bench","TableName":"${table}","Records":[${records}]}`;
    yield sign(target, 'WriteRecords', body);
  }
}

function variantsOf(name: string, server: BenchServer): Variant[] {
  const { port, pid, target } = server;
  const [kind] = queryTypes(SCOPE, REQUESTS);
  const queries = (kind?.queries ?? []).map((query) =>
    sign(target, 'Query', { QueryString: sqlOf(query, DIALECT) }),
  );
  const writes = writesOf(server, 'fleet', FLEET, 1);
  const describe = sign(target, 'DescribeDatabase', { DatabaseName: 'bench' });
  const startMs = Date.now();
  let inserted = 0;
  const insert = () => {
    inserted += 1;
    const row = `from_milliseconds(${startMs + inserted}), 'host_${inserted % 100}', 1.5`;
    const QueryString = `INSERT INTO bench.inserted VALUES (${row})`;
    return sign(target, 'Query', { QueryString, ClientToken: randomUUID() });
  };
  const types = {
    query: () => queries,
    write: () => Array.from({ length: REQUESTS }, () => writes.next().value as PreparedRequest),
    // Each waits for three syncs, so fewer take as long.
    insert: () => Array.from({ length: REQUESTS / 8 }, insert),
    describe: () => Array.from({ length: REQUESTS }, () => describe),
  };
  return Object.entries(types).map(([type, requests]) => {
    return { type, server: name, port, pid, requests, rounds: [] };
  });
}

/** Starts a bare server that replays Tessera's responses to the same requests. */
async function bareVariant({ type, port, requests: next }: Variant): Promise<Variant> {
  const requests = next();
  const responses: string[] = [];
  for (const request of requests.slice(0, RESPONSES)) responses.push(await sendOne(port, request));
  const bare = await BareServer.start();
  bareServers.push(bare);
  await bare.respondWith(responses);
  const { pid } = bare;
  return { type, server: 'bare Node', port: bare.port, pid, requests: () => requests, rounds: [] };
}

async function runRound({ pid, port, requests: next }: Variant): Promise<Round> {
  const requests = next();
  const before = { mainMs: mainThreadMs(pid), seconds: cpuSeconds(pid) };
  const { seconds } = await sendAll(port, requests, CONNECTIONS);
  return {
    per_second: requests.length / seconds,
    cpu_us: ((cpuSeconds(pid) - before.seconds) * 1e6) / requests.length,
    main_thread_us: ((mainThreadMs(pid) - before.mainMs) * 1000) / requests.length,
  };
}
