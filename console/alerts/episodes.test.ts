import { expect, test } from 'vitest';
import { EVALUATIONS_MAX, episodesOf, evaluationTimes } from './episodes.ts';

/** Each text is one evaluation, 10 ms after the previous one, and each letter is one of its rows. */
function episodes(results: readonly string[], forMs: number) {
  const evaluations = results.map((letters, at) => ({ atMs: at * 10, alerts: [...letters] }));
  return episodesOf(evaluations, forMs);
}

test('an alert fires when its row has stayed for FOR, and ends when the row is gone', () => {
  expect(episodes(['', 'a', 'a', 'ab', 'ab', 'b'], 20)).toEqual([
    { alert: 'a', pendingMs: 10, firedMs: 30, endedMs: 50 },
    { alert: 'b', pendingMs: 30, firedMs: 50 },
  ]);
});

test('one evaluation without the row restarts FOR', () => {
  expect(episodes(['a', 'a', '', 'a', 'a'], 15)).toEqual([
    { alert: 'a', pendingMs: 0, endedMs: 20 },
    { alert: 'a', pendingMs: 30 },
  ]);
});

test('without FOR an alert fires at once, and only once for duplicate rows', () => {
  expect(episodes(['aa'], 0)).toEqual([{ alert: 'a', pendingMs: 0, firedMs: 0 }]);
});

test('a short range is evaluated at the interval of the rule, up to its end', () => {
  expect(evaluationTimes({ fromMs: 0, toMs: 25 }, 10)).toEqual({ times: [5, 15, 25], stepMs: 10 });
  expect(evaluationTimes({ fromMs: 30, toMs: 25 }, 10).times).toEqual([]);
});

test.each([
  [1200, 10],
  [1201, 20],
  [86_400, 720],
])('a range of %i ms has a bounded number of steps of %i ms', (toMs, expected) => {
  const { times, stepMs } = evaluationTimes({ fromMs: 0, toMs }, 10);
  expect(stepMs).toBe(expected);
  expect(times.length).toBeLessThanOrEqual(EVALUATIONS_MAX);
});
