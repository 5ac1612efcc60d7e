/**
 * Keeps the garbage in JavaScript heaps in proportion to the memory limit. V8 sizes its heaps for
 * the whole machine: the young generation of each thread grows to 128 MB, and the old generation to
 * a multiple of its live objects.
 *
 * Nothing here limits the live objects, so no thread can die from these settings. V8's flags apply
 * to the whole process, and none is changed if the limit is large enough for the defaults.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import {
  GARBAGE_COLLECTED_SHARES_MIN,
  HEAP_GROWTH_PERCENT_MAX,
  HEAP_GROWTH_PERCENT_MIN,
  OLD_GARBAGE_SHARE,
  YOUNG_GENERATION_SHARE,
} from '../../base/limits/memory.ts';
import { saveCompileCache } from '../process/compiler.ts';
import { collectGarbageAfter } from './garbage-collection.ts';

const MB = 2 ** 20;
/** A young generation consists of two semi-spaces. With smaller ones, too many objects survive. */
const SEMI_SPACE_MB_MIN = 4;
/** V8's own maximum, which was raised in V8 13 (Node.js 24). */
const SEMI_SPACE_MB_MAX = Number.parseInt(process.versions.v8, 10) >= 13 ? 64 : 16;

/** The size of a semi-space, in MB, for `threads` threads that share one budget. */
export function semiSpaceMb(limitBytes: number, threads: number): number {
  const fitting = (limitBytes * YOUNG_GENERATION_SHARE) / threads / 2 / MB;
  return Math.max(SEMI_SPACE_MB_MIN, 2 ** Math.floor(Math.log2(fitting)));
}

/** The percentage by which an old generation may outgrow its live objects before it is collected. */
export function heapGrowthPercent(limitBytes: number, heapBytes: number): number {
  const steps = Math.floor(
    (100 * limitBytes * OLD_GARBAGE_SHARE) / heapBytes / HEAP_GROWTH_PERCENT_MIN,
  );
  return Math.min(HEAP_GROWTH_PERCENT_MAX, Math.max(1, steps) * HEAP_GROWTH_PERCENT_MIN);
}

/** Runs in the main thread. Create it before the worker threads. */
export class HeapTuner {
  readonly #limitBytes: number;
  #growthPercent = HEAP_GROWTH_PERCENT_MAX;
  #hasSetFlags = false;

  constructor(limitBytes: number, workerThreads: number) {
    this.#limitBytes = limitBytes;
    const mainMb = semiSpaceMb(limitBytes, 1);
    const workerMb = semiSpaceMb(limitBytes, workerThreads);
    if (workerMb < SEMI_SPACE_MB_MAX) this.#setFlag(`--max-semi-space-size=${workerMb}`);
    if (mainMb >= SEMI_SPACE_MB_MAX) return;
    // Workers cannot grow while the main thread is kept from growing, so they start at full size.
    this.#setFlag(`--min-semi-space-size=${Math.min(workerMb, SEMI_SPACE_MB_MAX)}`);
    this.#capYoungGeneration(mainMb * MB);
  }

  tune(heapBytes: number, isUnderPressure: boolean): void {
    const percent = isUnderPressure
      ? HEAP_GROWTH_PERCENT_MIN
      : heapGrowthPercent(this.#limitBytes, heapBytes);
    // A lower value is set repeatedly, because host/process/compiler.ts sets the maximum after
    // startup.
    if (percent < HEAP_GROWTH_PERCENT_MAX || percent !== this.#growthPercent) {
      this.#setFlag(`--heap-growing-percent=${percent}`);
    }
    this.#growthPercent = percent;
  }

  collect(): void {
    collectGarbageAfter(this.#limitBytes * GARBAGE_COLLECTED_SHARES_MIN.main);
  }

  /**
   * The maximum size of the main thread's young generation is fixed before any code runs. V8 reads
   * the growth factor each time, though, so growth is switched off whenever the size is reached.
   */
  #capYoungGeneration(semiSpaceBytes: number): void {
    let factor = 2;
    const adjust = (): void => {
      const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
      const capacity = (space?.space_used_size ?? 0) + (space?.space_available_size ?? 0);
      // The capacity is a little less than a power of two, because pages have headers.
      const needed = capacity > semiSpaceBytes * 0.75 ? 1 : 2;
      if (needed !== factor) this.#setFlag(`--semi-space-growth-factor=${needed}`);
      factor = needed;
    };
    new PerformanceObserver(adjust).observe({ entryTypes: ['gc'] });
  }

  #setFlag(flag: string): void {
    if (!this.#hasSetFlags) saveCompileCache();
    this.#hasSetFlags = true;
    setFlagsFromString(flag);
  }
}

/**
 * Tunes a process that passes gigabytes through short-lived buffers, as a bulk load does. By
 * default, V8 collects a whole heap whenever its buffers have grown by about the size of its
 * objects. Its versions 13 and 14 (Node.js 24 and 26) have a flag against that.
 */
export function tuneForBuffers(): void {
  if (!/^1[34]\./.test(process.versions.v8)) return;
  saveCompileCache();
  setFlagsFromString('--external-memory-accounted-in-global-limit');
}
