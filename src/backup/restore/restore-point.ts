/**
 * Finds the restore point for a requested time within a chain.
 *
 * The times are those of the server's clock, which may have been wrong. When it is set back, a new
 * chain starts, so a time can occur in two chains. The later occurrence counts, because it lacks no
 * acknowledged write. Where the times show that this would be a guess, the request is refused.
 */
import { BACKUP_CLOCK_TOLERANCE_MS } from '../../base/limits/backup.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import type { Advance } from '../archive/restore-point-index.ts';
import { BackupDamaged } from '../errors.ts';
import { readCheckpoint, readSegments } from '../repository/chains.ts';
import type { Checkpoint, LogRange } from '../repository/checkpoint.ts';
import { isUserChange } from '../repository/metadata-records.ts';
import type { Segment } from '../repository/segment.ts';
import { recencyOf } from '../repository/timelines.ts';
import type { Candidate } from './choose-timeline.ts';

/** A state of the database that can be restored. */
export interface RestorePoint {
  /** When its last entry became durable. */
  readonly atMs: number;
  /** The requested time, which selects the listing of the users' buckets. */
  readonly requestedMs: number;
  readonly checkpoint: Checkpoint;
  /** The segment with its last entry. */
  readonly lastSegment: number;
  readonly ranges: ReadonlyMap<string, LogRange>;
  /** Why a newer checkpoint could not be used. The result is the same without it. */
  readonly fallback: string | undefined;
  /** Why the point is earlier than requested, if loss is accepted. */
  readonly cutShort: string | undefined;
}

export interface PointOptions {
  readonly metadataLog: string;
  readonly nowMs: number;
  readonly acceptsLoss?: boolean | undefined;
}

/** Throws BackupDamaged, or UnusableDependency if the time cannot be placed. */
export async function restorePointOf(
  objects: StoredObjects,
  candidate: Candidate,
  options: PointOptions,
): Promise<RestorePoint> {
  const { checkpoint, fallback } = await usableCheckpoint(objects, candidate);
  const search = new Search(checkpoint, candidate, options);
  let cutShort: string | undefined;
  try {
    for await (const segment of readSegments(objects, checkpoint.chain, checkpoint.segment)) {
      if (!search.continuesAfter(segment)) break;
    }
    // The name of a damaged checkpoint still proves that the segments before it have existed.
    const newest = candidate.chain.checkpoints.findLast(
      ({ atMs }) => atMs <= candidate.requestedMs,
    );
    if (search.nextSegment < (newest?.segment ?? 0)) throw new BackupDamaged(fallback);
  } catch (error) {
    if (!(error instanceof BackupDamaged && options.acceptsLoss)) throw error;
    cutShort = error.message;
  }
  search.refuseGuesses();
  return { ...search.found, requestedMs: candidate.requestedMs, checkpoint, fallback, cutShort };
}

async function usableCheckpoint(objects: StoredObjects, { chain, requestedMs }: Candidate) {
  let damage: BackupDamaged | undefined;
  for (const name of chain.checkpoints.filter(({ atMs }) => atMs <= requestedMs).reverse()) {
    try {
      return { checkpoint: await readCheckpoint(objects, name), fallback: damage?.message };
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
      damage ??= error;
    }
  }
  throw damage;
}

/** Follows the segments after a checkpoint to the newest restore point up to the requested time. */
class Search {
  found: Pick<RestorePoint, 'atMs' | 'lastSegment' | 'ranges'>;
  nextSegment: number;
  readonly #candidate: Candidate;
  readonly #options: PointOptions;
  readonly #ranges: Map<string, LogRange>;
  /** The time of the first change by a user that `found` lacks. */
  #nextChangeMs: number | undefined;
  /** The earliest time of anything that has happened after that change. */
  #correctedMs: number;

  constructor({ atMs, segment, ranges }: Checkpoint, candidate: Candidate, options: PointOptions) {
    this.#candidate = candidate;
    this.#options = options;
    this.#ranges = new Map(Object.entries(ranges));
    this.found = { atMs, lastSegment: segment - 1, ranges: new Map(this.#ranges) };
    this.nextSegment = segment;
    this.#correctedMs = this.#nextChainMs;
  }

  continuesAfter(segment: Segment & { readonly number: number }): boolean {
    const { requestedMs, isNamed } = this.#candidate;
    const { advances, number } = segment;
    this.nextSegment = number + 1;
    for (const advance of advances) {
      const { log, durable, first, atMs, isPartial } = advance;
      const isSetBack = atMs < this.found.atMs - BACKUP_CLOCK_TOLERANCE_MS;
      // Naming a chain asks for the time before the clock was set back, which is where it ends.
      if (isNamed && (atMs > requestedMs || (isSetBack && Number.isFinite(requestedMs))))
        return false;
      if (atMs > requestedMs) this.#noteLater(advance, segment);
      this.#ranges.set(log, { durable, first });
      if (isPartial || atMs > requestedMs) continue;
      this.found = { atMs, lastSegment: number, ranges: new Map(this.#ranges) };
      this.#nextChangeMs = undefined;
    }
    // The requested time may still follow after times that cannot be right.
    const plausibleMs =
      Math.min(this.#options.nowMs, this.#nextChainMs) + BACKUP_CLOCK_TOLERANCE_MS;
    const isLater = ({ atMs }: Advance): boolean => requestedMs < atMs && atMs <= plausibleMs;
    return advances.length === 0 || !advances.every(isLater);
  }

  refuseGuesses(): void {
    const { timeline, chain, requestedMs, isNamed } = this.#candidate;
    const { atMs } = this.found;
    if (isNamed || requestedMs === atMs || !Number.isFinite(requestedMs)) return;
    if ((this.#nextChangeMs ?? 0) > this.#correctedMs + BACKUP_CLOCK_TOLERANCE_MS) {
      const [before, after] = [atMs, this.#correctedMs].map((ms) => new Date(ms).toISOString());
      throw new UnusableDependency(
        `the server's clock was wrong between ${before} and ${after}, so the times of the changes ` +
          'in between are not known; give --at one of these two times',
      );
    }
    const isCloser = (ms: number) => atMs + BACKUP_CLOCK_TOLERANCE_MS < ms && ms <= requestedMs;
    const other = timeline.chains.findLast(
      (each) =>
        recencyOf(each) < recencyOf(chain) &&
        chain.fromMs + BACKUP_CLOCK_TOLERANCE_MS < each.untilMs &&
        [...each.checkpoints.map((name) => name.atMs), each.untilMs].some(isCloser),
    );
    if (other === undefined) return;
    throw new UnusableDependency(
      "the server's clock was set back, so the backup has this time twice; choose " +
        `--chain ${other.name} for the first, or --chain ${chain.name} for the second`,
    );
  }

  get #nextChainMs(): number {
    const { timeline, chain } = this.#candidate;
    const later = timeline.chains.filter((other) => recencyOf(other) > recencyOf(chain));
    return Math.min(...later.map(({ fromMs }) => fromMs));
  }

  #noteLater({ log, durable, atMs }: Advance, { logs }: Segment): void {
    if (this.#nextChangeMs !== undefined) {
      this.#correctedMs = Math.min(this.#correctedMs, atMs);
      return;
    }
    const from = this.#ranges.get(log)?.durable ?? 0;
    const isChange =
      log === this.#options.metadataLog
        ? logs
            .get(log)
            ?.some((one) => from <= one.index && one.index < durable && isUserChange(one))
        : from < durable;
    if (isChange) [this.#nextChangeMs, this.#correctedMs] = [atMs, this.#nextChainMs];
  }
}
