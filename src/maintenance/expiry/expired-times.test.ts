import { expect, test } from 'vitest';
import { ServiceError } from '../../base/errors.ts';
import { expiredTimes } from './expired-times.ts';

const DAY_MS = 86_400_000;

function timesAfter(error: Error) {
  const held = { pinParts: () => ({ fetch: () => Promise.reject(error), release() {} }) };
  const deps = { catalog: { state: {} }, sealer: { select: async () => [] } };
  const object = { rows: 2, minTime: 0n, maxTime: BigInt(DAY_MS) * 1_000_000n };
  return expiredTimes(deps as never, { table: {}, held } as never, object as never);
}

test('a damaged object expires with its whole span', async () => {
  const damage = new ServiceError('QueryExecutionException', 'Stored rows are damaged');
  expect(await timesAfter(damage)).toEqual([[0, DAY_MS + 1]]);
});

test('an outage does not make the gaps of an object count as expired', async () => {
  await expect(timesAfter(new Error('connection reset'))).rejects.toThrow('connection reset');
});
