/**
 * Remembers the latest attempts of write requests, to tell whether a retry began before a deletion:
 *
 *     attempt 1, response lost ─► DELETE ─► attempt 2     before: the rows stay deleted
 *     DELETE ─► attempt 1, throttled or lost ─► attempt 2    after: the rows are stored
 *
 * An attempt is remembered when its rows go to the memory store, with the latest deletions that its
 * tiles had by then. The order thus does not depend on the clocks of different processes.
 */
import { ATTEMPTS_REMEMBERED_MAX, RETRY_AGE_MS_MAX } from '../base/limits/write.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { DeletedRows, Tile } from '../tiles/api.ts';
import type { WriteSettings } from './batch/record-batch.ts';

type Request = Pick<WriteSettings, 'invocation' | 'isSentAgain'>;
type Deletion = Pick<DeletedRows, 'atMs' | 'mutationId'>;

/** Whether an earlier attempt of a request wrote its rows before a deletion. */
export type AttemptOrder = 'before' | 'after' | 'unknown';

/** The time of the latest deletion, and all mutations of that millisecond. */
interface LatestDeletions {
  readonly atMs: number;
  readonly mutationIds: readonly Deletion['mutationId'][];
}

export class WriteAttempts {
  readonly #clock: Pick<Clock, 'nowMs'>;
  /** These four arrays are one ring buffer. */
  readonly #invocations: Float64Array;
  readonly #timesMs: Float64Array;
  readonly #areFirst: Uint8Array;
  readonly #deletions: (LatestDeletions | undefined)[] = [];
  #count = 0;
  /** All attempts after this time are remembered. */
  #completeAfterMs: number;

  /** `seesAll` is false in a cluster, where another member may have taken an attempt. */
  constructor(clock: Pick<Clock, 'nowMs'>, seesAll: boolean, capacity = ATTEMPTS_REMEMBERED_MAX) {
    this.#clock = clock;
    this.#invocations = new Float64Array(capacity);
    this.#timesMs = new Float64Array(capacity);
    this.#areFirst = new Uint8Array(capacity);
    this.#completeAfterMs = seesAll ? clock.nowMs() : Number.POSITIVE_INFINITY;
  }

  add(
    { invocation, isSentAgain }: Request,
    targets: readonly { readonly tile: Pick<Tile, 'deleted'> }[],
  ): void {
    if (invocation === 0 || targets.length === 0) return;
    const at = this.#count++ % this.#invocations.length;
    if (this.#invocations[at] !== 0)
      this.#completeAfterMs = Math.max(this.#completeAfterMs, this.#timesMs[at]!);
    this.#invocations[at] = invocation;
    this.#timesMs[at] = this.#clock.nowMs();
    this.#areFirst[at] = isSentAgain ? 0 : 1;
    const hasDeleted = targets.some(({ tile }) => tile.deleted?.length);
    this.#deletions[at] = hasDeleted
      ? latestOf(targets.flatMap(({ tile }) => tile.deleted ?? []))
      : undefined;
  }

  /** Returns a function that orders the earlier attempts of a retried request and a deletion. */
  orderOf(
    { invocation }: Request,
    { createdMs }: Pick<TableEntry, 'createdMs'>,
  ): (deletion: Deletion) => AttemptOrder {
    if (invocation === 0) return () => 'unknown';
    const attempts: number[] = [];
    const all = this.#invocations;
    for (let at = all.indexOf(invocation); at >= 0; at = all.indexOf(invocation, at + 1))
      attempts.push(at);
    const seen = attempts.map((at) => this.#deletions[at]);
    const earliestMs = Math.max(this.#clock.nowMs() - RETRY_AGE_MS_MAX, createdMs);
    const knowsAll =
      this.#completeAfterMs < earliestMs || attempts.some((at) => this.#areFirst[at] === 1);
    return (deletion) => {
      if (seen.some((latest) => isNewer(deletion, latest))) return 'before';
      return knowsAll || deletion.atMs < earliestMs ? 'after' : 'unknown';
    };
  }
}

function latestOf(deletions: readonly Deletion[]): LatestDeletions {
  const atMs = deletions.reduce((latest, each) => Math.max(latest, each.atMs), -Infinity);
  const latest = deletions.filter((each) => each.atMs === atMs);
  return { atMs, mutationIds: [...new Set(latest.map(({ mutationId }) => mutationId))] };
}

function isNewer({ atMs, mutationId }: Deletion, latest: LatestDeletions | undefined): boolean {
  if (latest === undefined || atMs > latest.atMs) return true;
  return atMs === latest.atMs && !latest.mutationIds.includes(mutationId);
}
