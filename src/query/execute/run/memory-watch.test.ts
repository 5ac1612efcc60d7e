import { describe, expect, it } from 'vitest';
import {
  QUERY_MEMORY_CHECK_MS,
  QUERY_MEMORY_GRACE_MS,
  QUERY_MEMORY_MARGIN_BYTES,
} from '../../../base/limits/query.ts';
import type { ProcessMemory } from '../../../host/memory/process-memory.ts';
import { MemoryWatch } from './memory-watch.ts';

const LIMIT = 1_000_000_000;
const GRACE_CHECKS = Math.ceil(QUERY_MEMORY_GRACE_MS / QUERY_MEMORY_CHECK_MS);

function processOf(bench: Bench): ProcessMemory {
  return {
    residentBytes: () => bench.resident,
    heapBytes: () => 0,
    get bytesMax() {
      return bench.bytesMax;
    },
  };
}

class Bench {
  resident = 500_000_000;
  oldest: number | undefined;
  newest = 0;
  stops = 0;
  held = 0;
  /** Bytes that reclaiming frees. */
  reclaimable = 0;
  readonly budget = { limitBytes: 0, reclaim: () => this.#reclaim() };
  /** Bytes that the whole process may hold. */
  bytesMax = Number.POSITIVE_INFINITY;
  readonly watch = new MemoryWatch({
    process: processOf(this),
    timers: { after: () => () => {}, every: () => () => {}, sleep: async () => {} },
    queryBytesMax: LIMIT,
    accountedBytes: () => 0,
    budget: this.budget,
    pages: { oldest: () => this.oldest, newest: () => this.newest },
    onExceeded: () => {
      this.stops += 1;
    },
    onChecked: (bytes) => {
      this.held = bytes;
    },
  });

  #reclaim(): void {
    this.resident -= this.reclaimable;
    this.reclaimable = 0;
  }

  /** Begins a page, which is the oldest if there is no other. */
  begin(): void {
    this.newest += 1;
    this.oldest ??= this.newest;
  }

  checks(count: number): void {
    for (let i = 0; i < count; i++) this.watch.check();
  }
}

describe('the memory watch', () => {
  it('counts what was there while nothing ran as nobody’s', () => {
    const bench = new Bench();
    bench.resident = 3_000_000_000;
    bench.checks(1);
    expect([bench.held, bench.stops]).toEqual([0, 0]);
    bench.begin();
    bench.resident += LIMIT + QUERY_MEMORY_MARGIN_BYTES;
    bench.checks(1);
    expect(bench.stops).toBe(0);
    bench.resident += 1;
    bench.checks(1);
    expect(bench.stops).toBe(1);
  });

  it('does not stop a query for garbage and caches that earlier queries left behind', () => {
    const bench = new Bench();
    bench.budget.limitBytes = 10 * LIMIT;
    bench.begin();
    bench.resident += 2 * LIMIT;
    bench.reclaimable = 1.5 * LIMIT;
    bench.checks(10);
    expect([bench.held, bench.stops]).toEqual([LIMIT / 2, 0]);
  });

  it('stops a query if reclaiming memory does not help', () => {
    const bench = new Bench();
    bench.budget.limitBytes = 10 * LIMIT;
    bench.begin();
    bench.resident += 2 * LIMIT;
    bench.checks(3);
    expect(bench.stops).toBe(1);
  });

  it('gives those that were stopped a while before it stops again', () => {
    const bench = new Bench();
    bench.begin();
    bench.resident += 2 * LIMIT;
    bench.checks(1 + GRACE_CHECKS);
    expect(bench.stops).toBe(1);
    bench.checks(1);
    expect(bench.stops).toBe(2);
  });

  it('does not hold against new runs what the stopped ones left behind', () => {
    const bench = new Bench();
    bench.begin();
    bench.resident += 2 * LIMIT;
    bench.checks(1);
    // The server is never idle: the next page begins before the stopped one ends.
    bench.begin();
    bench.oldest = 2;
    bench.checks(2 * GRACE_CHECKS + 2);
    expect(bench.stops).toBe(1);
    expect(bench.held).toBe(LIMIT);
    bench.resident += 2 * LIMIT;
    bench.checks(1);
    expect(bench.stops).toBe(2);
  });

  it('keeps the process in its bounds, but lets queries have what their limit says', () => {
    const bench = new Bench();
    bench.bytesMax = bench.resident + LIMIT + 1000;
    bench.begin();
    bench.resident += LIMIT + 1000;
    bench.checks(1);
    expect(bench.stops).toBe(0);
    bench.resident += 1;
    bench.checks(1);
    expect(bench.stops).toBe(1);

    const full = new Bench();
    full.bytesMax = full.resident;
    full.begin();
    full.resident += LIMIT;
    full.checks(1);
    expect(full.stops).toBe(0);
  });
});
