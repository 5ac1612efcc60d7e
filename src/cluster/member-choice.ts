/**
 * Load balancing for a gateway (api/timestream/gateway.ts). Among the members whose role fits the
 * request, it prefers those in the gateway's zone, and then the fewest in-flight requests.
 *
 * Ingest and query members are also chosen by where the rows of the request's table are
 * (table-shards.ts), or each additional member would add the cost of forwarding them.
 *
 * A member with a skewed clock gets no requests, because it would reject their signatures and
 * validate their timestamps against the wrong time.
 *
 * A member ranks last if it recently failed to accept a request, or if its probes find it unready
 * or unreachable. Requests to a member are aborted when its heartbeats stop or a probe fails. If
 * all heartbeats stop, however, the gateway has lost its own NATS server, and keeps using the last
 * known members until it reconnects.
 */
import { createHash } from 'node:crypto';
import type { ShardId } from '../base/brand.ts';
import { GATEWAY_AVOIDS_MS, PROBE_MS_MAX, SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { HttpPost } from '../host/network/http-post.ts';
import type { Timers } from '../host/timers.ts';
import type { Bus } from '../substrate/bus/api.ts';
import { isSkewed } from './clock-differences.ts';
import { MemberProbes } from './member-probes.ts';
import { MEMBER_ROLE, type Member, memberOf } from './members.ts';
import { Presence } from './presence.ts';
import { isMeantFor, type Workload, withEffectiveRoles } from './roles.ts';
import { type NamedTable, TableShards } from './table-shards.ts';

export interface MemberChoiceOptions {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Sends the probes. */
  readonly post: HttpPost;
  /** The gateway's zone. If it is empty, all members are equally near. */
  readonly zone: string;
}

/** What a gateway knows about a request. */
export interface RequestRoute {
  readonly workload?: Workload | undefined;
  readonly table?: NamedTable | undefined;
  /**
   * Requests with the same value go to the same member while it is available, whatever its load.
   */
  readonly affinity?: string | undefined;
}

/** A query costs about this many times as much on a member that has to fetch its rows. */
const REMOTE_QUERY_COST = 2;

interface InFlightRequest {
  readonly onSilence: () => void;
}

export class MemberChoice {
  readonly #options: MemberChoiceOptions;
  readonly #presence: Presence;
  readonly #tableShards: TableShards;
  readonly #probes: MemberProbes;
  readonly #stopWatching: () => void;
  #known: readonly Member[] = [];
  /** In-flight requests by member URL. */
  readonly #inFlight = new Map<string, Set<InFlightRequest>>();
  /** The time until which each member is avoided, by member URL. */
  readonly #avoided = new Map<string, number>();
  /** Counted for each workload, or alternating writes and queries would skip members. */
  readonly #turns = new Map<Workload | undefined, number>();

  constructor(options: MemberChoiceOptions) {
    this.#options = options;
    this.#presence = new Presence({ ...options, role: MEMBER_ROLE });
    this.#tableShards = new TableShards(options);
    const peers = () => this.#known;
    this.#probes = new MemberProbes({ ...options, timeoutMs: PROBE_MS_MAX, peers });
    this.#stopWatching = options.timers.every(SHARD_WATCH_MS, () => this.#refresh());
  }

  get isEmpty(): boolean {
    return this.#known.length === 0;
  }

  /** Whether some member can serve the requests of this gateway now. */
  get canServe(): boolean {
    return this.#known.some((member) => this.#isServing(member));
  }

  /** Whether the table of a request can affect the choice. */
  get hasRoles(): boolean {
    return this.#known.some(({ role }) => role !== 'all');
  }

  /** Returns undefined if there are no other members than those in `except`. */
  choose(except: ReadonlySet<string>, route: RequestRoute = {}): Member | undefined {
    const { workload, table, affinity } = route;
    const shard = table && this.#tableShards.of(table);
    const others = this.#membersFor(workload).filter(({ url }) => !except.has(url));
    // Round-robin among members of equal rank and load.
    const turn = this.#turns.get(workload) ?? 0;
    this.#turns.set(workload, turn + 1);
    const first = turn % Math.max(1, others.length);
    const cost = (member: Member) =>
      affinity === undefined ? this.#cost(member, shard) : rendezvousHash(affinity, member);
    return [...others.slice(first), ...others.slice(0, first)].sort(
      (a, b) => this.#rank(a, shard) - this.#rank(b, shard) || cost(a) - cost(b),
    )[0];
  }

  /** Call it when the member has served a request about the table. */
  accepted({ name }: Member, table: NamedTable): void {
    this.#tableShards.refresh(table, name);
  }

  /** Counts a request to the member as in progress until the returned function is called. */
  begin({ url }: Member, onSilence: () => void): () => void {
    const waiting = { onSilence };
    const all = this.#inFlight.get(url) ?? new Set();
    this.#inFlight.set(url, all.add(waiting));
    return () => {
      all.delete(waiting);
      if (all.size === 0 && this.#inFlight.get(url) === all) this.#inFlight.delete(url);
    };
  }

  avoid({ url }: Member): void {
    this.#avoided.set(url, this.#options.clock.elapsedMs() + GATEWAY_AVOIDS_MS);
  }

  stop(): void {
    this.#stopWatching();
    this.#probes.stop();
    this.#presence.stop();
  }

  #isServing(member: Member): boolean {
    return !member.isStarting && !member.isLeaving && this.#probes.outcomeOf(member) === 'ready';
  }

  /** Returns all members unless one with the right role is serving. */
  #membersFor(workload: Workload | undefined): readonly Member[] {
    if (workload === undefined) return this.#known;
    const meant = this.#known.filter((member) => isMeantFor(workload, member));
    return meant.some((member) => this.#isServing(member)) ? meant : this.#known;
  }

  #rank(member: Member, shard: ShardId | undefined): number {
    const { url, zone, isLeaving, role, owns } = member;
    const { zone: own } = this.#options;
    const distance = own === '' || zone === own ? 0 : 1;
    const outcome = this.#probes.outcomeOf(member);
    if (outcome === 'unreachable') return 4 + distance;
    if (isLeaving || outcome === 'unready' || this.#avoided.has(url)) return 2 + distance;
    // The rows have to reach their owner in any case, however far away or busy it is.
    return role === 'ingest' && shard !== undefined && owns.has(shard) ? -1 : distance;
  }

  /** Estimates the time that the member needs for its in-flight requests and one more. */
  #cost({ url, role, holds }: Member, shard: ShardId | undefined): number {
    const isRemote = role === 'query' && shard !== undefined && !holds.has(shard);
    return ((this.#inFlight.get(url)?.size ?? 0) + 1) * (isRemote ? REMOTE_QUERY_COST : 1);
  }

  #refresh(): void {
    const nowMs = this.#options.clock.elapsedMs();
    for (const [url, untilMs] of this.#avoided) if (untilMs < nowMs) this.#avoided.delete(url);
    const heard = withEffectiveRoles(this.#presence.present.map(memberOf));
    if (heard.length > 0) {
      const clocks = this.#presence.clockDifferences;
      this.#known = heard.filter(({ name }) => !isSkewed(clocks.get(name) ?? 0));
    }
    if (this.#inFlight.size === 0) return;
    const live = heard.length > 0 ? heard : this.#known;
    // A member that is leaving has closed its port, but still completes its responses.
    const urls = new Set(
      live
        .filter((member) => member.isLeaving || this.#probes.reaches(member))
        .map(({ url }) => url),
    );
    for (const [url, waiting] of this.#inFlight) {
      if (!urls.has(url)) for (const { onSilence } of [...waiting]) onSilence();
    }
  }
}

/** Orders the members for a key, so that a member that joins or leaves moves only its own keys. */
function rendezvousHash(key: string, { name }: Member): number {
  return createHash('sha256').update(`${key} ${name}`).digest().readUInt32BE();
}
