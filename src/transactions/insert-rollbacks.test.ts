/** What a rollback does when it cannot remove a measure name that the INSERT has introduced. */
import { expect, test } from 'vitest';
import { ServiceError } from '../base/errors.ts';
import { InsertRollbacks, type RollbackDeps } from './insert-rollbacks.ts';

/** Returns an aborted run without rows, whose DROP MEASURE fails with this error. */
function failingWith(error: Error) {
  const insert = { id: 'run', table: 1, isAborted: true, newMeasures: ['cpu'] };
  const state = { inserts: { open: [insert] } };
  const table = { id: 1, database: 'iot', name: 'm', schema: { measures: new Set(['cpu']) } };
  const steps: string[] = [];
  const catalog = {
    state,
    tableById: () => table,
    forAccount: () => ({ accountId: 'account' }),
    commit: async (decide: (from: unknown) => { kind: string } | undefined) => {
      const record = decide(state);
      if (record !== undefined) steps.push(record.kind === 'insert-opened' ? 'open' : 'end');
      return record !== undefined;
    },
  };
  const deps = {
    catalog,
    clock: { nowMs: () => 0 },
    queries: { query: () => Promise.reject(error) },
    creatorOf: () => ({}),
    catalogBarrier: async () => {},
  };
  return { rollbacks: new InsertRollbacks(deps as unknown as RollbackDeps), steps };
}

test('the run ends if the name is in use', async () => {
  const { rollbacks, steps } = failingWith(new ServiceError('ValidationException', 'in use'));
  expect(await rollbacks.rollBack('run', null)).toBe(true);
  expect(steps).toEqual(['end']);
});

test.each([
  new ServiceError('ServiceUnavailableException', 'no quorum'),
  new ServiceError('InternalServerException', 'the disk has failed'),
  new Error('the connection was lost'),
])('the run stays open for another attempt after "$message"', async (error) => {
  const { rollbacks, steps } = failingWith(error);
  await expect(rollbacks.rollBack('run', null)).rejects.toBe(error);
  expect(steps).toEqual([]);
});

test('the run stays open if the server is stopping', async () => {
  const { rollbacks, steps } = failingWith(new ServiceError('ValidationException', 'in use'));
  await rollbacks.stop();
  await expect(rollbacks.rollBack('run', null)).rejects.toThrow(/abort/);
  expect(steps).toEqual([]);
});
