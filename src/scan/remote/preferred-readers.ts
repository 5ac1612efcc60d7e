/**
 * Chooses which process of a cluster reads which Parquet object, when the planner distributes a
 * scan. Such processes are called *readers*, and work is measured in *cells*, that is, values to be
 * read.
 *
 * The choice uses rendezvous hashing: each object ranks all processes by a hash of its key and
 * their name. An object therefore goes to the same process while that is up, so caches stay warm,
 * and few objects move when a process joins or leaves.
 */

import { hash32 } from '../../base/bytes/hash.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';

export interface Sharing {
  /** Names of the processes that read objects for each other. */
  readonly readers: () => readonly string[];
  /** Whether this process is the only reader. */
  readonly isAlone?: () => boolean;
  /** If the readers have the role `worker`, the total size of their object caches. */
  readonly workerCacheBytes?: () => number | undefined;
  /**
   * Scans of at most this many cells are not distributed. It is also the target size of a fragment.
   */
  readonly cellsMax: number;
  /**
   * Maximum size of the encoded groups sent for one statement. Merging them takes as much memory
   * again. A statement with more groups runs in one process, where SQL can spill to disk.
   */
  readonly groupsBytesMax: number;
}

/** Returns the processes in rendezvous-hash order for the object. */
export function byPreference(key: string, names: readonly string[]): readonly string[] {
  const weights = new Map(names.map((name) => [name, hash32(`${name} ${key}`)]));
  const weightOf = (name: string): number => weights.get(name) ?? 0;
  return names.toSorted((a, b) => weightOf(b) - weightOf(a) || (a < b ? -1 : 1));
}

/** A scan uses one process for each `cellsMax * READER_SHARE` cells. */
const READER_SHARE = 1 / 4;
/** A process is skipped if the work would raise its load above this multiple of the average. */
const LOAD_MAX = 1.1;

type Readers = Pick<Sharing, 'readers' | 'cellsMax'>;

/** Returns the number of processes that a scan of this many cells should use. */
export function readersFor(cells: number, { readers, cellsMax }: Readers): number {
  return Math.min(readers().length, Math.max(1, Math.ceil(cells / cellsMax / READER_SHARE)));
}

/**
 * Returns the process for each piece of work. Hashing alone would often give one of four processes
 * half of a dozen objects, so their loads are bounded.
 */
export function assignReaders(
  work: readonly { readonly key: string; readonly cells: number }[],
  sharing: Readers,
): readonly string[] {
  const names = sharing.readers();
  // The last process may have left since the caller looked. No process has an empty name.
  if (names.length === 0) return work.map(() => '');
  const pieces = work.map(({ key, cells }) => ({ key, cells, order: byPreference(key, names) }));
  const preferredBy = (name: string) =>
    sumOf(pieces, ({ cells, order }) => (order[0] === name ? cells : 0));
  const total = sumOf(work, ({ cells }) => cells);
  // A small scan uses only some processes: those that are the first choice for the most work.
  const enlisted = names
    .map((name) => ({ name, cells: preferredBy(name) }))
    .sort((a, b) => b.cells - a.cells)
    .slice(0, readersFor(total, sharing));
  const loads = new Map(enlisted.map(({ name }) => [name, 0]));
  const loadOf = (name: string) => loads.get(name) ?? Infinity;
  // The largest pieces are assigned first, each to the first process in its order that has
  // capacity, or else to the least loaded one.
  for (const piece of pieces.toSorted((a, b) => b.cells - a.cells || (a.key < b.key ? -1 : 1))) {
    const name =
      piece.order.find((each) => loadOf(each) + piece.cells <= (LOAD_MAX * total) / loads.size) ??
      piece.order.reduce((best, each) => (loadOf(each) < loadOf(best) ? each : best));
    loads.set(name, loadOf(name) + piece.cells);
    piece.order = [name];
  }
  return pieces.map(({ order }) => order[0]!);
}
