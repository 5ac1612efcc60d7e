import { expect, test } from 'vitest';
import type { ShardId } from '../base/brand.ts';
import { SHARD_LOAD_BYTES } from '../base/limits/cluster.ts';
import { ShardLoads } from './shard-loads.ts';

const SHARD = 0 as ShardId;

test('a shard weighs what is written to it, and is idle again some time after', () => {
  let [nowMs, bytes] = [0, 0];
  const clock = { nowMs: () => nowMs, elapsedMs: () => nowMs };
  const loads = new ShardLoads({ loggedBytes: () => bytes }, clock);
  const pass = (seconds: number, bytesPerSecond: number): number => {
    for (let at = 0; at < seconds * 10; at++) {
      nowMs += 100;
      bytes += bytesPerSecond / 10;
      loads.of(SHARD);
    }
    return loads.of(SHARD);
  };
  expect(pass(5, 0)).toBe(1);
  expect(pass(10, 8 * SHARD_LOAD_BYTES)).toBe(5);
  expect(pass(120, 8 * SHARD_LOAD_BYTES)).toBe(9);
  expect(pass(10, 0)).toBe(5);
  expect(pass(120, 0)).toBe(1);
});
