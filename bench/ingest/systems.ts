/** Sends prepared bodies to Tessera or to VictoriaMetrics, and measures what they cost. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { sumOf } from '../../src/base/numbers/arithmetic.ts';
import { startCommonParts } from '../../test/support/servers/cluster.ts';
import { switchFlag, textFlag } from '../lib/flags.ts';
import type { Harness } from '../lib/harness.ts';
import { type LoadResult, sendAll, sendOne } from '../lib/load.ts';
import { cpuSeconds, peakMemoryBytes } from '../lib/machine.ts';
import { VictoriaMetrics } from '../lib/peers/victoria-metrics.ts';
import { BenchServer } from '../lib/server.ts';
import { type PreparedRequest, sign, type Target } from '../lib/signed-requests.ts';
import type { Workload } from './workloads.ts';

export interface Load {
  readonly workload: Workload;
  readonly bodies: readonly Buffer[];
  readonly rows: number;
}

export interface Cost extends LoadResult {
  readonly cpuSeconds: number;
  readonly peakBytes: number;
}

type Member = Pick<BenchServer, 'pid' | 'port' | 'target'>;

const IS_HOT = switchFlag('hot');
const FLAGS = ['--clock', 'manual', '--memory-limit', textFlag('memory-limit') ?? '4G'];

export async function loadTessera(harness: Harness, load: Load, program?: string): Promise<Cost> {
  if (switchFlag('cluster')) return await loadCluster(load, program);
  const server = await BenchServer.start(
    mkdtempSync(join(harness.directory, 'data')),
    FLAGS,
    program,
  );
  try {
    const cost = await loadMembers([server], load);
    const rows = await server.metric('tessera_memory_rows');
    const bytes = await server.metric('tessera_memory_used_bytes');
    if (IS_HOT) console.log(`hot       ${rows} rows of ${(bytes / rows).toFixed(1)} bytes each`);
    else if (rows > 0) throw new Error(`${rows} rows have not been sealed`);
    return cost;
  } finally {
    await server.stop('SIGTERM');
  }
}

async function loadCluster(load: Load, program: string | undefined): Promise<Cost> {
  const cluster = await startCommonParts({});
  try {
    const members = (['a', 'b', 'c'] as const).map(async (zone): Promise<Member> => {
      const member = await cluster.startProcess(zone, zone, FLAGS, program ? { program } : {});
      const { host, port } = new URL(member.url);
      return { pid: member.pid, port: Number(port), target: { ...member, host } };
    });
    return await loadMembers(await Promise.all(members), load);
  } finally {
    await cluster.dispose();
  }
}

/** The first member receives all requests. */
async function loadMembers(members: readonly Member[], load: Load): Promise<Cost> {
  const { port, target } = members[0]!;
  const call = (operation: string, input: object) => sendOne(port, sign(target, operation, input));
  await call('CreateDatabase', { DatabaseName: 'bench' });
  await call('CreateTable', {
    DatabaseName: 'bench',
    TableName: 'loaded',
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: IS_HOT ? 8766 : 1,
      MagneticStoreRetentionPeriodInDays: 3650,
    },
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const requests = load.bodies.map((body) => requestOf(target, load.workload, body));
  const usedSeconds = () => sumOf(members, ({ pid }) => cpuSeconds(pid));
  const before = usedSeconds();
  const sent = await sendAll(port, requests, load.workload.connections);
  // The first step seals the last rows, and the second completes their window.
  for (let step = 0; step < 2 && !IS_HOT; step++) {
    const advance = post('/clock/advance', '', Buffer.from('{"by":"1h"}'));
    await Promise.all(members.map((member) => sendOne(member.port, advance)));
  }
  const peakBytes = sumOf(members, ({ pid }) => peakMemoryBytes(pid));
  const cost = { ...sent, cpuSeconds: usedSeconds() - before, peakBytes };
  const counted = await call('Query', { QueryString: 'SELECT count(*) FROM bench.loaded' });
  if (!counted.includes(`"${load.rows}"`)) throw new Error(`rows are missing: ${counted}`);
  return cost;
}

function requestOf(
  target: Target,
  { path, headers = '' }: Workload,
  body: Buffer,
): PreparedRequest {
  if (path === undefined) return sign(target, 'WriteRecords', body);
  const token = `authorization: Token ${target.accessKeyId}:${target.secretAccessKey}\r\n`;
  return post(path, headers + token, body);
}

export async function loadVictoriaMetrics(
  harness: Harness,
  programs: string,
  { workload: { peer, headers = '', connections }, bodies }: Load,
): Promise<Cost> {
  const victoria = await VictoriaMetrics.build(harness.directory, programs);
  await harness.start(victoria);
  const requests = bodies.map((body) => post(peer?.path ?? '', headers, body));
  const before = victoria.cpuSeconds();
  const sent = await sendAll(victoria.http.port, requests, connections);
  await victoria.settle();
  const peakBytes = peakMemoryBytes(victoria.pid);
  const cost = { ...sent, cpuSeconds: victoria.cpuSeconds() - before, peakBytes };
  await harness.stop();
  return cost;
}

export function post(path: string, headers: string, body: Buffer): PreparedRequest {
  const head = `POST ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n${headers}content-length: ${body.length}\r\n\r\n`;
  return { head: Buffer.from(head), body };
}
