/**
 * Assigns each object to a process, by rendezvous hashing. It goes to the same one while that is
 * up, so caches stay warm, and few objects move when a process joins or leaves.
 */
import { hash32 } from '../../base/hash.ts';
export interface Sharing {
  /** Names of the processes that read objects for each other. */
  readonly readers: () => readonly string[];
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
