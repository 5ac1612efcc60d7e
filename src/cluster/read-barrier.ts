/**
 * Makes sure that a query sees every write that was acknowledged before it began, by any member.
 *
 *   query ──► all owners: how far have you acknowledged? ──► wait until as much is applied ──► read
 *
 * Rows of shards that are not held here are read at another member, where as much has to be
 * applied. The same is done if the copy here lags for longer than COPY_LAG_MS_MAX. The query then
 * has to know all generations that the owner knows, or it would not ask for their rows.
 *
 * An owner that was overtaken without noticing would name too early an entry. So each owner first
 * makes sure that it still is the owner, also for its own queries.
 *
 * A member that was silent for a while may not know of deleted tables and rows. Before it answers a
 * query, it reads all metadata that are recorded (catalog-barrier.ts).
 *
 * An owner that does not answer may have failed after it acknowledged writes that are not applied
 * here. So the next owner of the shard is asked. A query that gets no answer is refused, because it
 * could miss rows.
 */
import type { LogIndex, ShardId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import {
  COPY_LAG_MS_MAX,
  OWNER_ANSWER_MS_MAX,
  READ_BARRIER_MS_MAX,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { abortAfter, nextTurn, type Timers, within } from '../host/timers.ts';
import type { MemoryStore } from '../memory/api.ts';
import type { DueRows } from '../scan/api.ts';
import { type Bus, BusError } from '../substrate/bus/api.ts';
import { MEMBER_ROLE } from './members.ts';

/**
 * Time that an owner takes to make sure of a shard. It is shorter than the time to answer, so that
 * the answer about its other shards arrives in time.
 */
const CONFIRM_MS_MAX = OWNER_ANSWER_MS_MAX / 2;

export interface ReadBarrierOptions {
  readonly shards: number;
  readonly self: string;
  readonly bus: Bus;
  readonly memory: MemoryStore;
  /** Whether this member has the shard's rows. */
  readonly isHeld: (shard: ShardId) => boolean;
  /**
   * Whether no other member had accepted rows of the shard up to `agoMs` before the call. The
   * answer may take long.
   */
  readonly isOurs: (shard: ShardId, agoMs: number) => Promise<boolean>;
  readonly catalog: Catalog;
  /** As in CatalogBarrier. */
  readonly untilCurrent: () => Promise<void> | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * How far each shard is applied that the member owns for certain, and the id that the next tile or
 * generation gets by its metadata, which older members do not tell.
 */
type Applied = readonly (readonly [ShardId, LogIndex, number?])[];

export class ReadBarrier {
  readonly #options: ReadBarrierOptions;
  readonly #end: () => void;
  /** The next round of questions to the owners, which has not begun yet. */
  #next: Promise<DueRows> | undefined;

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
    const { bus, self } = options;
    this.#end = bus.serve(MEMBER_ROLE, self, async (agoMs) =>
      Buffer.from(JSON.stringify(await this.#own(Number(Buffer.from(agoMs).toString())))),
    );
  }

  stop(): void {
    this.#end();
  }

  /**
   * Queries that arrive in one turn of the event loop share the questions to the owners. Throws
   * ServiceUnavailableException if a shard has no owner for too long.
   */
  pass(): Promise<DueRows> {
    this.#next ??= nextTurn().then(async () => {
      this.#next = undefined;
      const [due] = await Promise.all([this.#pass(), this.#options.untilCurrent()]);
      return due;
    });
    return this.#next;
  }

  async #pass(): Promise<DueRows> {
    const { clock, timers, catalog } = this.#options;
    const due = new Map<ShardId, LogIndex>();
    const startMs = clock.elapsedMs();
    const untilMs = startMs + READ_BARRIER_MS_MAX;
    const left = new Set(this.#shards());
    while (left.size > 0) {
      const owners = new Set([...left].map((shard) => catalog.state.owners.get(shard)));
      await Promise.all([...owners].map((owner) => this.#ask(owner, { left, due }, startMs)));
      if (left.size === 0) break;
      if (clock.elapsedMs() > untilMs) throw this.#refusal([...left]);
      await timers.sleep(SHARD_WATCH_MS);
    }
    return due;
  }

  /**
   * Moves shards from `left` to `due` when they are applied here as far as their owner says, or when
   * that takes too long.
   */
  async #ask(
    owner: string | undefined,
    { left, due }: { readonly left: Set<ShardId>; readonly due: Map<ShardId, LogIndex> },
    startMs: number,
  ): Promise<void> {
    const { clock, timers, memory, isHeld } = this.#options;
    if (owner === undefined) return;
    const applied = await this.#appliedAt(owner, clock.elapsedMs() - startMs);
    const signal = abortAfter(timers, COPY_LAG_MS_MAX);
    await Promise.all(
      applied.map(async ([shard, index, nextTile]) => {
        if (!left.has(shard)) return;
        const isHere = isHeld(shard) && (await memory.waitApplied(shard, index, signal));
        if (!isHere && !(await this.#knows(nextTile))) return;
        left.delete(shard);
        due.set(shard, index);
      }),
    );
  }

  /** Whether all tiles and generations below this id are known here, or soon become so. */
  async #knows(nextTile = Number.POSITIVE_INFINITY): Promise<boolean> {
    const { catalog, timers } = this.#options;
    if (catalog.state.next.tile >= nextTile) return true;
    const known = catalog.catchUp().then(() => true);
    return await within(timers, { limitMs: COPY_LAG_MS_MAX, late: () => false }, known);
  }

  /**
   * Asks an owner for a query that began `agoMs` ago. If the owner has made sure of a shard since
   * then, it need not do so again.
   */
  async #appliedAt(owner: string, agoMs: number): Promise<Applied> {
    const { bus, self } = this.#options;
    if (owner === self) return await this.#own(agoMs);
    const payload = Buffer.from(String(agoMs));
    const request = { role: MEMBER_ROLE, member: owner, payload, timeoutMs: OWNER_ANSWER_MS_MAX };
    try {
      return JSON.parse(Buffer.from(await bus.request(request)).toString()) as Applied;
    } catch (error) {
      if (error instanceof BusError) return [];
      throw error;
    }
  }

  /** Names the owners that do not answer, and how far their shards are applied here. */
  #refusal(left: readonly ShardId[]): ServiceError {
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

  async #own(agoMs: number): Promise<Applied> {
    const { catalog, memory, isOurs, timers } = this.#options;
    const owned = this.#shards().filter((shard) => memory.isOwned(shard));
    const limit = { limitMs: CONFIRM_MS_MAX, late: () => false };
    const ours = await Promise.all(
      owned.map((shard) => within(timers, limit, isOurs(shard, agoMs))),
    );
    const { tile } = catalog.state.next;
    return owned.filter((_, at) => ours[at]).map((shard) => [shard, memory.applied(shard), tile]);
  }

  #shards(): readonly ShardId[] {
    return Array.from({ length: this.#options.shards }, (_, shard) => shard as ShardId);
  }
}
