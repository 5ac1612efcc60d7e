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
 * A member that only others hear is asked through one of them. The barrier does not wait for a
 * member that nobody hears, or that says it is cut off from the log. Its shards fail over, and
 * their WALs reject its appends. Such a member assumes that it may have been skipped, and catches
 * up before it authorizes a user or runs a query.
 */
import { ServiceError } from '../base/errors.ts';
import {
  MEMBER_HEARD_MS,
  MEMBER_HEARTBEAT_MS,
  OWNER_RESPONSE_MS_MAX,
  READ_BARRIER_MS_MAX,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { type Timers, within } from '../host/timers.ts';
import { type Bus, BusError } from '../substrate/bus/api.ts';
import { heardOnlyByOthers, isCutOff } from './health-reports.ts';
import { MEMBER_ROLE, type Members, memberOf } from './members.ts';

const CATALOG_ROLE = 'memory.catalog';
const NOTHING = new Uint8Array(0);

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
      bus.serve(CATALOG_ROLE, members.self.name, async (target) => {
        if (target.length === 0) await catalog.catchUp();
        else await this.#ask(`${Buffer.from(target)}`);
        return NOTHING;
      }),
      bus.watch(MEMBER_ROLE, (heartbeat) => {
        const { name, health } = memberOf(heartbeat);
        if (name === members.name || health?.hears.includes(members.name) === false) return;
        if (isCutOff(members)) return;
        // The first heartbeat after a gap does not prove that nothing changed during the gap.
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
    const { self, others } = this.#options.members;
    const names = [...others.map(({ name }) => name), ...heardOnlyByOthers(self, others)];
    await Promise.all(names.map((name) => this.#requestCatchUp(name)));
  }

  /**
   * Returns undefined if this member has every change that passed a barrier. Otherwise returns a
   * promise that resolves once it has caught up, or rejects with ServiceUnavailableException.
   */
  untilCurrent(): Promise<void> | undefined {
    return this.#isCurrent ? undefined : this.#catchUp();
  }

  get #isCurrent(): boolean {
    return this.#options.clock.elapsedMs() - this.#currentMs < MEMBER_HEARD_MS;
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

  /** Tries each way to the member in turn, for as long as there is one. */
  async #requestCatchUp(member: string): Promise<void> {
    const { members, timers } = this.#options;
    for (let attempt = 0; ; attempt++) {
      const { others } = members;
      const ways = [
        ...others.filter(({ name }) => name === member),
        ...others.filter(({ health }) => health?.hears.includes(member)),
      ];
      if (ways.length === 0 || (ways[0]!.name === member && isCutOff(ways[0]!))) return;
      try {
        return await this.#ask(member, ways[attempt % ways.length]!.name);
      } catch (error) {
        if (!(error instanceof BusError)) throw error;
        await timers.sleep(SHARD_WATCH_MS);
      }
    }
  }

  async #ask(member: string, via = member): Promise<void> {
    const payload = via === member ? NOTHING : Buffer.from(member);
    const request = { role: CATALOG_ROLE, member: via, payload, timeoutMs: OWNER_RESPONSE_MS_MAX };
    await this.#options.bus.request(request);
  }
}
