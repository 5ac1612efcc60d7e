/** Workers of a simulated cell run queries and re-tile a fleet, while they die, hang and lag. */
import type { Registry } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { sumOf } from '../../../src/base/numbers/arithmetic.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';
import { ZONES } from './sim-cell.ts';
import { openSimWorker } from './sim-member.ts';
import { SimProcess } from './sim-process.ts';

const [WORKERS, HOSTS, READINGS] = [64, 40, 20];
const UNCACHED = '/*+ NO_FAST_PATHS(object_cache, column_cache) */';
const QUERIES = [
  'SELECT host, sum(v) FROM $ WHERE v > 2 GROUP BY 1 ORDER BY 1',
  'SELECT sum(d) FROM (SELECT v * lag(v) OVER (PARTITION BY host ORDER BY time) AS d FROM $)',
  'SELECT sum(a.v * b.v) FROM $ a ASOF JOIN $ b ON a.host = b.host AND a.time > b.time',
  'SELECT host, time FROM $ ORDER BY v DESC, 1, 2 LIMIT 5',
].map((sql) => sql.replaceAll('$', 'sim.fleet'));

test(`every result equals the reference (seed ${testSeed})`, async () => {
  const { ground, random, time, sdk, run, one } = await scriptedCell();
  const processes = Array.from({ length: WORKERS }, () => new SimProcess(time));
  onTestFinished(() => {
    for (const process of processes) process.kill();
  });
  const starts = processes.map((process, at) => {
    const exit = () => process.kill();
    return openSimWorker({ ground, name: `w-${at}`, zone: ZONES[at % 3]!, process, exit });
  });
  const registries = await time.until(Promise.all(starts), 60_000);
  const disturb = () => {
    for (const process of processes) {
      const fate = random.integer(100);
      const act = () => (fate === 0 ? process.kill() : process.pause(fate < 5 ? 20_000 : 700));
      if (fate < 25) time.after(random.integer(50), act);
    }
  };
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    for (let round = 1; round <= scaled(6, 3); round++) {
      await run(`INSERT INTO sim.fleet
        SELECT bin(ago(5d), 1d) + ${round}h + r * 1m, 'h' || CAST(h AS varchar), r * h % 7
        FROM UNNEST(sequence(1, ${READINGS})) AS a(r) CROSS JOIN UNNEST(sequence(1, ${HOSTS})) AS b(h)`);
      await run(`UPDATE sim.fleet SET v = v + 1 WHERE host = 'h${1 + random.integer(HOSTS)}'`);
      for (const sql of QUERIES) {
        disturb();
        const rows = await sdk.query(`${UNCACHED} ${sql}`);
        expect(rows).toEqual(await sdk.query(`/*+ NO_FAST_PATHS */ ${sql}`));
        await time.sleep(3000);
      }
      expect(await one('SELECT count(*) FROM sim.fleet')).toBe(`${round * HOSTS * READINGS}`);
    }
    return `${await sdk.query(`EXPLAIN ${UNCACHED} SELECT * FROM sim.fleet WHERE host = 'h23'`)}`;
  };
  const [, read, all] = /(\d+) of (\d+) objects/.exec(await time.until(scenario(), 900_000))!;
  expect(Number(read)).toBeLessThan(Number(all) / 2);
  expect(await total(registries, 'tessera_fragments_run_total')).toBeGreaterThan(0);
  expect(await total(registries, 'tessera_magnetic_objects_written_total')).toBeGreaterThan(0);
});

async function total(registries: readonly Registry[], name: string): Promise<number> {
  const metrics = await Promise.all(registries.map((each) => each.getSingleMetric(name)!.get()));
  return sumOf(metrics, ({ values }) => sumOf(values, ({ value }) => value));
}
