/** Simulates a statement's fragments on workers that die, hang and lag, in virtual time. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import {
  FRAGMENTS_PER_PROCESS_MAX,
  HEDGE_MS_MIN,
  READERS_SILENT_MS_MAX,
} from '../../base/limits/cluster.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { NO_FILTER, type Subtree } from '../../operators/api.ts';
import { type Assignment, FragmentSchedule, HERE } from './fragment-schedule.ts';

const WORK_MS = 200;
const TICK_MS = 50;
const DEAD = -1;

/** Each worker takes its time for a fragment. Returns when all are done, and what was started. */
function simulate(workersMs: readonly number[], each: number) {
  const readers = workersMs.map((_, at) => `${at}`);
  const fragments = readers.flatMap((reader) =>
    Array.from({ length: each }, (_, scanId): Subtree => {
      return { kind: 'scan', scanId, splits: [], filter: NO_FILTER, columns: [], reader };
    }),
  );
  const schedule = new FragmentSchedule(fragments, readers, 0);
  const started: Assignment[] = [];
  const running = new Set<Assignment>();
  const answered: Subtree[] = [];
  let ms = 0;
  for (; !schedule.isDone && ms < 600_000; ms += TICK_MS) {
    for (const one of running) {
      const takesMs = one.reader === HERE ? WORK_MS : workersMs[Number(one.reader)]!;
      if (ms < one.startMs + takesMs || one.controller.signal.aborted) continue;
      running.delete(one);
      if (takesMs === DEAD) schedule.failed(one);
      else {
        schedule.answered(one, ms);
        answered.push(one.fragment);
      }
    }
    for (const one of running) if (one.controller.signal.aborted) running.delete(one);
    for (const one of schedule.next(ms)) {
      started.push(one);
      const own = [...running.add(one)].filter(({ reader }) => reader === one.reader);
      expect(own.length).toBeLessThanOrEqual(FRAGMENTS_PER_PROCESS_MAX);
    }
  }
  expect([answered.length, new Set(answered).size, running.size]).toEqual([
    fragments.length,
    fragments.length,
    0,
  ]);
  return { ms, started };
}

test('healthy workers run only their own fragments, once', () => {
  const { started } = simulate([WORK_MS, WORK_MS, 1.5 * WORK_MS], 8);
  expect(started).toHaveLength(24);
  expect(started.filter(({ reader, fragment }) => reader !== fragment.reader)).toEqual([]);
});

test('the others take over from a worker that hangs', () => {
  const { ms, started } = simulate([WORK_MS, WORK_MS, Infinity], 6);
  expect(ms).toBeLessThan(2 * HEDGE_MS_MIN);
  expect(started.filter(({ isHedge }) => isHedge)).toHaveLength(FRAGMENTS_PER_PROCESS_MAX);
});

test("the statement's process takes over if all workers hang", () => {
  expect(simulate([Infinity, Infinity], 6).ms).toBeLessThan(1.5 * READERS_SILENT_MS_MAX);
});

test('it waits longer for subplans that have many rows', () => {
  const resident = { rows: 30_000_000, columns: [], dimensions: [], minTime: 0n, maxTime: 0n };
  const split = { kind: 'object', file: { key: 'a' }, resident, rows: ALL_TIMES };
  const scan = { kind: 'scan', scanId: 0, splits: [split], filter: NO_FILTER, columns: [] };
  const subplan = { kind: 'subplan', program: { text: [] }, inputs: [scan], reader: 'first' };
  const schedule = new FragmentSchedule([subplan as unknown as Subtree], ['first'], 0);
  const readersAt = (ms: number) => schedule.next(ms).map(({ reader }) => reader);
  expect([0, 30_000, 41_000].map(readersAt)).toEqual([['first'], [], [HERE]]);
});

test.each([1, 2, 3, 4, 5])(
  '64 workers, of which a third fail, finish in seconds: seed %i',
  (seed) => {
    const random = seededRandom(seed);
    const workersMs = Array.from(
      { length: 64 },
      () => [DEAD, Infinity, 30 * WORK_MS][random.integer(9)] ?? WORK_MS,
    );
    const { ms, started } = simulate(workersMs, 5);
    expect(ms).toBeLessThan(4 * HEDGE_MS_MIN);
    expect(started.map(({ reader }) => reader)).not.toContain(HERE);
  },
);
