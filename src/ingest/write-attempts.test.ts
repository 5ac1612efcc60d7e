import { expect, test } from 'vitest';
import { RETRY_AGE_MS_MAX } from '../base/limits/write.ts';
import type { DeletedRows } from '../tiles/api.ts';
import { WriteAttempts } from './write-attempts.ts';

const DELETION = { atMs: 20, mutationId: 'b' };
const first = (invocation: number) => ({ invocation, isSentAgain: false });
const retry = (invocation: number) => ({ invocation, isSentAgain: true });
const tileWith = (...deleted: object[]) => [{ tile: { deleted: deleted as DeletedRows[] } }];

/** A process that starts at 0, with room for two attempts. The table is created at 10. */
function newWorld(seesAll: boolean) {
  let nowMs = 0;
  const attempts = new WriteAttempts({ nowMs: () => nowMs }, seesAll, 2);
  nowMs = 20;
  return {
    attempts,
    advance: (ms: number) => (nowMs += ms),
    order: (invocation: number, createdMs = 10) =>
      attempts.orderOf(retry(invocation), { createdMs })(DELETION),
  };
}

test('an attempt precedes the deletions that its tiles lacked, also in the same millisecond', () => {
  const { attempts, order } = newWorld(false);
  attempts.add(first(1), tileWith({ atMs: 20, mutationId: 'a' }));
  attempts.add(first(2), tileWith({ atMs: 20, mutationId: 'a' }, DELETION));
  expect([order(1), order(2)]).toEqual(['before', 'after']);
});

test('a missing attempt counts as later only if it cannot have been missed or forgotten', () => {
  const { attempts, order } = newWorld(true);
  expect([order(1), order(1, -5), order(0)]).toEqual(['after', 'unknown', 'unknown']);
  for (const invocation of [1, 2, 3]) attempts.add(first(invocation), tileWith());
  expect([order(1), order(2)]).toEqual(['unknown', 'before']);
});

test('a member that has seen only a retry waits until the deletion is older than any retry', () => {
  const { attempts, order, advance } = newWorld(false);
  attempts.add(retry(1), tileWith(DELETION));
  expect(order(1)).toBe('unknown');
  advance(RETRY_AGE_MS_MAX + 1);
  expect([order(1), order(0)]).toEqual(['after', 'unknown']);
});
