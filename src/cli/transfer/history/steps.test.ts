import { expect, test } from 'vitest';
import type { MsRange } from '../../../base/time/ms-ranges.ts';
import { slicesOf } from './steps.ts';

const HOUR_MS = 3_600_000;
const SAMPLES_PER_MS = 1 / 3;

test.each<{ name: string; filled: MsRange }>([
  { name: 'reach the present', filled: [30 * HOUR_MS, 50 * HOUR_MS] },
  { name: 'have ended', filled: [30 * HOUR_MS, 40 * HOUR_MS] },
])('no slice is large after an empty time, if the samples $name', async ({ filled }) => {
  const asked: number[] = [];
  const read = async ([fromMs, untilMs]: MsRange) => {
    const ms = Math.max(0, Math.min(untilMs, filled[1]) - Math.max(fromMs, filled[0]));
    asked.push(ms * SAMPLES_PER_MS);
    return [{ labels: new Uint8Array(), samples: new Uint8Array(), count: asked.at(-1)! }];
  };
  let total = 0;
  for await (const { parts } of slicesOf(read, [0, 50 * HOUR_MS])) total += parts[0]!.count;
  expect(total).toBeCloseTo((filled[1] - filled[0]) * SAMPLES_PER_MS);
  expect(Math.max(...asked)).toBeLessThan(1_000_100);
});
