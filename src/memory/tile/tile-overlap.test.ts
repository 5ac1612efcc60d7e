import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  batchOf,
  columnTypes,
  HandLog,
  SHARD,
  seriesNamed,
  TABLE,
  TILE,
} from '../../../test/support/models/memory-model.ts';
import { createMemoryStore, spaceOf } from '../api.ts';

const HOSTS = ['a', 'b', 'c'];
const PLACES = new Map(HOSTS.map((host) => [host, spaceOf(seriesNamed(host)).low]));

const rows = fc.array(fc.tuple(fc.constantFrom(...HOSTS), fc.nat({ max: 60 })), { maxLength: 20 });
/** Time ranges for each host, as alternating start and end times. */
const stretches = fc.record({
  a: fc.uniqueArray(fc.nat({ max: 60 }), { maxLength: 6 }),
  c: fc.uniqueArray(fc.nat({ max: 60 }), { maxLength: 6 }),
});

test('a tile overlaps exactly the time ranges in which it has a row', async () => {
  await fc.assert(
    fc.property(rows, stretches, async (written, elsewhere) => {
      const store = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
      const log = new HandLog();
      store.openGeneration(TILE, TABLE, SHARD);
      void store.own(SHARD, log);
      for (const [host, time] of written) {
        const row = { series: seriesNamed(host), time: BigInt(time), version: 1n };
        const done = store.write(
          TILE,
          batchOf(store, [{ ...row, cells: new Map([[0, 1]]) }], TILE),
          columnTypes,
        );
        await log.settleAll();
        await done;
      }
      const all = Object.entries(elsewhere)
        .map(([host, times]) => {
          const sorted = times.toSorted((a, b) => a - b);
          return { host, place: PLACES.get(host)!, times: sorted.slice(0, sorted.length & ~1) };
        })
        .sort((a, b) => a.place - b.place);
      const starts = [0];
      for (const { times } of all) starts.push(starts.at(-1)! + times.length / 2);
      const meets = store.meets(TILE, {
        coordinates: Uint32Array.from(all, ({ place }) => place),
        starts: Int32Array.from(starts),
        times: BigInt64Array.from(
          all.flatMap(({ times }) => times),
          BigInt,
        ),
      });
      const isWithin = (host: string, time: number): boolean =>
        all.some((one) => {
          // A time within a range comes after an odd number of its ends, or is one.
          const before = one.times.filter((end) => end < time).length;
          return one.host === host && (one.times.includes(time) || before % 2 === 1);
        });
      expect(meets).toBe(written.some(([host, time]) => isWithin(host, time)));
    }),
    { numRuns: 100 },
  );
});
