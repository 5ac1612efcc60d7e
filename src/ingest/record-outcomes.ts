/**
 * The outcome of each record of a request, in one process or combined from several.
 *
 *     local:     memory     elsewhere  rejected  elsewhere    each process stores the rows of its
 *     remote:    elsewhere  magnetic   rejected  elsewhere    own shards and skips the others
 *     ────────────────────────────────────────────────────
 *     combined:  memory     magnetic   rejected  elsewhere    still to be forwarded to an owner
 *
 * Every process validates every record itself, but only the owner of a record's tile can store it.
 * A record that one process has stored therefore counts as stored, even if others would have
 * rejected it.
 */
import type { ShardId } from '../base/brand.ts';

export type RecordOutcome =
  | { readonly kind: 'memory' }
  | { readonly kind: 'magnetic' }
  /** The record duplicates a stored one. Reported only to callers that request exact outcomes. */
  | { readonly kind: 'repeated' }
  | { readonly kind: 'rejected'; readonly reason: string; readonly existingVersion?: bigint }
  /**
   * The record was not handled: its tile is in a shard that another process owns, or that was not
   * requested.
   */
  | { readonly kind: 'elsewhere'; readonly shard: ShardId };

export interface RejectedRecord {
  readonly recordIndex: number;
  readonly reason: string;
  readonly existingVersion?: bigint;
}

export type IngestOutcome =
  | {
      readonly kind: 'ingested';
      readonly memoryStore: number;
      readonly magneticStore: number;
      /** Number of duplicates of stored records, for callers that request exact outcomes. */
      readonly repeated: number;
    }
  /** The rejected records, ascending by index. All others are stored. */
  | {
      readonly kind: 'rejected';
      readonly rejected: readonly RejectedRecord[];
      readonly repeated: number;
    };

/** Of two outcomes for a record, the one with the greater weight counts. */
const WEIGHT: Readonly<Record<RecordOutcome['kind'], number>> = {
  memory: 2,
  magnetic: 2,
  repeated: 2,
  rejected: 1,
  elsewhere: 0,
};

/** What one process did with some of the records of a request. */
export interface PartialOutcomes {
  /** Indexes of the records in the request. */
  readonly records: readonly number[];
  /** The outcomes in the same order. */
  readonly outcomes: readonly RecordOutcome[];
}

/**
 * Merges two sets of outcomes. Of two equal weights the later outcome counts, because it has the
 * newer shard.
 */
export function combineOutcomes(
  earlier: readonly RecordOutcome[],
  { records, outcomes }: PartialOutcomes,
): readonly RecordOutcome[] {
  const combined = [...earlier];
  for (const [at, record] of records.entries()) {
    const [one, other] = [earlier[record]!, outcomes[at]!];
    if (WEIGHT[one.kind] <= WEIGHT[other.kind]) combined[record] = other;
  }
  return combined;
}

/** Ascending indexes of the records that no process has handled yet, by their shards. */
export function recordsLeft(
  outcomes: readonly RecordOutcome[],
): ReadonlyMap<ShardId, readonly number[]> {
  const left = new Map<ShardId, number[]>();
  for (let record = 0; record < outcomes.length; record++) {
    const one = outcomes[record]!;
    if (one.kind !== 'elsewhere') continue;
    const records = left.get(one.shard);
    if (records === undefined) left.set(one.shard, [record]);
    else records.push(record);
  }
  return left;
}

/** The overall result for the client, once all records have been handled. */
export function ingestOutcome(outcomes: readonly RecordOutcome[]): IngestOutcome {
  const rejected: RejectedRecord[] = [];
  let magneticStore = 0;
  let repeated = 0;
  for (let recordIndex = 0; recordIndex < outcomes.length; recordIndex++) {
    const one = outcomes[recordIndex]!;
    if (one.kind === 'magnetic') magneticStore += 1;
    else if (one.kind === 'repeated') repeated += 1;
    else if (one.kind === 'rejected') {
      const { reason, existingVersion } = one;
      rejected.push({
        recordIndex,
        reason,
        ...(existingVersion !== undefined && { existingVersion }),
      });
    }
  }
  if (rejected.length > 0) return { kind: 'rejected', rejected, repeated };
  const memoryStore = outcomes.length - magneticStore - repeated;
  return { kind: 'ingested', memoryStore, magneticStore, repeated };
}
