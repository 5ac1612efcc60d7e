/**
 * Lets the probes of a join (join-probes.ts) read the same snapshot as their statement. A probe
 * scans the lookup table under the same scan id as the statement, so both also share the rows that
 * are fetched from other members of a cluster.
 */

import type { Nanos } from '../../../base/brand.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import { larger, smaller } from '../../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../../base/types.ts';
import type { TableRead, TableSnapshot } from '../../../scan/api.ts';
import { openStatement, type PlannedScans, type PreparedQuery } from './open-statement.ts';

/** Returns one read for each scan id, which has all that the statement and its probes need. */
export function sharedReads(reads: readonly TableRead[]): readonly TableRead[] {
  const byScan = new Map<number, TableRead>();
  for (const read of reads) {
    const known = byScan.get(read.scanId);
    byScan.set(read.scanId, known === undefined ? read : merged(known, read));
  }
  return [...byScan.values()];
}

function merged(one: TableRead, other: TableRead): TableRead {
  return {
    ...one,
    request: enclosing(one.request, other.request),
    columns: [...new Set([...one.columns, ...other.columns])],
    // Aggregated groups or cached last values would serve only one of the two.
    kernel: undefined,
    isCachedIn: undefined,
  };
}

/** Returns bounds that include every row that is within either of these. */
function enclosing(one: RowBounds, other: RowBounds): RowBounds {
  const { fromTime, untilTime, measureNames, dimensions: own = [], ...rest } = one;
  noOtherFields(rest);
  const dimensions = new Map<number, readonly string[]>();
  for (const [id, values] of own) {
    const more = other.dimensions?.get(id);
    if (more !== undefined) dimensions.set(id, [...new Set([...values, ...more])]);
  }
  return {
    fromTime: smaller(fromTime, other.fromTime) as Nanos,
    untilTime: larger(untilTime, other.untilTime) as Nanos,
    dimensions,
    ...(measureNames &&
      other.measureNames && {
        measureNames: [...new Set([...measureNames, ...other.measureNames])],
      }),
  };
}

/**
 * Opens the probes in the snapshot of their statement. When a probe ends, it releases the rows and
 * objects that it has pinned. The snapshot, with all else, is released when the last of the queries
 * ends, because a cancelled probe may outlast its statement. A probe that cannot be opened is left
 * out.
 */
export function openProbes(
  statement: PreparedQuery,
  scans: readonly PlannedScans[],
  deps: Parameters<typeof openStatement>[1],
  snapshot: TableSnapshot,
): { readonly statement: PreparedQuery; readonly probes: readonly PreparedQuery[] } {
  const readers = new Set<PreparedQuery>();
  const shared = (query: PreparedQuery, releaseOwn?: () => void): PreparedQuery => {
    readers.add(query);
    const release = (): void => {
      releaseOwn?.();
      if (readers.delete(query) && readers.size === 0) snapshot.release();
    };
    return { ...query, release };
  };
  const probes = scans.flatMap((each) => {
    const { result, taken } = snapshot.track(() => openStatement(each, deps, snapshot));
    return result?.kind === 'query' ? shared(result, () => snapshot.releaseEarly(taken)) : [];
  });
  return { statement: shared(statement), probes };
}
