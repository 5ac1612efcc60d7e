/**
 * Chooses the member to which a gateway forwards a request (api/timestream/gateway.ts). It prefers members of
 * its own zone, and of these the one with the fewest requests in progress.
 *
 * A member whose clock differs from those of most members gets no requests, as it would refuse
 * their signatures and misjudge their times.
 *
 * A member that has just failed to accept a request comes last. Requests to a member that falls
 * silent are given up at once. But if the gateway hears no member at all, it has lost its own NATS
 * server and will soon find another one. Until then it continues with the members that it knew.
 */
import { GATEWAY_AVOIDS_MS, SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { Bus } from '../substrate/bus/api.ts';
import { isOff } from './clock-differences.ts';
import { MEMBER_ROLE, type Member, memberOf } from './members.ts';
import { Presence } from './presence.ts';

export interface MemberChoiceOptions {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The gateway's zone. If it is empty, all members are equally near. */
  readonly zone: string;
}

interface Waiting {
  readonly onSilence: () => void;
}

export class MemberChoice {
  readonly #options: MemberChoiceOptions;
  readonly #presence: Presence;
  readonly #stopWatching: () => void;
  #known: readonly Member[] = [];
  /** Requests in progress, by the address of the member. */
  readonly #waiting = new Map<string, Set<Waiting>>();
  /** The time until which a member is avoided, by its address. */
  readonly #avoided = new Map<string, number>();
  #turn = 0;

  constructor(options: MemberChoiceOptions) {
    this.#options = options;
    this.#presence = new Presence({ ...options, role: MEMBER_ROLE });
    this.#stopWatching = options.timers.every(SHARD_WATCH_MS, () => this.#look());
  }

  get isEmpty(): boolean {
    return this.#known.length === 0;
  }

  /** Returns undefined if there are no other members than those in `except`. */
  choose(except: ReadonlySet<string>): Member | undefined {
    const others = this.#known.filter(({ url }) => !except.has(url));
    // Members that are equally good take turns.
    const first = this.#turn++ % Math.max(1, others.length);
    return [...others.slice(first), ...others.slice(0, first)].sort(
      (a, b) => this.#rank(a) - this.#rank(b) || this.#load(a) - this.#load(b),
    )[0];
  }

  /** Counts a request to the member as in progress until the returned function is called. */
  begin({ url }: Member, onSilence: () => void): () => void {
    const waiting = { onSilence };
    const all = this.#waiting.get(url) ?? new Set();
    this.#waiting.set(url, all.add(waiting));
    return () => {
      all.delete(waiting);
      if (all.size === 0 && this.#waiting.get(url) === all) this.#waiting.delete(url);
    };
  }

  avoid({ url }: Member): void {
    this.#avoided.set(url, this.#options.clock.elapsedMs() + GATEWAY_AVOIDS_MS);
  }

  stop(): void {
    this.#stopWatching();
    this.#presence.stop();
  }

  #rank({ url, zone, isLeaving }: Member): number {
    const { zone: own } = this.#options;
    return (isLeaving || this.#avoided.has(url) ? 2 : 0) + (own === '' || zone === own ? 0 : 1);
  }

  #load({ url }: Member): number {
    return this.#waiting.get(url)?.size ?? 0;
  }

  #look(): void {
    const nowMs = this.#options.clock.elapsedMs();
    for (const [url, untilMs] of this.#avoided) if (untilMs < nowMs) this.#avoided.delete(url);
    const heard = this.#presence.present.map(memberOf);
    if (heard.length === 0) return;
    const clocks = this.#presence.clockDifferences;
    this.#known = heard.filter(({ name }) => !isOff(clocks.get(name) ?? 0));
    const urls = new Set(heard.map(({ url }) => url));
    for (const [url, waiting] of this.#waiting) {
      if (!urls.has(url)) for (const { onSilence } of [...waiting]) onSilence();
    }
  }
}
