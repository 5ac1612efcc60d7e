import { expect, test } from 'vitest';
import { DampedNumber } from './damped-number.ts';

/** Returns the value after each measurement, of which there is one in every second. */
function follow(measurements: readonly number[]): readonly number[] {
  let nowMs = 0;
  const number = new DampedNumber({ elapsedMs: () => nowMs }, 2000);
  return measurements.map((measured) => {
    number.add(measured);
    nowMs += 1000;
    return number.value;
  });
}

test('a change that does not last is ignored', () => {
  expect(follow([5, 5, 0, 5, 5, 0])).toEqual([0, 0, 0, 0, 0, 0]);
});

test('the value moves as far as all measurements of a lasting change agree', () => {
  expect(follow([4, 2, 6, 0, 1, 0])).toEqual([0, 0, 2, 2, 2, 1]);
});
