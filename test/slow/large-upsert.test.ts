/** An upsert compares each of its rows with objects whose series do not fit in the object cache. */
import { expect, onTestFinished, test } from 'vitest';
import { peakMemoryBytes } from '../../bench/lib/machine.ts';
import { scaled } from '../harness/scale.ts';
import { startTessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const ROWS = 100_000 * scaled(4, 2);
const LIMIT_MB = 600;
/** The budget is checked a few times per second, and the process may grow in between. */
const TOLERANCE = 1.1;

test('an upsert of 100,000 series stays within the memory limit', async () => {
  const args = ['--memory-limit', `${LIMIT_MB}M`, '--request-threads', '0'];
  const server = await startTessera({ args });
  onTestFinished(server.dispose);
  const rows = (sql: string) => rowsOf(server.query, sql);
  await rows('CREATE SCHEMA plant');
  await rows(`CREATE TABLE plant.fleet AS
      SELECT ago(9d) + n * 1s AS time, 'h' || CAST(n % 100000 AS varchar) AS host, 1 AS v
      FROM (SELECT a * 1000 + b AS n
        FROM UNNEST(sequence(0, ${ROWS / 1000 - 1})) AS x (a), UNNEST(sequence(1, 1000)) AS y (b))`);

  const upsert = `INSERT INTO plant.fleet SELECT time, host, v + 1 AS v FROM plant.fleet
      ON CONFLICT DO UPDATE`;
  expect(await rows(upsert)).toEqual([[`${ROWS}`]]);
  expect(peakMemoryBytes(server.pid) / 2 ** 20).toBeLessThan(LIMIT_MB * TOLERANCE);
  expect(await rows('SELECT count(*), min(v), max(v) FROM plant.fleet')).toEqual([
    [`${ROWS}`, '2', '2'],
  ]);
});
