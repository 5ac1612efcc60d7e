import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, describe, expect, it } from 'vitest';
import { needs } from '../../../test/harness/needs.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { systemClock } from '../clock.ts';
import {
  type ProcessIdentity,
  type ProcessVerdict,
  systemProcesses,
} from '../process/process-table.ts';
import { systemRandom } from '../random.ts';
import { systemTimers } from '../timers.ts';
import {
  DirectoryLocked,
  type DirectoryLockOptions,
  directoryHolder,
  lockDirectory,
} from './directory-lock.ts';
import { copyWhole, type Disk } from './disk.ts';
import { nodeDisk } from './node-disk.ts';

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

describe('folder lock between processes', () => {
  it('is refused to this process while another one holds it, and free once that is killed', async () => {
    const directory = await mkdtemp(`${tmpdir()}/tessera-lock-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    const holder = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
    cleanups.push(() => void holder.kill('SIGKILL'));
    await once(holder, 'spawn');
    const identity = systemProcesses.identify(holder.pid!);
    await lockDirectory({
      ...realOptions(directory),
      processes: { self: () => identity, verdict: systemProcesses.verdict },
      timers: { ...systemTimers, every: () => () => {} },
    });

    await expect(lockDirectory(realOptions(directory))).rejects.toThrow(
      `in use by process ${holder.pid}`,
    );
    expect(await directoryHolder(realOptions(directory))).toEqual({
      pid: holder.pid,
      certain: true,
    });
    holder.kill('SIGKILL');
    await once(holder, 'exit');
    expect(await directoryHolder(realOptions(directory))).toBeUndefined();
    const lock = await lockDirectory(realOptions(directory));
    expect(lock.stillHeld()).toBe(true);
    expect(await readdir(directory)).toEqual([lock.name]);
    await lock.release();
    expect(await readdir(directory)).toEqual([]);
  });

  it('is not held by a zombie', needs('linux'), async () => {
    const directory = await mkdtemp(`${tmpdir()}/tessera-lock-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    // The parent becomes a program that never waits for its child, which therefore becomes a
    // zombie.
    const parent = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60']);
    cleanups.push(() => void parent.kill('SIGKILL'));
    const [line] = (await once(parent.stdout, 'data')) as [Buffer];
    const pid = Number(line.toString());
    const identity = systemProcesses.identify(pid);
    await lockDirectory({
      ...realOptions(directory),
      processes: { self: () => identity, verdict: systemProcesses.verdict },
      timers: { ...systemTimers, every: () => () => {} },
    });
    await expect(lockDirectory(realOptions(directory))).rejects.toThrow(`in use by process ${pid}`);
    process.kill(pid, 'SIGKILL');
    await (await lockDirectory(realOptions(directory))).release();
    expect(() => process.kill(pid, 0)).not.toThrow();
  });

  it('is refused to a second holder in one process', async () => {
    const directory = await mkdtemp(`${tmpdir()}/tessera-lock-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    const lock = await lockDirectory(realOptions(directory));
    await expect(lockDirectory(realOptions(directory))).rejects.toBeInstanceOf(DirectoryLocked);
    await lock.release();
    await (await lockDirectory(realOptions(directory))).release();
  });
});

describe('folder lock', () => {
  it('goes to at most one of many that come at once', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const world = newWorld();
      const contenders = [1, 2, 3, 4].map((pid) =>
        lockDirectory(world.options(pid, seed * 10 + pid)),
      );
      const settled = await Promise.allSettled(contenders);
      const winners = settled.filter((result) => result.status === 'fulfilled');
      expect(winners.length).toBeLessThanOrEqual(1);
      expect(await world.disk.list('/data')).toHaveLength(winners.length);
    }
  });

  it('is taken from a holder that cannot be seen only after its beat has stopped', async () => {
    const world = newWorld();
    world.verdict = () => 'unknown';
    let lost: Error | undefined;
    const options = world.options(1, 1);
    const holder = await lockDirectory({ ...options, onLost: (cause) => (lost = cause) });
    const beating = lockDirectory(world.options(2, 2));
    await expect(beating).rejects.toBeInstanceOf(DirectoryLocked);

    world.frozen.add(1);
    const taken = await lockDirectory(world.options(3, 3));
    expect(taken.stillHeld()).toBe(true);
    expect(await holder.stillHeld()).toBe(false);
    expect(lost).toBeInstanceOf(DirectoryLocked);
    await holder.release();
    expect(await world.disk.list('/data')).toHaveLength(1);
  });

  it('is still held by a suspended holder, when no other process has taken it', async () => {
    const world = newWorld();
    const lock = await lockDirectory(world.options(1, 1));
    world.frozen.add(1);
    await world.advance(7_000);
    expect(lock.stillHeld()).toBe(true);
    await world.advance(60_000);
    expect(await lock.stillHeld()).toBe(true);
    expect(lock.stillHeld()).toBe(true);
  });

  it('is kept by one of two, whenever the holder wakes up while it is being taken', async () => {
    const outcomes: boolean[] = [];
    for (let wakesAt = 0; wakesAt < 12; wakesAt++) {
      const world = newWorld();
      world.verdict = () => 'unknown';
      const holder = await lockDirectory(world.options(1, 1));
      world.frozen.add(1);
      let steps = 0;
      const disk = world.watched(() => {
        if (world.nowMs() < 9_000 || steps++ !== wakesAt) return;
        world.frozen.delete(1);
        void holder.stillHeld();
      });
      const taking = lockDirectory({ ...world.options(2, 2), disk });
      const isTaken = await taking.then(
        () => true,
        () => false,
      );
      expect(await holder.stillHeld(), `woken at step ${wakesAt}`).toBe(!isTaken);
      outcomes.push(isTaken);
    }
    expect(outcomes).toContain(true);
    expect(outcomes).toContain(false);
  });

  it('does not hold a copy of its folder, which never beats', async () => {
    const world = newWorld();
    const { disk } = world;
    const lock = await lockDirectory(world.options(1, 1));
    await disk.makeDirectory('/copy');
    await copyWhole(disk, `/data/${lock.name}`, `/copy/${lock.name}`);

    const copy = { ...world.options(2, 2), directory: '/copy' };
    expect(await directoryHolder(copy)).toBeUndefined();
    const copyLock = await lockDirectory(copy);
    expect(copyLock.stillHeld()).toBe(true);
    await world.advance(20_000);
    expect([lock.stillHeld(), copyLock.stillHeld()]).toEqual([true, true]);
    for (const directory of ['/data', '/copy']) {
      const second = lockDirectory({ ...world.options(3, 3), directory });
      await expect(second).rejects.toBeInstanceOf(DirectoryLocked);
    }
  });

  it('holds its folder where the system gives that another id', async () => {
    const world = newWorld();
    const lock = await lockDirectory(world.options(1, 1));
    world.disk.directoryId = async () => 'other';
    await expect(lockDirectory(world.options(2, 2))).rejects.toThrow('by process 1');
    expect(lock.stillHeld()).toBe(true);
  });

  it('outlasts beats that fail for another reason', async () => {
    const world = newWorld();
    const lock = await lockDirectory(world.options(1, 1));
    for (let nth = 1; nth <= 10; nth++) world.disk.failNth('list', nth);
    await world.advance(30_000);
    expect(lock.stillHeld()).toBe(true);
  });

  it('is waited for while a killed holder is not yet gone', async () => {
    const world = newWorld();
    world.verdict = () => (world.nowMs() < 5_000 ? 'ending' : 'dead');
    await lockDirectory(world.options(1, 1));
    world.frozen.add(1);
    const lock = await lockDirectory(world.options(2, 2));
    expect(lock.stillHeld()).toBe(true);
    expect(world.nowMs()).toBeGreaterThanOrEqual(5_000);
    expect(await world.disk.list('/data')).toHaveLength(1);
  });
});

function realOptions(directory: string): DirectoryLockOptions {
  const onLost = (cause: Error) => {
    throw cause;
  };
  return {
    directory,
    disk: nodeDisk,
    processes: systemProcesses,
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    onLost,
  };
}

/** Simulated processes on one simulated disk. The clock advances when a process sleeps. */
function newWorld() {
  const disk = new FaultyDisk();
  void disk.makeDirectory('/data');
  const periodic = new Set<{
    dueMs: number;
    readonly pid: number;
    readonly periodMs: number;
    readonly callback: () => void;
  }>();
  let nowMs = 0;
  const world = {
    disk,
    nowMs: () => nowMs,
    /** The disk, with a call of `before` ahead of each operation. */
    watched: (before: () => void): Disk =>
      new Proxy<Disk>(disk, {
        get(_, name: keyof typeof disk & keyof Disk) {
          return (...args: never[]) => {
            before();
            return (disk[name] as (...args: never[]) => unknown)(...args);
          };
        },
      }),
    /** Ids of processes that get no processor time. */
    frozen: new Set<number>(),
    verdict: (_other: ProcessIdentity): ProcessVerdict => 'alive',
    async advance(byMs: number) {
      for (const endMs = nowMs + byMs; nowMs < endMs; nowMs += 100) {
        for (const timer of periodic) {
          if (timer.dueMs > nowMs) continue;
          timer.dueMs += timer.periodMs;
          if (!world.frozen.has(timer.pid)) timer.callback();
        }
        for (let i = 0; i < 3; i++) await new Promise(setImmediate);
      }
    },
    options(pid: number, seed: number): DirectoryLockOptions {
      return {
        disk,
        directory: '/data',
        random: seededRandom(seed),
        clock: { nowMs: () => nowMs, elapsedMs: () => nowMs },
        processes: {
          self: () => ({ pid, startedAt: '1', space: 'test' }),
          verdict: (other) => world.verdict(other),
        },
        timers: {
          sleep: (delayMs) => world.advance(delayMs),
          after: () => () => {},
          every(periodMs, callback) {
            const timer = { pid, dueMs: nowMs + periodMs, periodMs, callback };
            periodic.add(timer);
            return () => periodic.delete(timer);
          },
        },
        onLost: () => {},
      };
    },
  };
  return world;
}
