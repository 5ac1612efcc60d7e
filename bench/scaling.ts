/**
 * `npm run bench -- scaling [--requests N]`
 *
 * Measures how a cluster scales. It runs writes and queries with 1, 2 and 4 members in one zone,
 * and with 3 members in three zones.
 *
 * All processes, NATS and the object store share this machine, so CPU time is more meaningful than
 * wall-clock time. If CPU time per row stays constant as processes are added, throughput would
 * scale on separate machines.
 */
import { systemTimers } from '../src/host/timers.ts';
import { type CommonParts, startCommonParts } from '../test/support/cluster.ts';
import type { Tessera } from '../test/support/tessera.ts';
import { numberFlag } from './lib/flags.ts';
import { sendAll, sendOne } from './lib/load.ts';
import { cpuSeconds, describeMachine } from './lib/machine.ts';
import { RequestSource } from './lib/request-source.ts';
import {
  type PreparedRequest,
  RECORDS_PER_REQUEST,
  sign,
  type Target,
} from './lib/signed-requests.ts';

/** Write requests of each step, of 100 records each. */
const REQUESTS = numberFlag('requests', 1000);
const QUERIES_PER_STEP = 400;
const CONNECTIONS = 16;
const STEPS = [1, 2, 4];
/** The members' zones in start order, and the cluster sizes to measure. */
const MEMBERS = [
  { zones: ['a', 'a', 'a', 'a'], steps: STEPS },
  { zones: ['a', 'b', 'c'], steps: [3] },
] as const;
/** Time to wait for shards to rebalance to new members. */
const SETTLE_MS = 12_000;
/**
 * Number of requests sent to each member before a step, because new processes are slow at first.
 */
const WARM_UPS = 500;
const IDLE_MS = 2000;

const HOT = `SELECT BIN(time, 1m) AS t, MAX(usage_0) FROM bench.cpu
  WHERE hostname = 'host_7' GROUP BY BIN(time, 1m) ORDER BY t`;

console.log(`machine   ${describeMachine()}`);
for (const plan of MEMBERS) {
  const common = await startCommonParts();
  try {
    await measureMembers(common, plan);
  } finally {
    await common.dispose();
  }
}

async function measureMembers(
  cluster: CommonParts,
  { zones, steps }: (typeof MEMBERS)[number],
): Promise<void> {
  const members: Tessera[] = [];
  let source: RequestSource | undefined;
  for (const count of steps) {
    while (members.length < count) {
      const name = `member-${members.length + 1}`;
      members.push(await cluster.startProcess(name, zones[members.length]!, []));
    }
    if (source === undefined) await createTable(members[0]!);
    await systemTimers.sleep(SETTLE_MS);
    source ??= new RequestSource(targetOf(members[0]!));
    const hot = sign(targetOf(members[0]!), 'Query', { QueryString: HOT });
    const warmUps = WARM_UPS * count;
    await measured(cluster, members, [...source.next(warmUps), ...Array(warmUps).fill(hot)]);
    const writes = await measured(cluster, members, source.next(REQUESTS));
    const queries = await measured(cluster, members, Array(QUERIES_PER_STEP).fill(hot));
    const rows = REQUESTS * RECORDS_PER_REQUEST;
    console.log(
      `members   ${zones.slice(0, count).join(' ')}: ${Math.round(rows / writes.seconds)} rows/s, ` +
        `${((writes.cpu / rows) * 1e6).toFixed(1)} µs of CPU a row, ` +
        `${(writes.messages / REQUESTS).toFixed(1)} messages per request; ` +
        `${Math.round(QUERIES_PER_STEP / queries.seconds)} queries/s, ` +
        `${((queries.cpu / QUERIES_PER_STEP) * 1e3).toFixed(2)} ms of CPU each, ` +
        `${(queries.messages / QUERIES_PER_STEP).toFixed(1)} messages`,
    );
  }
}

async function createTable(member: Tessera): Promise<void> {
  const target = targetOf(member);
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 24,
    MagneticStoreRetentionPeriodInDays: 300,
  };
  const table = { DatabaseName: 'bench', TableName: 'cpu', RetentionProperties };
  await sendOne(portOf(member), sign(target, 'CreateDatabase', { DatabaseName: 'bench' }));
  await sendOne(portOf(member), sign(target, 'CreateTable', table));
}

/**
 * Spreads the requests evenly across all members and sends them concurrently. `messages` counts the
 * messages that NATS received from clients, minus the members' idle traffic.
 */
async function measured(
  { nats }: CommonParts,
  members: readonly Tessera[],
  requests: readonly PreparedRequest[],
) {
  const idleBefore = await nats.messages();
  await systemTimers.sleep(IDLE_MS);
  const [cpuBefore, messagesBefore] = [cpuOf(members), await nats.messages()];
  const idlePerMs = (messagesBefore - idleBefore) / IDLE_MS;
  const startMs = performance.now();
  await Promise.all(
    members.map((member, at) => {
      const own = requests.filter((_, request) => request % members.length === at);
      return sendAll(portOf(member), own, Math.ceil(CONNECTIONS / members.length));
    }),
  );
  const ms = performance.now() - startMs;
  const cpu = cpuOf(members) - cpuBefore;
  const messages = (await nats.messages()) - messagesBefore - ms * idlePerMs;
  return { seconds: ms / 1000, cpu, messages: Math.max(0, messages) };
}

function targetOf({ url, accessKeyId, secretAccessKey }: Tessera): Target {
  return { host: new URL(url).host, accessKeyId, secretAccessKey };
}

function portOf({ url }: Tessera): number {
  return Number(new URL(url).port);
}

function cpuOf(processes: readonly Tessera[]): number {
  return processes.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
}
