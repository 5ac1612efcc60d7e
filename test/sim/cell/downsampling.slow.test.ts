/** PromQL over a downsampled view stays exact while its table is written, changed and fails over. */
import { expect, test } from 'vitest';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';

const SUMS = `SELECT CAST(sum(value) AS bigint)
  FROM promql(sim.fleet, 'sum_over_time(metrics_v[1h])', bin(ago(7d), 1d), bin(ago(2d), 1d), 1h)`;

test(`a downsampled view loses and repeats no sample (seed ${testSeed})`, async () => {
  const { random, time, sdk, run, one, pauseOne } = await scriptedCell();
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    await run('CREATE MATERIALIZED VIEW sim.coarse AS DOWNSAMPLE sim.fleet EVERY 10m');
    for (let round = 1; round <= 3; round++) {
      await run(`INSERT INTO sim.fleet
        SELECT bin(ago(5d), 1d) + ${round}s + r * 3m, 'h' || CAST(h AS varchar), r + h
        FROM UNNEST(sequence(1, 30)) AS a(r) CROSS JOIN UNNEST(sequence(1, ${5 * round})) AS b(h)`);
      await run(`DELETE FROM sim.fleet WHERE v % 7 = ${random.integer(7)}`);
      await time.sleep(random.integer(1500));
      pauseOne(5000);
      for (let second = 0; second < 20; second += 2) {
        expect(await one(SUMS)).toBe(await one('SELECT sum(v) FROM sim.fleet'));
        await time.sleep(2000);
      }
    }
    return `${await sdk.query(`EXPLAIN ${SUMS}`)}`;
  };
  expect(await time.until(scenario(), 600_000)).toContain('of sim.coarse');
});
