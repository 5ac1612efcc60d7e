/**
 * Assigns shard replicas and owners to members. The functions are pure, so members with the same
 * view of the cluster agree.
 *
 *   replicas  The members of a zone hold the same number of shards, give or take one. When a
 *             member joins or leaves, few shards move other than its own.
 *   owners    An owner keeps its shard for as long as possible, unless the load is uneven.
 *
 * Each shard ranks the members by rendezvous hashing: the highest hash of member and shard wins.
 */
import { assertDefined } from '../base/assert.ts';
import type { ShardId } from '../base/brand.ts';
import { hash32 } from '../base/bytes/hash.ts';

export function placeShards(
  shards: number,
  members: readonly string[],
): ReadonlyMap<ShardId, string> {
  const placed = new Map<ShardId, string>();
  if (members.length === 0) return placed;
  const least = Math.floor(shards / members.length);
  let withOneMore = shards - least * members.length;
  const taken = new Map(members.map((member) => [member, 0]));
  for (let shard = 0; shard < shards; shard++) {
    const most = withOneMore > 0 ? least + 1 : least;
    const owner = assertDefined(
      preferred(shard, members).find((member) => taken.get(member)! < most),
      'a member with capacity',
    );
    const count = taken.get(owner)! + 1;
    if (count > least) withOneMore -= 1;
    taken.set(owner, count);
    placed.set(shard as ShardId, owner);
  }
  return placed;
}

export type Fits = (member: string, shard: ShardId) => boolean;

export interface OwnerPlacementInput {
  readonly shards: number;
  readonly members: readonly string[];
  /** The present owners. */
  readonly owners: ReadonlyMap<ShardId, string>;
  /** Returns the load of a shard: at least 1, so that idle shards are balanced too. */
  readonly loadOf: (shard: ShardId) => number;
  /**
   * Eligibility rules, in order of preference. The first rule that some member satisfies applies.
   * If there is none, any member may own the shard.
   */
  readonly fits: readonly Fits[];
}

/**
 * The minimum gain of a move, as a fraction of the owner's load. Every move briefly delays writes.
 */
const GAIN_MIN = 0.2;

export function placeOwners(input: OwnerPlacementInput): ReadonlyMap<ShardId, string> {
  const { shards, members, owners } = input;
  if (members.length === 0) return new Map();
  const all = Array.from({ length: shards }, (_, shard) => newAssignment(shard as ShardId, input));
  const loads = new Map(members.map((member) => [member, 0]));
  const put = (assignment: Assignment, member: string): void => {
    if (assignment.member !== undefined)
      loads.set(assignment.member, loads.get(assignment.member)! - assignment.load);
    loads.set(member, loads.get(member)! + assignment.load);
    assignment.member = member;
  };
  for (const assignment of all) {
    const owner = owners.get(assignment.shard);
    if (owner !== undefined && assignment.able.includes(owner)) put(assignment, owner);
  }
  const left = all.filter(({ member }) => member === undefined);
  for (const assignment of left.sort((a, b) => b.load - a.load))
    put(assignment, lightest(assignment, loads));
  for (let move = bestMove(all, loads); move !== undefined; move = bestMove(all, loads)) {
    put(move, lightest(move, loads));
  }
  return new Map(all.map(({ shard, member }) => [shard, assertDefined(member, 'an owner')]));
}

interface Assignment {
  readonly shard: ShardId;
  readonly load: number;
  /** The members that may own the shard, in its order of preference. */
  readonly able: readonly string[];
  member: string | undefined;
}

function newAssignment(shard: ShardId, { members, loadOf, fits }: OwnerPlacementInput): Assignment {
  const order = preferred(shard, members);
  const able = fits
    .map((isFit) => order.filter((member) => isFit(member, shard)))
    .find(({ length }) => length > 0);
  return { shard, load: loadOf(shard), able: able ?? order, member: undefined };
}

function lightest({ able }: Assignment, loads: ReadonlyMap<string, number>): string {
  return able.reduce((best, member) => (loads.get(member)! < loads.get(best)! ? member : best));
}

/** Returns the shard whose move gains the most, or undefined if no move gains enough. */
function bestMove(
  assignments: readonly Assignment[],
  loads: ReadonlyMap<string, number>,
): Assignment | undefined {
  let best: Assignment | undefined;
  let most = 0;
  for (const assignment of assignments) {
    const from = loads.get(assignment.member!)!;
    const gain = from - (loads.get(lightest(assignment, loads))! + assignment.load);
    if (gain <= most || gain < from * GAIN_MIN) continue;
    best = assignment;
    most = gain;
  }
  return best;
}

function preferred(shard: number, members: readonly string[]): readonly string[] {
  return members
    .map((member) => ({ member, weight: hash32(`${member} ${shard}`) }))
    .sort((a, b) => b.weight - a.weight || (a.member < b.member ? -1 : 1))
    .map(({ member }) => member);
}
