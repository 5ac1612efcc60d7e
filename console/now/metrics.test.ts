import { expect, test } from 'vitest';
import { meanMsOf, rateOf, readMetrics, valueAt } from './metrics.ts';

const BEFORE = readMetrics('# HELP a x\na{l="1"} 2\na{l="2"} 3\nd_sum 1\nd_count 10\n', 0);
const NOW = readMetrics('a{l="1"} 12\na{l="2"} 3\nd_sum 1.5\nd_count 20\n', 2000);

test('values are summed across labels, and also available by label', () => {
  expect(valueAt(BEFORE, 'a')).toBe(5);
  expect(valueAt(BEFORE, 'a{l="2"}')).toBe(3);
  expect(valueAt(BEFORE, 'b')).toBe(0);
});

test('rates are per second', () => {
  expect(rateOf(NOW, BEFORE, 'a')).toBe(5);
  expect(meanMsOf(NOW, BEFORE, 'd')).toBe(50);
});

test('a counter reset after a restart does not produce a negative rate', () => {
  expect(rateOf({ ...BEFORE, atMs: 4000 }, NOW, 'a')).toBe(0);
});
