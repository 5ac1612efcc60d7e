import { expect, test } from 'vitest';
import { timeLabels } from './time-labels.ts';

const START = Date.parse('2026-01-31T23:59:00Z') / 1000;
const every = (step: number) => timeLabels([0, 1, 2].map((at) => START + at * step));

test('ticks within one minute show their seconds', () => {
  expect(every(20)).toEqual(['23:59:00\n2026-01-31', '23:59:20', '23:59:40']);
  expect(every(0.5)).toEqual(['23:59:00.000\n2026-01-31', '23:59:00.500', '23:59:01.000']);
});

test('the first tick of a day shows the date, and daily ticks show no time', () => {
  expect(every(60)).toEqual(['23:59\n2026-01-31', '00:00\n2026-02-01', '00:01']);
  expect(every(86_400)).toEqual(['2026-01-31', '2026-02-01', '2026-02-02']);
});
