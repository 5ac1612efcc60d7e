/**
 * `npm run bench -- zone-loss [--runs N]`
 *
 * Measures how long writes to a cluster's WAL stall when a NATS server crashes or hangs, and how
 * long failover takes when the WAL's owner is lost with its zone.
 *
 * It runs three real NATS servers on this machine. A stall is the longest interval without an
 * acknowledgement.
 */
import { systemTimers } from '../src/host/timers.ts';
import { JetStreamLogs, type Log } from '../src/substrate/wal/api.ts';
import { StreamLane } from '../src/substrate/wal/jetstream-stream.ts';
import { LogTraffic } from '../test/support/log-traffic.ts';
import { type NatsServers, startNatsServers, type Zone } from '../test/support/nats-servers.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine, latencyText } from './lib/machine.ts';

const RUNS = numberFlag('runs', 3);
const NAME = 'shard-0';
const SPACE = 'bench';
/** Number of entries written between two injected faults. */
const SOME = 200;
/** Timeout for leaders to return to their preferred zones and for all replicas to catch up. */
const SETTLE_MS_MAX = 60_000;
const SETTLED_MS = 3000;
/** The zone of the WAL's owner. */
const HOME: Zone = 'a';

console.log(`machine   ${describeMachine()}`);
const servers = await startNatsServers();
try {
  await measure(servers);
} finally {
  await servers.dispose();
}

async function measure(on: NatsServers): Promise<void> {
  const log = await open(on, HOME);
  const traffic = new LogTraffic('bench');
  traffic.start(log);
  const faults: Record<string, (zone: Zone) => Promise<void>> = {
    dies: (zone) => on.kill(zone),
    hangs: async (zone) => on.pause(zone),
  };
  for (const [fault, inject] of Object.entries(faults)) {
    const stalls: number[] = [];
    for (let run = 0; run < 2 * RUNS; run++) {
      const zone = (await settledLeaders(on))[run % 2]!;
      traffic.takeStallMs();
      await inject(zone);
      await traffic.more(SOME);
      stalls.push(traffic.takeStallMs());
      if (fault === 'dies') await on.start(zone);
      else on.resume(zone);
      await on.healthy();
    }
    console.log(`stall     the leader of a lane ${fault}: ${latencyText(stalls)}`);
  }
  await traffic.stop();
  await measureTakeover(on);
}

async function measureTakeover(on: NatsServers): Promise<void> {
  const times: number[] = [];
  for (let run = 0; run < RUNS; run++) {
    await settledLeaders(on);
    const connection = await on.connect('b', 'c');
    await on.kill(HOME);
    const startedMs = performance.now();
    const log = await new JetStreamLogs({ connection, space: SPACE }).open(NAME, { writer: 'b' });
    await log.append(new Uint8Array(1));
    times.push(performance.now() - startedMs);
    await log.close();
    await on.start(HOME);
    await on.healthy();
    // Keep the WAL open, because its owner moves the leaders back to their preferred zones.
    await open(on, HOME);
  }
  console.log(`takeover  the owner's zone dies: ${latencyText(times)} to the next entry`);
}

async function open(on: NatsServers, zone: Zone): Promise<Log> {
  const logs = new JetStreamLogs({ connection: await on.connect(zone), space: SPACE, zone });
  return await logs.open(NAME, { writer: zone });
}

/** Waits until leader placement has settled, and returns the zone of each lane's leader. */
async function settledLeaders(on: NatsServers): Promise<Zone[]> {
  const connection = await on.connect();
  const names = [0, 1].map((lane) => `tessera-${SPACE}-${NAME}-${lane}`);
  const lanes = await Promise.all(names.map((name) => StreamLane.of({ connection, name })));
  const untilMs = performance.now() + SETTLE_MS_MAX;
  while (performance.now() < untilMs) {
    await systemTimers.sleep(SETTLED_MS);
    const placements = await Promise.all(lanes.map((lane) => lane.servers()));
    const leaders = placements.flatMap(({ leader }) =>
      leader === undefined ? [] : [leader as Zone],
    );
    const isFullyReplicated = placements.every(({ ready }) => ready.length === 2);
    if (isFullyReplicated && new Set([HOME, ...leaders]).size === 3) return leaders;
  }
  throw new Error('the leaders have not settled');
}
