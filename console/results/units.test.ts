import { expect, test } from 'vitest';
import { unitOf, valueText } from './units.ts';

test.each([
  ['cpu_percent', '', '%'],
  ['Temperature (°C)', '', '°C'],
  ['temp_c', '', '°C'],
  ['co2_ppm', '', 'ppm'],
  ['latency_ms', '', 'ms'],
  ['requests_per_s', '', undefined],
  ['phase_c', '', undefined],
  ['s', '', undefined],
  ['wind', 'Speed at the mast, unit: m/s.', 'm/s'],
  ['wind', 'Speed [km/h]', 'km/h'],
  ['inlet', 'Measured in degrees Celsius', '°C'],
  ['humidity', 'Absolute (ppm)', 'ppm'],
  ['level', '%', '%'],
  ['level', 'Measured in a tank (roughly)', undefined],
])('the unit of %s with the comment "%s" is %s', (name, comment, unit) => {
  expect(unitOf(name, comment)).toBe(unit);
});

test('values are shown with their unit, and large values are abbreviated', () => {
  expect(valueText(38.5, '%')).toBe('38.5 %');
  expect(valueText(2_500_000, 'bytes')).toBe('2.50 MB');
  expect(valueText(40_000_000, undefined)).toBe('40M');
});
