/** The bulk writer of a single process, with limits at which loads of a few rows use it. */
import { BulkLoads, type BulkLoadsOptions } from '../../../src/bulk/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { systemTimers } from '../../../src/host/timers.ts';

type Needed = Pick<
  BulkLoadsOptions,
  'catalog' | 'magnetic' | 'memory' | 'ingest' | 'scheduler' | 'clock'
>;

export const SMALL_LOADS: BulkLoadsOptions['limits'] = {
  threads: 2,
  runBytesMax: 4 * 1024 * 1024,
  rowsMin: 8,
};

export function newBulkLoads(
  options: Needed &
    Partial<BulkLoadsOptions> & { readonly sealer: ReturnType<BulkLoadsOptions['startSealer']> },
): BulkLoads {
  return new BulkLoads({
    limits: SMALL_LOADS,
    objectRowsMax: 64,
    startSealer: () => options.sealer,
    isOwned: () => true,
    catalogBarrier: async () => {},
    disk: { isShort: false, isLow: false },
    files: nodeDisk,
    timers: systemTimers,
    reached() {},
    ...options,
    // A warning means that rows have taken the write path after a failure, which would hide it.
    logger: {
      warn({ err }: { err: unknown }) {
        throw err;
      },
    },
  });
}

/** The bulk writer of a test without a magnetic store. No load is large enough to need one. */
export function withoutObjects(
  world: Pick<Needed, 'catalog' | 'memory' | 'ingest' | 'clock'>,
): BulkLoads {
  const absent = undefined as never;
  const limits = { ...SMALL_LOADS, rowsMin: Number.POSITIVE_INFINITY };
  return newBulkLoads({ ...world, limits, magnetic: absent, scheduler: absent, sealer: absent });
}
