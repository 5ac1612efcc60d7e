import { expect, it } from 'vitest';
import { JobRunner } from './job-runner.ts';

const ACCOUNTS = [{ accountId: 'a' }, { accountId: 'b' }, { accountId: 'c' }];

it('an account whose things are always due leaves room for those of others', async () => {
  const runs = new JobRunner(() => {}, 2);
  const ends: (() => void)[] = [];
  const begin = (id: string, accountId: string) =>
    runs.add(id, accountId, () => new Promise((resolve) => ends.push(resolve)));
  const first = begin('a1', 'a');
  expect(runs.isOpenFor('a')).toBe(true);
  void begin('a2', 'a');
  expect(runs.isOpenFor('a')).toBe(false);
  expect(runs.isOpenFor('b')).toBe(true);
  void begin('b1', 'b');
  expect(runs.isOpenFor('b')).toBe(false);
  expect(runs.inTurn(ACCOUNTS).map(({ accountId }) => accountId)).toEqual(['c', 'a', 'b']);
  await expect.poll(() => ends).toHaveLength(3);
  ends[0]?.();
  await first;
  expect(runs.isOpenFor('a')).toBe(false);
  expect(runs.isOpenFor('c')).toBe(true);
});

it('one thing has its runs one after the other, and counts once', async () => {
  const runs = new JobRunner(() => {}, 2);
  const order: number[] = [];
  const all = [1, 2, 3].map((at) => runs.add('a1', 'a', async () => void order.push(at)));
  expect(runs.isOpenFor('a')).toBe(true);
  await Promise.all(all);
  expect(order).toEqual([1, 2, 3]);
  expect(runs.has('a1')).toBe(false);
});
