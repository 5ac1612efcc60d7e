import { describe, expect, test } from 'vitest';
import { longestGapMs, nextRun, parseSchedule } from './schedule.ts';

/** The dates of the first runs after a moment. */
function runs(expression: string, after: string, count = 3): readonly string[] {
  const schedule = parseSchedule(expression);
  if (schedule === undefined) return [];
  const createdMs = Date.parse(after);
  const found: string[] = [];
  let afterMs = createdMs;
  for (let i = 0; i < count; i++) {
    const next = nextRun(schedule, { afterMs, createdMs });
    if (next === undefined) break;
    found.push(new Date(next).toISOString().slice(0, 16).replace('T', ' '));
    afterMs = next;
  }
  return found;
}

describe('schedules', () => {
  test.each([
    ['rate(1 minute)', '2026-01-31T23:58:30Z', ['2026-01-31 23:59', '2026-02-01 00:00']],
    ['rate(1 minutes)', '2026-01-31T23:58:30Z', ['2026-01-31 23:59', '2026-02-01 00:00']],
    ['rate(5 minutes)', '2026-01-31T23:58:00Z', ['2026-02-01 00:03', '2026-02-01 00:08']],
    ['rate(1 hour)', '2026-01-31T23:30:00Z', ['2026-02-01 00:30', '2026-02-01 01:30']],
    ['cron(0/5 * * * ? *)', '2026-01-31T23:52:00Z', ['2026-01-31 23:55', '2026-02-01 00:00']],
    ['cron(0 0/1 * * ? *)', '2026-01-31T23:00:00Z', ['2026-02-01 00:00', '2026-02-01 01:00']],
    ['cron(0 1 * * ? *)', '2026-01-31T01:00:00Z', ['2026-02-01 01:00', '2026-02-02 01:00']],
    [
      'cron(0/10 * * * MON-FRI *)',
      '2026-01-30T23:45:00Z',
      ['2026-01-30 23:50', '2026-02-02 00:00'],
    ],
    ['cron(15,45 8-9 ? * 2 *)', '2026-02-02T08:20:00Z', ['2026-02-02 08:45', '2026-02-02 09:15']],
    ['cron(0 12 L * ? *)', '2028-02-10T00:00:00Z', ['2028-02-29 12:00', '2028-03-31 12:00']],
    ['cron(0 12 1W * ? *)', '2026-07-15T00:00:00Z', ['2026-08-03 12:00', '2026-09-01 12:00']],
    ['cron(0 12 31W * ? *)', '2026-05-01T00:00:00Z', ['2026-05-29 12:00', '2026-06-30 12:00']],
    ['cron(0 12 ? * 3#2 *)', '2026-01-01T00:00:00Z', ['2026-01-13 12:00', '2026-02-10 12:00']],
    ['cron(0 12 ? * FRIL *)', '2026-01-01T00:00:00Z', ['2026-01-30 12:00', '2026-02-27 12:00']],
    ['cron(0 12 29 FEB ? *)', '2026-01-01T00:00:00Z', ['2028-02-29 12:00', '2032-02-29 12:00']],
    ['cron(0 12 1 1 ? 2027)', '2026-01-01T00:00:00Z', ['2027-01-01 12:00']],
    ['cron(0 12 30 2 ? *)', '2026-01-01T00:00:00Z', []],
  ])('%s after %s', (expression, after, expected) => {
    expect(runs(expression, after, 2)).toEqual(expected);
  });

  test.each([
    'rate(5 minute)',
    'rate(0 minutes)',
    'rate(30 seconds)',
    'rate(1.5 hours)',
    'cron(0 12 * * *)',
    'cron(60 * * * ? *)',
    'cron(* * ? * ? *)',
    'cron(0 0 1 * MON *)',
    'cron(0/0 * * * ? *)',
    'cron(0 5-3 * * ? *)',
    'cron(0 0 ? * 8 *)',
    'every day',
    '',
  ])('%j is not a valid schedule', (expression) => {
    expect(parseSchedule(expression)).toBeUndefined();
  });
});

test.each([
  ['rate(90 minutes)', 1.5],
  ['cron(0/15 * * * ? *)', 0.25],
  ['cron(0 1,22 * * ? *)', 21],
  ['cron(0 8 ? * MON-FRI *)', 72],
  ['cron(0 0 31 * ? *)', 61 * 24],
  ['cron(0 0 1 1 ? *)', 366 * 24],
  ['cron(0 0 1 1 ? 2027)', 0],
])('the longest gap between runs of %s is %d hours', (expression, hours) => {
  const schedule = parseSchedule(expression);
  expect(schedule && longestGapMs(schedule, Date.UTC(2026, 2, 4))).toBe(hours * 3_600_000);
});
