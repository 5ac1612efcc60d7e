/**
 * Guarantees that a query sees every write that any member acknowledged before the query began.
 *
 *   query ──► get each owner's applied WAL index ──► wait until it is applied locally ──► read
 *
 * A shard without a local replica is read at another member, which must have applied the same
 * index. The same happens if the local replica lags for longer than REPLICA_LAG_MS_MAX. The query
 * must then know every generation that the owner knows, or it would not request their rows.
 *
 * A deposed owner that has not noticed yet would report a stale index. Each owner therefore
 * confirms its ownership first, even for its own queries.
 *
 * A member that was partitioned may have missed deletions of tables and rows. It catches up with
 * the metadata log before it runs a query (catalog-barrier.ts).
 *
 * A member may not know yet that shards were added. Owners therefore report the number of shards,
 * and an added shard accepts no rows until the owner of the first shard knows of it.
 *
 * An unresponsive owner may have failed after acknowledging writes that are not applied locally, so
 * the barrier retries with the shard's next owner. If none responds, the query fails rather than
 * risk missing rows. Meanwhile the member catches up with the metadata log. It then knows every
 * generation with acknowledged rows, so a query that reads none of that shard need not wait.
 */
import type { LogIndex, ShardId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import {
  OWNER_RESPONSE_MS_MAX,
  READ_BARRIER_MS_MAX,
  REPLICA_LAG_MS_MAX,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { abortAfter, nextTurn, type Timers, within } from '../host/timers.ts';
import type { MemoryStore } from '../memory/api.ts';
import type { DueRows } from '../operators/api.ts';
import type { PassedBarrier } from '../scan/api.ts';
import { type Bus, BusError } from '../substrate/bus/api.ts';
import { allShards, FIRST_SHARD } from '../tiles/api.ts';
import { MEMBER_ROLE } from './members.ts';

/**
 * Timeout for confirming ownership of one shard. It is shorter than the request timeout, so that
 * the response for the owner's other shards still arrives in time.
 */
const CONFIRM_MS_MAX = OWNER_RESPONSE_MS_MAX / 2;

/** Time after which queries stop waiting for the owners that they may not need. */
const PATIENCE_MS = 100;

interface Round {
  readonly startMs: number;
  readonly due: Map<ShardId, LogIndex>;
}

export interface ReadBarrierOptions {
  readonly self: string;
  readonly bus: Bus;
  readonly memory: MemoryStore;
  /** Whether this member has the shard's rows. */
  readonly isHeld: (shard: ShardId) => boolean;
  /**
   * Whether no other member had accepted rows for the shard as of `agoMs` before the call. May be
   * slow.
   */
  readonly isOurs: (shard: ShardId, agoMs: number) => Promise<boolean>;
  readonly catalog: Catalog;
  /** As in CatalogBarrier. */
  readonly untilCurrent: () => Promise<void> | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * For each shard with confirmed ownership: its applied index, and from the owner's catalog the next
 * tile or generation id and the number of shards. Older versions omit the last one or two.
 */
type Applied = readonly (readonly [ShardId, LogIndex, number?, number?])[];

export class ReadBarrier {
  readonly #options: ReadBarrierOptions;
  readonly #end: () => void;
  /** The next round of requests to the owners, which has not started yet. */
  #next: Promise<PassedBarrier> | undefined;

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
    const { bus, self } = options;
    this.#end = bus.serve(MEMBER_ROLE, self, async (agoMs) =>
      Buffer.from(
        JSON.stringify(await this.#confirmedIndexes(Number(Buffer.from(agoMs).toString()))),
      ),
    );
  }

  stop(): void {
    this.#end();
  }

  /**
   * Queries that arrive in the same event-loop turn share one round of requests. Throws
   * ServiceUnavailableException if a shard has no owner for too long.
   */
  pass(): Promise<PassedBarrier> {
    this.#next ??= nextTurn().then(async () => {
      this.#next = undefined;
      const [passed] = await Promise.all([this.#pass(), this.#options.untilCurrent()]);
      return passed;
    });
    return this.#next;
  }

  /** Like pass(), but waits for every shard. */
  async passAll(): Promise<DueRows> {
    const { due, complete } = await this.pass();
    await complete?.(() => allShards(this.#options.catalog.state));
    return due;
  }

  /**
   * Whether every query that begins from now on will wait for the shard, on any member. Only then
   * may it get its first owner. All later owners of the first shard know what this one knows,
   * because they record their ownership in the same metadata log.
   */
  async isAnnounced(shard: ShardId): Promise<boolean> {
    const { owners, earlierShards } = this.#options.catalog.state;
    const isAdded = shard >= (earlierShards[0]?.shards ?? Number.POSITIVE_INFINITY);
    if (!isAdded || owners.has(shard)) return true;
    const owner = owners.get(FIRST_SHARD);
    const applied = owner === undefined ? [] : await this.#appliedAt(owner, 0);
    return applied.some(([owned, , , shards = 0]) => owned === FIRST_SHARD && shard < shards);
  }

  #pass(): Promise<PassedBarrier> {
    const { clock, timers, catalog } = this.#options;
    const round: Round = { startMs: clock.elapsedMs(), due: new Map() };
    const { due } = round;
    let hasCaughtUp = false;
    return new Promise((resolve, reject) => {
      const onCaughtUp = (): void => {
        hasCaughtUp = true;
        resolve({ due, complete: (shards) => this.#complete(round, shards) });
      };
      // Without the metadata log, only the owners can end the wait.
      const cancel = timers.after(
        PATIENCE_MS,
        () => void catalog.catchUp().then(onCaughtUp, () => {}),
      );
      this.#complete(round, () => (hasCaughtUp ? [] : allShards(catalog.state)))
        .finally(cancel)
        .then(() => resolve({ due }), reject);
    });
  }

  async #complete({ due, startMs }: Round, shards: () => readonly ShardId[]): Promise<void> {
    const { clock, timers, catalog } = this.#options;
    const unanswered = () => shards().filter((shard) => !due.has(shard));
    for (;;) {
      const left = new Set(unanswered());
      const owners = new Set([...left].map((shard) => catalog.state.owners.get(shard)));
      await Promise.all([...owners].map((owner) => this.#syncWith(owner, { left, due }, startMs)));
      if (unanswered().length === 0) return;
      if (clock.elapsedMs() > startMs + READ_BARRIER_MS_MAX)
        throw this.#unavailableError(unanswered());
      await timers.sleep(SHARD_WATCH_MS);
    }
  }

  /**
   * Moves shards from `left` to `due` once the owner's index is applied locally, or once they have
   * to be read remotely instead.
   */
  async #syncWith(
    owner: string | undefined,
    { left, due }: { readonly left: Set<ShardId>; readonly due: Map<ShardId, LogIndex> },
    startMs: number,
  ): Promise<void> {
    const { clock, timers, memory, isHeld, catalog } = this.#options;
    if (owner === undefined) return;
    const applied = await this.#appliedAt(owner, clock.elapsedMs() - startMs);
    const signal = abortAfter(timers, REPLICA_LAG_MS_MAX);
    await Promise.all(
      applied.map(async ([shard, index, nextTile = Number.POSITIVE_INFINITY, shards = 0]) => {
        if (!left.has(shard)) return;
        if (catalog.state.shards < shards && !(await this.#catchesUp())) return;
        const isHere = isHeld(shard) && (await memory.waitApplied(shard, index, signal));
        const mayLackTiles = !isHere && catalog.state.next.tile < nextTile;
        if (mayLackTiles && !(await this.#catchesUp())) return;
        left.delete(shard);
        if (!due.has(shard)) due.set(shard, index);
      }),
    );
  }

  /** Whether the local catalog catches up with the metadata log soon. */
  async #catchesUp(): Promise<boolean> {
    const { catalog, timers } = this.#options;
    const known = catalog.catchUp().then(() => true);
    return await within(timers, { limitMs: REPLICA_LAG_MS_MAX, late: () => false }, known);
  }

  /**
   * Requests an owner's applied indexes for a query that began `agoMs` ago. The owner can reuse any
   * ownership confirmation made since then.
   */
  async #appliedAt(owner: string, agoMs: number): Promise<Applied> {
    const { bus, self } = this.#options;
    if (owner === self) return await this.#confirmedIndexes(agoMs);
    const payload = Buffer.from(String(agoMs));
    const request = { role: MEMBER_ROLE, member: owner, payload, timeoutMs: OWNER_RESPONSE_MS_MAX };
    try {
      return JSON.parse(Buffer.from(await bus.request(request)).toString()) as Applied;
    } catch (error) {
      if (error instanceof BusError) return [];
      throw error;
    }
  }

  /** Builds an error that names the unresponsive owners and the local applied indexes. */
  #unavailableError(left: readonly ShardId[]): ServiceError {
    const { catalog, memory, self } = this.#options;
    const shards = left.map((shard) => {
      const owner = catalog.state.owners.get(shard) ?? 'nobody';
      return `${shard} of ${owner} (${self} has read ${memory.applied(shard)} entries)`;
    });
    return new ServiceError(
      'ServiceUnavailableException',
      `Rows may be missing here: shard ${shards.join(', ')}. Retry the query.`,
    );
  }

  async #confirmedIndexes(agoMs: number): Promise<Applied> {
    const { catalog, memory, isOurs, timers } = this.#options;
    const owned = allShards(catalog.state).filter((shard) => memory.isOwned(shard));
    const limit = { limitMs: CONFIRM_MS_MAX, late: () => false };
    const ours = await Promise.all(
      owned.map((shard) => within(timers, limit, isOurs(shard, agoMs))),
    );
    const { next, shards } = catalog.state;
    const confirmed = owned.filter((_, at) => ours[at]);
    return confirmed.map((shard) => [shard, memory.applied(shard), next.tile, shards]);
  }
}
