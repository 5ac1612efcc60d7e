/** Tests a statement that waits for objects and for other processes at once. */

import { once } from 'node:events';
import { expect, it } from 'vitest';
import { FastPaths } from '../../../base/fast-paths.ts';
import { systemClock } from '../../../host/clock.ts';
import { nextTurn } from '../../../host/timers.ts';
import { StatementPages } from './statement-pages.ts';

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
