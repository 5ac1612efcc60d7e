import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TableId } from '../../../base/brand.ts';
import type { DecodableObject } from '../../../operators/api.ts';
import { byPreference } from '../../../scan/api.ts';
import { shareObjects } from './shares.ts';

const object = fc.record({ key: fc.string({ minLength: 4 }), rows: fc.nat(5000) }).map(
  ({ key, rows }): DecodableObject => ({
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

test('every object is in one share, of the process that it prefers', () => {
  fc.assert(
    fc.property(objects, processes, fc.integer({ min: 1, max: 20_000 }), (all, names, cellsMax) => {
      const shares = shareObjects(all, { readers: () => names, cellsMax });
      const shared = shares.flat();
      expect(new Set(shared)).toEqual(new Set(all));
      expect(shared).toHaveLength(all.length);
      for (const own of shares) {
        const cells = own.reduce((sum, { resident }) => sum + resident.rows * 2, 0);
        expect(own.length === 1 || cells <= cellsMax).toBe(true);
        expect(new Set(own.map(({ file }) => byPreference(file.key, names)[0])).size).toBe(1);
      }
    }),
  );
});

test('a process that leaves moves only its own objects, and the order of names is no matter', () => {
  fc.assert(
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

test('there are no shares where there are no processes', () => {
  const none = { readers: () => [], cellsMax: 10 };
  expect(shareObjects([fc.sample(object, 1)[0]!], none)).toEqual([]);
});
