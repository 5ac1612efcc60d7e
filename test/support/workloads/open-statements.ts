/** Keeps an INSERT open, so that a test can see what other clients get meanwhile. */
import { CancelQueryCommand } from '@aws-sdk/client-timestream-query';
import { expect } from 'vitest';
import { metricOf } from '../servers/metric-of.ts';
import type { Tessera } from '../servers/tessera.ts';
import { rowsOf } from '../sql/rows.ts';

/**
 * A query of the column `n`, which yields the numbers from 1 at once and then runs until it is
 * cancelled. The last ones stay in a buffer, but an INSERT of rows that have a text stores at
 * least STALLED_ROWS.
 */
export const STALLING = `(SELECT n FROM (SELECT row_number() OVER () AS n
  FROM UNNEST(sequence(1, 10000)) AS x (a), UNNEST(sequence(1, 10000)) AS y (b),
    UNNEST(sequence(1, 10000)) AS z (c))
  WHERE n <= 60000 OR n % 100000000000 = 0)`;
export const STALLED_ROWS = 15_000;

export interface OpenStatement {
  /** Resolves with the statement's error, or with an empty string if it has succeeded. */
  readonly ended: Promise<string>;
  cancel(): Promise<string>;
}

let statements = 0;

/** Resolves when the server has stored this many rows of the statement. */
export async function beginStatement(
  server: Tessera,
  sql: string,
  rowsMin = STALLED_ROWS,
): Promise<OpenStatement> {
  const stored = async () =>
    (await metricOf([server], 'tessera_ingest_records_total{outcome="memory"')) +
    (await metricOf([server], 'tessera_ingest_records_total{outcome="magnetic"'));
  const before = await stored();
  const name = `/* statement ${++statements} */`;
  const ended = rowsOf(server.query, `${name} ${sql}`).then(
    () => '',
    (error: Error) => error.message,
  );
  await expect.poll(stored, { timeout: 60_000 }).toBeGreaterThanOrEqual(before + rowsMin);
  return {
    ended,
    async cancel() {
      const running = await rowsOf(server.query, 'SHOW QUERIES');
      const [id] = running.find((row) => row.join().includes(name)) ?? [];
      await server.query.send(new CancelQueryCommand({ QueryId: String(id) }));
      return await ended;
    },
  };
}
