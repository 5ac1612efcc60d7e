/**
 * Decides which shards this member should take over now. shard-controller.ts does it.
 *
 * Every member computes the same assignment (placement.ts) from the heartbeats. The candidates are
 * the members with the fewest faults (health-reports.ts) and a correct clock, because an owner runs
 * scheduled queries and seals rows by its own time. Among them, ingest members are preferred
 * (roles.ts), and then those outside the zone of the metadata leader: losing that leader blocks
 * takeovers for a few seconds, so a zone outage should lose either it or owners, never both.
 *
 *   the owner is                                  the assigned member takes the shard
 *   down, leaving, or accepts no rows             at once
 *   less healthy than the candidates              at once
 *   silent here, but reached by a healthy member  never: those who hear the owner decide
 *   healthy, and the load is uneven               when the whole cluster has been calm for a while
 *
 * Two kinds of backoff keep a lasting failure from moving shards back and forth. A member whose
 * faults recur waits longer each time before it takes load again. And a silent owner that keeps
 * taking a shard back is evidently alive, so it is left alone for longer each time.
 */
import type { ShardId } from '../base/brand.ts';
import {
  SHARD_HELD_MS,
  SHARD_MOVE_AFTER_MS,
  SHARD_ORPHANED_MS_MAX,
  TAKEOVER_BACKOFF_MS_MAX,
  ZONE_OUT_MS_MAX,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { healthiest, reaches } from './health-reports.ts';
import type { Member, Members } from './members.ts';
import { type Fits, placeOwners, placeShards } from './placement.ts';
import { membersFor } from './roles.ts';

export interface TakeoverPolicyOptions {
  readonly catalog: Pick<Catalog, 'state'>;
  readonly members: Members;
  readonly clock: Clock;
  /** Returns the last known zone of the metadata leader. */
  readonly metadataZone: () => string | undefined;
}

/** The takeovers of a shard by members that this one did not hear, since it last heard an owner. */
interface SilentTakeovers {
  readonly count: number;
  readonly lastMs: number;
}

export class TakeoverPolicy {
  readonly #options: TakeoverPolicyOptions;
  /** The time when each shard was last known to have an owner that accepts rows. */
  readonly #heldMs = new Map<ShardId, number>();
  /**
   * Since when each shard has needed a new owner, while the metadata log could have recorded one.
   */
  readonly #orphanedMs = new Map<ShardId, number>();
  readonly #silentTakeovers = new Map<ShardId, SilentTakeovers>();
  #owners: ReadonlyMap<ShardId, string> | undefined;
  /** The current candidates, and since when nothing has changed or failed. */
  #calm = { names: '', sinceMs: 0 };
  /** How often this member has lately got faults, and when it last had one. */
  #faults = { count: 0, isLasting: false, lastMs: 0 };

  constructor(options: TakeoverPolicyOptions) {
    this.#options = options;
  }

  /** Call it at short intervals, because it also keeps track of how long conditions last. */
  shardsToTakeOver(): ReadonlySet<ShardId> {
    const { members, catalog } = this.#options;
    const { staying, self } = members;
    const healthy = healthiest(staying);
    const ingesting = membersFor('ingest', healthy);
    const candidates = this.#candidates(ingesting);
    const isCalm = this.#isCalm(candidates, staying);
    this.#noteTakeovers();
    const { shards, owners } = catalog.state;
    const loadOf = (shard: ShardId) => loadAmong(staying, shard);
    const placement = { shards, members: candidates, owners, loadOf, fits: this.#fits(ingesting) };
    const isHealthy = healthy.some(({ name }) => name === self.name);
    const wanted = new Set<ShardId>();
    for (const [shard, assigned] of placeOwners(placement)) {
      const state = self.owns.has(shard) ? 'ours' : this.#stateOf(shard, healthy);
      const isOverdue = this.#isOverdue(shard, state === 'orphaned');
      // A healthy owner keeps the shard until its rows are here, or writes would wait for them.
      const canMove = isCalm && state === 'held' && self.holds.has(shard);
      if (assigned === self.name ? canMove || state === 'orphaned' : isOverdue && isHealthy)
        wanted.add(shard);
    }
    return wanted;
  }

  /**
   * Whether a zone is out, or two members do not hear each other. Moving the leader of a stream or
   * a shard could then end in an election.
   */
  readonly isSplit = (): boolean => {
    const { present } = this.#options.members;
    const isDeafTo = ({ name, health }: Member, other: Member) =>
      name !== other.name && health?.hears.includes(other.name) === false;
    return (
      this.#isZoneOut() || present.some((one) => present.some((other) => isDeafTo(one, other)))
    );
  };

  /** Whether all members of a zone have lately become silent, without having left. */
  #isZoneOut(): boolean {
    const { all, present } = this.#options.members;
    const isServed = (zone: string) => present.some((member) => member.zone === zone);
    return all.some(
      ({ member, silentMs }) =>
        silentMs < ZONE_OUT_MS_MAX && !member.isLeaving && !isServed(member.zone),
    );
  }

  #isCalm(candidates: readonly string[], staying: readonly Member[]): boolean {
    const { members, clock } = this.#options;
    const [names, nowMs] = [candidates.join(' '), clock.elapsedMs()];
    const hasFaults = staying.some(({ health }) => health?.faults);
    if (names !== this.#calm.names || hasFaults || this.#isZoneOut())
      this.#calm = { names, sinceMs: nowMs };
    const faults = this.#faults;
    const isFaulty = members.health.faults > 0;
    if (nowMs - faults.lastMs > 2 * TAKEOVER_BACKOFF_MS_MAX) faults.count = 0;
    if (isFaulty && !faults.isLasting) faults.count += 1;
    if (isFaulty) faults.lastMs = nowMs;
    faults.isLasting = isFaulty;
    const isRested = nowMs - faults.lastMs >= backoffMs(faults.count);
    return isRested && nowMs - this.#calm.sinceMs > SHARD_MOVE_AFTER_MS;
  }

  #stateOf(shard: ShardId, healthy: readonly Member[]): 'held' | 'unheard' | 'orphaned' {
    const { members, catalog, clock } = this.#options;
    const name = catalog.state.owners.get(shard);
    if (name === undefined || name === members.name) return 'orphaned';
    if (members.others.some((other) => other.name === name)) {
      this.#silentTakeovers.delete(shard);
      const owner = healthy.find((each) => each.name === name);
      return this.#isHeld(shard, owner) ? 'held' : 'orphaned';
    }
    if (healthy.some((observer) => reaches(observer, name))) return 'unheard';
    const { count = 0, lastMs = 0 } = this.#silentTakeovers.get(shard) ?? {};
    return clock.elapsedMs() - lastMs < backoffMs(count) ? 'unheard' : 'orphaned';
  }

  #noteTakeovers(): void {
    const { members, catalog, clock } = this.#options;
    const [before, { owners }] = [this.#owners, catalog.state];
    this.#owners = owners;
    if (before === undefined || before === owners) return;
    for (const [shard, owner] of owners) {
      if (owner === before.get(shard)) continue;
      this.#heldMs.delete(shard);
      this.#orphanedMs.delete(shard);
      if (members.find(owner) !== undefined) continue;
      const count = 1 + (this.#silentTakeovers.get(shard)?.count ?? 0);
      this.#silentTakeovers.set(shard, { count, lastMs: clock.elapsedMs() });
    }
  }

  /** Whether the assigned member has failed to take the shard, and this one could do so at once. */
  #isOverdue(shard: ShardId, isOrphaned: boolean): boolean {
    const { members, catalog, clock } = this.#options;
    const canRecord = members.health.confirms.includes('log');
    if (!isOrphaned || !canRecord || !catalog.state.owners.has(shard)) {
      this.#orphanedMs.delete(shard);
      return false;
    }
    const sinceMs = this.#orphanedMs.get(shard) ?? clock.elapsedMs();
    this.#orphanedMs.set(shard, sinceMs);
    return clock.elapsedMs() - sinceMs > SHARD_ORPHANED_MS_MAX && members.self.holds.has(shard);
  }

  /**
   * Whether the owner is live and accepts rows, or was recorded only recently. An owner that has
   * lost the WAL or cannot read it is live but accepts no rows.
   */
  #isHeld(shard: ShardId, owner: Member | undefined): boolean {
    const nowMs = this.#options.clock.elapsedMs();
    if (owner === undefined) return false;
    if (owner.owns.has(shard)) this.#heldMs.set(shard, nowMs);
    const heldMs = this.#heldMs.get(shard) ?? nowMs;
    this.#heldMs.set(shard, heldMs);
    return nowMs - heldMs < SHARD_HELD_MS;
  }

  /**
   * A new owner should already have the shard's rows. Prefer a member that will also keep them,
   * because it is assigned its zone's replica.
   */
  #fits(staying: readonly Member[]): readonly Fits[] {
    const { shards } = this.#options.catalog.state;
    const byName = new Map(staying.map((member) => [member.name, member]));
    const homes = new Map(
      [...new Set(staying.map(({ zone }) => zone))].map((zone) => {
        const members = staying.filter((member) => member.zone === zone);
        return [
          zone,
          placeShards(
            shards,
            members.map(({ name }) => name),
          ),
        ] as const;
      }),
    );
    const holds: Fits = (name, shard) => byName.get(name)?.holds.has(shard) === true;
    const keeps: Fits = (name, shard) =>
      holds(name, shard) && homes.get(byName.get(name)!.zone)?.get(shard) === name;
    return [keeps, holds];
  }

  /** Returns the names of the members that may own shards. */
  #candidates(members: readonly Member[]): readonly string[] {
    const apart = members.filter(({ zone }) => zone !== this.#options.metadataZone());
    return (apart.length > 0 ? apart : members).map(({ name }) => name);
  }
}

/** The first failure costs nothing, and each further one four times as much as the one before. */
function backoffMs(failures: number): number {
  if (failures < 2) return 0;
  return Math.min(TAKEOVER_BACKOFF_MS_MAX, SHARD_MOVE_AFTER_MS * 4 ** (failures - 2));
}

/** Returns the load that the shard's owner announces, or that of an idle shard. */
function loadAmong(members: readonly Member[], shard: ShardId): number {
  return members.find(({ owns }) => owns.has(shard))?.owns.get(shard) ?? 1;
}
