/**
 * Cuts tiles while several clients write at full speed. No record is lost or duplicated, and every
 * concurrent query sees each record that was acknowledged before it started exactly once.
 */
import type { _Record as Record } from '@aws-sdk/client-timestream-write';
import { expect } from 'vitest';
import type { ClockedServer } from '../servers/clocked-server.ts';
import { expectNoErrorsIn } from '../servers/logged-errors.ts';

const CLIENTS = 6;
const READERS = 2;
const REQUEST_RECORDS = 50;
const RUN_MS = 3000;
const MEASURES = 8;
const COLUMNS =
  'count(*), count(DISTINCT time), count(DISTINCT measure_value::bigint), ' +
  'max(measure_value::bigint)';
const TOTALS = `SELECT ${COLUMNS} FROM labs.split`;

/** The final size of the table, and how much of it a query for one measure name scans. */
export interface CutTable {
  readonly rows: number;
  readonly tiles: number;
  readonly tilesOfOneMeasure: number;
}

/** The number is the value, and determines the time and series. */
function numbered(startMs: number, number: number): Record {
  return {
    Dimensions: [{ Name: 'host', Value: `h${number % 40}` }],
    MeasureName: `m${number % MEASURES}`,
    MeasureValue: String(number),
    MeasureValueType: 'BIGINT',
    Time: String(startMs + number),
  };
}

export async function writeWhileCut(clocked: ClockedServer): Promise<CutTable> {
  await clocked.createTable('split');
  const startMs = (await clocked.now()) - 3_600_000;
  let next = 0;
  let acknowledged = 0;
  const writeSome = async () => {
    const first = next;
    next += REQUEST_RECORDS;
    const numbers = Array.from({ length: REQUEST_RECORDS }, (_, at) => first + at);
    await clocked.write(
      'split',
      numbers.map((number) => numbered(startMs, number)),
    );
    acknowledged += REQUEST_RECORDS;
  };
  await writeSome();

  const until = performance.now() + RUN_MS;
  let queries = 0;
  const isRunning = () => performance.now() < until;
  const write = async () => {
    while (isRunning()) await writeSome();
  };
  const read = async () => {
    let seen = 0;
    // A busy machine needs longer for a second query of each reader.
    while (isRunning() || queries < 2 * READERS) {
      const atLeast = Math.max(seen, acknowledged);
      const [totals = []] = await clocked.rows(TOTALS);
      const [rows = 0, times, values, newest] = totals.map(Number);
      expect([times, values]).toEqual([rows, rows]);
      expect(newest).toBeLessThan(next);
      expect(rows).toBeGreaterThanOrEqual(atLeast);
      seen = rows;
      queries += 1;
    }
  };
  const clients = Array.from({ length: CLIENTS }, write);
  await Promise.all([...clients, ...Array.from({ length: READERS }, read)]);
  expect(acknowledged).toBe(next);

  const all = [[`${next}`, `${next}`, `${next}`, `${next - 1}`]];
  expect(await clocked.rows(TOTALS)).toEqual(all);
  await clocked.advance('1m');
  expect(await clocked.rows(TOTALS)).toEqual(all);
  const plan = await clocked.explain(`${TOTALS} WHERE measure_name = 'm3'`);
  const [, found, tiles] = (/(\d+) of (\d+) tiles/.exec(plan) ?? []).map(Number);
  expectNoErrorsIn(clocked.server.log());
  return { rows: next, tiles: tiles ?? 0, tilesOfOneMeasure: found ?? 0 };
}
