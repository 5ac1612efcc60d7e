/** Tests that the histograms behind percentiles keep the values that they are given. */
import { expect, test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';
import { ValueCounts } from './value-counts.ts';

test.each([10, 1000])('negative zeros keep their sign among %i small whole numbers', (count) => {
  const doubles = Float64Array.from({ length: count }, (_, at) => (at % 2 === 0 ? 1 : -0));
  const counted = new ValueCounts('double');
  counted.reserve(1);
  counted.addRows(
    0,
    { doubles, ints: new Int32Array(doubles.buffer), base: 0, valid: undefined },
    0,
    count,
  );
  const { cells, counts } = counted.values(0, 1, 'ascending');
  expect([...new Float64Array(cells.buffer)]).toEqual([-0, 1]);
  expect([...counts]).toEqual([count / 2, count / 2]);
});

test('the median of negative zeros is a negative zero', () =>
  withDatabase(async (database) => {
    const nowMs = database.world.clock.nowMs();
    const lines = Array.from({ length: 1000 }, (_, at) => `cpu,host=a v=-0.0 ${nowMs - 1000 + at}`);
    await database.writeLines('sensors', lines);
    const sql = 'SELECT CAST(approx_percentile(v, 0.5) AS varchar) FROM iot.sensors';
    expect(await database.query(`/*+ NO_FAST_PATHS */ ${sql}`)).toMatchObject({ rows: [['-0.0']] });
    expect(await database.query(sql)).toMatchObject({ rows: [['-0.0']] });
  }));
