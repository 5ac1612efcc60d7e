import { expect, test } from 'vitest';
import { readTiles } from './read-tiles.ts';

const LINES = [
  'Join',
  '  Scan 1 "lab"."runs" [host]',
  '  Scan 2 "lab"."hosts" [host]',
  '',
  'Scan 1: 3 of 9 tiles (4-5, 8), 6 pruned; 20 hot series, 1 rows, 5 bytes',
  'Tile kernel 2: 1 of 1 tiles, 0 pruned; 20 hot series, 1 rows, 5 bytes',
];

function read(table: string): readonly number[] | undefined {
  const is = readTiles(LINES, table);
  return is && [1, 3, 4, 5, 6, 8, 9].filter((id) => is(String(id)));
}

test('only the tiles that the plan lists count as read', () => {
  expect(read('"lab"."runs"')).toEqual([4, 5, 8]);
});

test('all tiles count as read if the plan lists none', () => {
  expect(read('"lab"."hosts"')).toHaveLength(7);
});

test('a statement may read another table', () => {
  expect(read('"lab"."other"')).toBeUndefined();
});
