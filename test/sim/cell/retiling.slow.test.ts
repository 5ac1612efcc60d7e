/** A fleet and its view keep their totals while it is re-tiled, changed and fails over. */
import { expect, test } from 'vitest';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';

const HOSTS = 40;
const READINGS = 20;
const ROUNDS = 3;
/** Cached objects would not be read through their series indexes. */
const UNCACHED = '/*+ NO_FAST_PATHS(object_cache) */';

test(`re-tiling loses and repeats no row (seed ${testSeed})`, async () => {
  const { random, time, sdk, run, one, pauseOne } = await scriptedCell();
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    await run(
      'CREATE MATERIALIZED VIEW sim.hours AS SELECT bin(time, 1h), sum(v) AS v FROM sim.fleet GROUP BY 1',
    );
    let total = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      await run(`INSERT INTO sim.fleet
        SELECT ago(5d) + ${round}h + r * 1m, 'h' || CAST(h AS varchar), 1
        FROM UNNEST(sequence(1, ${READINGS})) AS a(r)
        CROSS JOIN UNNEST(sequence(1, ${HOSTS})) AS b(h)`);
      await run(`UPDATE sim.fleet SET v = v + 1 WHERE host = 'h${1 + random.integer(HOSTS)}'`);
      total += (HOSTS + round) * READINGS;
      await time.sleep(random.integer(2500));
      pauseOne(5000);
      for (let second = 0; second < 20; second += 2) {
        const host = `h${1 + random.integer(HOSTS)}`;
        const count = await one(
          `${UNCACHED} SELECT count(*) FROM sim.fleet WHERE host = '${host}'`,
        );
        expect(count).toBe(`${round * READINGS}`);
        expect(await one('SELECT sum(v) FROM sim.hours')).toBe(`${total}`);
        await time.sleep(2000);
      }
    }
    return String(
      await sdk.query(`EXPLAIN ${UNCACHED} SELECT * FROM sim.fleet WHERE host = 'h23'`),
    );
  };
  const plan = await time.until(scenario(), 600_000);
  expect(plan).toContain('series_index');
  const [, read, all] = /(\d+) of (\d+) objects/.exec(plan)!;
  expect(Number(read)).toBeLessThan(Number(all) / 2);
});

test(`late rows without a pause do not starve re-tiling (seed ${testSeed})`, async () => {
  const { time, sdk, run, one } = await scriptedCell({ avoidsBulkLoads: true });
  const tiles = 10;
  const at = (tile: number) => `bin(ago(5d), 1d) + ${tile}h`;
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    let rows = 0;
    // Each round fills at most one tile, and sends a late row to every earlier one.
    for (let round = 1; round <= 3 * tiles; round++) {
      if (round <= tiles) {
        await run(`INSERT INTO sim.fleet
          SELECT ${at(round)} + r * 1m, 'h' || CAST(h AS varchar), 1
          FROM UNNEST(sequence(1, 4)) AS a(r) CROSS JOIN UNNEST(sequence(1, ${HOSTS})) AS b(h)`);
        // A mutation seals the tile without splitting the next one in space.
        await run(`UPDATE sim.fleet SET v = 2 WHERE host = 'h1' AND time >= ${at(round)} + 1m`);
        rows += 4 * HOSTS;
      }
      const filled = Math.min(round, tiles);
      await run(`INSERT INTO sim.fleet
        SELECT ${at(0)} + t * 1h + ${round}s, 'late', 1 FROM UNNEST(sequence(1, ${filled})) AS a(t)`);
      rows += filled;
      expect(await one('SELECT count(*) FROM sim.fleet')).toBe(`${rows}`);
      await time.sleep(700);
    }
    return await sdk.query('SHOW TILES FROM sim.fleet');
  };
  // Only the window and the tile for future rows are left. With some other seeds the window settles
  // before the later tiles have joined it, and they form a second one.
  const { length } = await time.until(scenario(), 600_000);
  expect(length).toBeOneOf(testSeed === 1 ? [2] : [2, 3]);
});
