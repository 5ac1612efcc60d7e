/**
 * `npm run bench -- failovers [--failures 50] [--seed 1]`
 *
 * Measures how long reads and writes wait when parts of a cluster fail and return, in random order
 * and between rolling restarts. A round trip between zones takes 2 ms. Clients use the members of
 * the two other zones, and retry at once. A wait is the longest time from a first attempt to
 * success.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Network } from '../test/support/faults/network.ts';
import { seededRandom } from '../test/support/seeded-random.ts';
import { CLUSTER_ZONES, startCluster } from '../test/support/servers/cluster.ts';
import type { Zone } from '../test/support/servers/nats-servers.ts';
import { rowsOf } from '../test/support/sql/rows.ts';
import { recordFigures } from './lib/figures.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine, median } from './lib/machine.ts';

type Action = (zone: Zone) => unknown;

/** Each has its own shard. */
const TABLES = ['first', 'second', 'third'];
const COUNT = `SELECT ${TABLES.map((table) => `(SELECT count(*) FROM bench.${table})`).join(' + ')}`;
const [FAILED_MS, RETURNED_MS, PACE_MS, ROLLING_EVERY] = [5000, 12_000, 100, 25];

console.log(`machine   ${describeMachine()}`);
const network = new Network();
network.delayMs = (from, to) => (from !== '' && from.at(-1) !== to.at(-1) ? 1 : 0);
const cluster = await startCluster([], { network });
const { nats, member } = cluster;
const signal = (name: string) => (zone: Zone) => process.kill(member(zone).pid, name);
const restart = (zone: Zone) => nats.start(zone).then(() => cluster.start(zone));
const FAILURES: Readonly<Record<string, readonly [begin: Action, end: Action]>> = {
  'a member dies': [(zone) => member(zone).kill(), (zone) => cluster.start(zone)],
  'a member hangs': [signal('SIGSTOP'), signal('SIGCONT')],
  'a NATS server dies': [(zone) => nats.kill(zone), (zone) => nats.start(zone)],
  'a NATS server hangs': [(zone) => nats.pause(zone), (zone) => nats.resume(zone)],
  'a zone dies': [(zone) => Promise.all([member(zone).kill(), nats.kill(zone)]), restart],
  'a zone is cut off': [
    (zone) => network.cut((from, to) => from !== '' && from.endsWith(zone) !== to.endsWith(zone)),
    () => network.heal({ givenUp: true }),
  ],
};
let written = 0;
try {
  await measure();
} finally {
  await cluster.dispose();
  network.close();
}

async function measure(): Promise<void> {
  const random = seededRandom(numberFlag('seed', 1));
  const waits = new Map(
    Object.keys(FAILURES).map((name) => [name, { failed: [] as number[], back: [] as number[] }]),
  );
  await writer('a')();
  const left: string[] = [];
  for (let at = 0; at < numberFlag('failures', 50); at++) {
    if (at % ROLLING_EVERY === 0) await restartAll();
    if (left.length === 0) left.push(...waits.keys());
    const [name, zone] = [
      left.splice(random.integer(left.length), 1)[0]!,
      CLUSTER_ZONES[random.integer(3)]!,
    ];
    const [begin, end] = FAILURES[name]!;
    const failed = await longestWait(zone, () => Promise.all([begin(zone), sleep(FAILED_MS)]));
    const back = await longestWait(zone, async () => {
      await end(zone);
      await Promise.all([nats.healthy(), sleep(RETURNED_MS)]);
    });
    console.log(
      `${name} (${zone}): ${failed.toFixed(1)} s, and on its return ${back.toFixed(1)} s`,
    );
    waits.get(name)!.failed.push(failed);
    waits.get(name)!.back.push(back);
  }
  const stored = Number(await rowsOf(member('a').query, COUNT));
  if (stored !== written * TABLES.length)
    throw new Error(`${stored} of ${written * TABLES.length} rows are stored`);
  const all = [...waits.values()];
  waits.set('all', {
    failed: all.flatMap(({ failed }) => failed),
    back: all.flatMap(({ back }) => back),
  });
  for (const [row, { failed, back }] of waits) {
    const cells = {
      failures: failed.length,
      'median, s': median(failed),
      'longest, s': Math.max(...failed),
      'longest on its return, s': Math.max(...back),
    };
    console.log(row, JSON.stringify(cells));
    recordFigures({ table: 'failovers', row, cells });
  }
}

async function restartAll(): Promise<void> {
  for (const zone of CLUSTER_ZONES) {
    await member(zone).stop();
    await cluster.start(zone);
    await nats.stop(zone);
    await nats.start(zone);
    await nats.healthy();
  }
  await sleep(RETURNED_MS);
}

/** Returns an attempt to write one further row into each table. */
function writer(zone: Zone): () => Promise<void> {
  const { url, accessKeyId, secretAccessKey } = member(zone);
  const row = `,id=${++written} v=1 ${Date.now()}`;
  const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
  const request = { method: 'POST', headers, body: TABLES.map((table) => table + row).join('\n') };
  return async () => {
    const response = await fetch(
      `${url}/api/v2/write?bucket=bench&create=all&precision=ms`,
      request,
    );
    if (!response.ok) throw new Error(await response.text());
  };
}

async function longestWait(failing: Zone, during: () => Promise<unknown>): Promise<number> {
  let [longestMs, isOver] = [0, false];
  const repeat = async (newAttempt: () => () => Promise<unknown>) => {
    for (; !isOver; await sleep(PACE_MS)) {
      const [attempt, startMs] = [newAttempt(), performance.now()];
      while (
        await attempt().then(
          () => false,
          () => true,
        )
      )
        await sleep(PACE_MS);
      longestMs = Math.max(longestMs, performance.now() - startMs);
    }
  };
  const clients = CLUSTER_ZONES.filter((zone) => zone !== failing).flatMap((zone) => [
    repeat(() => writer(zone)),
    repeat(() => () => rowsOf(member(zone).query, COUNT)),
  ]);
  await during().finally(() => {
    isOver = true;
  });
  await Promise.all(clients);
  return longestMs / 1000;
}
