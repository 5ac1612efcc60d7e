/**
 * Delays the answer to some changes until all members know of them:
 *
 *   changed ──► all other members: read all metadata that is recorded ──► answered
 *
 *   a deleted table           Clients that create it again at once write to any member. One that
 *                             did not know of the deletion would acknowledge rows for the old
 *                             table, which are lost with it.
 *   users, policies and tags  A member that did not know of the change would still let in who has
 *                             just lost a permission.
 *   changed rows              A member that did not know of the change would show the old ones.
 *
 * A member that falls silent is not waited for. Its shards are taken over, and their logs refuse
 * what it still appends. It knows that it may have been silent when it has not heard the others for
 * nearly as long. Then it reads all that is recorded before it decides what a user may do, or
 * answers a query.
 */
import { ServiceError } from '../base/errors.ts';
import {
  MEMBER_BEAT_MS,
  MEMBER_SILENCE_MS,
  OWNER_ANSWER_MS_MAX,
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
/** The others have heard this member one beat before it heard them, or one after. */
const UNHEARD_MS_MAX = MEMBER_SILENCE_MS - 2 * MEMBER_BEAT_MS;

export interface CatalogBarrierOptions {
  readonly bus: Bus;
  readonly members: Members;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly timers: Timers;
}

export class CatalogBarrier {
  readonly #options: CatalogBarrierOptions;
  readonly #ending: readonly (() => void)[];
  /** The last time at which this member knew all that others had been answered for. */
  #currentMs = Number.NEGATIVE_INFINITY;

  constructor(options: CatalogBarrierOptions) {
    this.#options = options;
    const { bus, members, catalog, clock } = options;
    this.#ending = [
      bus.serve(CATALOG_ROLE, members.self.name, async () => {
        await catalog.catchUp();
        return NOTHING;
      }),
      bus.watch(MEMBER_ROLE, ({ member }) => {
        // The first beat after a silence does not tell what was changed meanwhile.
        if (member !== members.self.name && this.#isCurrent) this.#currentMs = clock.elapsedMs();
      }),
    ];
  }

  stop(): void {
    for (const end of this.#ending) end();
  }

  /** Resolves when all members know what was recorded before the call. */
  async pass(): Promise<void> {
    const { members } = this.#options;
    const others = members.present.filter(({ name }) => name !== members.self.name);
    await Promise.all(others.map(({ name }) => this.#ask(name)));
  }

  /**
   * Undefined if this member knows all changes for which others have waited. Else resolves when it
   * does, or throws ServiceUnavailableException.
   */
  untilCurrent(): Promise<void> | undefined {
    return this.#isCurrent ? undefined : this.#catchUp();
  }

  get #isCurrent(): boolean {
    return this.#options.clock.elapsedMs() - this.#currentMs < UNHEARD_MS_MAX;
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

  async #ask(member: string): Promise<void> {
    const { bus, members, timers } = this.#options;
    const request = { role: CATALOG_ROLE, member, payload: NOTHING };
    while (members.find(member) !== undefined) {
      try {
        await bus.request({ ...request, timeoutMs: OWNER_ANSWER_MS_MAX });
        return;
      } catch (error) {
        if (!(error instanceof BusError)) throw error;
        await timers.sleep(SHARD_WATCH_MS);
      }
    }
  }
}
