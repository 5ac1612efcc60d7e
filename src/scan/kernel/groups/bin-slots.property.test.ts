import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { GroupTable } from '../../../base/collections/group-table.ts';
import { BINNED_INTS, BinSlots } from './bin-slots.ts';

test('bins in any order get the same slots as in a hash table', async () => {
  const half = fc.integer({ min: -2, max: 2 });
  const group = fc.record({
    bins: fc.array(fc.tuple(half, half), { maxLength: 40, size: 'max' }),
    endsBlock: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(group), fc.nat(20), (groups, expected) => {
      const slots = new BinSlots(expected);
      const table = new GroupTable(BINNED_INTS);
      const keysOf = ({ cells, count }: BinSlots | GroupTable) =>
        cells.map((ints) => [...ints.subarray(0, count)]);
      for (const [number, { bins, endsBlock }] of groups.entries()) {
        const keys = bins.map((bin) => Int32Array.of(number, ...bin));
        expect(keys.map((key) => slots.slotOf(key))).toEqual(keys.map((key) => table.slotOf(key)));
        expect(keysOf(slots)).toEqual(keysOf(table));
        if (endsBlock) for (const each of [slots, table]) each.clear();
      }
    }),
  );
});
