/**
 * Series are renamed in tiles that are split by series, while rows keep arriving in all of them.
 */
import { expect, test } from 'vitest';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';

const HOSTS = 40;
const READINGS = 10;
const ROUNDS = 4;

test(`moved rows reach the tiles of their series (seed ${testSeed})`, async () => {
  // Only hot rows make a tile split by series.
  const { cell, random, time, sdk, run, one } = await scriptedCell({ avoidsBulkLoads: true });
  const startMs = Math.floor(sdk.nowMs) - 5 * 86_400_000;
  const rowsOf = (prefix: string, round: number, v: number) => `INSERT INTO sim.fleet
    SELECT from_milliseconds(${startMs}) + ${round}h + r * 1m,
      '${prefix}' || CAST(h AS varchar), ${v}
    FROM UNNEST(sequence(1, ${READINGS})) AS a(r) CROSS JOIN UNNEST(sequence(1, ${HOSTS})) AS b(h)`;
  let wasSplit = false;
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    for (let round = 1; round <= ROUNDS; round++) {
      await run(rowsOf('old', round, 1));
      // The tiles are cut meanwhile, and those of earlier rounds are re-tiled or offloaded.
      await time.sleep(3000 + random.integer(10_000));
      const { tiles } = cell.members[0]!.stores.catalog.state;
      wasSplit ||= [...tiles.residentTiles.values()].some(
        ({ rectangle }) => rectangle.spaceLo > 0n,
      );
    }
    const [renamed] = await Promise.all([
      run("UPDATE sim.fleet SET host = 'new' || substr(host, 4) WHERE host LIKE 'old%'"),
      time.sleep(random.integer(3000)).then(() => run(rowsOf('other', ROUNDS, 0))),
    ]);
    expect(renamed.result?.['rows']).toBe(`${ROUNDS * HOSTS * READINGS}`);
    await expect(run("UPDATE sim.fleet SET host = 'other7' WHERE host = 'new3'")).rejects.toThrow(
      'two rows the same dimensions',
    );
    // An upsert finds only rows that are in the tile of their series.
    for (let round = 1; round <= ROUNDS; round++)
      await run(`${rowsOf('new', round, 2)} ON CONFLICT DO UPDATE`);
    expect(await one('SELECT count(*) FROM sim.fleet')).toBe(`${(ROUNDS + 1) * HOSTS * READINGS}`);
    expect(await one('SELECT sum(v) FROM sim.fleet')).toBe(`${2 * ROUNDS * HOSTS * READINGS}`);
  };
  await time.until(scenario(), 1_200_000);
  expect(wasSplit).toBe(true);
});
