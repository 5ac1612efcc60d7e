/** Tests statements that wait: for objects, for other processes, and for a query worker. */

import { once } from 'node:events';
import { expect, it } from 'vitest';
import { VirtualTime } from '../../../../test/support/faults/jetstream-faults.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import { QUERY_QUEUE_MS_MAX } from '../../../base/limits/query.ts';
import { systemClock } from '../../../host/clock.ts';
import { nextTurn } from '../../../host/timers.ts';
import { StatementPages, VALUES_PAGE } from './statement-pages.ts';

it('a statement fails as soon as an object cannot be fetched, and stops its fragments', async () => {
  const happened: string[] = [];
  const readFragments = async (_: unknown, signal: AbortSignal) => {
    await once(signal, 'abort');
    happened.push('stopped');
    return { kind: 'too-many' };
  };
  const workerPool = { workers: 1, summaryBytesMax: 0 };
  const pages = new StatementPages({
    workerPool,
    readFragments,
    memory: {},
    magnetic: { handed: { delete: async () => {} } },
    clock: systemClock,
  } as never);
  const exchange = { kind: 'exchange', to: 'processes', fragments: [{}] };
  const prepared = {
    kind: 'query',
    planned: { fastPaths: new FastPaths() },
    physical: { root: { kind: 'output', input: { kind: 'scan', gathered: [exchange] } } },
    fetch: () => Promise.reject(new Error('503 SlowDown')),
    release: () => void happened.push('released'),
  };
  const source = pages.of(prepared as never, { caller: {} } as never);
  const failure = source.page({ rowsMax: 1, bytesMax: 1 }).catch(({ message }) => message);
  expect(await Promise.race([failure, nextTurn()])).toContain('503 SlowDown');
  expect(happened).toEqual(['stopped', 'released']);
});

it('the pieces of a statement wait for a worker without a limit once one has begun', async () => {
  const timers = new VirtualTime();
  const page = () => timers.sleep(2 * QUERY_QUEUE_MS_MAX).then(() => ({ last: true }));
  const pages = new StatementPages({
    workerPool: { workers: 1, summaryBytesMax: 0, run: () => ({ page, cancel() {} }) },
    catalog: { forAccount: () => ({ state: { settings: {} } }) },
    metrics: { waiting: { set() {} } },
    memory: {},
    timers,
  } as never);
  const [running, later] = [{ accountId: 'a' }, { accountId: 'a' }];
  const { signal } = new AbortController();
  const outcomes = [running, running, running, running, later].map((sender) =>
    pages
      .pagesOfPlan({ root: { kind: 'sql', inputs: [] } } as never, sender, signal, VALUES_PAGE)
      .next()
      .then(
        () => 'ran',
        ({ message }) => message.slice(0, 12),
      ),
  );
  const expected = ['ran', 'ran', 'ran', 'ran', 'More queries'];
  expect(await timers.until(Promise.all(outcomes), 60_000)).toEqual(expected);
});
