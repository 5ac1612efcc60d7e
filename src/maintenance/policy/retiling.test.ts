/** The order of steps when compaction is behind. Objects are full at 1,000 rows. */
import { expect, test } from 'vitest';
import { type Slot, type TileObject, UNSPLIT } from '../../tiles/api.ts';
import { nextRetiling } from './retiling.ts';

const TARGET = { objectRowsMax: 1000, objectBytesMax: 2 ** 30 };

function objectOf(key: string, slot: Slot, rows: number): TileObject {
  return {
    key,
    rows,
    bytes: rows,
    series: { slot, count: 200, sample: [1] },
  } as unknown as TileObject;
}

const FULL_SLOTS = Array.from({ length: 64 }, (_, at) => objectOf(`${at}`, `${at % 8}`, 1000));

test('the last rows of a backfill are split before the slots take their step', () => {
  const last = objectOf('last', UNSPLIT, 1000);
  expect(nextRetiling([...FULL_SLOTS, last], TARGET, false)?.keys).toEqual(['last']);
  expect(nextRetiling([...FULL_SLOTS.slice(8), last], TARGET, false)).toBeUndefined();
});

test('a step leaves no small rest in its slot', () => {
  const keysWith = (rows: number) =>
    nextRetiling([...FULL_SLOTS, objectOf('rest', '0', rows)], TARGET, false)?.keys;
  expect(keysWith(125)).toContain('rest');
  expect(keysWith(1000)).not.toContain('rest');
});
