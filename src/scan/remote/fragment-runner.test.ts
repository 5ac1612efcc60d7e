/** Tests how the fragments of several statements share the threads of a process. */

import { expect, test } from 'vitest';
import { createRegistry } from '../../host/metrics/metrics.ts';
import {
  type Fragment,
  type FragmentResult,
  NO_FILTER,
  RunFailure,
  scanOf,
} from '../../operators/api.ts';
import { fragmentRunnerMetrics } from '../metrics.ts';
import { FragmentRunner } from './fragment-runner.ts';

const THREADS = 2;

/** A fragment without sources. Its scan id serves as its name. */
const partNamed = (scanId: number): Fragment => ({
  kind: 'scan',
  scanId,
  splits: [],
  filter: NO_FILTER,
  columns: [],
});
const rowsOf = (name: number): FragmentResult => ({ blocks: [Uint8Array.of(name)], tiles: [] });

interface Read {
  readonly name: number;
  readonly signal: AbortSignal;
  readonly end: (failure?: Error) => void;
}

/** A runner whose threads read until the test ends them. */
function newRunner() {
  const begun: Read[] = [];
  const runner = new FragmentRunner({
    read: (fragment, signal) =>
      new Promise((resolve, reject) => {
        const name = scanOf(fragment).scanId;
        const end = (failure?: Error) => (failure ? reject(failure) : resolve(rowsOf(name)));
        begun.push({ name, signal, end });
      }),
    threads: THREADS,
    clock: { elapsedMs: () => 0 },
    metrics: fragmentRunnerMetrics(createRegistry()),
  } as ConstructorParameters<typeof FragmentRunner>[0]);
  const run = (names: readonly number[], signal = new AbortController().signal) =>
    runner.run({ due: new Map(), fragments: names.map(partNamed) }, signal);
  return { begun, run };
}

const settle = () => new Promise((resolve) => setImmediate(resolve));

test('each thread reads one part, and the parts of two statements take turns', async () => {
  const { begun, run } = newRunner();
  const large = run([1, 2, 3, 4, 5]);
  const other = run([11, 12]);
  for (let ended = 0; ended < 7; ended++) {
    await settle();
    expect(begun.length).toBe(Math.min(ended + THREADS, 7));
    begun[ended]?.end();
  }
  expect(begun.map(({ name }) => name)).toEqual([1, 2, 11, 12, 3, 4, 5]);
  expect(await other).toEqual({ kind: 'read', results: [rowsOf(11), rowsOf(12)] });
  expect(await large).toEqual({ kind: 'read', results: [1, 2, 3, 4, 5].map(rowsOf) });
});

test('a mistake found in one part stops the others, and is told when nothing reads any more', async () => {
  const { begun, run } = newRunner();
  let answer: unknown;
  const all = run([1, 2, 3]).then((each) => {
    answer = each;
  });
  await settle();
  begun[0]?.end(new RunFailure('user', 'no'));
  await settle();
  const others = begun.slice(1);
  expect(others.every(({ signal }) => signal.aborted)).toBe(true);
  expect(answer).toBeUndefined();
  for (const { end } of others) end(new RunFailure('cancelled', 'cancelled'));
  await all;
  expect(answer).toEqual({ kind: 'refused', text: 'no' });
});
