/**
 * Tests of metadata that several processes change at once, which every shared guarded log has to
 * pass.
 */
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { LogIndex } from '../../../src/base/brand.ts';
import { systemClock } from '../../../src/host/clock.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import {
  type GuardedLog,
  type Metadata,
  openMetadata,
  retryWhileTruncated,
  UnknownRecord,
} from '../../../src/substrate/metadata/api.ts';
import { InMemoryObjects } from '../../../src/substrate/objects/api.ts';
import { LogTrimmed } from '../../../src/substrate/wal/api.ts';
import { add, model, type Rec, type State } from '../components/counters.ts';
import { FaultyDisk } from '../faults/faulty-disk.ts';

/** Opens the log for one more writer. */
export type OpenSharedLog = () => Promise<GuardedLog>;

/** `newLog` creates a new log, which keeps no entries that it may trim. */
export function describeSharedMetadata(name: string, newLog: () => Promise<OpenSharedLog>): void {
  const lost: unknown[] = [];
  const opened: Metadata<State, Rec>[] = [];
  afterEach(async () => {
    for (const metadata of opened.splice(0)) await metadata.close();
    expect(lost.splice(0)).toEqual([]);
  });

  const newWorld = async () => {
    const openLog = await newLog();
    const objects = new InMemoryObjects(new FaultyDisk());
    const open = async (openOwnLog = openLog) => {
      const onSnapshotFailed = (error: unknown) => {
        throw error;
      };
      const onLost = (error: unknown) => lost.push(error);
      const ends = { onSnapshotFailed, onLost };
      const metadata = await retryWhileTruncated(
        { clock: systemClock, timers: systemTimers },
        async () =>
          openMetadata({ log: await openOwnLog(), objects, model, prefix: 'meta', ...ends }),
      );
      opened.push(metadata);
      return metadata;
    };
    return { open, openLog, objects };
  };

  describe(`metadata shared ${name}`, () => {
    it('is rebuilt from the log', async () => {
      const { open } = await newWorld();
      const metadata = await open();
      await metadata.change(() => add('a'));
      expect(await metadata.change(() => add('a'))).toEqual({ a: 2 });
      expect((await open()).state).toEqual({ a: 2 });
    });

    it('appends at an expected position or reports the conflict', async () => {
      const metadata = await (await newWorld()).open();
      expect(await metadata.append(add('a'), 0 as LogIndex)).toBe('appended');
      expect(await metadata.append(add('a'), 0 as LogIndex)).toBe('conflict');
      expect(metadata.state).toEqual({ a: 1 });
    });

    it('lets one of two racing writers win, and the other re-evaluate', async () => {
      const { open } = await newWorld();
      const [left, right] = [await open(), await open()];
      const claim = async (metadata: Metadata<State, Rec>) => {
        const decide = (state: State) =>
          state['owner'] === undefined ? add('owner') : new Error('taken');
        return await metadata.change(decide).then(
          () => 'won',
          (error: Error) => error.message,
        );
      };
      const outcomes = await Promise.all([claim(left), claim(right)]);
      expect(outcomes.sort()).toEqual(['taken', 'won']);
      expect(await left.catchUp()).toEqual({ owner: 1 });
      expect(await right.catchUp()).toEqual({ owner: 1 });
    });

    it('loses no change with many racing writers', async () => {
      const { open } = await newWorld();
      const writers = await Promise.all([open(), open(), open()]);
      const changes = writers.flatMap((writer) =>
        Array.from({ length: 20 }, () => writer.change(() => add('n'))),
      );
      await Promise.all(changes);
      for (const writer of writers) expect(await writer.catchUp()).toEqual({ n: 60 });
    });

    it('delivers each change once and in order to the listeners of all processes', async () => {
      const { open } = await newWorld();
      const [writer, follower] = [await open(), await open()];
      const seen: unknown[] = [];
      const told = vi.fn((state: State, record: Rec, index: LogIndex) => {
        seen.push([state, record.kind, index]);
      });
      const stop = follower.onChange(told);
      await writer.change(() => add('a'));
      await expect.poll(() => told).toHaveBeenCalled();
      await follower.change(() => add('a'));
      await writer.change(() => add('a'));
      await expect.poll(() => told).toHaveBeenCalledTimes(3);
      stop();
      await follower.change(() => add('a'));
      expect(seen).toEqual([1, 2, 3].map((a, index) => [{ a }, 'add', index]));
    });

    it('is followed across a snapshot, and opened from it', async () => {
      const { open, openLog } = await newWorld();
      const [writer, follower] = [await open(), await open()];
      for (let i = 0; i < 5; i++) await writer.change(() => add('a'));
      await expect.poll(() => follower.state).toEqual({ a: 5 });
      for (let taken = 0; taken < 2; taken++) await writer.takeSnapshot();
      await follower.change(() => add('b'));
      await expect.poll(() => writer.state).toEqual({ a: 5, b: 1 });
      const late = await openLog();
      expect(late.first).toBe(5);
      await expect(async () => {
        for await (const _entry of late.read(4 as LogIndex));
      }).rejects.toBeInstanceOf(LogTrimmed);
      await late.close();
      expect((await open()).state).toEqual({ a: 5, b: 1 });
    });

    it.each(['before its log is read', 'before its snapshot is read', 'before it catches up'])(
      'opens although an erasure removes records and snapshots %s',
      async (when) => {
        const { open, openLog, objects } = await newWorld();
        const writer = await open();
        await writer.change(() => add('a'));
        await writer.takeSnapshot();
        let erasure: Promise<void> | undefined;
        const erase = async () => {
          for (let i = 0; i < 3; i++) await writer.change(() => add('a'));
          expect(await (await writer.renew())()).toBe(true);
        };
        const eraseOnce = async (now: string) => {
          if (!when.endsWith(now)) return;
          erasure ??= erase();
          await erasure;
        };
        const get = objects.get.bind(objects);
        objects.get = async (key) => {
          await eraseOnce('snapshot is read');
          const bytes = await get(key);
          await eraseOnce('catches up');
          return bytes;
        };
        const starting = await open(async () => {
          const log = await openLog();
          await eraseOnce('log is read');
          return log;
        });
        expect(erasure).toBeDefined();
        expect(starting.state).toEqual({ a: 4 });
      },
    );

    it('stops a follower that encounters an unknown record', async () => {
      const { open, openLog } = await newWorld();
      const follower = await open();
      const newer = await openLog();
      const record = new TextEncoder().encode('{"v":1,"kind":"rename"}');
      expect(await newer.appendAt(0 as LogIndex, record)).toBe('appended');
      await expect.poll(() => lost).toHaveLength(1);
      expect(lost.pop()).toBeInstanceOf(UnknownRecord);
      expect(follower.position).toBe(0);
      await newer.close();
    });
  });
}
