import { describe, expect, it, vi } from 'vitest';
import { add, model, type Rec, type State } from '../../../test/support/components/counters.ts';
import { newSharedLog } from '../../../test/support/components/shared-log.ts';
import { describeSharedMetadata } from '../../../test/support/contracts/shared-metadata.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import type { LogIndex } from '../../base/brand.ts';
import { systemClock } from '../../host/clock.ts';
import type { Random } from '../../host/random.ts';
import { nextTurn } from '../../host/timers.ts';
import { DirectoryObjects, InMemoryObjects, type Objects } from '../objects/api.ts';
import { InMemoryLogs, LocalLogs } from '../wal/api.ts';
import {
  type GuardedLog,
  guardOwnLog,
  MetadataDamaged,
  type OpenMetadataOptions,
  OutcomeUnknown,
  openMetadata,
  readMetadata,
  UnknownRecord,
} from './api.ts';
import { encodeRecord } from './record-codec.ts';

describeSharedMetadata('in memory', async () => newSharedLog());

describe('metadata', () => {
  it('folds changes, and is rebuilt from the log', async () => {
    const world = newWorld();
    const metadata = await world.open();
    await metadata.change(() => add('a'));
    expect(await metadata.change(() => ({ v: 2, kind: 'add', name: 'a', by: 4 }))).toEqual({
      a: 5,
    });
    expect(metadata.state).toEqual({ a: 5 });
    await metadata.close();
    expect((await world.open()).state).toEqual({ a: 5 });
  });

  it('decides on the newest state, one change after the other', async () => {
    const metadata = await newWorld().open();
    const once = () =>
      metadata.change((state) => (state['a'] === undefined ? add('a') : new Error('exists')));
    const results = await Promise.allSettled([once(), once(), once()]);
    expect(results.map((result) => result.status)).toEqual(['fulfilled', 'rejected', 'rejected']);
    expect(metadata.state).toEqual({ a: 1 });
    expect(await metadata.change(() => undefined)).toEqual({ a: 1 });
    expect(metadata.position).toBe(1);
  });

  it('goes on after a decision that threw', async () => {
    const metadata = await newWorld().open();
    const thrown = metadata.change(() => {
      throw new Error('no');
    });
    await expect(thrown).rejects.toThrow('no');
    expect(await metadata.change(() => add('a'))).toEqual({ a: 1 });
  });

  it('appends at an expected position or reports the conflict', async () => {
    const metadata = await newWorld().open();
    expect(await metadata.append(add('a'), 0 as LogIndex)).toBe('appended');
    expect(await metadata.append(add('a'), 0 as LogIndex)).toBe('conflict');
    expect(metadata.state).toEqual({ a: 1 });
  });
});

describe('a record that does not apply', () => {
  const strict: typeof model = {
    ...model,
    fold(state, record) {
      if (record.name === 'bad') throw new Error('bad name');
      return model.fold(state, record);
    },
  };

  it('is never appended', async () => {
    const metadata = await openShared(await newSharedLog()(), { model: strict });
    await expect(metadata.change(() => add('bad'))).rejects.toThrow('bad name');
    expect(metadata.position).toBe(0);
    await metadata.close();
  });

  it('is skipped and reported if it is in the log', async () => {
    const log = await newSharedLog()();
    for (const [at, name] of ['a', 'bad', 'b'].entries()) {
      await log.appendAt(at as LogIndex, encodeRecord(add(name)));
    }
    const onSkipped = vi.fn();
    const metadata = await openShared(log, { model: strict, onSkipped });
    expect(metadata.state).toEqual({ a: 1, b: 1 });
    expect(onSkipped.mock.calls).toMatchObject([[{ index: 1, kind: 'add' }]]);
    await metadata.close();
  });
});

describe('an append without an answer', () => {
  /** Makes a change whose append times out, after `meanwhile` has had its effect on the log. */
  async function resolveAfter(meanwhile: (log: GuardedLog, payload: Uint8Array) => unknown) {
    const log = await newSharedLog()();
    const appendAt = vi.fn(log.appendAt).mockImplementationOnce(async (_, payload) => {
      await meanwhile(log, payload);
      throw new Error('timeout');
    });
    const metadata = await openShared({ ...log, appendAt, isShared: true });
    const outcome = await metadata.change(() => add('a')).catch((error) => error);
    expect(outcome).toBeInstanceOf(OutcomeUnknown);
    const isAppended = await (outcome as OutcomeUnknown).resolve();
    await metadata.close();
    return { isAppended, state: metadata.state };
  }

  it('is applied once if it has arrived', async () => {
    const outcome = await resolveAfter((log, payload) => log.appendAt(0 as LogIndex, payload));
    expect(outcome).toEqual({ isAppended: true, state: { a: 1 } });
  });

  it('is sent again while it could still arrive', async () => {
    expect(await resolveAfter(() => {})).toEqual({ isAppended: true, state: { a: 1 } });
  });

  it('has failed if another record has taken its position', async () => {
    const other = encodeRecord(add('b'));
    const outcome = await resolveAfter((log) => log.appendAt(0 as LogIndex, other));
    expect(outcome).toEqual({ isAppended: false, state: { b: 1 } });
  });
});

function openShared(log: GuardedLog, options: Partial<OpenMetadataOptions<State, Rec>> = {}) {
  const objects = new InMemoryObjects(new FaultyDisk());
  const handlers = { onSnapshotFailed: fail, onLost: fail };
  return openMetadata({ log, objects, model, prefix: 'meta', ...handlers, ...options });
}

it('refuses a change only if the records of others leave a reason to', async () => {
  const openLog = newSharedLog();
  const metadata = await openMetadata({
    log: Object.create(await openLog(), { follow: { value: undefined } }),
    objects: new InMemoryObjects(new FaultyDisk()),
    model,
    prefix: 'meta',
    onSnapshotFailed: () => {},
    onLost: () => {},
  });
  await (await openLog()).appendAt(0 as LogIndex, encodeRecord(add('a')));
  expect(metadata.state).toEqual({});
  const changed = metadata.change((state) => ('a' in state ? add('b') : new Error('no a')));
  expect(await changed).toEqual({ a: 1, b: 1 });
  await metadata.close();
});

it('all who want to catch up while the log does not answer do so together', async () => {
  const openLog = newSharedLog();
  let asked = 0;
  let answer = (): void => {};
  const log = await openLog();
  const metadata = await openMetadata({
    log: Object.create(log, {
      catchUp: {
        value: () => {
          asked += 1;
          return asked === 1 ? Promise.resolve() : new Promise<void>((done) => (answer = done));
        },
      },
    }),
    objects: new InMemoryObjects(new FaultyDisk()),
    model,
    prefix: 'meta',
    onSnapshotFailed: () => {},
    onLost: () => {},
  });
  const first = metadata.catchUp();
  await new Promise((resolve) => setImmediate(resolve));
  const others = Array.from({ length: 50 }, () => metadata.catchUp());
  await (await openLog()).appendAt(0 as LogIndex, encodeRecord(add('late')));
  answer();
  await first;
  await new Promise((resolve) => setImmediate(resolve));
  answer();
  expect(await Promise.all(others)).toEqual(others.map(() => ({ late: 1 })));
  expect(asked).toBe(3);
  await metadata.close();
});

describe('metadata snapshots', () => {
  it('plus the tail give what a full replay gives', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const random = seededRandom(seed);
      const full = newWorld({ snapshotRecords: 1_000_000 });
      const short = newWorld({ snapshotRecords: 1 + random.integer(9) });
      const [a, b] = [await full.open(), await short.open()];
      for (let i = random.integer(60); i > 0; i--) {
        const name = `n${random.integer(4)}`;
        const record: Rec = random.integer(4) === 0 ? { v: 1, kind: 'clear', name } : add(name);
        await Promise.all([a.change(() => record), b.change(() => record)]);
      }
      const expected = a.state;
      await Promise.all([a.close(), b.close()]);
      expect((await full.open()).state).toEqual(expected);
      expect((await short.open()).state).toEqual(expected);
    }
  });

  it('are read with the tail, without opening anything', async () => {
    const world = newWorld({ snapshotRecords: 1_000_000 });
    const metadata = await world.open();
    for (let i = 0; i < 5; i++) await metadata.change(() => add('a'));
    await metadata.takeSnapshot();
    for (let i = 0; i < 2; i++) await metadata.change(() => add('b'));
    await metadata.close();
    const log = await world.logs.open('metadata', { writer: 'test' });
    const next = log.next;
    const read = await readMetadata({ log, objects: world.objects, model, prefix: 'meta' });
    expect(read).toEqual({ state: { a: 5, b: 2 }, position: next });
    expect(log.next).toBe(next);
    expect(await world.snapshots()).toHaveLength(1);
  });

  it('trim the log and delete all but the last two', async () => {
    const world = newWorld();
    const metadata = await world.open();
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 5; i++) await metadata.change(() => add('a'));
      await metadata.takeSnapshot();
    }
    const keys = await world.snapshots();
    expect(keys.map((key) => Number(key.slice(5, 25)))).toEqual([17, 23]);
    await metadata.close();
    const log = await world.logs.open('metadata', { writer: 'test' });
    expect(log.first).toBe(17);
    await log.close();
    expect((await world.open()).state).toEqual({ a: 20 });
  });

  it('are saved only when something has changed', async () => {
    const world = newWorld({ snapshotRecords: 1_000_000 });
    const metadata = await world.open();
    await metadata.change(() => add('a'));
    await metadata.save();
    const saved = await world.snapshots();
    expect(saved).toHaveLength(1);
    await metadata.save();
    expect(await world.snapshots()).toEqual(saved);
    await metadata.change(() => add('a'));
    await metadata.save();
    expect(await world.snapshots()).toHaveLength(2);
    await metadata.close();
  });

  it('survive a crash at any operation of the disk', async () => {
    for (let seed = 0; seed < 150; seed++) await crashSomewhere(seed);
  });

  it('replace all earlier records, also for several erasures beside changes', async () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = seededRandom(seed);
      const { open } = await worldOnDisk(random);
      const metadata = await open();
      const later = async <T>(task: () => Promise<T>) => {
        for (let i = random.integer(40); i > 0; i--) await nextTurn();
        return await task();
      };
      const erase = async () => await later(await metadata.renew());
      const changes = Array.from({ length: 8 }, () => later(() => metadata.change(() => add('a'))));
      const erased = await Promise.all([later(erase), later(erase), later(erase)]);
      expect(erased, `seed ${seed}`).toEqual([true, true, true]);
      await Promise.all(changes);
      await metadata.close();
      expect((await open()).state, `seed ${seed}`).toEqual({ a: 8 });
    }
  });

  it('that fail in the background are reported and tried again later', async () => {
    const failures: unknown[] = [];
    const world = newWorld({
      snapshotRecords: 3,
      onSnapshotFailed: (error) => failures.push(error),
    });
    const put = world.objects.putIfAbsent.bind(world.objects);
    world.objects.putIfAbsent = () => Promise.reject(new Error('no room'));
    const metadata = await world.open();
    for (let i = 0; i < 4; i++) await metadata.change(() => add('a'));
    expect(failures).toEqual([new Error('no room')]);
    world.objects.putIfAbsent = put;
    for (let i = 0; i < 4; i++) await metadata.change(() => add('a'));
    await metadata.close();
    expect(await world.snapshots()).not.toEqual([]);
    expect((await world.open()).state).toEqual({ a: 8 });
  });
});

describe('metadata do without a damaged snapshot', () => {
  it.each([
    [1, 'the records are all in the log'],
    [2, 'an older one is there, with the records after it'],
  ])('when, of %i, %s', async (snapshots) => {
    const failures: unknown[] = [];
    const world = newWorld({ onSnapshotFailed: (error) => failures.push(error) });
    const metadata = await world.open();
    for (let taken = 0; taken < snapshots; taken++) {
      await metadata.change(() => add('a'));
      await metadata.takeSnapshot();
    }
    await metadata.change(() => add('b'));
    await metadata.close();
    const newest = (await world.snapshots()).at(-1)!;
    await world.objects.delete(newest);
    await world.objects.putIfAbsent(newest, new TextEncoder().encode('{"tessera":'));
    const opened = await world.open();
    expect(opened.state).toEqual({ a: snapshots, b: 1 });
    expect(failures).toHaveLength(1);
    await opened.takeSnapshot();
    expect((await world.open()).state).toEqual({ a: snapshots, b: 1 });
    expect(failures).toHaveLength(1);
  });
});

describe('metadata refuses to start', () => {
  it('on a record version it does not know, naming the version needed', async () => {
    const world = newWorld();
    await world.write('{"v":3,"kind":"add","name":"a"}');
    const opened = world.open();
    await expect(opened).rejects.toBeInstanceOf(UnknownRecord);
    await expect(opened).rejects.toThrow(/"add" version 3.*up to version 2/);
  });

  it.each(['rename', 'constructor'])('on a record of the unknown kind %s', async (kind) => {
    const world = newWorld();
    await world.write(`{"v":1,"kind":"${kind}"}`);
    await expect(world.open()).rejects.toBeInstanceOf(UnknownRecord);
  });

  it.each(['not json', '{}', '{"v":0,"kind":"add"}', 'null'])(
    'on the record %s',
    async (record) => {
      const world = newWorld();
      await world.write(record);
      await expect(world.open()).rejects.toBeInstanceOf(MetadataDamaged);
    },
  );

  it('on a snapshot that is missing, damaged or of a newer version, when the log lacks records', async () => {
    const world = newWorld();
    const metadata = await world.open();
    await metadata.change(() => add('a'));
    for (let taken = 0; taken < 2; taken++) await metadata.takeSnapshot();
    await metadata.close();
    const [older, key] = await world.snapshots();
    await world.objects.delete(older!);
    const bytes = (await world.objects.get(key!))!;
    const replaceBy = async (text: string) => {
      await world.objects.delete(key!);
      await world.objects.putIfAbsent(key!, new TextEncoder().encode(text));
    };
    const text = new TextDecoder().decode(bytes);
    await replaceBy(text.replace('"a":1', '"a":2'));
    await expect(world.open()).rejects.toThrow('does not match its checksum');
    await replaceBy(text.replace('"version":1', '"version":2'));
    await expect(world.open()).rejects.toBeInstanceOf(UnknownRecord);
    await world.objects.delete(key!);
    await expect(world.open()).rejects.toThrow('is missing');
  });

  it('on an empty log beside snapshots', async () => {
    const world = newWorld();
    await world.objects.putIfAbsent('meta/00000000000000000007-x.json', new Uint8Array(1));
    await expect(world.open()).rejects.toThrow('the metadata log is empty');
  });
});

/**
 * Makes changes and snapshots until the power fails. All acknowledged changes must exist
 * afterwards.
 */
async function crashSomewhere(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const { open, losePower } = await worldOnDisk(random);
  let acknowledged = 0;
  for (let round = 0; round < 3; round++) {
    const metadata = await open();
    const found = metadata.state['a'] ?? 0;
    expect(found, `seed ${seed}`).toBeGreaterThanOrEqual(acknowledged);
    expect(found, `seed ${seed}`).toBeLessThanOrEqual(acknowledged + 1);
    acknowledged = found;
    let running = true;
    const writing = (async () => {
      while (running) {
        await metadata.change(() => add('a'));
        acknowledged += 1;
      }
    })().catch(() => {}); // The power cut has ended the writer.
    for (let i = random.integer(40); i > 0; i--) await nextTurn();
    losePower();
    running = false;
    await writing;
  }
}

/** Metadata on a local log with small segments. Each opening ends the lease of the one before. */
async function worldOnDisk(random: Random) {
  const disk = new FaultyDisk();
  await disk.makeDirectory('/logs');
  await disk.makeDirectory('/extents');
  let openings = 0;
  const open = async () => {
    const opening = ++openings;
    const lease = { stillHeld: () => opening === openings };
    const directories = { directory: '/logs', extents: '/extents' };
    const options = { ...directories, disk, clock: systemClock, random, lease };
    const logs = new LocalLogs({ ...options, segmentBytes: 256 });
    const objects = await DirectoryObjects.open({ directory: '/objects', disk, random });
    const log = guardOwnLog(await logs.open('metadata', { writer: 'test' }));
    return openMetadata({
      log,
      objects,
      model,
      prefix: 'meta',
      snapshotRecords: 4,
      onSnapshotFailed: () => {},
      onLost: fail,
    });
  };
  const losePower = () => {
    disk.powerCut('torn', random);
    openings += 1;
  };
  return { open, losePower };
}

function newWorld(
  settings: { snapshotRecords?: number; onSnapshotFailed?(error: unknown): void } = {},
) {
  const logs = new InMemoryLogs();
  const objects: Objects = new InMemoryObjects(new FaultyDisk());
  const openLog = () => logs.open('metadata', { writer: 'test' });
  return {
    logs,
    objects,
    open: async () => {
      const log = guardOwnLog(await openLog());
      return openMetadata({
        log,
        objects,
        model,
        prefix: 'meta',
        onSnapshotFailed: fail,
        onLost: fail,
        ...settings,
      });
    },
    write: async (record: string) => (await openLog()).append(new TextEncoder().encode(record)),
    snapshots: async () => {
      const keys: string[] = [];
      for await (const key of objects.list('meta/')) keys.push(key);
      return keys;
    },
  };
}

function fail(error: unknown): never {
  throw error;
}
