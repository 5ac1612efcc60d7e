/**
 * The memory that the processes still hold after a full garbage collection, which probe.cjs
 * measures. The caches with a limit in bytes are subtracted, because some take far longer to fill
 * than a run lasts. What is left must not grow.
 */
import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { sumOf } from '../../../src/base/numbers/arithmetic.ts';
import type { ConsumerName } from '../../../src/host/memory/memory-budget.ts';
import { MINIMAL_ENVIRONMENT } from '../../harness/environment.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { consumersIn, median } from './vitals.ts';

interface Report {
  readonly threads: readonly Readonly<
    Record<'heapBytes' | 'bufferBytes' | 'sharedBytes', number>
  >[];
  readonly mallocBytes: number;
  readonly engineBytes: number;
}

/** The bytes of one process on one day. */
export interface LiveMemory {
  /** The caches in JavaScript's heaps and buffers, by their own account. */
  readonly caches: number;
  /** The rest of the heaps and buffers of all threads. */
  readonly objects: number;
  /** The slabs of the memory store, and those that threads have for their own use. */
  readonly slabs: number;
  /** All else that Node.js and DuckDB have allocated. */
  readonly native: number;
}

/** The caches of rows are missing here, because they are in the slabs. */
const CACHES: readonly string[] = [
  'open_results',
  'series_cache',
  'request_bodies',
  'summary_cache',
  'zone_map_cache',
  'ordinal_cache',
  'overlap_cache',
  'manifest_cache',
  'block_cache',
  'plan_cache',
] satisfies ConsumerName[];

/**
 * The megabytes by which each kind may grow in one process over a number of days. The constant
 * terms cover the work that is under way at a measurement.
 */
const GROWTH_MB_MAX: Readonly<
  Record<keyof LiveMemory, (days: number, isCluster: boolean) => number>
> = {
  caches: () => Infinity,
  // Reused buffers grow to the largest size that was needed, which is about 8 MB for the backup's.
  // Some lists are limited by their length, fill slowly, and are not reported by any metric.
  // A cluster also keeps up to 16 MiB of the metadata log, 8 MiB of unread WAL messages for each
  // lane, and an entry for each file of the disk cache.
  objects: (days, isCluster) => (isCluster ? 20 : 10) + 0.1 * days,
  // A thread allocates its own slabs of 16 MiB when it first needs them. This allows for four.
  slabs: () => 68,
  // DuckDB keeps up to 8 MB of entries for freed blocks in its eviction queue before it purges any.
  // The query workers and the sealing thread have an instance each.
  native: (days) => 5 + Math.min(0.3 * days, 3 * 8),
};

/** Returns the variables with which a server answers liveMemoryOf(). */
export function probedEnvironment(directory: string): NodeJS.ProcessEnv {
  const probe = JSON.stringify(join(import.meta.dirname, 'probe.cjs'));
  return {
    NODE_OPTIONS: `${MINIMAL_ENVIRONMENT.NODE_OPTIONS} --require=${probe}`,
    ENDURANCE_PROBES: directory,
  };
}

export async function liveMemoryOf({ pid, url }: Tessera, directory: string): Promise<LiveMemory> {
  const report = (await json(connect(join(directory, `${pid}.sock`)))) as Report;
  const page = await (await fetch(`${url}/metrics`)).text();
  const caches = sumOf(consumersIn(page), ([name, bytes]) => (CACHES.includes(name) ? bytes : 0));
  const slabs = sumOf(report.threads, ({ sharedBytes }) => sharedBytes);
  const heaps = sumOf(report.threads, ({ heapBytes }) => heapBytes);
  const buffers = sumOf(report.threads, ({ bufferBytes }) => bufferBytes);
  return {
    caches,
    objects: heaps + buffers - caches,
    slabs,
    native: report.mallocBytes + report.engineBytes - buffers - slabs,
  };
}

/**
 * Compares the first quarter of a process's daily samples with the last, by their medians. Returns
 * a row in megabytes for each kind of memory.
 */
export function growthOf(days: readonly LiveMemory[], isCluster: boolean) {
  const quarter = Math.ceil(days.length / 4);
  return (['caches', 'objects', 'slabs', 'native'] as const).map((kind) => {
    const megabytes = (some: readonly LiveMemory[]) =>
      Math.round(median(some.map((day) => day[kind])) / 1e5) / 10;
    const [start, end] = [megabytes(days.slice(0, quarter)), megabytes(days.slice(-quarter))];
    return {
      kind,
      start,
      end,
      endMax: Math.ceil(start + GROWTH_MB_MAX[kind](days.length - quarter, isCluster)),
    };
  });
}
