/**
 * Tests NATS servers that crash, hang and restart. A log must keep every acknowledged entry, once
 * and in order, and messaging between processes must recover. `npm run bench -- failovers` measures
 * how long writes stall meanwhile.
 */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { LogIndex } from '../../src/base/brand.ts';
import { type BusError, NatsBus } from '../../src/substrate/bus/api.ts';
import { openGuardedStream } from '../../src/substrate/metadata/api.ts';
import { connectNats, NatsSilent } from '../../src/substrate/nats/api.ts';
import {
  JetStreamLogs,
  type Log,
  type LogEntry,
  StaleWriter,
} from '../../src/substrate/wal/api.ts';
import { StreamLane } from '../../src/substrate/wal/jetstream-stream.ts';
import {
  type NatsServers,
  startNatsServers,
  ZONES,
  type Zone,
} from '../support/servers/nats-servers.ts';
import { LogTraffic } from '../support/workloads/log-traffic.ts';

const NAME = 'shard-0';
const START = 0 as LogIndex;
/** Number of entries that put a fault into the middle of the traffic. */
const SOME = 50;
/** After this time without the others, a server answers for a stream on its own. */
const ALONE_MS = 12_000;
const APPEND_MS_MAX = 5000;

let servers: NatsServers;
let space = '';
beforeAll(async () => {
  servers = await startNatsServers();
});
afterAll(async () => await servers?.dispose());

describe('log on JetStream', () => {
  it('asks other leaders for a missing message, and names the stream if none has it', async () => {
    const [connection, name, asked] = [await servers.connect(), 'with-gap', new Set()];
    const lane = await StreamLane.of({ connection, name, onGap: (_, server) => asked.add(server) });
    await lane.make();
    await lane.end();
    for (const byte of [1, 2, 3]) await lane.append(Uint8Array.of(byte), APPEND_MS_MAX);
    await connection.request(`$JS.API.STREAM.MSG.DELETE.${name}`, '{"seq":2}', {
      timeout: APPEND_MS_MAX,
    });
    await expect(lane.leader.next(2)).rejects.toThrow(name);
    expect(asked.size).toBeGreaterThan(1);
  });

  it("places its lane leaders in the two zones other than the owner's", async () => {
    space = 'apart';
    const log = await open('b');
    await vi.waitFor(
      async () => expect([await leaderOf(0), await leaderOf(1)].sort()).toEqual(['a', 'c']),
      { timeout: 60_000, interval: 500 },
    );
    await log.close();
  });

  it('continues when a lane leader dies, as does a follower connected to that server', async () => {
    const { log, traffic } = await startTraffic('dies');
    const near = await leaderOf(0);
    const connection = await connectNats({ servers: servers.addresses, name: 'test', near });
    const follower = await new JetStreamLogs({ connection, space }).follow(NAME);
    const seen: LogEntry[] = [];
    const following = (async () => {
      for await (const entry of follower.entries(START)) seen.push(entry);
    })();
    await traffic.more(SOME);
    expect(seen).not.toEqual([]);
    for (const leader of [near, await leaderOf(1)]) {
      await servers.kill(leader);
      await traffic.more(SOME);
      await restart(leader);
    }
    await traffic.stop();
    while (seen.length < traffic.acknowledged) await setTimeout(20);
    await follower.close();
    await following;
    await connection.close();
    expect(await traffic.faultsOf(eachOf(seen))).toEqual([]);
    await expectAll(traffic, log);
  });

  it.each([
    ['leads a lane', 'leader'],
    ['the owner is connected to', 'own'],
  ])('continues when the server that %s hangs', async (_, which) => {
    const { log, traffic, server } = await startTraffic(`hangs${which}`);
    const zone = which === 'own' ? server : await leaderOf(0);
    servers.pause(zone);
    await traffic.more(SOME);
    servers.resume(zone);
    await traffic.more(SOME);
    await expectAll(traffic, log);
  });

  it('acknowledges nothing while two zones are down, and recovers when they return', async () => {
    const { log, traffic } = await startTraffic('two');
    await Promise.all([servers.kill('a'), servers.kill('b')]);
    await setTimeout(500);
    const { acknowledged } = traffic;
    await setTimeout(3000);
    expect(traffic.acknowledged).toBe(acknowledged);
    await Promise.all([servers.start('a'), servers.start('b')]);
    await traffic.more(SOME);
    await expectAll(traffic, log);
  });

  it('fences an old owner with many entries in flight, and keeps the accepted ones', async () => {
    const { traffic: old } = await startTraffic('old');
    const fresh = await open();
    const traffic = new LogTraffic('new');
    traffic.start(fresh);
    // The old owner appends until it is refused.
    await old.more(Infinity);
    await old.stop();
    expect(old.refusal).toBeInstanceOf(StaleWriter);
    await traffic.more(SOME);
    await expectAll(traffic, fresh);
    expect(await old.faultsOf(fresh.read(START))).toEqual([]);
  });
});

describe('when all servers restart', () => {
  it('streams keep their end position and their untruncated entries', async () => {
    const { log, traffic } = await startTraffic('trimmed');
    const kept = (SOME / 2) as LogIndex;
    await log.trim(kept);
    await traffic.stop();
    const durable = log.next;
    await log.close();
    const openRecords = async () =>
      openGuardedStream(await servers.connect(), { name: 'trimmed', keptRecords: 0 });
    const records = await openRecords();
    for (let record = 0; record < 20; record++) {
      await records.appendAt(record as LogIndex, Buffer.from(`record ${record}`));
      if (record === 15) await records.trim(8 as LogIndex);
    }
    await records.close();
    const lane = await StreamLane.of({
      connection: await servers.connect(),
      name: 'tessera-again',
    });
    await lane.make();
    await append(lane, 3);

    // Servers replay their last operation, which may be a truncation.
    await Promise.all(ZONES.map((zone) => servers.kill(zone)));
    await Promise.all(ZONES.map((zone) => servers.start(zone)));
    expect(await lane.end()).toBe(3);
    expect((await lane.leader.newest())?.position).toBe(3);
    await servers.healthy();

    const again = await open();
    const found: number[] = [];
    for await (const { index } of again.read(kept)) found.push(index);
    expect(found).toEqual(Array.from({ length: durable - kept }, (_, at) => kept + at));
    await again.close();
    const left: string[] = [];
    for await (const { payload } of (await openRecords()).read(8 as LogIndex)) {
      left.push(Buffer.from(payload).toString());
    }
    expect(left).toEqual(Array.from({ length: 12 }, (_, at) => `record ${at + 8}`));
  });
});

describe('a bus on NATS', () => {
  it('recovers when the server that a process is connected to hangs', async () => {
    const connection = await servers.connect('a', 'b');
    const hanging = connection.info?.server_name === 'a' ? 'a' : 'b';
    const bus = new NatsBus(connection, 'test');
    const other = new NatsBus(await servers.connect('c'), 'test');
    bus.serve('steady', 'm', async () => Buffer.from('here'));
    const request = { role: 'steady', payload: Buffer.from(''), timeoutMs: 100 };
    const ask = () => other.request(request).then(String, (error: BusError) => error.reason);
    await expect.poll(ask).toBe('here');
    servers.pause(hanging);
    // It may respond once more after it was signalled to stop.
    await expect.poll(ask).toBe('timeout');
    await expect.poll(ask).toBe('here');
    servers.resume(hanging);
  });
});

describe('the metadata log on JetStream', () => {
  it('asks another leader for a missing message, and reports the first', async () => {
    const [connection, name, reported] = [await servers.connect(), 'gap-metadata', new Set()];
    const log = await openGuardedStream(connection, { name });
    for (const at of [0, 1, 2]) await log.appendAt(at as LogIndex, Uint8Array.of(at));
    await connection.request(`$JS.API.STREAM.MSG.DELETE.tessera-${name}`, '{"seq":2}', {
      timeout: APPEND_MS_MAX,
    });
    const onGap = (_: string, server?: string) => reported.add(server);
    // All replicas lack the message, so it fails when its connection is closed.
    const opening = openGuardedStream(connection, { name, onGap }).catch((error) => error);
    await vi.waitFor(() => expect(reported.size).toBeGreaterThan(1), { timeout: 25_000 });
    await connection.close();
    expect(await opening).toBeInstanceOf(Error);
  });
});

describe('the end of a stream', () => {
  it('is not taken from a server that has missed the latest messages', async () => {
    const name = 'tessera-end';
    const writer = await StreamLane.of({ connection: await servers.connect('a', 'b'), name });
    await writer.make();
    await append(writer, 5);
    await servers.kill('c');
    await append(writer, 5);
    await Promise.all([servers.kill('a'), servers.kill('b')]);
    await servers.start('c');
    await setTimeout(ALONE_MS);
    const reader = await StreamLane.of({ connection: await servers.connect('c'), name });
    const end = endOf(reader);
    await Promise.race([end, setTimeout(1000)]);
    await servers.start('a');
    expect(await end).toBe(10);
    await servers.start('b');
    await servers.healthy();
  });
});

/** On a busy machine the servers need longer for a leader than one request waits. */
async function endOf(lane: StreamLane): Promise<number> {
  for (;;) {
    try {
      return await lane.end();
    } catch (error) {
      if (!(error instanceof NatsSilent)) throw error;
    }
  }
}

async function open(zone?: Zone): Promise<Log> {
  return (await openConnected(zone)).log;
}

/** Opens a log, and finds the server that it is connected to at the moment. */
async function openConnected(zone?: Zone): Promise<{ readonly log: Log; readonly server: Zone }> {
  const connection = await servers.connect();
  const logs = new JetStreamLogs({ connection, space, ...(zone && { zone }) });
  const log = await logs.open(NAME, { writer: 'a' });
  return { log, server: connection.info?.server_name as Zone };
}

/** Starts traffic on a new log, on which some entries have been acknowledged already. */
async function startTraffic(name: string) {
  space = name;
  const { log, server } = await openConnected();
  const traffic = new LogTraffic(name);
  traffic.start(log);
  await traffic.more(SOME);
  return { log, traffic, server };
}

async function expectAll(traffic: LogTraffic, log: Log): Promise<void> {
  await traffic.stop();
  expect(traffic.refusal).toBeUndefined();
  expect(await traffic.faultsOf(log.read(START))).toEqual([]);
  await log.close();
  const again = await open();
  expect(await traffic.faultsOf(again.read(START))).toEqual([]);
  await again.close();
}

async function leaderOf(lane: number): Promise<Zone> {
  const connection = await servers.connect();
  const stream = await StreamLane.of({ connection, name: `tessera-${space}-${NAME}-${lane}` });
  for (;;) {
    const { leader } = await stream.servers();
    if (leader !== undefined) return leader as Zone;
    await setTimeout(100);
  }
}

async function restart(zone: Zone): Promise<void> {
  await servers.start(zone);
  await servers.healthy();
}

async function* eachOf(entries: readonly LogEntry[]): AsyncGenerator<LogEntry> {
  yield* entries;
}

async function append(lane: StreamLane, count: number): Promise<void> {
  await lane.end(); // It has a leader then.
  for (let at = 0; at < count; at++) await lane.append(Buffer.from('x'), APPEND_MS_MAX);
}
