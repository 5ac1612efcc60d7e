import { expect, test } from 'vitest';
import { boxesOf, spanOf, storeOf, tileOf } from './tile-data.ts';

const OLD = tileOf([
  '1',
  '0.0',
  '1.0',
  null,
  '2026-01-01 02:00:00',
  '2026-01-01 00:00:00',
  '2026-01-01 01:59:59',
  '0',
  '0',
  '2',
  '7200',
  '5000',
]);
const NEW = tileOf([
  '2',
  '0.0',
  '0.5',
  '2026-01-01 02:00:00',
  null,
  '2026-01-01 02:00:00',
  '2026-01-01 04:00:00',
  '7200',
  '9000',
  '0',
  '0',
  '0',
]);
const EMPTY = tileOf(['3', '0.5', '1.0', '2026-01-01 02:00:00', null, null, null, '0', '0', '0']);

test('a tile is classified by the store that holds its rows', () => {
  expect([OLD, NEW, EMPTY].map(storeOf)).toEqual(['magnetic', 'memory', 'empty']);
});

test('boxes follow the bounds of the tiles, and empty tiles are omitted', () => {
  const tiles = [OLD, NEW, EMPTY];
  const span = spanOf(tiles)!;
  expect(span.until - span.from).toBe(4 * 3600);
  expect(boxesOf(tiles, span)).toMatchObject([
    { x: 0, y: 0, width: 0.5, height: 1, heat: expect.closeTo(0.5, 2) },
    { x: 0.5, y: 0, width: 0.5, height: 0.5, heat: 1 },
  ]);
});

test('a table without rows has no map', () => {
  expect(spanOf([EMPTY])).toBeUndefined();
});
