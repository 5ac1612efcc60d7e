/**
 * Lets workers compact and re-tile objects, and write those of bulk loads. The member plans the job
 * and commits its result, exactly as if its own thread had written the objects:
 *
 *     member   holds the inputs ─► job ─┐                          ┌─► commits, or retires them
 *     worker                            └► reads, writes, uploads ─┘
 *
 * If the response is lost, the new objects are orphans, like those of a member that has crashed.
 */
import { deserialize, serialize } from 'node:v8';
import { assertDefined } from '../../base/assert.ts';
import type { TableId } from '../../base/brand.ts';
import { REMOTE_LOAD_BYTES_MAX } from '../../base/limits/bulk.ts';
import {
  COMPACTOR_BACKOFF_MS,
  REMOTE_COMPACTION_MS_MAX,
  SHARD_WATCH_MS,
} from '../../base/limits/cluster.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { Clock } from '../../host/clock.ts';
import type { Disk } from '../../host/files/disk.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { byPreference } from '../../scan/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { LoadOutcome } from '../seal/loaded/load-protocol.ts';
import { portableBytes, portableRows, receivedRows } from '../seal/loaded/portable-rows.ts';
import { SealAbandoned, type SealJob } from '../seal/seal-protocol.ts';
import { ABANDON_SHARE } from '../seal/sealer.ts';
import { retireObjects, type WritingDeps, writeObjects } from './write-objects.ts';

// @format compaction-request
interface CompactionRequest {
  readonly table: TableId;
  readonly objects: readonly TileObject[];
  /** It has no generations. The worker replaces its paths. */
  readonly job: SealJob;
}

// @format compaction-response
export interface CompactionResponse {
  /** The keys of the inputs that the new objects replace. */
  readonly replaced: readonly string[];
  readonly added: readonly TileObject[];
  /** Present if the job has rows of a bulk load, unless the worker is too old to know them. */
  readonly loaded?: LoadOutcome | undefined;
}

export interface Compactors {
  /** The names of the workers that are up. */
  readonly workers: readonly string[];
  compact(worker: string, request: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
}

interface RemoteCompactionOptions {
  readonly compactors: Compactors;
  readonly memory: Pick<MemoryStore, 'isFull'>;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'every'>;
  readonly logger: Pick<Logger, 'warn'>;
}

/** With less than this share of a full object, the member has the inputs at hand and is faster. */
const OBJECT_SHARE_MIN = 1 / 8;

export class RemoteCompaction {
  readonly #options: RemoteCompactionOptions;
  readonly #busy = new Set<string>();
  readonly #failedMs = new Map<string, number>();
  #isStopped = false;

  constructor(options: RemoteCompactionOptions) {
    this.#options = options;
  }

  /** The workers that can take a job of this member now. */
  get idleWorkers(): readonly string[] {
    const { compactors, clock } = this.#options;
    for (const [name, atMs] of this.#failedMs)
      if (clock.elapsedMs() - atMs >= COMPACTOR_BACKOFF_MS) this.#failedMs.delete(name);
    return compactors.workers.filter((name) => !this.#busy.has(name) && !this.#failedMs.has(name));
  }

  /** Resolves with undefined if the member has to do it. Throws SealAbandoned. */
  async run(request: CompactionRequest): Promise<CompactionResponse | undefined> {
    const { memory } = this.#options;
    const { objects, objectRowsMax } = request.job;
    if (sumOf(objects, ({ weight }) => weight) < objectRowsMax * OBJECT_SHARE_MIN) return undefined;
    const [worker] = byPreference(objects[0]!.key, this.idleWorkers);
    if (worker === undefined) return undefined;
    const wasFull = memory.isFull(ABANDON_SHARE);
    return await this.#send(
      worker,
      async () => request,
      () => !wasFull && memory.isFull(ABANDON_SHARE),
    );
  }

  /** The same for a job with about `rows` rows of a bulk load, whose blocks may be on `disk`. */
  async runLoad(
    request: CompactionRequest,
    { rows, disk, signal }: { rows: number; disk: Disk; signal: AbortSignal },
  ): Promise<CompactionResponse | undefined> {
    const { job } = request;
    const input = assertDefined(job.loaded, 'the rows of a load');
    const [worker] = this.idleWorkers;
    const isWorthIt = rows >= job.objectRowsMax * OBJECT_SHARE_MIN;
    if (worker === undefined || !isWorthIt || portableBytes(input) > REMOTE_LOAD_BYTES_MAX)
      return undefined;
    return await this.#send(
      worker,
      async () => ({ ...request, job: { ...job, loaded: await portableRows(disk, input) } }),
      () => signal.aborted,
    );
  }

  async #send(
    worker: string,
    requestOf: () => Promise<CompactionRequest>,
    isAbandoned: () => boolean,
  ): Promise<CompactionResponse | undefined> {
    const { compactors, clock, timers, logger } = this.#options;
    const ending = new AbortController();
    const untilMs = clock.elapsedMs() + REMOTE_COMPACTION_MS_MAX;
    const stopWatching = timers.every(SHARD_WATCH_MS, () => {
      if (this.#isStopped || isAbandoned()) ending.abort(new SealAbandoned());
      else if (clock.elapsedMs() > untilMs) ending.abort(new Error('it has taken too long'));
    });
    this.#busy.add(worker);
    try {
      const body = serialize(await requestOf());
      ending.signal.throwIfAborted();
      return deserialize(await compactors.compact(worker, body, ending.signal));
    } catch (err) {
      if (ending.signal.reason instanceof SealAbandoned) throw ending.signal.reason;
      this.#failedMs.set(worker, clock.elapsedMs());
      logger.warn({ err, process: worker }, 'a worker has failed to compact; compacting here');
      return undefined;
    } finally {
      stopWatching();
      this.#busy.delete(worker);
    }
  }

  /** Abandons the running jobs. */
  stop(): void {
    this.#isStopped = true;
  }
}

/** Runs a request in a worker. It leaves no object behind if the member has hung up. */
export async function serveCompaction(
  body: Uint8Array,
  signal: AbortSignal,
  { magnetic, sealer }: Pick<WritingDeps, 'magnetic' | 'sealer'>,
): Promise<Uint8Array> {
  signal.throwIfAborted();
  const { table, objects, job: sent } = deserialize(body) as CompactionRequest;
  const readable = new Map(objects.map((object) => [object.key, magnetic.readable(object)]));
  const job = {
    ...sent,
    objects: sent.objects.map((each) => ({ ...each, ...readable.get(each.key) })),
    staging: sent.staging.map(() => magnetic.newStagingPath()),
    isDeferrable: false,
    ...(sent.loaded && { loaded: receivedRows(sent.loaded) }),
  };
  const points = ['compact: written', 'compact: put'] as const;
  const reached = (point: string) => point === points[0] && signal.throwIfAborted();
  const deps = { magnetic, sealer, reached };
  const held = magnetic.borrow(objects);
  let response: CompactionResponse = { replaced: [], added: [] };
  await writeObjects(
    deps,
    { table: { id: table }, objects, held, job },
    points,
    ({ added }, result) => {
      response = { replaced: result!.replaced, added, loaded: result!.loaded };
    },
  ).finally(() => held.release());
  if (signal.aborted) retireObjects(deps, response.added);
  signal.throwIfAborted();
  return serialize(response);
}
