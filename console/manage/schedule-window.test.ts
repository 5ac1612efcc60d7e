import { describe, expect, test } from 'vitest';
import { fitWindow } from './schedule-window.ts';

const NOW_MS = Date.UTC(2026, 2, 4, 10, 17);

const windowOf = (width: string, lookback: string) =>
  `time >= bin(@scheduled_runtime, ${width}) - ${lookback} AND time < bin(@scheduled_runtime, ${width})`;
const grouped = (key: string, window = windowOf('1m', '1m')) =>
  `SELECT host, ${key} AS t, avg(load) FROM a.b WHERE ${window} GROUP BY 1, 2`;

describe('the window is fitted', () => {
  test.each([
    ['bin(time, 1h)', 'rate(1 hour)', '1h', '1h'],
    ['bin(time, 1h)', 'rate(5 minutes)', '1h', '1h'],
    ['bin(time, 1h)', 'rate(90 minutes)', '1h', '2h'],
    ['bin(time, 7m)', 'rate(1 hour)', '7m', '63m'],
    ['BIN(b."time", 30d)', 'rate(1 hour)', '30d', '30d'],
    ['bin(time, 1500ms)', 'rate(1 minute)', '1500ms', '1m'],
    ["bin(time, INTERVAL '15' MINUTE)", 'rate(1 day)', '15m', '1d'],
    ["date_trunc('day', time)", 'cron(0 8 ? * MON-FRI *)', '1d', '3d'],
    ['bin(time, 1h)', 'cron(0/15 8-18 * * ? *)', '1h', '14h'],
    ['bin(time, 1d)', 'cron(0 0 1 * ? *)', '1d', '31d'],
    ['bin(time, 2h), bin(time, 3h)', 'rate(1 hour)', '6h', '6h'],
  ])('to %s at %s', (key, schedule, width, lookback) => {
    expect(fitWindow(grouped(key), schedule, NOW_MS)).toEqual({
      statement: grouped(key, windowOf(width, lookback)),
      notice: expect.stringContaining(windowOf(width, lookback)),
      isWarning: false,
    });
  });

  test('when it is cut at the time of the run, and keeps a longer lookback', () => {
    const split = 'time >= @scheduled_runtime - 150m AND time < @scheduled_runtime';
    const { statement } = fitWindow(grouped('bin(time, 1h)', split), 'rate(1 hour)', NOW_MS);
    expect(statement).toBe(grouped('bin(time, 1h)', windowOf('1h', '3h')));
  });
});

describe('the statement is left alone, with a warning', () => {
  const hourly = 'bin(time, 1h)';
  test.each([
    ['calendar months', grouped("date_trunc('month', time)")],
    ['weeks that begin on Monday', grouped("date_trunc('week', time)")],
    ['shifted bins', grouped('bin(time + 2h, 1d)')],
    ['a computed width', grouped('bin(time, 2 * 1h)')],
    ['another kind of bin', grouped('date(time)')],
    ['another kind of window', grouped(hourly, 'time BETWEEN ago(1h) AND now()')],
    ['a shifted window', grouped(hourly, `${windowOf('1h', '1h')} - 5m`)],
    [
      'a second condition on the time',
      grouped(hourly, `${windowOf('1h', '1h')} AND time > ago(1h)`),
    ],
    ['rows between runs', `SELECT * FROM a.b WHERE ${windowOf('1m', '30m')}`],
  ])('for %s', (_, statement) => {
    expect(fitWindow(statement, 'rate(1 hour)', NOW_MS)).toMatchObject({
      statement,
      isWarning: true,
    });
  });
});

test('the window follows the zone of the bins, and can be fitted again', () => {
  const grid = "1d, 'Europe/Berlin'";
  const end = `bin(@scheduled_runtime, ${grid})`;
  const { statement } = fitWindow(grouped(`bin(time, ${grid})`), 'rate(1 hour)', NOW_MS);
  expect(statement).toContain(`time >= bin(${end} - 1d, ${grid}) AND time < ${end}`);
  expect(fitWindow(statement, 'rate(2 days)', NOW_MS).statement).toContain(`${end} - 2d, `);
});
