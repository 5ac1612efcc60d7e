/** Seals and compactions of random rows give what the version rule gives row by row. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { type PlainRow, SCHEMA } from '../../../test/support/components/objects.ts';
import { canonical, SealBench } from '../../../test/support/components/seal-bench.ts';
import { applyVersionRule, keyOf, LOAD } from '../../../test/support/models/version-model.ts';
import type { TileObject } from '../../tiles/api.ts';

let bench: SealBench;
beforeAll(async () => {
  bench = await SealBench.open();
});
afterAll(() => bench.engine.close());

/** These share a prefix that is longer than the smallest window of the series sort. */
const LONG = ['', 'é', 'z'].map((end) => `${'x'.repeat(31)}${end}`);

const anyRow = fc.record({
  d0: fc.constantFrom(undefined, 'r'),
  d1: fc.constantFrom(undefined, '', 'a', ...LONG),
  measure_name: fc.constantFrom('cpu', 'load'),
  time: fc.constantFrom(-1n, 2n, 2n ** 32n),
  ts_version: fc.constantFrom(0n, 1n, 1n, 2n, 2n ** 60n),
  c4: fc.constantFrom(1, 1, 1, Number.NaN),
  c5: fc.constantFrom(undefined, undefined, undefined, -(2n ** 63n)),
  c6: fc.constantFrom(undefined, undefined, undefined, '', 'a string that is not inlined'),
  c7: fc.constantFrom(undefined, undefined, undefined, undefined, true, false),
  c8: fc.constantFrom(undefined, undefined, undefined, undefined, 5n, 2n ** 63n - 1n),
  [LOAD]: fc.constantFrom(undefined, 'load 1', 'load 2'),
});
const anyGeneration = fc.uniqueArray(anyRow, {
  selector: keyOf,
  minLength: 1,
  maxLength: 40,
  size: 'max',
});
const anyStep = fc.record({
  /** Without generations, the step is a compaction. */
  generations: fc.array(anyGeneration, { maxLength: 3 }),
  objectRowsMax: fc.constantFrom(15, 1000),
  pieceBytes: fc.constantFrom(500, 2 ** 20),
});

test('keeps, amends, rejects and displaces the right rows, and writes them in order', async () => {
  const seen = { rejected: 0, displaced: 0 };
  const property = fc.property(fc.array(anyStep, { minLength: 1, maxLength: 4 }), async (steps) => {
    let objects: readonly TileObject[] = [];
    let stored: readonly PlainRow[] = [];
    for (const step of steps) {
      if (step.generations.length + objects.length === 0) continue;
      const expected = applyVersionRule([...stored, ...step.generations.flat()]);
      const result = await bench.seal(SCHEMA, { ...step, objects });
      ({ objects } = result);
      ({ stored } = expected);
      expect(canonical(await bench.rowsOf(SCHEMA, objects))).toEqual(canonical(stored));
      expect(canonical(result.rejected)).toEqual(canonical(expected.rejected));
      expect(canonical(await bench.rowsOf(SCHEMA, result.displaced))).toEqual(
        canonical(expected.displaced),
      );
      for (const object of result.added) await expectWellFormed(object);
      for (const [at, { minTime }] of result.added.entries()) {
        if (at > 0) expect(minTime).toBeGreaterThan(result.added[at - 1]!.maxTime);
      }
      seen.rejected += result.rejected.length;
      seen.displaced += result.displaced.length;
    }
  });
  await fc.assert(property, { numRuns: scaled(20, 5) });
  expect(seen.rejected).toBeGreaterThan(0);
  expect(seen.displaced).toBeGreaterThan(0);
  expect(await bench.stagingFiles()).toEqual([]);
});

/** Checks the order of the rows, and that the tile index describes them. */
async function expectWellFormed(object: TileObject): Promise<void> {
  const rows = await bench.rowsOf(SCHEMA, [object]);
  const bytesOf = (text: PlainRow[string]) =>
    text === undefined ? Buffer.of(0xff) : Buffer.from(`${text}`);
  const sorted = rows.toSorted((a, b) => {
    const keys = ['measure_name', 'd0', 'd1'].map((name) =>
      Buffer.compare(bytesOf(a[name]), bytesOf(b[name])),
    );
    return (
      keys.find((order) => order !== 0) ?? Number((a['time'] as bigint) - (b['time'] as bigint))
    );
  });
  expect(rows).toEqual(sorted);
  const distinct = (name: string) => [...new Set(rows.flatMap((row) => row[name] ?? []))].sort();
  const times = rows.map((row) => Number(row['time']));
  expect([object.minTime, object.maxTime].map(Number)).toEqual([
    Math.min(...times),
    Math.max(...times),
  ]);
  expect(object.measureNames).toEqual(distinct('measure_name'));
  for (const id of object.dimensions)
    expect(object.dimensionValues.get(id)).toEqual(distinct(`d${id}`));
  for (const id of object.columns) expect(distinct(`c${id}`)).not.toEqual([]);
}
