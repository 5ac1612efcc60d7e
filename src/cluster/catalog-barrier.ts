/**
 * Delays the response to certain catalog changes until every member has applied them:
 *
 *   change ──► all other members catch up with the metadata log ──► response
 *
 *   table deletion            A client that recreates the table may write to any member. A stale
 *                             member would acknowledge rows for the old table and lose them.
 *   users, policies and tags  A stale member would still honour a revoked permission.
 *   row mutations             A stale member would return the old rows.
 *
 * The barrier does not wait for a member whose heartbeats have stopped. Its shards fail over, and
 * their WALs reject its appends. A member that has received no heartbeats for nearly the same
 * timeout assumes that it may have been skipped, and catches up before it authorizes a user or runs
 * a query.
 */
import { ServiceError } from '../base/errors.ts';
import {
  MEMBER_HEARTBEAT_MS,
  MEMBER_SILENCE_MS,
  OWNER_RESPONSE_MS_MAX,
  READ_BARRIER_MS_MAX,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { type Timers, within } from '../host/timers.ts';
import { type Bus, BusError } from '../substrate/bus/api.ts';
import { MEMBER_ROLE, type Members } from './members.ts';

const CATALOG_ROLE = 'memory.catalog';
const NOTHING = new Uint8Array(0);
/** The silence timeout, less a margin: two members can hear each other one heartbeat apart. */
const UNHEARD_MS_MAX = MEMBER_SILENCE_MS - 2 * MEMBER_HEARTBEAT_MS;

export interface CatalogBarrierOptions {
  readonly bus: Bus;
  readonly members: Members;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly timers: Timers;
}

export class CatalogBarrier {
  readonly #options: CatalogBarrierOptions;
  readonly #disposers: readonly (() => void)[];
  /** The last time this member was known to have every acknowledged change. */
  #currentMs = Number.NEGATIVE_INFINITY;
  #early: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: CatalogBarrierOptions) {
    this.#options = options;
    const { bus, members, catalog, clock } = options;
    this.#disposers = [
      bus.serve(CATALOG_ROLE, members.self.name, async () => {
        await catalog.catchUp();
        return NOTHING;
      }),
      bus.watch(MEMBER_ROLE, ({ member }) => {
        // The first heartbeat after a gap does not prove that nothing changed during the gap.
        if (member === members.self.name) return;
        if (this.#isCurrent) this.#currentMs = clock.elapsedMs();
        else this.#catchUpEarly();
      }),
    ];
  }

  stop(): void {
    this.#isStopped = true;
    for (const end of this.#disposers) end();
  }

  /** Resolves when all members have applied everything committed before the call. */
  async pass(): Promise<void> {
    const { members } = this.#options;
    const others = members.present.filter(({ name }) => name !== members.self.name);
    await Promise.all(others.map(({ name }) => this.#requestCatchUp(name)));
  }

  /**
   * Returns undefined if this member has every change that passed a barrier. Otherwise returns a
   * promise that resolves once it has caught up, or rejects with ServiceUnavailableException.
   */
  untilCurrent(): Promise<void> | undefined {
    return this.#isCurrent ? undefined : this.#catchUp();
  }

  get #isCurrent(): boolean {
    return this.#options.clock.elapsedMs() - this.#currentMs < UNHEARD_MS_MAX;
  }

  /**
   * The metadata log may have lost its leader by the time of the next query. This first lets the
   * others hear of this member again, so that their barriers include it.
   */
  #catchUpEarly(): void {
    this.#early ??= this.#options.timers
      .sleep(2 * MEMBER_HEARTBEAT_MS)
      .then(() => (this.#isStopped ? undefined : this.untilCurrent()))
      .catch(() => {})
      .finally(() => {
        this.#early = undefined;
      });
  }

  async #catchUp(): Promise<void> {
    const { catalog, clock, timers } = this.#options;
    const startMs = clock.elapsedMs();
    const late = (): never => {
      const text =
        'This member is cut off, and does not know what others have changed. Retry later.';
      throw new ServiceError('ServiceUnavailableException', text);
    };
    await within(timers, { limitMs: READ_BARRIER_MS_MAX, late }, catalog.catchUp());
    this.#currentMs = Math.max(this.#currentMs, startMs);
  }

  async #requestCatchUp(member: string): Promise<void> {
    const { bus, members, timers } = this.#options;
    const request = { role: CATALOG_ROLE, member, payload: NOTHING };
    while (members.find(member) !== undefined) {
      try {
        await bus.request({ ...request, timeoutMs: OWNER_RESPONSE_MS_MAX });
        return;
      } catch (error) {
        if (!(error instanceof BusError)) throw error;
        await timers.sleep(SHARD_WATCH_MS);
      }
    }
  }
}
