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
