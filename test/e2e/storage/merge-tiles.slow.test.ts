/** The tiles and objects that small mutations leave behind are merged again. */
import { expect, onTestFinished, test } from 'vitest';
import { point, startClockedServer } from '../../support/servers/clocked-server.ts';

const DELETES = 24;

test('small DELETEs leave few tiles, and undo, late rows and retention still work', async () => {
  const clocked = await startClockedServer({ tileRows: 100_000 });
  onTestFinished(() => clocked.server.dispose());
  await clocked.createTable('loads', {
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 12,
      MagneticStoreRetentionPeriodInDays: 2,
    },
  });
  const firstMs = (await clocked.now()) - 1000;
  for (let at = 0; at < DELETES; at++) {
    await clocked.write('loads', [point('kept', firstMs + at, 1), point('gone', firstMs + at, 1)]);
    expect(await clocked.rows("DELETE FROM labs.loads WHERE host = 'gone'")).toEqual([['1']]);
  }
  const sums = async () => {
    const sql = 'SELECT host, sum(measure_value::bigint) FROM labs.loads GROUP BY 1 ORDER BY 1';
    return (await clocked.rows(sql)).join(' ');
  };
  await clocked.advance('1s');
  expect(await clocked.metric('tessera_tiles')).toBe(2);
  expect(await sums()).toBe(`kept,${DELETES}`);

  await clocked.write('loads', [point('kept', firstMs + 3, 101, 2)]);
  expect(await clocked.rows("UNDELETE FROM labs.loads WHERE host = 'gone'")).toEqual([
    [`${DELETES}`],
  ]);
  await clocked.advance('13h');
  expect(await sums()).toBe(`gone,${DELETES} kept,${DELETES + 100}`);
  expect(await clocked.metric('tessera_magnetic_objects')).toBeLessThan(8);

  await clocked.advance('2d');
  expect(await clocked.metric('tessera_magnetic_objects')).toBe(0);
});
