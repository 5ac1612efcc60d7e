/** The encodings of times and versions, as the memory store chooses them. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { SHARD, seriesNamed, TABLE, TILE } from '../../../test/support/models/memory-model.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { InMemoryLogs } from '../../substrate/wal/api.ts';
import {
  createMemoryStore,
  TileCursor,
  TileReader,
  type TileSnapshot,
  WriteBatch,
} from '../api.ts';

type Key = readonly [time: bigint, version: bigint];

async function newStore() {
  const store = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
  store.openGeneration(TILE, TABLE, SHARD);
  await store.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'test' }));
  const write = (host: string, keys: readonly Key[]) => {
    const batch = new WriteBatch();
    const series = store.resolveSeries(TILE, seriesNamed(host));
    for (const key of keys) {
      const row = batch.addRow(series, 0);
      [batch.time.i64[row], batch.version.i64[row]] = key;
      batch.addBigint(1, key[0]);
    }
    return store.write(TILE, batch, () => 'bigint');
  };
  const read = ({ descriptor, statistics: { rows } }: TileSnapshot): string => {
    const cursor = new TileCursor(new TileReader(store.slabs, descriptor));
    const [times, versions, values] = [0, 1, 2].map(() => new BigInt64Array(rows));
    for (let at = 0; cursor.next(700) > 0; at += cursor.rows) {
      cursor.readTime(new Int32Array(times!.buffer, 8 * at));
      cursor.readVersion(new Int32Array(versions!.buffer, 8 * at));
      cursor.readCells(1, new Int32Array(values!.buffer, 8 * at), { setNull() {}, setNulls() {} });
    }
    expect(values!.join()).toBe(times!.join());
    return Array.from(times!, (time, row) => [time, versions![row]]).join();
  };
  return { store, write, read };
}

test('every snapshot keeps its times and versions while the encodings change', async () => {
  const run = fc.record({
    rows: fc.constantFrom(1, 2, 3, 20, 1100),
    step: fc.constantFrom(1n, 10n ** 6n, 15n * 10n ** 9n, 2n ** 32n - 1n, 864n * 10n ** 11n),
    jump: fc.constantFrom(0n, 0n, 10n ** 6n, 2n ** 31n * 10n ** 6n, -30n * 10n ** 9n),
    version: fc.constantFrom(1n, 1n, 1n, 2n, 2n ** 32n + 1n),
  });
  const start = fc.constantFrom(-(2n ** 62n), -5n * 10n ** 9n, 18n * 10n ** 17n);
  const property = fc.property(start, fc.array(run, { maxLength: 6 }), async (first, runs) => {
    const { store, write, read } = await newStore();
    const model = new Map<bigint, bigint>();
    const seen: [TileSnapshot, string][] = [];
    let last = first;
    for (const { rows, step, jump, version } of runs) {
      const keys = Array.from(
        { length: rows },
        (_, at): Key => [last + jump + step * BigInt(at + 1), version],
      );
      last = keys.at(-1)![0];
      await write('a', keys);
      for (const [time] of keys) if (version > (model.get(time) ?? 0n)) model.set(time, version);
      seen.push([
        store.snapshot(TILE, ALL_TIMES),
        [...model].sort(([a], [b]) => Number(a - b)).join(),
      ]);
    }
    for (const [snapshot, expected] of seen) expect(read(snapshot)).toBe(expected);
  });
  await fc.assert(property, { numRuns: scaled(150) });
});

test.each([
  ['regular', 12, () => 0],
  ['some milliseconds off', 16, (at: number) => at % 7],
  [
    'regular, but sent out of order',
    13,
    (at: number) => (at === 5 ? 15_000 : at === 6 ? -15_000 : 0),
  ],
])('a sample whose times are %s takes at most %i bytes', async (_, bytesMax, offsetMs) => {
  const { store, write } = await newStore();
  const keys = Array.from(
    { length: 1000 },
    (_, at): Key => [BigInt(at * 15_000 + offsetMs(at)) * 10n ** 6n, 1n],
  );
  for (let host = 0; host < 50; host++) await write(`h${host}`, keys);
  expect(store.usage().usedBytes / store.usage().rows).toBeLessThanOrEqual(bytesMax);
});
