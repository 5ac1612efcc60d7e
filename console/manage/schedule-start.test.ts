import { expect, test } from 'vitest';
import { scheduleStart } from './schedule-start.ts';

const VALUES = { fromMs: 0, toMs: 3_600_000, intervalMs: 10_000 };
const column = (name: string, type: string) => ({ name, type, isNumber: type === 'double' });

test('a chart query is rewritten to read the hour before each run', () => {
  const text = `SELECT bin(time, $__interval_ms) AS time, pump, avg(flow) AS flow
FROM plant.pumps WHERE $__timeFilter GROUP BY 1, 2`;
  const columns = [
    column('time', 'timestamp'),
    column('pump', 'varchar'),
    column('flow', 'double'),
  ];
  expect(scheduleStart(text, VALUES, columns)).toMatchObject({
    name: 'pumps_hourly',
    statement: `SELECT bin(time, 1m) AS time, pump, avg(flow) AS flow
FROM plant.pumps WHERE time >= bin(@scheduled_runtime, 1m) - 1h AND time < bin(@scheduled_runtime, 1m) GROUP BY 1, 2`,
    database: 'plant',
    time: 'time',
    dimensions: ['pump'],
    measures: ['flow'],
    isNamed: false,
  });
});

test('the window and all interval macros follow the width of the bins', () => {
  const text = `SELECT bin(time, $__interval) AS time, sum(flow) / $__interval_raw_ms AS flow
FROM plant.pumps WHERE $__timeFilter GROUP BY 1`;
  const columns = [column('time', 'timestamp'), column('flow', 'double')];
  const statementOf = (intervalMs: number) =>
    scheduleStart(text, { ...VALUES, intervalMs }, columns)?.statement;
  expect(statementOf(10_000)).toContain('bin(time, 1m) AS time, sum(flow) / 60000');
  expect(statementOf(6 * 3_600_000)).toContain(
    'time >= bin(@scheduled_runtime, 6h) - 6h AND time < bin(@scheduled_runtime, 6h)',
  );
});

test('a dimension is added to a result without one, and a result without times cannot be scheduled', () => {
  const text = 'SELECT time, flow FROM plant.pumps WHERE time > ago(1d)';
  const columns = [column('time', 'timestamp'), column('flow', 'double')];
  const start = scheduleStart(text, VALUES, columns);
  expect(start?.dimensions).toEqual(['series']);
  expect(start?.statement).toContain("'all' AS series FROM (\nSELECT time, flow");
  expect(scheduleStart(text, VALUES, columns.slice(1))).toBeUndefined();
});
