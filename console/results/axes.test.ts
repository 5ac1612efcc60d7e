import { expect, test } from 'vitest';
import { rightMeasures, valueText } from './axes.ts';

test.each([
  ['units that differ', { cpu_percent: 50, bytes_in: 40 }, ['bytes_in']],
  ['the same unit, however large', { bytes_in: 5, bytes_out: 5_000_000 }, []],
  ['numbers of about the same size', { north: 5, south: 40 }, []],
  ['one number that is much larger', { load: 2, rows: 80_000, hosts: 5 }, ['rows']],
  ['nothing', {}, []],
])('%s', (_, sizes: Record<string, number>, right) => {
  const measures = Object.entries(sizes).map(([name, size]) => ({ name, size }));
  expect([...rightMeasures(measures)]).toEqual(right);
});

test('values are shown with their unit, and large values are abbreviated', () => {
  expect(valueText(38.5, '%')).toBe('38.5 %');
  expect(valueText(2_500_000, 'bytes')).toBe('2.50 MB');
  expect(valueText(40_000_000, undefined)).toBe('40M');
});
