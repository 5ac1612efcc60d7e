/** DuckDB's list_zip() pads a list with NULL structs whose fields have the values of another. */
import { expect, test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';

const T = "TIMESTAMP '2024-01-01 00:00:00'";
const ROWS = 'transform(sequence(1, n), k -> CAST(ROW(k) AS ROW(f bigint)))';

test.each([
  [
    `SELECT interpolate_locf(curve, later) FROM (VALUES ${T} + 1h) AS events (later) CROSS JOIN
      (SELECT create_time_series(t, v) AS curve FROM (VALUES (${T}, DOUBLE '7')) AS p (t, v))`,
    7,
  ],
  [`SELECT zip(sequence(0, n), ${ROWS})[n + 1][2].f FROM UNNEST(ARRAY[1]) AS t (n)`, null],
  [
    `SELECT zip_with(sequence(0, n), ${ROWS}, (a, b) -> b.f)[n + 1] FROM UNNEST(ARRAY[1]) AS t (n)`,
    null,
  ],
])('%s', (sql, expected) =>
  withDatabase(async (database) => {
    expect(await database.query(sql, 'default')).toMatchObject({ rows: [[expected]] });
  }),
);
