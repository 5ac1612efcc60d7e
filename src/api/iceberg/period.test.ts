import { expect, test } from 'vitest';
import { splitPeriod, WHOLE_TABLE } from './period.ts';

test.each([
  ['2024', '2024-01-01T00', '2025-01-01T00'],
  ['2024-12', '2024-12-01T00', '2025-01-01T00'],
  ['2024-02-29', '2024-02-29T00', '2024-03-01T00'],
  ['1969-12-31-23', '1969-12-31T23', '1970-01-01T00'],
])('the period %s lasts from %s until %s', (text, from, until) => {
  const [fromTime, untilTime] = [from, until].map(
    (hour) => BigInt(Date.parse(`${hour}:00Z`)) * 1_000_000n,
  );
  expect(splitPeriod(`cpu~${text}`)).toEqual({
    table: 'cpu',
    period: { suffix: `~${text}`, fromTime, untilTime },
  });
});

test.each([
  'cpu',
  'cpu-2024',
  'cpu~',
  'cpu~24',
  'cpu~2023-02-29',
  'cpu~2024-13',
  'cpu~2024-01-01-24',
  'cpu~9999',
])('%s names no period', (name) => {
  expect(splitPeriod(name)).toEqual({ table: name, period: WHOLE_TABLE });
});
