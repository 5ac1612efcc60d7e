import { expect, test } from 'vitest';
import { gridView, ROW_HEIGHT, scrollTo, visibleColumns } from './grid-view.ts';

const VISIBLE = 520;

test('a short table is rendered in full, without an offset', () => {
  expect(gridView(10, 0, VISIBLE)).toMatchObject({ scale: 1, first: 0, end: 10, offset: 0 });
});

test('the last of a million rows is rendered at the bottom', () => {
  const rows = 1_000_000;
  const { height } = gridView(rows, 0, VISIBLE);
  const view = gridView(rows, height - VISIBLE, VISIBLE);
  expect(view.end).toBe(rows);
  const endOfLast = view.offset + (view.end - view.first) * ROW_HEIGHT;
  expect(endOfLast).toBeCloseTo(height, 3);
});

test('an off-screen row is scrolled into view', () => {
  const view = gridView(1000, 0, VISIBLE);
  expect(scrollTo(5, view, 0, VISIBLE)).toBeUndefined();
  const to = scrollTo(500, view, 0, VISIBLE) ?? 0;
  const { first, end } = gridView(1000, to, VISIBLE);
  expect(first < 500 && 500 < end).toBe(true);
});

test('only the visible columns and a few neighbours are rendered', () => {
  const widths = Array.from({ length: 500 }, () => 10);
  expect(visibleColumns(widths, 0, 100)).toEqual([0, 12]);
  expect(visibleColumns(widths, 1005, 100)).toEqual([98, 113]);
  expect(visibleColumns(widths, 4900, 100)).toEqual([488, 500]);
});
