/** A table spreads over the shards while it is busy, and returns to one tile afterwards. */
import { expect, test } from 'vitest';
import { shardOf, WHOLE_PLANE } from '../../../src/tiles/api.ts';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';
import { SHARDS } from './sim-member.ts';

const HOSTS = 40;
const MINUTE_MS = 60_000;

test(`stripes end when the rate has fallen, and no row is lost (seed ${testSeed})`, async () => {
  const { cell, time, sdk, run, one, pauseOne } = await scriptedCell({ avoidsBulkLoads: true });
  const state = () => cell.members[0]!.stores.catalog.state;
  const last = () =>
    [...state().tiles.residentTiles.values()].filter(
      ({ rectangle }) => rectangle.timeHi === WHOLE_PLANE.timeHi,
    );
  const statements: string[] = [];
  const write = async (hosts: number) => {
    statements.push(`INSERT INTO sim.fleet
      SELECT from_milliseconds(${Math.floor(sdk.nowMs)}), 'h' || CAST(h AS varchar), 1
      FROM UNNEST(sequence(1, ${hosts})) AS b(h)`);
    await run(statements.at(-1)!);
    return hosts;
  };
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    let rows = 0;
    for (let cycle = 0; cycle < 2; cycle++) {
      for (let round = 0; round < 40 && last().length === 1; round++, await time.sleep(500))
        rows += await write(HOSTS);
      expect(new Set(last().map(({ id }) => shardOf(id, state()))).size).toBe(SHARDS);
      for (let round = 0; round < 40 && last().length > 1; round++) {
        rows += await write(3);
        if (round === 1) pauseOne(2000);
        await time.sleep(6000);
        time.leaptMs += 11 * MINUTE_MS;
      }
      expect(last()).toHaveLength(1);
      time.leaptMs += 120 * MINUTE_MS;
    }
    rows += await write(HOSTS);
    // An upsert finds only rows that are in the tile of their series and time.
    for (const sql of statements.filter((_, at) => at % 4 === 0))
      await run(`${sql} ON CONFLICT DO UPDATE`);
    expect(await one('SELECT count(*) FROM sim.fleet')).toBe(`${rows}`);
  };
  await time.until(scenario(), 1_200_000);
});
