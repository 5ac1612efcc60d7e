/**
 * Cluster membership: the processes of a cell that hold rows in memory, as reported by heartbeats.
 *
 * Heartbeats only decide when a member attempts a failover; the WAL decides who owns a shard. A
 * false suspicion, for example of a member that paused briefly, costs time but loses no rows.
 */
import type { ShardId } from '../base/brand.ts';
import {
  MEMBER_HEARD_MS,
  MEMBER_SILENCE_MS,
  MEMBER_UPGRADE_MS_MAX,
} from '../base/limits/cluster.ts';
import { UnusableDependency } from '../base/unusable-dependency.ts';
import { RECORDS_FORMAT } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { MemberRole } from '../host/config/config.ts';
import type { Timers } from '../host/timers.ts';
import { FRAGMENT_FORMAT } from '../operators/api.ts';
import type { Bus, Heartbeat } from '../substrate/bus/api.ts';
import { isSkewed } from './clock-differences.ts';
import { BATCH_FORMAT } from './forwarded-batch.ts';
import { type HealthReport, healthOf } from './health-reports.ts';
import type { Peer } from './member-probes.ts';
import { Presence } from './presence.ts';
import { withEffectiveRoles } from './roles.ts';

/** The bus role that all members share. */
export const MEMBER_ROLE = 'memory';

export interface Member extends Peer {
  /** The name is unique in the cell and stays the same after a restart. */
  readonly name: string;
  readonly zone: string;
  /** Undefined for older versions, which have no roles. */
  readonly role?: MemberRole | undefined;
  /** Whether the member is still loading its replicas. Older versions do not report it. */
  readonly isStarting: boolean;
  /** Whether the member is shutting down. If so, it takes over no more shards. */
  readonly isLeaving: boolean;
  /** The shards for which it accepts rows, with the load of each (shard-loads.ts). */
  readonly owns: ReadonlyMap<ShardId, number>;
  /** The shards whose rows it has, including those that it owns. */
  readonly holds: ReadonlySet<ShardId>;
  /** The applied WAL index of each shard that it owns; empty for older versions. */
  readonly applied: ReadonlyMap<ShardId, number>;
  /** Undefined for older versions, which do not report it. */
  readonly version?: string | undefined;
  /** Its FRAGMENT_FORMAT (operators/fragment.ts); undefined for the first release. */
  readonly partsFormat?: number | undefined;
  /** Its BATCH_FORMAT (forwarded-batch.ts); undefined up to version 0.4.0. */
  readonly batchFormat?: number | undefined;
  /** The RECORDS_FORMAT that it supports (catalog/log/compatibility.ts). */
  readonly recordsFormat: number;
  /** Undefined up to version 0.6.0. */
  readonly health?: HealthReport | undefined;
}

/** A member that has been seen at some time. It may be down now. */
export interface KnownMember {
  readonly member: Member;
  readonly isPresent: boolean;
  /** Time since its last heartbeat. */
  readonly silentMs: number;
}

export interface MembersOptions {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly self: Pick<Member, 'name' | 'zone' | 'url' | 'token' | 'version' | 'role'>;
  /** The format that this member advertises; by default the newest that it supports. */
  readonly recordsFormat?: number;
  /** Returns this member's current `owns`; `held` returns its `holds`. */
  readonly owned: () => ReadonlyMap<ShardId, number>;
  readonly held: () => readonly ShardId[];
  readonly applied?: (shard: ShardId) => number;
}

export class Members {
  readonly #options: MembersOptions;
  readonly #presence: Presence;
  readonly #startMs: number;
  readonly #stopWatchingName: () => void;
  /** Another member with the name or the address of this one. */
  #double: Member | undefined;
  #isStarting = true;
  #isLeaving = false;
  /** Returns the trusted time of this member, which is 0 until it has one. */
  trustedMs = (): number => 0;
  /** What this member's heartbeats report about its connections (member-health.ts). */
  health: HealthReport = { hears: [], unreached: [], lacks: [], confirms: [], faults: 0 };

  constructor(options: MembersOptions) {
    this.#options = options;
    this.#startMs = options.clock.elapsedMs();
    const { name: member, zone, url, token, version = '', role = 'all' } = options.self;
    const self = () => ({
      member,
      status: {
        zone,
        url,
        ...(token && { token }),
        health: JSON.stringify(this.health),
        version,
        role,
        isStarting: this.#isStarting,
        isLeaving: this.#isLeaving,
        partsFormat: FRAGMENT_FORMAT,
        batchFormat: BATCH_FORMAT,
        recordsFormat: options.recordsFormat ?? RECORDS_FORMAT,
        owns: [...options.owned()].map((each) => each.join(':')).join(','),
        holds: options.held().join(','),
        applied: [...this.#applied].map((each) => each.join(':')).join(','),
        time: options.clock.nowMs(),
        trusted: this.trustedMs(),
      },
    });
    this.#presence = new Presence({ ...options, role: MEMBER_ROLE, self });
    this.#presence.beat();
    this.#stopWatchingName = options.bus.watch(MEMBER_ROLE, (heartbeat) => {
      const other = memberOf(heartbeat);
      const isSelf = other.name === member && other.url === url && other.token === token;
      if (!isSelf && !other.isLeaving && (other.name === member || other.url === url))
        this.#double = other;
    });
  }

  /**
   * Throws if another member has used this name or this address since this one began to start. With
   * one name they would keep taking each other's shards, and with one address others would reach
   * only one of them. A predecessor that is shutting down does not count.
   */
  requireOwnIdentity(): void {
    if (this.#double === undefined) return;
    const { name, url } = this.#double;
    if (url === this.#options.self.url) {
      throw new UnusableDependency(
        `the member ${name} also advertises ${url}; give each member the address at which the ` +
          'others reach it, with --host or --member-url',
      );
    }
    throw new UnusableDependency(
      `the member at ${url} is also named ${name}; ` +
        'stop it, or give this one another name with --member',
    );
  }

  get name(): string {
    return this.#options.self.name;
  }

  /** The other live members, with the roles that they announce. */
  get others(): readonly Member[] {
    return this.#othersAmong(this.#presence.present);
  }

  /** Those of them that this member's health report lists. */
  get recentlyHeard(): readonly Member[] {
    return this.#othersAmong(this.#presence.heardWithin(MEMBER_HEARD_MS));
  }

  #othersAmong(heartbeats: readonly Heartbeat[]): readonly Member[] {
    return heartbeats.map(memberOf).filter(({ name }) => name !== this.name);
  }

  /** Stops listing a member that is down. Returns whether it was known. */
  forget(name: string): boolean {
    return this.#presence.forget(name);
  }

  /** All other members ever seen, including those that are down. */
  get known(): readonly Member[] {
    return this.#othersAmong(this.#presence.known);
  }

  /** All live members, including this one, sorted by name and with their effective roles. */
  get present(): readonly Member[] {
    const all = [this.self, ...this.others];
    return withEffectiveRoles(all.sort((a, b) => (a.name < b.name ? -1 : 1)));
  }

  /** The live members that are not leaving and whose clocks are right. */
  get staying(): readonly Member[] {
    const wrong = this.#withWrongClocks;
    return this.present.filter(({ isLeaving, name }) => !isLeaving && !wrong.has(name));
  }

  /** Whether this member has listened long enough to have heard from every live member. */
  get hasHeardAll(): boolean {
    return this.#options.clock.elapsedMs() - this.#startMs >= MEMBER_SILENCE_MS;
  }

  /**
   * The highest RECORDS_FORMAT that all members support. A member that has stopped may come back
   * with its old release, so it counts for a while, unless a new one has joined its zone since.
   */
  get commonFormat(): number {
    const sinceMs = this.#options.clock.elapsedMs() - MEMBER_UPGRADE_MS_MAX;
    const heard = this.#presence.heard.map((each) => ({ ...each, ...memberOf(each.heartbeat) }));
    const expected = heard.filter(
      ({ atMs, zone, name }) =>
        atMs > sinceMs &&
        name !== this.#options.self.name &&
        !heard.some((other) => other.zone === zone && other.firstMs > atMs),
    );
    return Math.min(...[...this.present, ...expected].map(({ recordsFormat }) => recordsFormat));
  }

  /** All members ever seen, sorted by name. */
  get all(): readonly KnownMember[] {
    const nowMs = this.#options.clock.elapsedMs();
    const { self } = this;
    const present = new Set(this.present.map(({ name }) => name));
    const others = this.#presence.heard
      .map(({ heartbeat, atMs }) => ({ member: memberOf(heartbeat), silentMs: nowMs - atMs }))
      .filter(({ member }) => member.name !== self.name)
      .map((known) => ({ ...known, isPresent: present.has(known.member.name) }));
    return [{ member: self, isPresent: true, silentMs: 0 }, ...others].sort((a, b) =>
      a.member.name < b.member.name ? -1 : 1,
    );
  }

  get self(): Member {
    const { self, owned, held, recordsFormat = RECORDS_FORMAT } = this.#options;
    const { role = 'all' } = self;
    const [isStarting, isLeaving] = [this.#isStarting, this.#isLeaving];
    const holds = new Set(held());
    const applied = this.#applied;
    const formats = { partsFormat: FRAGMENT_FORMAT, batchFormat: BATCH_FORMAT, recordsFormat };
    const shards = { owns: owned(), holds, applied };
    return { ...self, ...formats, ...shards, role, isStarting, isLeaving, health: this.health };
  }

  get #applied(): ReadonlyMap<ShardId, number> {
    const { owned, applied = () => 0 } = this.#options;
    return new Map([...owned().keys()].map((shard) => [shard, applied(shard)]));
  }

  /** This member's clock offset from the majority (negative if behind); 0 if no majority agrees. */
  get clockAheadMs(): number {
    return this.#presence.clockDifferences.get(this.#options.self.name) ?? 0;
  }

  /** The trusted times that the running members have announced. Older versions announce none. */
  get trustedTimes(): readonly number[] {
    return this.#presence.present.flatMap(({ status }) => Number(status['trusted']) || []);
  }

  /** Names of the members whose clocks are skewed from the majority. */
  get #withWrongClocks(): ReadonlySet<string> {
    const wrong = [...this.#presence.clockDifferences].filter(([, aheadMs]) => isSkewed(aheadMs));
    return new Set(wrong.map(([name]) => name));
  }

  /** Returns undefined if the member is down or unknown. */
  find(name: string): Member | undefined {
    return this.present.find((member) => member.name === name);
  }

  /** Announces that this member has loaded its replicas. */
  started(): void {
    this.#isStarting = false;
    this.#stopWatchingName();
  }

  /** Signals the other members to take over this member's shards. */
  leave(): void {
    this.#isLeaving = true;
    this.#presence.beat();
  }

  stop(): void {
    this.#stopWatchingName();
    this.#presence.stop();
  }
}

/** Caches parsed heartbeats, which are read many times per second. */
const parsed = new WeakMap<Heartbeat, Member>();

export function memberOf(heartbeat: Heartbeat): Member {
  const member = parsed.get(heartbeat) ?? readMember(heartbeat);
  parsed.set(heartbeat, member);
  return member;
}

function readMember(heartbeat: Heartbeat): Member {
  const { status } = heartbeat;
  return {
    ...peerOf(heartbeat),
    zone: String(status['zone']),
    health: healthOf(heartbeat),
    role: status['role'] as MemberRole | undefined,
    isStarting: status['isStarting'] === true,
    isLeaving: status['isLeaving'] === true,
    owns: ownedOf(status['owns']),
    applied: ownedOf(status['applied']),
    holds: new Set(listed(status['holds']).map(Number) as ShardId[]),
    version: String(status['version'] ?? '') || undefined,
    partsFormat: formatOf(heartbeat),
    batchFormat: Number(status['batchFormat']) || undefined,
    // Older versions do not report it.
    recordsFormat: Number(status['recordsFormat'] ?? 1),
  };
}

/** Returns how to reach the member or worker. */
export function peerOf({ member: name, status }: Heartbeat): Peer {
  return { name, url: String(status['url']), token: status['token'] as string | undefined };
}

/** Returns the FRAGMENT_FORMAT of a member or worker; undefined for the first release. */
export function formatOf({ status }: Heartbeat): number | undefined {
  const { partsFormat } = status;
  return typeof partsFormat === 'number' ? partsFormat : undefined;
}

/** Parses a list of `shard:number` pairs. */
function ownedOf(list: unknown): ReadonlyMap<ShardId, number> {
  return new Map(listed(list).map((each) => each.split(':').map(Number) as [ShardId, number]));
}

function listed(list: unknown): readonly string[] {
  return String(list ?? '')
    .split(',')
    .filter(Boolean);
}
