/** Tests a statement that waits for objects and for other processes at once. */
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { nextTurn } from '../../../host/timers.ts';
import { StatementPages } from './statement-pages.ts';

it('a statement fails as soon as an object cannot be fetched, and stops its parts', async () => {
  const happened: string[] = [];
  const send = async (_: unknown, signal: AbortSignal) => {
    await once(signal, 'abort');
    happened.push('stopped');
  };
  const workerPool = { workers: 1, summaryBytesMax: 0 };
  const pages = new StatementPages({ workerPool, preparer: { send } } as never);
  const prepared = {
    kind: 'query',
    planned: {},
    parts: [{ scanId: 1 }],
    localFragments: [],
    fetch: () => Promise.reject(new Error('503 SlowDown')),
    release: () => void happened.push('released'),
  };
  const source = pages.of(prepared as never, { request: { caller: {} } } as never);
  const failure = source.page({ rowsMax: 1, bytesMax: 1 }).catch(({ message }) => message);
  expect(await Promise.race([failure, nextTurn()])).toContain('503 SlowDown');
  expect(happened).toEqual(['stopped', 'released']);
});
