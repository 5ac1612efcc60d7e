/** How long calls for a page wait, and when its memory is given back. */
import { expect, test } from 'vitest';
import { ServiceError, validation } from '../../base/errors.ts';
import { RunFailure } from '../../operators/api.ts';
import { columnsOf, FixedPages } from '../../query/results/fixed-pages.ts';
import { QueryRun } from './query-run.ts';

const FOREVER = new Promise<void>(() => {});
const LIMITS = { rowsMax: 10, bytesMax: 1000 };

/** Makes a run of three pages. `freed` has the numbers of those whose memory was given back. */
function newRun(
  isRepeatable = true,
  failure?: Error,
): { readonly run: QueryRun; readonly freed: number[] } {
  const freed: number[] = [];
  let made = 0;
  const source = {
    page: () => {
      if (failure !== undefined) return Promise.reject(failure);
      const number = made++;
      const free = () => void freed.push(number);
      const rows = new Uint8Array(4096).fill(number).subarray(8, 9);
      return Promise.resolve({ rows, rowCount: 1, last: number === 2, progress: 1, free });
    },
    cancel: () => {},
  };
  const about = {
    sql: 'SELECT 1',
    principal: 'me',
    accountId: '1',
    columns: [],
    bytesScanned: 0,
  };
  return { run: new QueryRun({ queryId: 'Q', ...about }, { source, isRepeatable }), freed };
}

test('a page that was sent is freed when the next one is made, and not before', async () => {
  const { run, freed } = newRun();
  (await run.page(0, LIMITS, FOREVER)).release?.();
  (await run.page(0, LIMITS, FOREVER)).release?.();
  expect(freed).toEqual([]);
  await run.page(1, LIMITS, FOREVER);
  expect(freed).toEqual([0]);
});

test('a page that was overtaken is freed when the last answer with it has been sent', async () => {
  const { run, freed } = newRun();
  const slow = await run.page(0, LIMITS, FOREVER);
  const repeated = await run.page(0, LIMITS, FOREVER);
  await run.page(1, LIMITS, FOREVER);
  repeated.release?.();
  repeated.release?.();
  expect(freed).toEqual([]);
  slow.release?.();
  expect(freed).toEqual([0]);
});

test('the last page is kept for repeated calls, however often it was sent', async () => {
  const { run, freed } = newRun();
  for (const number of [0, 1, 2, 2]) (await run.page(number, LIMITS, FOREVER)).release?.();
  expect(freed).toEqual([0, 1]);
});

test('a run counts the whole buffer of a page, and does not keep that of its last', async () => {
  const { run } = newRun();
  for (const number of [0, 1]) await run.page(number, LIMITS, FOREVER);
  expect(run.bytesHeld).toBe(4096);
  const { rows } = await run.page(2, LIMITS, FOREVER);
  expect([...new Uint8Array(rows.buffer)]).toEqual([2]);
  expect(run.bytesHeld).toBe(1);
});

test('the first call is answered before the SDKs hang up, which they do after half a minute', () => {
  expect(newRun().run.waitMs).toBeLessThan(25_000);
});

test('a client with a token can ask for more, and one without cannot', async () => {
  const { run } = newRun(false);
  expect(run.isWorthKeeping).toBe(false);
  await run.page(0, LIMITS, FOREVER);
  expect(run.isWorthKeeping).toBe(true);
  expect(newRun(true).run.isWorthKeeping).toBe(true);
});

test.each([
  [new RunFailure('internal', 'the store does not answer'), true],
  [new ServiceError('ServiceUnavailableException', 'An object cannot be had.'), true],
  [new RunFailure('user', 'Division by zero'), false],
  [validation('No such column'), false],
])('after %s, the same call runs the query again: %s', async (failure, isAgain) => {
  const { run } = newRun(true, failure);
  await expect(run.page(0, LIMITS, FOREVER)).rejects.toBe(failure);
  expect(run.restartsOnRetry).toBe(isAgain);
});

test('a page that is requested again in another encoding has the same rows', async () => {
  const columns = columnsOf({ n: 'bigint' });
  const source = new FixedPages({ columns, rows: [['9223372036854775807']] });
  const facts = { queryId: 'Q', sql: '', principal: 'me', accountId: '1', bytesScanned: 0 };
  const run = new QueryRun({ ...facts, columns }, { source, isRepeatable: true });
  const first = await run.page(0, { ...LIMITS, encoding: 'trino' }, FOREVER);
  expect(`${Buffer.from(first.rows)}`).toBe('[9223372036854775807]');
  const again = await run.page(0, LIMITS, FOREVER);
  expect(`${Buffer.from(again.rows)}`).toBe('{"Data":[{"ScalarValue":"9223372036854775807"}]}');
});
