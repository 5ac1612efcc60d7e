import { expect, test } from 'vitest';
import { doubleText } from './texts.ts';

test('doubles are displayed without floating-point noise, but keep significant digits', () => {
  expect(doubleText('45.510000000000005')).toBe('45.51');
  expect(doubleText('0.30000000000000004')).toBe('0.3');
  expect(doubleText('1013.25')).toBe('1013.25');
  expect(doubleText('NaN')).toBe('NaN');
});
