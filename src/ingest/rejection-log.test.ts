/** The log of rejected records counts all of them, and writes few lines. */
import { expect, test, vi } from 'vitest';
import { REJECTION_LINES_PER_MINUTE_MAX } from '../base/limits/write.ts';
import { systemClock } from '../host/clock.ts';
import { RejectionLog } from './rejection-log.ts';

test('a table gets one line a minute, and all tables together a limited number', () => {
  let ms = 0;
  const warn = vi.fn();
  const log = new RejectionLog({ ...systemClock, elapsedMs: () => ms }, { warn });
  const into = (table: number) => ({ accountId: '1', database: 'd', table: `t${table}` });
  for (let at = 0; at < 300; at++) log.add(into(Math.floor(at / 3)), 2, 'too old');
  expect(new Set(warn.mock.calls.map(([{ table }]) => table)).size).toBe(
    REJECTION_LINES_PER_MINUTE_MAX,
  );
  expect(warn).toHaveBeenCalledTimes(REJECTION_LINES_PER_MINUTE_MAX);
  ms += 60_000;
  log.add(into(99), 1, 'too new');
  expect(warn.mock.lastCall?.[0]).toMatchObject({ table: 't99', records: 7, reason: 'too new' });
  expect([log.ofAccount('1').length, log.ofAccount('2').length]).toEqual([100, 0]);
});

test('routine rejections hide no other reason, in the log or for an hour in the list', () => {
  let ms = 0;
  const lines: unknown[] = [];
  const warn = (line: unknown) => void lines.push(line);
  const log = new RejectionLog({ ...systemClock, elapsedMs: () => ms }, { warn });
  const table = { accountId: '1', database: 'd', table: 't' };
  log.add(table, 1, 'NaN', true);
  log.add(table, 1, 'conflict');
  log.add(table, 1, 'NaN', true);
  expect(lines).toMatchObject([{ reason: 'NaN' }, { reason: 'conflict' }]);
  expect(log.of(table)).toMatchObject({ records: 3, reason: 'conflict' });
  ms = 3_600_000;
  log.add(table, 1, 'NaN', true);
  expect(log.of(table)).toMatchObject({ records: 4, reason: 'NaN' });
});
