import { describe, expect, it } from 'vitest';
import { MEMORY_CHECK_MS, MEMORY_RECLAIM_MS } from '../../base/limits/memory.ts';
import { heapGrowthPercent, semiSpaceMb } from './heap-tuning.ts';
import { cacheInHeap, MemoryBudget } from './memory-budget.ts';
import type { ThreadUsage } from './thread-memory.ts';

const RECLAIM_CHECKS = MEMORY_RECLAIM_MS / MEMORY_CHECK_MS;

class Fixture {
  resident = 300;
  threads: ThreadUsage[] = [];
  readonly events: string[] = [];
  readonly budget = new MemoryBudget({
    limitBytes: 1000,
    process: { residentBytes: () => this.resident, heapBytes: () => 100, codeBytes: () => 80 },
    threads: { usage: () => this.threads, request: (reclaim) => this.events.push(reclaim) },
    heap: { tune() {}, collect() {} },
    timers: { every: () => () => {} },
  });

  /** Returns what happens during the checks. */
  run(resident: number, checks = 1): readonly string[] {
    this.resident = resident;
    for (let i = 0; i < checks; i++) this.budget.check();
    return this.events.splice(0);
  }
}

describe('the memory budget', () => {
  it('counts no byte twice', () => {
    const fixture = new Fixture();
    const { budget } = fixture;
    fixture.threads = [
      { kind: 'query', heapBytes: 30, engineBytes: 20, cacheBytes: [10, 3] },
      { kind: 'sealing', heapBytes: 5, engineBytes: 7, cacheBytes: [] },
    ];
    budget.add(cacheInHeap('summary_cache', { bytes: 15, clear() {} }));
    budget.add({ name: 'memory_store', bytes: () => 50 });
    expect(budget.usage()).toMatchObject({
      runtime: 80,
      main_heap: 85,
      summary_cache: 25,
      zone_map_cache: 3,
      query_heap: 17,
      query_engine: 20,
      sealing_heap: 5,
      sealing_engine: 7,
      memory_store: 50,
    });
    expect(budget.backgroundBytes()).toBe(12);
  });

  it('does not attribute later growth to the runtime', () => {
    const fixture = new Fixture();
    fixture.budget.measureBaseline();
    fixture.run(700, 20);
    expect(fixture.budget.usage().runtime).toBe(200);
  });

  it('trims the allocators once for memory that a trim does not free', () => {
    const fixture = new Fixture();
    fixture.budget.measureBaseline();
    expect(fixture.run(300, 4 * RECLAIM_CHECKS)).toEqual([]);
    expect(fixture.run(400, 4 * RECLAIM_CHECKS)).toEqual(['trim']);
    expect(fixture.run(500, 4 * RECLAIM_CHECKS)).toEqual(['trim']);
  });

  it('frees garbage first, then caches, and shrinks the memory store last', () => {
    const fixture = new Fixture();
    const { events } = fixture;
    fixture.budget.add(cacheInHeap('plan_cache', { bytes: 1, clear: () => events.push('clear') }));
    fixture.budget.add({ name: 'memory_store', bytes: () => 0, onPressure: (p) => events.push(p) });
    expect(fixture.run(800)).toEqual(['high', 'collect']);
    expect(fixture.run(930, RECLAIM_CHECKS)).toEqual(['critical', 'evict', 'clear']);
    expect(fixture.run(910)).toEqual(['sustained', 'evict', 'clear']);
    expect(fixture.run(780)).toEqual(['high', 'collect']);
    expect(fixture.run(760)).toEqual(['normal']);
  });

  it('evicts caches for a query only if the process is short of memory', () => {
    const fixture = new Fixture();
    fixture.budget.reclaim();
    expect(fixture.run(850)).toEqual(['collect']);
    fixture.budget.reclaim();
    expect(fixture.events).toEqual(['evict']);
  });
});

describe('the garbage in heaps', () => {
  const GB = 2 ** 30;

  it('is proportional to the memory limit', () => {
    expect([GB / 2, GB, 4 * GB].map((limit) => semiSpaceMb(limit, 1))).toEqual([8, 16, 64]);
    expect(semiSpaceMb(GB, 64)).toBe(4);
    expect([32, 8, 1].map((n) => heapGrowthPercent(GB, GB / n))).toEqual([200, 100, 25]);
  });
});
