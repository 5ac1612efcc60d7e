/** A function of constant NULLs keeps its result type, which the encoders of results rely on. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rowsOf } from '../support/rows.ts';
import { startTessera, type Tessera } from '../support/tessera.ts';

let server: Tessera;
beforeAll(async () => {
  server = await startTessera();
});
afterAll(() => server.dispose());

test.each([
  "to_iso8601(date_trunc('day', NULL))",
  "to_iso8601(date_trunc('day', date_trunc('hour', NULL)))",
  'to_iso8601(CAST(NULL AS timestamp) + 1h)',
  'approx_percentile(3000000000, 3000000000, CAST(NULL AS double))',
  'approx_percentile(CAST(NULL AS double), 3000000000, CAST(NULL AS double)) FILTER (WHERE true)',
])('%s is NULL', async (expression) => {
  expect(await rowsOf(server.query, `SELECT ${expression}`)).toEqual([[null]]);
});
