/**
 * The memory of a simulated server. The budget is the real one, but the simulation dictates the
 * resident size that it sees. Like memory that other threads hold, the pressure outlasts restarts.
 */
import { assert } from '../../src/base/assert.ts';
import { MEMORY_CHECK_MS, MEMORY_RECLAIM_MS } from '../../src/base/limits/memory.ts';
import { WRITE_DELAY_MS_MAX } from '../../src/base/limits/write.ts';
import { MemoryBudget, type MemoryPressure } from '../../src/host/memory/memory-budget.ts';
import { turn } from './sim-logs.ts';

/** The memory store's limit, which a few hundred long rows reach. */
export const STORE_BYTES_MAX = 1024 * 1024;

const RESIDENT_PERCENT: Readonly<Record<MemoryPressure, number>> = {
  normal: 50,
  high: 85,
  critical: 95,
  sustained: 95,
};
const SUSTAINED_CHECKS = MEMORY_RECLAIM_MS / MEMORY_CHECK_MS + 1;
/** The delay of a response that one turn of the event loop stands for. */
const TURN_MS = 4;

/** Counts how often a run has reached each situation. */
export function newMemoryCounters() {
  return {
    delayedWrites: 0,
    throttledWrites: 0,
    failedSeals: 0,
    retriedSlices: 0,
    abandonedCompactions: 0,
    objectsSizedByBytes: 0,
    replayPasses: 0,
    killsUnderPressure: 0,
    mutationsUnderPressure: 0,
  };
}

export type MemoryCounters = ReturnType<typeof newMemoryCounters>;

export class SimMemory {
  readonly counters = newMemoryCounters();
  pressure: MemoryPressure = 'normal';
  /** The number of responses that are being delayed. */
  delaying = 0;

  newBudget(): MemoryBudget {
    const residentBytes = () => RESIDENT_PERCENT[this.pressure];
    return new MemoryBudget({
      limitBytes: 100,
      process: { residentBytes, heapBytes: () => 0, codeBytes: () => 0 },
      threads: { usage: () => [], request() {} },
      heap: { tune() {}, collect() {} },
      timers: { every: () => () => {} },
    });
  }

  /** Runs the budget's periodic check for as long as it needs to notice the pressure. */
  notify(budget: MemoryBudget): void {
    const checks = this.pressure === 'sustained' ? SUSTAINED_CHECKS : 1;
    for (let check = 0; check < checks; check++) budget.check();
    assert(budget.pressure === this.pressure, `${budget.pressure} is not ${this.pressure}`);
  }

  /** Delays the response to a write, so that other work overtakes it. */
  async sleep(delayMs: number): Promise<void> {
    assert(delayMs > 0 && delayMs <= WRITE_DELAY_MS_MAX, `a write is delayed by ${delayMs} ms`);
    this.counters.delayedWrites++;
    this.delaying++;
    for (let ms = 0; ms < delayMs; ms += TURN_MS) await turn();
    this.delaying--;
  }
}
