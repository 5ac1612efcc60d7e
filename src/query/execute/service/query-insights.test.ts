/**
 * Tests what QueryInsights say of scans: the widest range of time and the largest share of space.
 */
import { describe, expect, test } from 'vitest';
import type { Nanos } from '../../../base/brand.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import { spaceRangesOf, WHOLE_PLANE } from '../../../tiles/api.ts';
import { type InsightFacts, scanInsights } from './query-insights.ts';

const SECOND = 1_000_000_000n;
const HOUR = 3600n * SECOND;
const NOW = (1_800_000_000n * SECOND) as Nanos;
const FUTURE = 900n * SECOND;

interface Scan {
  readonly table?: string;
  /** The beginning of the range, in nanoseconds before now. */
  readonly from?: bigint;
  /** The end, which is not included, in nanoseconds before now; absent if the range has no end. */
  readonly until?: bigint;
  readonly keys?: readonly string[];
}

function factsOf({ table = 'cpu', from = HOUR, until, keys }: Scan): InsightFacts {
  const fromTime = (NOW - from) as Nanos;
  const untilTime = until === undefined ? WHOLE_PLANE.timeHi : ((NOW - until) as Nanos);
  const partitionKey = { kind: 'measure' };
  return {
    table: { id: table, database: 'iot', name: table, partitionKey } as unknown as TableEntry,
    times: { fromTime, untilTime },
    space: keys && spaceRangesOf(keys),
  };
}

const insightsOf = (...scans: readonly Scan[]) => scanInsights(scans.map(factsOf), NOW);

describe('the range of time', () => {
  test.each<[string, Scan, bigint]>([
    ['includes both ends', { from: 24n * HOUR, until: HOUR - 1n }, 23n * HOUR],
    ['is shorter by one when its end is not included', { from: HOUR, until: 0n }, HOUR - 1n],
    ['ends where no row can be newer', { from: HOUR }, HOUR + FUTURE],
    ['ends there too when the statement goes on', { from: HOUR, until: -HOUR }, HOUR + FUTURE],
    ['of one moment is nothing', { from: HOUR, until: HOUR - 1n }, 0n],
    ['that is empty is nothing', { from: HOUR, until: HOUR }, 0n],
    ['that no row can have yet is nothing', { from: -HOUR }, 0n],
  ])('%s', (_, scan, nanos) => {
    expect(insightsOf(scan).time?.value).toBe(nanos);
  });
});

describe('the share of the space', () => {
  test.each<[string, Scan, number]>([
    ['is all without the partition key', {}, 1],
    ['is a point for a value of it', { keys: ['a'] }, 2 ** -32],
    ['grows with each value, and not with repeated ones', { keys: ['a', 'b', 'a'] }, 2 ** -31],
    ['is nothing when the key can have no value', { keys: [] }, 0],
  ])('%s', (_, scan, share) => {
    expect(insightsOf(scan).space?.value).toBe(share);
  });
});

test('of several scans the widest is told, on each axis by itself', () => {
  const narrow = { table: 'a', from: 2n * HOUR, keys: ['x'] };
  const short = { table: 'b', from: HOUR };
  expect(insightsOf(narrow, short, short, { ...narrow, from: HOUR })).toMatchObject({
    tables: 2,
    time: { table: { name: 'a' }, value: 2n * HOUR + FUTURE },
    space: { table: { name: 'b' }, value: 1 },
  });
});

test('without tables there is nothing to tell', () => {
  expect(insightsOf()).toEqual({ tables: 0, space: undefined, time: undefined });
});
