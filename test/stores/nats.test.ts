/**
 * Tests logs and inter-process messaging on healthy, real NATS servers: the contracts of all logs
 * and buses, and the handling of streams that an operator has changed.
 */
import { DiscardPolicy, jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Heartbeat, NatsBus } from '../../src/substrate/bus/api.ts';
import { openGuardedStream } from '../../src/substrate/metadata/api.ts';
import { connectNats, type NatsConnection } from '../../src/substrate/nats/api.ts';
import { durabilityWarnings } from '../../src/substrate/nats/durability-warnings.ts';
import { fetchVarz } from '../../src/substrate/nats/monitoring.ts';
import { type ServersState, watchNatsServers } from '../../src/substrate/nats/watch-servers.ts';
import { JetStreamLogs } from '../../src/substrate/wal/api.ts';
import { describeBus } from '../support/contracts/bus-contract.ts';
import { describeLog } from '../support/contracts/log-contract.ts';
import { describeFollower } from '../support/contracts/log-follower-contract.ts';
import {
  type NatsServers,
  startNatsServers,
  updateStream,
  ZONES,
  type Zone,
} from '../support/servers/nats-servers.ts';

const text = (value: string) => new TextEncoder().encode(value);

let servers: NatsServers;
beforeAll(async () => {
  servers = await startNatsServers();
});
afterAll(async () => await servers?.dispose());

let spaces = 0;
const newLogs = async () =>
  new JetStreamLogs({ connection: await servers.connect(), space: `test${spaces++}` });

describeLog('on JetStream', newLogs);
describeFollower('on JetStream', newLogs);
describeBus('on NATS', async () => new NatsBus(await servers.connect(), 'test'));

describe('bus on NATS', () => {
  it('connects processes of different zones', async () => {
    const [here, there] = [await busAt('a'), await busAt('b')];
    there.serve('echo', 'b', async (payload) => payload);
    const request = { role: 'echo', payload: text('hi'), timeoutMs: 10_000 };
    // The servers need some milliseconds to tell each other which requests they serve.
    await expect.poll(() => here.request(request)).toEqual(Buffer.from('hi'));

    const seen: Heartbeat[] = [];
    here.watch('echo', (heartbeat) => seen.push(heartbeat));
    const beat = { role: 'echo', member: 'b', status: { load: 1 } };
    const isSeen = () => {
      there.beat(beat);
      return seen[0];
    };
    await expect.poll(isSeen).toEqual(beat);
  });

  it('connects through the server in its own zone while that server is up', async () => {
    const zoneOf = async (near: Zone) => {
      const connection = await connectNats({ servers: servers.addresses, name: 'test', near });
      const name = connection.info?.server_name;
      await connection.close();
      return name;
    };
    for (const zone of ['a', 'b', 'c'] as const) expect(await zoneOf(zone)).toBe(zone);
    await servers.stop('b');
    expect(['a', 'c']).toContain(await zoneOf('b'));
    await servers.start('b');
    await servers.healthy();
  });
});

it('a log whose first stream was lost gets a new owner, and resumes far past its old end', async () => {
  const connection = await servers.connect();
  const reported: string[] = [];
  const observer = {
    failed: (log: string, { message }: Error) => reported.push(`${log}: ${message}`),
  };
  const logs = new JetStreamLogs({ connection, space: 'lost', observer });
  const open = () => logs.open('shard-0', { writer: 'a' });
  const log = await open();
  for (let entry = 0; entry < 5; entry++) await log.append(Buffer.from('before'));
  await log.close();
  const manager = await jetstreamManager(connection);
  await manager.streams.delete('tessera-lost-shard-0-0');
  if (connection.info?.version.startsWith('2.9.')) {
    // Such a server can only make streams that begin at 1.
    await expect(open()).rejects.toThrow('requires server 2.10');
    return;
  }
  const again = await open();
  expect(again.first).toBeGreaterThan(1e9);
  expect(await again.append(Buffer.from('after'))).toBe(again.first);
  await again.close();
  const third = await open();
  const found: string[] = [];
  for await (const { payload } of third.read(third.first)) {
    found.push(Buffer.from(payload).toString());
  }
  expect(found).toEqual(['after']);
  expect(reported).toHaveLength(1);
  expect(reported[0]).toContain('shard-0: the NATS stream tessera-lost-shard-0-0 was gone');
  await third.close();
});

it('a log that lost all its streams reports it, and starts over only if the loss is accepted', async () => {
  const connection = await servers.connect();
  const reported: string[] = [];
  const observer = {
    failed: (log: string, { message }: Error) => reported.push(`${log}: ${message}`),
  };
  const options = { connection, space: 'gone', observer };
  const logs = new JetStreamLogs(options);
  const log = await logs.open('shard-0', { writer: 'a' });
  await log.append(Buffer.from('before'));
  const manager = await jetstreamManager(connection);
  for (const lane of [0, 1]) await manager.streams.delete(`tessera-gone-shard-0-${lane}`);
  await expect.poll(() => reported, { timeout: 60_000 }).toHaveLength(1);
  expect(reported[0]).toContain(
    'shard-0: the log shard-0 is not complete: its NATS streams are gone',
  );
  await expect(log.append(Buffer.from('after'))).rejects.toThrow('its NATS streams are gone');
  const known = { writer: 'a', isKnown: true };
  await expect(logs.open('shard-0', known)).rejects.toThrow('its NATS streams are gone');
  const restarted = await new JetStreamLogs({ ...options, acceptLoss: true }).open(
    'shard-0',
    known,
  );
  expect(await restarted.append(Buffer.from('restarted'))).toBe(0);
  await restarted.close();
});

describe('a stream that an operator has changed', () => {
  const harmless: Partial<StreamConfig> = {
    description: 'Rows of Tessera. Do not touch.',
    placement: { cluster: 'tessera', tags: [] },
    duplicate_window: 60e9,
  };

  it('is used as before if the change is harmless', async () => {
    const connection = await servers.connect();
    const logs = new JetStreamLogs({ connection, space: 'edited' });
    await (await logs.open('shard-0', { writer: 'a' })).close();
    await (await openGuardedStream(connection, { name: 'edited-metadata' })).close();
    await updateStream(connection, 'tessera-edited-shard-0-0', harmless);
    await updateStream(connection, 'tessera-edited-metadata', harmless);
    expect(await logs.list()).toEqual(['shard-0']);
    await (await logs.open('shard-0', { writer: 'a' })).close();
    await (await openGuardedStream(connection, { name: 'edited-metadata' })).close();
  });

  it.each<[string, Partial<StreamConfig>, string]>([
    ['max_age', { max_age: 3600e9 }, 'max_age is set, which can discard rows; remove that limit'],
    [
      'fewer replicas',
      { num_replicas: 1 },
      'it must have 3 replicas to survive the loss of a zone',
    ],
  ])('is reported when it has %s', async (what, change, sentence) => {
    const connection = await servers.connect();
    const space = `harmed${what.length}`;
    const logs = new JetStreamLogs({ connection, space });
    await (await logs.open('shard-0', { writer: 'a' })).close();
    await updateStream(connection, `tessera-${space}-shard-0-1`, change);
    await expect(logs.list()).rejects.toMatchObject({
      name: 'UnusableDependency',
      message: `the NATS stream tessera-${space}-shard-0-1 was changed: ${sentence}`,
    });
    await (await openGuardedStream(connection, { name: `${space}-metadata` })).close();
    await updateStream(connection, `tessera-${space}-metadata`, change);
    await expect(openGuardedStream(connection, { name: `${space}-metadata` })).rejects.toThrow(
      `the NATS stream tessera-${space}-metadata was changed: ${sentence}`,
    );
  });
});

it('servers that may lose acknowledged rows, or do not respond, are reported', async () => {
  const { info } = await servers.connect();
  const silent = 'http://127.0.0.1:1';
  const warnings = await durabilityWarnings([...servers.monitors, silent], info!);
  const what = info?.version.startsWith('2.9.')
    ? /^the NATS server [abc] has version 2\.9\.\d+, which can lose .* to 2\.12\.15 or newer$/
    : /^the NATS server [abc] acknowledges writes before syncing them to disk.*sync_interval: always/;
  expect(warnings).toEqual([
    ...ZONES.map(() => expect.stringMatching(what)),
    expect.stringContaining(`no response from ${silent}; make sure`),
  ]);
});

it('servers report their storage usage, and which streams have their own limit', async () => {
  const connection = await servers.connect();
  const log = await openGuardedStream(connection, { name: 'room' });
  expect(await log.appendAt(log.first, new Uint8Array(1_000_000))).toBe('appended');
  await log.close();
  await updateStream(connection, 'tessera-room', {
    max_bytes: 2_000_000,
    discard: DiscardPolicy.New,
  });
  await servers.healthy();
  const isOld = /^2\.9\./.test(connection.info?.version ?? '');
  const { servers: reported, streams } = await firstState(connection);
  expect([...reported.keys()].sort()).toEqual([...ZONES]);
  for (const { used, ...server } of reported.values()) {
    expect(used).toBeGreaterThan(0);
    expect(server).toEqual({ problem: undefined, isOld });
  }
  expect(streams).toEqual(new Map([['tessera-room', expect.closeTo(0.5, 1)]]));
});

it('a hung server whose name was never seen is reported by its address', async () => {
  const connection = await servers.connect('a', 'c');
  servers.pause('b');
  // On a busy machine, some threads of the server run on for a while after the signal.
  while ((await fetchVarz(servers.monitors[1]!)) !== undefined);
  const { servers: reported } = await firstState(connection).finally(() => servers.resume('b'));
  const hanging = new URL(servers.monitors[1]!).host;
  expect([...reported.keys()].sort()).toEqual([hanging, 'a', 'c'].sort());
  expect(reported.get(hanging)).toMatchObject({ problem: 'is not responding' });
});

/** The state that a member sees on its first poll, which is also the last one here. */
async function firstState(connection: NatsConnection): Promise<ServersState> {
  const watched = { connection, prefix: 'tessera-', monitors: servers.monitors, trust: undefined };
  const state = await new Promise<ServersState>((onState) => {
    watchNatsServers({ ...watched, onState });
  });
  await connection.close();
  return state;
}

async function busAt(zone: 'a' | 'b' | 'c'): Promise<NatsBus> {
  return new NatsBus(await servers.connect(zone), 'test');
}
