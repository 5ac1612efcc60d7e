/** Every member of a cell knows the stored series of a table, whichever member has written them. */
import { expect, test } from 'vitest';
import { scriptedCell } from './scripted-cell.ts';
import { ZONES } from './sim-cell.ts';
import { SimError } from './sim-sdk.ts';

const LIMIT = 6;

test('a limit on series spares stored ones, through restarts and deletions', async () => {
  const { cell, random, time, sdk, run, one } = await scriptedCell();
  const within = <T>(work: Promise<T>) => time.until(work, 120_000);
  /** Writes through a random member or gateway. Resolves with the series that were accepted. */
  const write = async (ids: readonly string[]): Promise<readonly string[]> => {
    const Records = ids.map((id) => ({
      Dimensions: [{ Name: 'id', Value: id }],
      MeasureName: 'requests',
      MeasureValue: '1',
      Time: `${Math.floor(sdk.nowMs)}`,
    }));
    try {
      await within(sdk.call('WriteRecords', { DatabaseName: 'shop', TableName: 'web', Records }));
      return ids;
    } catch (error) {
      if (!(error instanceof SimError)) throw error;
      const rejected = error.detail['RejectedRecords'] as { RecordIndex: number }[];
      return ids.filter((_, at) => !rejected.some(({ RecordIndex }) => RecordIndex === at));
    }
  };
  await within(run('CREATE SCHEMA shop'));
  await within(sdk.call('CreateTable', { DatabaseName: 'shop', TableName: 'web' }));
  let stored = [...(await write(['good-1', 'good-2']))];
  await within(run(`ALTER TABLE shop.web SET PROPERTIES series_per_metric = ${LIMIT}`));

  for (let step = 0; step < 12; step++) {
    const flood = Array.from({ length: 10 }, (_, at) => `bad-${step}-${at}`);
    const accepted = await write(flood);
    expect(accepted).toHaveLength(LIMIT - stored.length);
    stored.push(...accepted);
    expect(await write(stored)).toEqual(stored);
    if (step % 3 === 1) {
      await within(run("DELETE FROM shop.web WHERE id LIKE 'bad%'"));
      stored = stored.filter((id) => id.startsWith('good'));
    } else if (step % 4 === 2) {
      const zone = ZONES[random.integer(ZONES.length)]!;
      cell.kill(zone);
      cell.start(zone);
      await cell.settle();
    }
  }
  expect(await within(one('SELECT count(DISTINCT id) FROM shop.web'))).toBe(`${LIMIT}`);
});
