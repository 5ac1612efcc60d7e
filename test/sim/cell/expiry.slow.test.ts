/** A materialized view keeps its totals while its source is trimmed, corrected and fails over. */
import { expect, test } from 'vitest';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';

const DAYS = 40;
const DAY_MS = 86_400_000;

test(`every bin is corrected once (seed ${testSeed})`, async () => {
  const { random, time, run, one, pauseOne } = await scriptedCell();
  const keep = (days: number) => run(`ALTER TABLE sim.raw SET PROPERTIES retention = ${days}d`);
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.raw (time timestamp, host varchar, v bigint)');
    await run(
      'CREATE MATERIALIZED VIEW sim.days AS SELECT bin(time, 1d), sum(v) AS v FROM sim.raw GROUP BY 1',
    );
    await run(
      `INSERT INTO sim.raw SELECT ago(n * 1d), 'a', 1 FROM UNNEST(sequence(1, ${DAYS})) AS t(n)`,
    );
    for (const [round, days] of [30, 20, 10].entries()) {
      const finalBefore = await one('SELECT final_before FROM system.metadata.materialized_views');
      expect(finalBefore === undefined).toBe(round === 0);
      await run('UPDATE sim.raw SET v = v + 1 WHERE true');
      if (round > 0) await run(`UPDATE sim.days SET v = v + 1 WHERE time < '${finalBefore}'`);
      const failOver = async () => {
        await time.sleep(random.integer(1500));
        pauseOne(5000);
        for (let second = 0; second < 20; second += 2) {
          expect(await one('SELECT sum(v) FROM sim.days')).toBe(`${DAYS * (round + 2)}`);
          await time.sleep(2000);
        }
      };
      // A retention that was shortened too far loses no row on any member for a day.
      await keep(100);
      const stored = await one('SELECT count(*) FROM sim.raw');
      await keep(1);
      await failOver();
      await keep(100);
      expect(await one('SELECT count(*) FROM sim.raw')).toBe(stored);
      await keep(days);
      time.leaptMs += DAY_MS;
      await failOver();
    }
    await keep(100);
    return Number(await one('SELECT count(*) FROM sim.raw'));
  };
  expect(await time.until(scenario(), 600_000)).toBe(9);
});
