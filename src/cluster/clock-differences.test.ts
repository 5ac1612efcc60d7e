import { describe, expect, test } from 'vitest';
import { clockDifferences } from './clock-differences.ts';

const MINUTE = 60_000;

describe('clockDifferences()', () => {
  test.each([
    ['one of three that is ahead', [0, 20 * MINUTE, 40], [0, 20 * MINUTE, 40]],
    ['one of three that is behind', [-20 * MINUTE, 0, 40], [-20 * MINUTE, 0, 40]],
    ['one of four', [5, 5, -2 * MINUTE, 5], [0, 0, -2 * MINUTE - 5, 0]],
    ['none of two that differ', [0, 20 * MINUTE], []],
    ['none of four, of which two agree', [0, 0, 20 * MINUTE, 20 * MINUTE], []],
    ['none of three that all differ', [0, 20 * MINUTE, 40 * MINUTE], []],
    ['nothing for nobody', [], []],
  ])('finds %s', (_, times, differences) => {
    const named = new Map(times.map((time, at) => [String(at), time]));
    const found = [...clockDifferences(named).values()];
    const middle = found.length > 0 ? (differences[0] ?? 0) - (found[0] ?? 0) : 0;
    expect(found.map((difference) => difference + middle)).toEqual(differences);
  });
});
