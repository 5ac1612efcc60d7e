import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TableId } from '../../../base/brand.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import type { ObjectSplit } from '../../../operators/api.ts';
import { assignReaders, byPreference } from '../../../scan/api.ts';
import { shareObjects } from './shared-objects.ts';

const object = fc.record({ key: fc.string({ minLength: 4 }), rows: fc.nat(5000) }).map(
  ({ key, rows }): ObjectSplit => ({
    kind: 'object',
    place: 0,
    rows: ALL_TIMES,
    file: { key, bytes: rows, crc32: 0 },
    resident: {
      path: '',
      table: 1 as TableId,
      rows,
      minTime: 0n,
      maxTime: 0n,
      dimensions: [],
      columns: [{ id: 1, type: 'double' }],
    },
  }),
);
const objects = fc.uniqueArray(object, { selector: ({ file }) => file.key, maxLength: 60 });
const processes = fc.uniqueArray(fc.string({ minLength: 1 }), { minLength: 1, maxLength: 6 });

test('every object is in one share of bounded size', async () => {
  await fc.assert(
    fc.property(objects, processes, fc.integer({ min: 1, max: 20_000 }), (all, names, cellsMax) => {
      const shares = shareObjects(all, { readers: () => names, cellsMax });
      const shared = shares.flatMap(({ splits }) => splits);
      expect(new Set(shared)).toEqual(new Set(all));
      expect(shared).toHaveLength(all.length);
      for (const { splits: own, reader } of shares) {
        const cells = own.reduce((sum, { resident }) => sum + resident.rows * 2, 0);
        expect(own.length === 1 || cells <= cellsMax).toBe(true);
        expect(names).toContain(reader);
      }
    }),
  );
});

test('a process that leaves moves only its own objects, and the order of names is no matter', async () => {
  await fc.assert(
    fc.property(fc.string(), processes, (key, names) => {
      const order = byPreference(key, names);
      expect(byPreference(key, names.toReversed())).toEqual(order);
      for (const name of names) {
        const left = names.filter((each) => each !== name);
        expect(byPreference(key, left)).toEqual(order.filter((each) => each !== name));
      }
    }),
  );
});

function readersOf(objects: number, workers: number, cellsMax = 1): readonly string[] {
  const work = Array.from({ length: objects }, (_, at) => ({ key: `object ${at}`, cells: 100 }));
  const readers = () => Array.from({ length: workers }, (_, at) => `w${at}`);
  return assignReaders(work, { readers, cellsMax });
}

test('four processes get three of twelve objects each', () => {
  const expected = ['w0', 'w1', 'w2', 'w3'].flatMap((name) => [name, name, name]);
  expect(readersOf(12, 4).toSorted()).toEqual(expected);
});

test('most objects keep their process when another one joins', () => {
  const before = readersOf(400, 8);
  expect(readersOf(400, 9).filter((name, at) => name !== before[at]).length).toBeLessThan(80);
});

test('the number of processes follows from the work', () => {
  const enlisted = [10, 20, 400].map((objects) => new Set(readersOf(objects, 64, 800)).size);
  expect(enlisted).toEqual([5, 10, 64]);
});
