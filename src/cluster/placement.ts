/**
 * Decides which member should hold and which should own each shard. The result depends only on the
 * arguments, so all members that see the same others agree.
 *
 *   copies   The members of a zone hold equally many shards, or one more. When a member comes or
 *            leaves, few shards move besides those that it takes or had.
 *   owners   An owner stays as long as it can, unless the load is uneven.
 *
 * Each shard has its own order of preference among the members: the one with the highest hash of
 * both names comes first.
 */
import { assertDefined } from '../base/assert.ts';
import type { ShardId } from '../base/brand.ts';
import { hash32 } from '../base/hash.ts';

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
      'a member with room',
    );
    const count = taken.get(owner)! + 1;
    if (count > least) withOneMore -= 1;
    taken.set(owner, count);
    placed.set(shard as ShardId, owner);
  }
  return placed;
}

export type Fits = (member: string, shard: ShardId) => boolean;

export interface OwnersWanted {
  readonly shards: number;
  readonly members: readonly string[];
  /** The present owners. */
  readonly owners: ReadonlyMap<ShardId, string>;
  /** Returns the load of a shard: at least 1, so that idle shards are shared out as well. */
  readonly loadOf: (shard: ShardId) => number;
  /**
   * Rules about which members may own a shard. The first rule that any member fulfils counts. If
   * there is none, any member may own the shard.
   */
  readonly fits: readonly Fits[];
}

/**
 * The share of a member's load that a move has to take off it, because each move delays writes for
 * a moment.
 */
const GAIN_MIN = 0.2;

export function placeOwners(wanted: OwnersWanted): ReadonlyMap<ShardId, string> {
  const { shards, members, owners } = wanted;
  if (members.length === 0) return new Map();
  const all = Array.from({ length: shards }, (_, shard) => newPlace(shard as ShardId, wanted));
  const loads = new Map(members.map((member) => [member, 0]));
  const put = (place: Place, member: string): void => {
    if (place.member !== undefined) loads.set(place.member, loads.get(place.member)! - place.load);
    loads.set(member, loads.get(member)! + place.load);
    place.member = member;
  };
  for (const place of all) {
    const owner = owners.get(place.shard);
    if (owner !== undefined && place.able.includes(owner)) put(place, owner);
  }
  const left = all.filter(({ member }) => member === undefined);
  for (const place of left.sort((a, b) => b.load - a.load)) put(place, lightest(place, loads));
  for (let move = bestMove(all, loads); move !== undefined; move = bestMove(all, loads)) {
    put(move, lightest(move, loads));
  }
  return new Map(all.map(({ shard, member }) => [shard, assertDefined(member, 'an owner')]));
}

interface Place {
  readonly shard: ShardId;
  readonly load: number;
  /** The members that may own the shard, in its order of preference. */
  readonly able: readonly string[];
  member: string | undefined;
}

function newPlace(shard: ShardId, { members, loadOf, fits }: OwnersWanted): Place {
  const order = preferred(shard, members);
  const able = fits
    .map((isFit) => order.filter((member) => isFit(member, shard)))
    .find(({ length }) => length > 0);
  return { shard, load: loadOf(shard), able: able ?? order, member: undefined };
}

function lightest({ able }: Place, loads: ReadonlyMap<string, number>): string {
  return able.reduce((best, member) => (loads.get(member)! < loads.get(best)! ? member : best));
}

/** Returns the shard whose move relieves its owner the most, or undefined if none gains enough. */
function bestMove(places: readonly Place[], loads: ReadonlyMap<string, number>): Place | undefined {
  let best: Place | undefined;
  let most = 0;
  for (const place of places) {
    const from = loads.get(place.member!)!;
    const gain = from - (loads.get(lightest(place, loads))! + place.load);
    if (gain <= most || gain < from * GAIN_MIN) continue;
    best = place;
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
