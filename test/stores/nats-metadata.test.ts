/** Metadata shared by processes in three zones, on a real NATS cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { headers } from '@nats-io/transport-node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { LogIndex } from '../../src/base/brand.ts';
import { METADATA_FOLLOW_CHECK_MS } from '../../src/base/limits/substrate.ts';
import { systemTimers } from '../../src/host/timers.ts';
import {
  type Metadata,
  openGuardedStream,
  openMetadata,
} from '../../src/substrate/metadata/api.ts';
import { InMemoryObjects } from '../../src/substrate/objects/api.ts';
import { add, model, type Rec, type State } from '../support/components/counters.ts';
import { describeSharedMetadata } from '../support/contracts/shared-metadata.ts';
import { FaultyDisk } from '../support/faults/faulty-disk.ts';
import { Network } from '../support/faults/network.ts';
import { type NatsServers, startNatsServers, type Zone } from '../support/servers/nats-servers.ts';

/** After this time without the others, a server answers for a stream on its own. */
const ALONE_MS = 12_000;
/** Between two changes of one process. */
const PAUSE_MS = 10;

let servers: NatsServers;
beforeAll(async () => {
  servers = await startNatsServers();
});
afterAll(async () => await servers?.dispose());

let logs = 0;
describeSharedMetadata('on JetStream', async () => {
  const name = `metadata-${logs++}`;
  return async () => openGuardedStream(await servers.connect(), { name, keptRecords: 0 });
});

describe('metadata on JetStream', () => {
  it('reaches other processes although they do not poll for it', async () => {
    const [writer, follower] = [await openWriter('quick'), await openWriter('quick')];
    let changes = 0;
    follower.onChange(() => void changes++);
    const change = async () => {
      const before = changes;
      await writer.change(() => add('n'));
      await expect.poll(() => changes).toBeGreaterThan(before);
    };
    // The first change may come before the follower's subscription has reached all servers.
    await change();
    const after = systemTimers.after.bind(systemTimers);
    const timers = vi
      .spyOn(systemTimers, 'after')
      .mockImplementation((ms, act) =>
        ms === METADATA_FOLLOW_CHECK_MS ? () => {} : after(ms, act),
      );
    onTestFinished(() => timers.mockRestore());
    for (let round = 0; round < 5; round++) await change();
    for (const metadata of [writer, follower]) await metadata.close();
  });

  it('is not opened from replicas that lack an entry', async () => {
    const writer = await openWriter('torn');
    await writer.change(() => add('n'));
    await writer.close();
    const header = headers();
    header.set('Tessera-Position', '2');
    const connection = await servers.connect();
    await jetstream(connection).publish('tessera.log.torn', 'x', { headers: header });
    await expect(openWriter('torn')).rejects.toThrow('the next position is 1');
  });

  it('is truncated although another truncation overtakes the first', async () => {
    const log = await openGuardedStream(await servers.connect(), { name: 'long', keptRecords: 0 });
    onTestFinished(() => log.close());
    for (let at = 0; at < 300; at++) await log.appendAt(at as LogIndex, Uint8Array.of(1));
    // A truncation pauses after each 200 entries.
    const pause = vi.spyOn(systemTimers, 'sleep');
    onTestFinished(() => pause.mockRestore());
    pause.mockImplementationOnce(() => log.trim(290 as LogIndex));
    await log.trim(250 as LogIndex);
    expect(log.first).toBe(290);
  });

  it('cannot be read to its end on a partitioned server, but can after healing', async () => {
    const network = new Network();
    const apart = await startNatsServers({ network });
    try {
      const name = 'apart';
      const writer = await openGuardedStream(await apart.connect('b', 'c'), { name });
      const reader = await openGuardedStream(await apart.connect('a'), { name });
      network.cut((from, to) => (from === 'nats-a') !== (to === 'nats-a'));
      await sleep(ALONE_MS);
      for (const entry of [0, 1, 2]) await writer.appendAt(entry as LogIndex, Buffer.from('x'));
      const reading = reader.catchUp();
      expect(await Promise.race([reading, sleep(2000, 'not yet')])).toBe('not yet');
      network.heal({ givenUp: true });
      await reading;
      const found: LogIndex[] = [];
      for await (const { index } of reader.read(0 as LogIndex)) found.push(index);
      expect(found).toEqual([0, 1, 2]);
    } finally {
      await apart.dispose();
      network.close();
    }
  });

  it('neither loses nor duplicates a change when its stream leader dies or hangs', async () => {
    const writers = await Promise.all([
      openWriter('faults'),
      openWriter('faults'),
      openWriter('faults'),
    ]);
    const made: string[] = [];
    let writing = true;
    const work = writers.map(async (metadata, writer) => {
      for (let i = 0; writing; i++) {
        const name = `${writer}-${i}`;
        await metadata.change(() => add(name));
        made.push(name);
        await sleep(PAUSE_MS);
      }
    });
    const goOn = async () => {
      const before = made.length;
      await vi.waitFor(() => expect(made.length).toBeGreaterThan(before + 50), 60_000);
    };
    await goOn();
    const killed = await leaderOf('tessera-faults');
    await servers.kill(killed);
    await goOn();
    await servers.start(killed);
    await servers.healthy();
    const hung = await leaderOf('tessera-faults');
    servers.pause(hung);
    await goOn();
    servers.resume(hung);
    await goOn();
    writing = false;
    await Promise.all(work);

    const expected = Object.fromEntries(made.map((name) => [name, 1]));
    writers.push(await openWriter('faults'));
    for (const metadata of writers) {
      expect(await metadata.catchUp()).toEqual(expected);
      await metadata.close();
    }
  }, 240_000);
});

async function openWriter(name: string): Promise<Metadata<State, Rec>> {
  const fail = (error: unknown) => {
    throw error;
  };
  return await openMetadata({
    log: await openGuardedStream(await servers.connect(), { name }),
    objects: new InMemoryObjects(new FaultyDisk()),
    model,
    prefix: 'meta',
    onSnapshotFailed: fail,
    onLost: fail,
  });
}

async function leaderOf(stream: string): Promise<Zone> {
  const manager = await jetstreamManager(await servers.connect());
  const { cluster } = await manager.streams.info(stream);
  return cluster?.leader as Zone;
}
