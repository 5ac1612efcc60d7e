/**
 * Decides what happens to a row when its series may already have a row for its time.
 *
 *   incoming version   value same                   value different
 *   no stored row      store                        store
 *   greater            replace (version rises)      replace
 *   equal              repeat: nothing changes      reject, same-version
 *   lower              reject, lower-version        reject, lower-version
 *
 * The value is the whole set of measures. A newer row replaces it as a whole, so a measure that the
 * newer row lacks becomes NULL.
 *
 * Version 0 marks rows that *amend* others; WriteRecords cannot give it. Their measures replace
 * those of the same names, while all other measures and the version stay. This is how line protocol
 * treats the fields of a point. For rows of other versions, a point that only amending rows have
 * written has version 1.
 *
 * A negative version is the *id* of an appended row (ingest/row-conflicts.ts). Such a row replaces
 * none, and repeats only one with the same id and value. For other rows, it has version 1 too.
 */
import { compareHalves } from '../chunks/halves.ts';

export type VersionDecision = 'store' | 'repeat' | 'same-version' | 'lower-version';

export interface VersionHalves {
  readonly lo: number;
  readonly hi: number;
}

const FIRST_VERSION: VersionHalves = { lo: 1, hi: 0 };

export function amends({ lo, hi }: VersionHalves): boolean {
  return lo === 0 && hi === 0;
}

/** The effective stored version, which rows other than amendments are compared with. */
export function versionToBeat(stored: VersionHalves): VersionHalves {
  return amends(stored) || stored.hi < 0 ? FIRST_VERSION : stored;
}

/**
 * Decides for an incoming row that does not amend. `isSameValue` is called only where the answer
 * matters.
 */
export function decideVersion(
  incoming: VersionHalves,
  stored: VersionHalves,
  isSameValue: () => boolean,
): VersionDecision {
  const isSameId = incoming.hi < 0 && incoming.hi === stored.hi && incoming.lo === stored.lo;
  const { lo, hi } = isSameId ? stored : versionToBeat(stored);
  const order = compareHalves(incoming.lo, incoming.hi, lo, hi);
  if (order > 0) return 'store';
  if (order < 0) return 'lower-version';
  return isSameValue() ? 'repeat' : 'same-version';
}
