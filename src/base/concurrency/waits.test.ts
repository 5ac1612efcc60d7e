import { expect, test } from 'vitest';
import { runWaits, type Waits, waitFor } from './waits.ts';

function* sum(terms: readonly (number | Promise<number>)[], ended = () => {}): Waits<number> {
  let total = 0;
  try {
    for (const term of terms) total += typeof term === 'number' ? term : yield* waitFor(term);
    return total;
  } finally {
    ended();
  }
}

test('work that needs nothing is synchronous', () => {
  expect(runWaits(sum([1, 2]))).toBe(3);
});

test('work continues with what it has waited for', async () => {
  await expect(runWaits(sum([1, Promise.resolve(2), Promise.resolve(4)]))).resolves.toBe(7);
});

test('a rejection is thrown where the work waits', async () => {
  let hasEnded = false;
  const work = sum([Promise.reject(new Error('lost'))], () => (hasEnded = true));
  await expect(runWaits(work)).rejects.toThrow('lost');
  expect(hasEnded).toBe(true);
});
