import { expect, test } from 'vitest';
import { bandsOf, type ObjectFacts, objectOf } from './object-data.ts';

function object(fromHour: number, untilHour: number, series: number | null): ObjectFacts {
  const times = [fromHour, untilHour].map((hour) => `2026-01-01 0${hour}:00:00`);
  return objectOf(['1', 'key', ...times, '900', '5000', series === null ? null : `${series}`]);
}

const bands = (...objects: readonly ObjectFacts[]) =>
  bandsOf(objects).map(({ y, height }) => [y, height]);

test('the objects of a window divide its height by their series', () => {
  expect(bands(object(0, 5, 10), object(0, 5, 30))).toEqual([
    [0, 0.25],
    [0.25, 0.75],
  ]);
});

test('objects that have a time to themselves have the whole height', () => {
  expect(bands(object(0, 1, 10), object(2, 2, 30), object(3, 4, null))).toEqual([
    [0, 1],
    [0, 1],
    [0, 1],
  ]);
});

test('a chain of overlapping objects needs only two lanes', () => {
  expect(bands(object(0, 2, 10), object(1, 4, 10), object(3, 5, null))).toEqual([
    [0, 0.5],
    [0.5, 0.5],
    [0, 0.5],
  ]);
});
