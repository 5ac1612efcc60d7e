/** Tests how a member follows logs. placement.test.ts tests which logs it follows. */
import { afterEach, expect, it, vi } from 'vitest';
import { CountedLogs } from '../../test/support/components/counted-logs.ts';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import {
  ALL_TIME,
  batchOf,
  columnTypes,
  readRows,
  rowText,
  SHARD,
  seriesNamed,
  TABLE,
  TILE,
} from '../../test/support/models/memory-model.ts';
import type { LogIndex } from '../base/brand.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { createMemoryStore, type MemoryStore } from '../memory/api.ts';
import { LogDiverged, type LogFollower } from '../substrate/wal/api.ts';
import { Members } from './members.ts';
import { ShardReplicas } from './shard-replicas.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

function newStore(): MemoryStore {
  const store = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
  store.openGeneration(TILE, TABLE, SHARD);
  return store;
}

/** Logs whose first follower fails after some entries. */
class LogsWithLapse extends CountedLogs {
  readonly #error: Error;

  constructor(error: Error) {
    super();
    this.#error = error;
  }

  override async follow(name: string): Promise<LogFollower> {
    const follower = await super.follow(name);
    const error = this.#error;
    if (this.followed > 1) return follower;
    return {
      bounds: () => follower.bounds(),
      expect: () => {},
      close: () => follower.close(),
      async *entries(from: LogIndex) {
        for await (const entry of follower.entries(from)) {
          yield entry;
          if (entry.index === 2) throw error;
        }
      },
    };
  }
}

it.each([
  ['has read wrong entries', new LogDiverged('another batch')],
  ['fails', new Error('no response')],
])('gets all rows from a new follower if the first one %s, and closes that', async (_, error) => {
  const logs = new LogsWithLapse(error);
  const [owner, memory] = [newStore(), newStore()];
  await owner.own(SHARD, await logs.open('shard-0', { writer: 'owner' }));
  for (let time = 0; time < 5; time++) {
    const row = { series: seriesNamed('a'), time: BigInt(time), version: 1n, cells: new Map() };
    await owner.write(TILE, batchOf(owner, [row]), columnTypes);
  }
  const [clock, timers] = [systemClock, systemTimers];
  const self = { name: 'one', zone: 'a', url: 'http://one' };
  const told = { owned: () => new Map(), held: () => [] };
  const members = new Members({
    bus: new InProcessBus(systemTimers),
    clock,
    timers,
    self,
    ...told,
  });
  const logger = { info: vi.fn(), warn: vi.fn() };
  const deps = { logs, memory, members, clock, timers, logger };
  const copies = new ShardReplicas({ shards: () => 1, logName: () => 'shard-0', ...deps });
  cleanups.push(() => members.stop());
  cleanups.push(() => copies.stop());
  copies.start();
  await expect.poll(() => logs.followed).toBe(2);
  await expect.poll(() => copies.isComplete).toBe(true);
  const rowsOf = (store: MemoryStore) =>
    readRows(store.slabs, store.snapshot(TILE, ALL_TIME).descriptor).map(rowText);
  expect(rowsOf(memory)).toEqual(rowsOf(owner));
  expect(logger.warn).toHaveBeenCalledOnce();
  expect(logs.unclosed).toBe(1);
});
