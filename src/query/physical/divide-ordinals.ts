/**
 * Divides an aggregate in the mode `ordinals` among the threads of this process, for placement.ts.
 * That mode groups many distinct strings by giving each a small integer, its *ordinal*.
 *
 * Each thread numbers strings in its own way, so merging states (unfinished aggregates) that
 * contain many strings would take longer than reading the rows. The rows are therefore divided in a
 * way that needs no such merging. The first of these that applies is used:
 *
 *     the aggregate has…              each thread takes…                   and returns…
 *     a key with many values          the values with some hashes          finished groups
 *     enough time bins                a range of bins                      finished groups
 *     one column of counted strings   the strings with some hashes         counts, which add up
 *     only small states               some of the splits                   states
 *     any other key                   the values with some hashes          finished groups
 *
 * A *split* is one input of the scan: a Parquet object, or a tile of rows in memory.
 */
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import {
  type Aggregate,
  countedTextsOf,
  extentsOf,
  type HashedRows,
  isInMemory,
  type KernelAggregate,
  kernelOf,
  type NeededGroups,
  NO_FILTER,
  narrowed,
  type OrdinalsMode,
  rowsOf,
  sharesOf,
  splitFragment,
  type Thresholds,
  timesOf,
  valueKeysOf,
  withExchange,
} from '../../operators/api.ts';
import { sampledValues } from '../../scan/api.ts';
import type { DirectResult } from '../plan/api.ts';
import type { Resources } from './choose/statistics.ts';
import { cachedTexts } from './rules/many-texts.ts';
import { balancedShares } from './rules/shares.ts';

type OnOrdinals = Aggregate<OrdinalsMode>;
type Placement = Pick<Resources, 'thresholds' | 'memory' | 'readers'>;

/** With this many bins for each thread, ranges of whole bins have similar lengths. */
const BINS_PER_THREAD_MIN = 3n;

/** `result` is present if no SQL reads the groups. Returns undefined if one thread is enough. */
export function dividedOrdinals(
  aggregate: OnOrdinals,
  placement: Placement,
  result: DirectResult | undefined,
): Aggregate | undefined {
  const { readers, thresholds } = placement;
  const { input, keys, aggregates } = aggregate;
  const worthwhile = Math.floor(rowsOf(extentsOf(input.splits)) / thresholds.sharedRowsMin);
  const threads = Math.min(readers?.threads ?? 1, worthwhile);
  if (threads < 2) return undefined;
  const needed = neededGroups(aggregate, result);
  const byHashes = (key: Omit<HashedRows, 'share'>) =>
    sharesOf(threads).map((share) => ({ input, hashed: { ...key, share } }));

  const varied = valueKeysOf(aggregate).find((key) => hasManyValues(aggregate, key, placement));
  if (varied) return finishedBy(aggregate, byHashes(varied), needed);
  const ranges = rangesOfBins(aggregate, threads);
  if (ranges.length > 1) return finishedBy(aggregate, ranges, needed);
  const counted = valueKeysOf({ keys: countedTextsOf(kernelOf(aggregate)) });
  const columns = new Set(counted.map(({ column }) => JSON.stringify(column)));
  if (columns.size < 2 && !aggregates.some((each) => 'isExact' in each)) {
    const parts = counted[0] ? byHashes(counted[0]) : bySplits(aggregate, threads, thresholds);
    return parts.length > 1 ? mergedFrom(aggregate, parts) : undefined;
  }
  const other = keys.find((key) => key.kind !== 'bin');
  return other && finishedBy(aggregate, byHashes(other), needed);
}

/** The rows that one thread reads. */
interface Part {
  readonly input: Aggregate['input'];
  readonly hashed?: HashedRows;
}

/** Builds the plan in which each thread has all rows of its groups, and returns their results. */
function finishedBy(
  aggregate: OnOrdinals,
  parts: readonly Part[],
  needed: NeededGroups | undefined,
): Aggregate {
  const { statesBytesMax, subqueries } = aggregate.mode;
  const fragments = parts.map(({ input, hashed }): Aggregate => {
    const mode = { kind: 'share', statesBytesMax, subqueries, hashed, needed } as const;
    return { ...aggregate, input, mode };
  });
  return above({ ...aggregate, mode: { kind: 'union' } }, fragments);
}

/** Builds the plan in which the threads return states, and the aggregate above merges them. */
function mergedFrom(aggregate: OnOrdinals, parts: readonly Part[]): Aggregate {
  const { statesBytesMax, subqueries } = aggregate.mode;
  const aggregates = aggregate.aggregates.map(
    (each): KernelAggregate =>
      each.kind === 'distinct-texts' ? { ...each, isDisjoint: true } : each,
  );
  const fragments = parts.map(({ input, hashed }): Aggregate => {
    const mode = { kind: 'partial-share', statesBytesMax, subqueries, hashed } as const;
    return { ...aggregate, aggregates, input, mode };
  });
  return above({ ...aggregate, aggregates, mode: { kind: 'final' } }, fragments);
}

/** The aggregate above the threads reads and filters no rows itself. */
function above(aggregate: Aggregate, fragments: readonly Aggregate[]): Aggregate {
  const input = { ...aggregate.input, splits: [], filter: NO_FILTER };
  return withExchange({ ...aggregate, input }, 'threads', fragments);
}

/** Returns the groups that a LIMIT or a HAVING clause leaves, or undefined if all are needed. */
function neededGroups(
  { names, mode }: OnOrdinals,
  result: DirectResult | undefined,
): NeededGroups | undefined {
  const { order = [], limit, offset = 0n } = result ?? {};
  const isTop = limit !== undefined && order.every(({ column }) => column < names.length);
  return isTop ? { kind: 'top', order, count: Number(limit + offset) } : mode.needed;
}

/** Judges by the dictionaries of the cached objects, or else by a sample of the rows in memory. */
function hasManyValues(
  aggregate: OnOrdinals,
  key: Aggregate['keys'][number],
  { thresholds, memory }: Placement,
): boolean {
  const { splits } = aggregate.input;
  const kernel = { ...kernelOf(aggregate), keys: [key], aggregates: [], rowFilters: [] };
  const objects = splits.filter((split) => split.kind === 'object');
  if (objects.length > 0) return cachedTexts(kernel, objects, thresholds) !== 'few';
  const sample = sampledValues(kernel, splits, memory.slabs);
  return sample === undefined || sample.seen >= SAMPLED_VALUES_MANY;
}

/** A sample with this many values has enough of them to keep all threads equally busy. */
const SAMPLED_VALUES_MANY = 256;

/** Objects are cut between their row groups, and tiles between their series. */
function bySplits(aggregate: OnOrdinals, threads: number, thresholds: Thresholds): readonly Part[] {
  const { input } = aggregate;
  if (input.splits.every(isInMemory)) return splitFragment(aggregate, threads, thresholds);
  const shares = balancedShares(input.splits, threads, thresholds);
  return shares.map((splits) => ({ input: { ...input, splits } }));
}

/** Cuts the time of the scan at the starts of bins. Returns no parts if the bins are too few. */
function rangesOfBins({ keys, input }: OnOrdinals, threads: number): readonly Part[] {
  const nanos = keys.find((key) => key.kind === 'bin')?.nanos;
  const times = timesOf(extentsOf(input.splits));
  if (nanos === undefined || times === undefined) return [];
  const { from = times.first, until = times.last + 1n } = narrowed(input.filter.time, {
    from: times.first,
    until: times.last + 1n,
  });
  const first = floorDiv(from, nanos);
  const bins = floorDiv(until - 1n, nanos) + 1n - first;
  if (bins < BINS_PER_THREAD_MIN * BigInt(threads)) return [];
  const startOf = (nth: number) => (first + (bins * BigInt(nth)) / BigInt(threads)) * nanos;
  return sharesOf(threads).map(({ nth }) => {
    const range = {
      ...(nth > 0 && { from: startOf(nth) }),
      ...(nth < threads - 1 && { until: startOf(nth + 1) }),
    };
    const splits = input.splits.filter((split) => {
      const own = timesOf(extentsOf([split]));
      return !own || (own.last >= startOf(nth) && own.first < startOf(nth + 1));
    });
    const filter = { ...input.filter, time: narrowed(input.filter.time, range) };
    return { input: { ...input, splits, filter } };
  });
}
