import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ShardId } from '../base/brand.ts';
import { placeOwners, placeShards } from './placement.ts';

const members = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 8 }), {
  minLength: 1,
  maxLength: 9,
});
const shards = fc.integer({ min: 1, max: 64 });

test('every shard has an owner, and no member has two more than another', async () => {
  await fc.assert(
    fc.property(shards, members, (count, names) => {
      const placed = placeShards(count, names);
      expect(placed.size).toBe(count);
      const counts = names.map((name) => [...placed.values()].filter((one) => one === name).length);
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
    }),
  );
});

test('the order in which members are named makes no difference', async () => {
  await fc.assert(
    fc.property(shards, members, (count, names) => {
      expect(placeShards(count, names.toReversed())).toEqual(placeShards(count, names));
    }),
  );
});

test('without members no shard has an owner', () => {
  expect(placeShards(3, []).size).toBe(0);
});

const loads = fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 32 });

/** Returns the owner of each shard for the given loads. */
function ownersOf(names: readonly string[], loadList: readonly number[], from: readonly string[]) {
  const owners = new Map(from.map((member, shard) => [shard as ShardId, member]));
  const loadOf = (shard: ShardId) => loadList[shard]!;
  const deps = { shards: loadList.length, members: names, owners, loadOf, fits: [] };
  return [...placeOwners(deps).values()];
}

const sumsOf = (names: readonly string[], loadList: readonly number[], owners: readonly string[]) =>
  names.map((name) =>
    loadList.reduce((sum, load, shard) => sum + (owners[shard] === name ? load : 0), 0),
  );

test('owners share the load, and then stay who they are', async () => {
  await fc.assert(
    fc.property(loads, members, fc.nat(), (loadList, names, seed) => {
      const before = loadList.map((_, shard) => names[(seed * (shard + 7)) % (names.length + 1)]!);
      const owners = ownersOf(names, loadList, before);
      expect(ownersOf(names, loadList, owners)).toEqual(owners);
      const sums = sumsOf(names, loadList, owners);
      const [most, least] = [Math.max(...sums), Math.min(...sums)];
      // Moving any shard of the busiest member would gain too little.
      for (const [shard, load] of loadList.entries()) {
        if (owners[shard] !== names[sums.indexOf(most)]) continue;
        expect(most - (least + load)).toBeLessThanOrEqual(Math.max(0, most * 0.2));
      }
    }),
  );
});

test('owners of idle shards have as many as each other, give or take one', () => {
  const names = ['a', 'b', 'c'];
  const owners = ownersOf(names, Array(8).fill(1), Array(8).fill('a'));
  const counts = sumsOf(names, Array(8).fill(1), owners);
  expect(counts.toSorted()).toEqual([2, 3, 3]);
});

test('a busy shard has a member for itself', () => {
  const owners = ownersOf(['a', 'b'], [9, 1, 1, 1], ['a', 'a', 'b', 'b']);
  expect(owners).toEqual(['a', 'b', 'b', 'b']);
});

test('a shard goes to those who fit, also when others have less to do', () => {
  const fits = [(member: string) => member === 'a'];
  const deps = { shards: 4, members: ['a', 'b'], owners: new Map(), loadOf: () => 1 };
  expect([...placeOwners({ ...deps, fits }).values()]).toEqual(Array(4).fill('a'));
  const nobody = [() => false];
  expect(new Set(placeOwners({ ...deps, fits: nobody }).values()).size).toBe(2);
});
