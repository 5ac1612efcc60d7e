/** Starts a store whose log has more rows than it may hold in memory. */
import { expect, test } from 'vitest';
import {
  ALL_TIME,
  batchOf,
  columnTypes,
  readRows,
  SHARD,
  seriesNamed,
  TABLE,
} from '../../../test/support/models/memory-model.ts';
import type { GenerationId } from '../../base/brand.ts';
import { InMemoryLogs } from '../../substrate/wal/api.ts';
import { createMemoryStore, type MemoryStore } from '../api.ts';

const GENERATIONS = Array.from({ length: 6 }, (_, at) => (10 + at) as GenerationId);
const ROWS = 4000;
const ROWS_PER_WRITE = 100;

function openStore(memoryLimitBytes: number): MemoryStore {
  const store = createMemoryStore({ memoryLimitBytes });
  for (const generation of GENERATIONS) store.openGeneration(generation, TABLE, SHARD);
  return store;
}

function rowsFrom(time: number, generation: GenerationId) {
  return Array.from({ length: ROWS_PER_WRITE }, (_, at) => ({
    series: seriesNamed(`host-${generation}`),
    time: BigInt(time + at),
    version: 1n,
    cells: new Map([[0, time + at]]),
  }));
}

function timesOf(store: MemoryStore, generation: GenerationId): bigint[] {
  const snapshot = store.snapshot(generation, ALL_TIME);
  const times = readRows(store.slabs, snapshot.descriptor).map(({ time }) => time);
  snapshot.release();
  return times;
}

test('generations that do not fit in memory are replayed in full after others have been sealed', async () => {
  const logs = new InMemoryLogs();
  const before = openStore(2 ** 30);
  await before.own(SHARD, await logs.open('shard-0', { writer: 'before' }));
  // Writes to a generation begin before those to the one before have ended, as is usual with late
  // rows.
  for (let time = 0; time < ROWS + ROWS_PER_WRITE * 5; time += ROWS_PER_WRITE) {
    for (const [at, generation] of GENERATIONS.entries()) {
      const own = time - at * ROWS_PER_WRITE;
      if (own < 0 || own >= ROWS) continue;
      const rows = rowsFrom(own, generation);
      await before.write(generation, batchOf(before, rows, generation), columnTypes);
    }
  }
  const { usedBytes } = before.usage();
  const limitBytes = Math.floor(usedBytes / 3);
  const after = openStore(limitBytes);
  const sealed = new Map<GenerationId, bigint[]>();
  let most = 0;
  const summary = await after.own(SHARD, await logs.open('shard-0', { writer: 'after' }), {
    async makeSpace() {
      expect(after.isOwned(SHARD)).toBe(true);
      most = Math.max(most, after.usage().usedBytes);
      for (const generation of GENERATIONS.filter((one) => after.hasGeneration(one))) {
        if (after.usageOf(generation)?.rows === 0) {
          expect(() => timesOf(after, generation)).toThrow('has not been read yet');
          continue;
        }
        sealed.set(generation, timesOf(after, generation));
        after.drop(generation);
      }
    },
  });

  const left = GENERATIONS.filter((generation) => after.hasGeneration(generation));
  expect(sealed.size).toBeGreaterThan(1);
  expect(left.length).toBeGreaterThan(0);
  expect(most).toBeLessThan(limitBytes * 1.5);
  for (const generation of GENERATIONS) {
    const times = sealed.get(generation) ?? timesOf(after, generation);
    expect(times).toEqual(Array.from({ length: ROWS }, (_, time) => BigInt(time)));
  }
  expect(summary.rows).toBe(ROWS * GENERATIONS.length);
  // The remaining generation can be written to, and keeps its part of the WAL.
  const [generation] = left as [GenerationId];
  expect(after.usageOf(generation)?.logBytes).toBe(before.usageOf(generation)?.logBytes);
  const rows = rowsFrom(ROWS, generation);
  await after.write(generation, batchOf(after, rows, generation), columnTypes);
  expect(timesOf(after, generation)).toHaveLength(ROWS + ROWS_PER_WRITE);
});
