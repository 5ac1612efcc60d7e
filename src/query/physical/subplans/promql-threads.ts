/**
 * Lets the threads of this process share the large parts of a PromQL query whose samples are in
 * memory. Each thread gets all scans of a part, and evaluates the series with some hashes
 * (promql/storage/series-share.ts). Objects that have to be decoded are divided by ranges of a key
 * instead (promql-subplans.ts), because each thread would otherwise decode all their pages.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  COSTS,
  extentsOf,
  isInMemory,
  NO_FILTER,
  type Scan,
  type Split,
  type Subtree,
  sharesOf,
  withExchange,
} from '../../../operators/api.ts';
import {
  type Divisible,
  divisibleIn,
  keepsTogether,
  type MetricsTask,
  type PartialTask,
} from '../../../promql/api.ts';
import type { PlannedMetrics } from '../plan-metrics.ts';
import type { Choosing } from './subplan.ts';

/** Returns the scans of each selector. Those of a shared part only receive what the threads return. */
export function sharedByThreads(
  task: MetricsTask,
  planned: PlannedMetrics,
  choosing: Choosing,
): MetricsTask['scans'] {
  const { output, rows } = task;
  const { query, resources } = choosing;
  const threads = resources.hasGivenUp ? 1 : (resources.readers?.threads ?? 1);
  // Only the direct inputs of a plan's root can have exchanges, so promql() in SQL has none.
  if (output.kind !== 'query' || rows || threads < 2 || !query.fastPaths.allows('parallel_scan'))
    return task.scans;
  const scans = [...task.scans];
  for (const part of divisibleIn(output.root)) {
    const fragments = fragmentsOf(part, { ...task, output }, planned, choosing);
    if (fragments.length < 2) continue;
    const [first] = part.selectors.flatMap((id) => task.scans[id]!);
    const idle: Scan = { ...first!.input, splits: [], filter: NO_FILTER };
    for (const id of part.selectors) scans[id] = [];
    scans[part.selectors[0]!] = [{ ...first!, input: withExchange(idle, 'threads', fragments) }];
    query.fastPaths.recordUse('parallel_scan');
  }
  return scans;
}

/** Returns a subplan for each thread, or none if the part is small or cannot be divided. */
function fragmentsOf(
  part: Divisible,
  task: MetricsTask & Pick<PartialTask, 'output'>,
  planned: PlannedMetrics,
  { resources: { readers, thresholds } }: Choosing,
): readonly Subtree[] {
  const { node, selectors } = part;
  const scans = selectors.flatMap((selector) =>
    task.scans[selector]!.map((scan) => ({ ...scan, selector })),
  );
  const inputs = scans.map(({ input }) => input);
  const splits = inputs.flatMap((input) => input.splits);
  const [inMemory, all] = [samplesIn(splits.filter(isInMemory)), samplesIn(splits)];
  const threads = Math.min(readers!.threads, Math.floor(inMemory / thresholds.sharedSamplesMin));
  // Every thread would return the series that the statement itself provides.
  const isGiven = selectors.some((id) => task.selections[id]!.given ?? task.selections[id]!.added);
  if (threads < 2 || 2 * inMemory < all || isGiven || inputs.some(({ gathered }) => gathered))
    return [];
  const plans = selectors.flatMap((id) => planned.scans[id]!);
  const dimensions = [...new Set(scans.flatMap((scan) => scan.dimensions))].filter(
    (name) => keepsTogether(part, name) && plans.every(({ isKey }) => isKey(name)),
  );
  if (dimensions.length === 0) return [];
  const partial = {
    ...task,
    output: { ...task.output, root: node },
    scans: scans.map(({ input: _input, ...mapping }) => mapping),
  };
  return sharesOf(threads).map((share) => {
    const own: PartialTask = { ...partial, hashed: { dimensions, share } };
    return {
      kind: 'subplan',
      program: { task: own },
      inputs,
      sentBytesMax: readers!.groupsBytesMax,
    };
  });
}

/** Estimates the work for these splits, in samples. */
function samplesIn(splits: readonly Split[]): number {
  return sumOf(extentsOf(splits), ({ rows, series }) => rows + series * COSTS.seriesSamples);
}
