/** Statements that would not end if DuckDB tried all pairs of 200,000 rows. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const ROWS = `SELECT a * 1000 + b AS n, a, IF(a + b = 0, nan(), a * 1000 + b) AS x
  FROM UNNEST(sequence(0, 199)) AS s (a), UNNEST(sequence(0, 999)) AS t (b)`;

test.each([
  ['count_if(x > ALL (SELECT x - 10 FROM w WHERE n > 0)) FROM w', 10n],
  ['count_if((a, n) IN (SELECT a, max(n) FROM w GROUP BY a)) FROM w', 200n],
  ['count_if((a, n) NOT IN (SELECT a, n + 1 FROM w)) FROM w', 200n],
  ['count_if(TRY(x / (SELECT max(n) FROM w)) >= 1) FROM w', 1n],
  ['count(r.n) FROM w l LEFT JOIN w r ON l.n = r.n AND l.x >= r.x', 199_999n],
  ['count(*) FROM w l FULL JOIN w r ON l.n = r.n AND l.x <= r.x', 200_001n],
  ['count(*) FROM w l JOIN w r ON round(ln(l.x + 1) * 9, 8) = round(ln(r.x + 1) * 9, 8)', 199_999n],
])('SELECT %s', async (rest, count) => {
  const query = lowered(`WITH w AS (${ROWS}) SELECT ${rest}`);
  expect(await runLowered(engine, query, () => [])).toEqual([[count]]);
});
