/** The tiles and objects that small mutations leave behind are merged again. */
import { expect, onTestFinished, test } from 'vitest';
import { point, startLife } from '../support/life.ts';

const DELETES = 24;

test('small DELETEs leave few tiles, and undo, late rows and retention still work', async () => {
  const life = await startLife({ tileRows: 100_000 });
  onTestFinished(() => life.server.dispose());
  await life.createTable('loads', {
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 12,
      MagneticStoreRetentionPeriodInDays: 2,
    },
  });
  const firstMs = (await life.now()) - 1000;
  for (let at = 0; at < DELETES; at++) {
    await life.write('loads', [point('kept', firstMs + at, 1), point('gone', firstMs + at, 1)]);
    expect(await life.rows("DELETE FROM life.loads WHERE host = 'gone'")).toEqual([['1']]);
  }
  const sums = async () => {
    const sql = 'SELECT host, sum(measure_value::bigint) FROM life.loads GROUP BY 1 ORDER BY 1';
    return (await life.rows(sql)).join(' ');
  };
  await life.advance('1s');
  expect(await life.metric('tessera_tiles')).toBe(2);
  expect(await sums()).toBe(`kept,${DELETES}`);

  await life.write('loads', [point('kept', firstMs + 3, 101, 2)]);
  expect(await life.rows("UNDELETE FROM life.loads WHERE host = 'gone'")).toEqual([[`${DELETES}`]]);
  await life.advance('13h');
  expect(await sums()).toBe(`gone,${DELETES} kept,${DELETES + 100}`);
  expect(await life.metric('tessera_magnetic_objects')).toBeLessThan(8);

  await life.advance('2d');
  expect(await life.metric('tessera_magnetic_objects')).toBe(0);
});
