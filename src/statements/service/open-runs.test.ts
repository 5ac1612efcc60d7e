import { expect, it } from 'vitest';
import {
  QUERIES_OPEN_MAX,
  QUERY_IDLE_MS_MAX,
  QUERY_RETURN_MS_MAX,
} from '../../base/limits/query.ts';
import { OpenRuns } from './open-runs.ts';
import { QueryRun } from './query-run.ts';

/**
 * Open runs with a memory store of 100 bytes, and with a clock and timers that the test advances.
 */
class Bench {
  usage = { usedBytes: 0, limboBytes: 0 };
  nowMs = 0;
  /** Returns the bytes that the runs report to the memory budget. */
  bytes = (): number => 0;
  check = (): void => {};
  /** Functions that wait for a timer. */
  readonly waiting: (() => void)[] = [];
  readonly runs = new OpenRuns({
    memory: { usage: () => ({ ...NO_ROWS, ...this.usage }) },
    clock: { elapsedMs: () => this.nowMs },
    timers: {
      after: (_, callback) => {
        this.waiting.push(callback);
        return () => {};
      },
      every: (_, check) => {
        this.check = check;
        return () => {
          this.check = () => {};
        };
      },
    },
    logger: { warn: () => {} },
    memoryBudget: {
      add: ({ bytes }) => {
        this.bytes = bytes;
      },
    },
  });
}

const NO_ROWS = {
  usedBytes: 0,
  limboBytes: 0,
  limitBytes: 100,
  remoteBytes: 0,
  reservedBytes: 0,
  heapBytes: 0,
  generations: 0,
  series: 0,
  rows: 0,
};

const FOREVER = new Promise<void>(() => {});
const LIMITS = { rowsMax: 10, bytesMax: 1000 };

function newRun(queryId: string, isRepeatable = true, accountId = '1'): QueryRun {
  const page = { rows: new Uint8Array(100), rowCount: 1, last: true, progress: 1 };
  const source = { page: () => Promise.resolve(page), cancel: () => {} };
  const about = { sql: 'SELECT 1', principal: 'me', accountId, columns: [], bytesScanned: 0 };
  return new QueryRun({ queryId, ...about }, { source, isRepeatable });
}

function filled(): { readonly runs: OpenRuns; readonly all: readonly QueryRun[] } {
  const runs = new Bench().runs;
  const all = Array.from({ length: QUERIES_OPEN_MAX }, (_, i) => newRun(`Q${i}`));
  for (const run of all) runs.add(run);
  return { runs, all };
}

it('open queries that a call waits for outlive any number of newer ones', () => {
  const runs = new Bench().runs;
  const slow = newRun('SLOW');
  runs.add(slow);
  runs.enter(slow);
  for (let i = 0; i < 3 * QUERIES_OPEN_MAX; i++) {
    runs.makeSpace('1');
    runs.add(newRun(`Q${i}`));
  }
  expect(slow.state).toBe('running');
  expect(runs.get('SLOW')).toBe(slow);
});

it('the open query that was left alone longest makes room, and its token expires', () => {
  const { runs, all } = filled();
  runs.enter(all[0]!);
  runs.leave(all[0]!);
  runs.makeSpace('1');
  expect(all[0]?.state).toBe('running');
  expect(all[1]?.state).toBe('cancelled');
  expect(runs.get('Q1')).toBeUndefined();
});

it('a query is refused while calls wait for all open ones', () => {
  const { runs, all } = filled();
  for (const run of all) runs.enter(run);
  expect(() => runs.makeSpace('1')).toThrow(/queries are open already/);
  expect(all.every((run) => run.state === 'running')).toBe(true);
});

it('an account with many open queries closes its own ones, and leaves room for others', () => {
  const { runs, all } = filled();
  const other = newRun('OTHER', true, '2');
  runs.makeSpace('2');
  runs.add(other);
  expect(all[0]?.state).toBe('cancelled');
  runs.makeSpace('1');
  expect(all[1]?.state).toBe('cancelled');
  runs.add(newRun('NEXT'));
  for (const run of [...all, runs.get('NEXT')!]) runs.enter(run);
  expect(() => runs.makeSpace('1')).toThrow(/queries are open already/);
  expect(() => runs.makeSpace('2')).not.toThrow();
  expect(other.state).toBe('running');
});

it('queries that ended take no room of open ones and can still be asked', async () => {
  const { runs, all } = filled();
  for (const run of all) {
    runs.enter(run);
    await run.page(0, LIMITS, FOREVER);
    runs.leave(run);
  }
  expect(all.every((run) => run.state === 'finished')).toBe(true);
  runs.makeSpace('1');
  expect(runs.get('Q0')).toBe(all[0]);
});

it('the last page of a query is freed when nobody has asked for it for an hour', async () => {
  const bench = new Bench();
  const finish = async (queryId: string, atMs: number) => {
    bench.nowMs = atMs;
    const run = newRun(queryId);
    bench.runs.add(run);
    bench.runs.enter(run);
    await run.page(0, LIMITS, FOREVER);
    bench.runs.leave(run);
  };
  await finish('ASKED', 1);
  await finish('FORGOTTEN', 1);
  const bytesOfTwo = bench.bytes();
  bench.nowMs = QUERY_IDLE_MS_MAX;
  bench.runs.get('ASKED');
  await finish('NEW', 1.5 * QUERY_IDLE_MS_MAX);
  expect(bench.bytes()).toBe(bytesOfTwo);
  expect(bench.runs.get('ASKED')).toBeDefined();
});

it('a query that ended is forgotten when its client has nothing to ask with', async () => {
  const runs = new Bench().runs;
  const run = newRun('Q', false);
  runs.add(run);
  runs.enter(run);
  expect(runs.get('Q')).toBe(run);
  await run.page(0, LIMITS, FOREVER);
  runs.leave(run);
  expect(runs.get('Q')).toBeUndefined();
});

it('a query whose client has hung up ends, unless another call waits for it', () => {
  const { runs } = new Bench();
  const run = newRun('Q');
  runs.add(run);
  runs.enter(run);
  runs.enter(run);
  runs.leave(run);
  runs.abandon(run, false);
  expect(run.state).toBe('running');
  runs.leave(run);
  runs.abandon(run, false);
  expect(run.state).toBe('cancelled');
});

it('a query whose client has hung up goes on for a while if it can be asked for again', () => {
  const bench = new Bench();
  const { runs } = bench;
  const run = newRun('Q');
  runs.add(run);
  const hangUp = (): void => {
    runs.enter(run);
    bench.nowMs += 1000;
    runs.leave(run);
    runs.abandon(run, true);
  };
  hangUp();
  const [first] = bench.waiting;
  hangUp();
  const [, second] = bench.waiting;
  first?.();
  expect(run.state).toBe('running');
  runs.enter(run);
  second?.();
  expect(run.state).toBe('running');
  runs.leave(run);
  hangUp();
  bench.waiting[2]?.();
  expect(run.state).toBe('cancelled');
});

it('results that are not read on end when writes are about to need what they hold', () => {
  const bench = new Bench();
  const { runs } = bench;
  const [old, read, waiting] = ['OLD', 'READ', 'WAITING'].map((id) => newRun(id)) as [
    QueryRun,
    QueryRun,
    QueryRun,
  ];
  for (const run of [waiting, old, read]) {
    runs.add(run);
    runs.enter(run);
    if (run !== waiting) runs.leave(run);
  }
  const ended = () => [old, read, waiting].filter(({ state }) => state !== 'running');
  bench.nowMs = 60_000;
  runs.enter(read);
  runs.leave(read);
  // Results hold much memory, but there is room, or they hold little.
  bench.usage = { usedBytes: 40, limboBytes: 40 };
  bench.check();
  bench.usage = { usedBytes: 99, limboBytes: 5 };
  bench.check();
  expect(ended()).toEqual([]);
  bench.usage = { usedBytes: 60, limboBytes: 20 };
  bench.check();
  bench.check();
  expect(ended()).toEqual([old]);
  expect(runs.get('OLD')).toBeUndefined();
  // Writes get the memory of results that are still being read, unless a call waits for them.
  bench.usage = { usedBytes: 90, limboBytes: 20 };
  bench.check();
  bench.check();
  expect(ended()).toEqual([old, read]);
});

it('an INSERT outlasts memory pressure between two polls, and explains a later expiry', async () => {
  const bench = new Bench();
  const source = {
    page: () => new Promise<never>(() => {}),
    cancel: () => {},
    cancelNotice: () => 'Undo it.',
  };
  const run = new QueryRun(newRun('INSERT').facts, { source, isRepeatable: false });
  bench.runs.add(run);
  bench.runs.enter(run);
  bench.runs.leave(run);
  bench.usage = { usedBytes: 90, limboBytes: 50 };
  bench.check();
  expect(run.state).toBe('running');
  bench.nowMs += QUERY_RETURN_MS_MAX;
  bench.check();
  await expect(bench.runs.get('INSERT')?.page(0, LIMITS, FOREVER)).rejects.toThrow('Undo it.');
});
