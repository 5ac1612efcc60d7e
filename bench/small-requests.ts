/**
 * Measures the main-thread CPU time of a small signed request. Every request passes through that
 * thread, so this limits the request throughput of one process.
 *
 *   npm run bench -- small-requests [--rounds 9] [--requests 4000] [--json FILE]
 *                                   [--against PATH/bin/tessera.cjs]
 *
 * Two request types are sent over eight connections:
 *
 *   query      the per-minute maximum for one host over an hour, with different literals each time
 *   describe   DescribeDatabase, which is little more than HTTP, signature verification and JSON
 *
 * A bare Node server that replays the same responses shows the cost of HTTP alone. With
 * `--against`, another build of the server also runs in every round. The figures are CPU time as
 * reported by Linux, which other load on the machine affects less than wall-clock time.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BareServer } from './lib/bare-server.ts';
import { numberFlag, textFlag } from './lib/flags.ts';
import { writeResults } from './lib/json-file.ts';
import { sendAll, sendOne } from './lib/load.ts';
import { describeMachine, mainThreadMs, median } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { type PreparedRequest, sign } from './lib/signed-requests.ts';
import { cpuRows, type DataScope } from './lib/tsbs/cpu-data.ts';
import { batches, recordOf } from './lib/tsbs/formats.ts';
import { queryTypes } from './lib/tsbs/queries.ts';
import { sqlOf } from './lib/tsbs/sql.ts';
import { DIALECT } from './lib/tsbs/tessera.ts';

const SCOPE: DataScope = { hosts: 10, hours: 3 };
const ROUNDS = numberFlag('rounds', 9);
const REQUESTS = numberFlag('requests', 4000);
const CONNECTIONS = 8;
const RECORDS_PER_REQUEST = 100;
/** Number of distinct responses that the bare server cycles through. */
const RESPONSES = 50;

interface Variant {
  readonly name: string;
  readonly port: number;
  readonly pid: number;
  readonly requests: readonly PreparedRequest[];
  /** Main-thread microseconds per request, one value per round. */
  readonly cpuUs: number[];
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
  const variants = variantsOf('tessera', await start());
  const other = textFlag('against');
  if (other !== undefined) {
    variants.push(...variantsOf('the other build', await start(other)));
  }
  variants.push(...(await Promise.all(variants.slice(0, 2).map(bareVariant))));
  // The first round warms up the JIT compiler and is not counted.
  for (let round = 0; round <= ROUNDS; round++) {
    for (const variant of variants) await runRound(variant, round > 0);
  }
  const results = variants.map(({ name, cpuUs }) => [name, Math.round(median(cpuUs))] as const);
  for (const [name, us] of results) console.log(`${name.padEnd(28)} ${us} µs`);
  writeResults({ small_requests: { machine, main_thread_us: Object.fromEntries(results) } });
}

async function start(program?: string): Promise<BenchServer> {
  const server = await BenchServer.start(join(directory, String(servers.length)), [], program);
  servers.push(server);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await server.call('CreateTable', { DatabaseName: 'bench', TableName: 'cpu' });
  const format = { count: RECORDS_PER_REQUEST, write: recordOf, separator: ',' };
  const writes = [...batches(cpuRows(SCOPE), format)].map((records) =>
    sign(
      server.target,
      'WriteRecords',
      `{"DatabaseName":"bench","TableName":"cpu","Records":[${records}]}`,
    ),
  );
  await sendAll(server.port, writes, 1);
  return server;
}

function variantsOf(name: string, { port, pid, target }: BenchServer): Variant[] {
  const [kind] = queryTypes(SCOPE, REQUESTS);
  const queryRequests = (kind?.queries ?? []).map((query) =>
    sign(target, 'Query', { QueryString: sqlOf(query, DIALECT) }),
  );
  const describe = sign(target, 'DescribeDatabase', { DatabaseName: 'bench' });
  return [
    { name: `query, ${name}`, port, pid, requests: queryRequests, cpuUs: [] },
    {
      name: `describe, ${name}`,
      port,
      pid,
      requests: Array.from({ length: REQUESTS }, () => describe),
      cpuUs: [],
    },
  ];
}

/** Starts a bare server that replays Tessera's responses to the same requests. */
async function bareVariant({ name, port, requests }: Variant): Promise<Variant> {
  const responses: string[] = [];
  for (const request of requests.slice(0, RESPONSES)) responses.push(await sendOne(port, request));
  const bare = await BareServer.start();
  bareServers.push(bare);
  await bare.respondWith(responses);
  const { pid } = bare;
  return { name: `${name.split(',')[0]}, bare Node`, port: bare.port, pid, requests, cpuUs: [] };
}

async function runRound({ pid, port, requests, cpuUs }: Variant, counts: boolean) {
  const beforeMs = mainThreadMs(pid);
  await sendAll(port, requests, CONNECTIONS);
  if (counts) cpuUs.push(((mainThreadMs(pid) - beforeMs) * 1000) / requests.length);
}
