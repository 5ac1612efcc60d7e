/**
 * Prints the operators of a physical plan for EXPLAIN (explain.ts), each indented under the one
 * that reads it. An *exchange* has several similar subtrees, its *fragments*, run by other threads
 * or processes. They are printed as one, with their figures added up.
 *
 *     top 5                                          (5 rows, 412 bytes, 0.21 ms)
 *       final aggregate                              (200 rows, 3200 bytes, 0.35 ms)
 *         exchange of 2 fragments to threads         (400 rows, 9210 bytes, 8.70 ms)
 *           partial aggregate                        (400 rows, 9210 bytes, 14.02 ms)
 *             scan 1: 4 tiles; filtered              (3200000 rows, 76800000 bytes, 0.04 ms)
 *
 * The figures appear with EXPLAIN ANALYZE. For that, each operator gets a number, its *meter*,
 * before the plan runs, and reports its work under that number as *readings*.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type AggregateMode,
  passesAll,
  type Reading,
  type Scan,
  type Split,
  scansIn,
  withScans,
} from '../../../operators/api.ts';
import {
  BRANCH_STEP,
  inputsOf,
  mapInputs,
  type Operator,
  type PhysicalPlan,
} from '../physical-plan.ts';

/**
 * Gives each operator a meter. Operators at the same position in the fragments of one exchange get
 * the same meter, so that their readings add up.
 */
export function withMeters(plan: PhysicalPlan): PhysicalPlan {
  const meters = new Map<string, number>();
  const metered = <O extends Operator>(operator: O, path: string): O => {
    const meter = meters.get(path) ?? meters.size;
    meters.set(path, meter);
    let at = 0;
    const pathOfInput = () => `${path} ${operator.kind === 'exchange' ? 0 : at++}`;
    return { ...mapInputs(operator, (input) => metered(input, pathOfInput())), meter };
  };
  return { ...plan, root: metered(plan.root, '') };
}

/** With `readings`, each line ends with the rows, bytes and own time of its operator. */
export function printOperators(root: Operator, readings?: readonly Reading[]): readonly string[] {
  const linesOf = (operator: Operator): readonly string[] => {
    const figures = readings ? `  (${figuresOf(operator, readings)})` : '';
    const inputs = shownInputs(operator).flatMap((input) => linesOf(input));
    return [describe(operator) + figures, ...inputs.map((line) => `  ${line}`)];
  };
  return linesOf(root);
}

/**
 * Returns the inputs to print. For an exchange, that is its first fragment with all their splits.
 */
function shownInputs(operator: Operator): readonly Operator[] {
  if (operator.kind === 'exchange') {
    const { fragments } = operator;
    const all = fragments.flatMap(scansIn);
    // Fragments that divide the rows by hashes or by times have splits in common.
    const splitsOf = (id: number) => [
      ...new Set(all.flatMap(({ scanId, splits }) => (scanId === id ? splits : []))),
    ];
    return [withScans(fragments[0]!, (scan) => ({ ...scan, splits: splitsOf(scan.scanId) }))];
  }
  // If an aggregate only merges what others have computed, its own empty scan is not shown.
  const isIdle =
    operator.kind === 'aggregate' && operator.gathered && !operator.input.splits.length;
  return inputsOf(operator).slice(isIdle ? 1 : 0);
}

function describe(operator: Operator): string {
  switch (operator.kind) {
    case 'sql':
      return operator.isLarge ? 'sql on all cores' : 'sql';
    case 'subplan':
      return 'text' in operator.program ? 'sql' : 'partial promql';
    case 'promql':
      return 'promql';
    case 'output': {
      const { order, limit } = operator.result;
      if (limit === undefined) return order.length > 0 ? 'sort' : 'project';
      return `${order.length > 0 ? 'top' : 'limit'} ${limit}`;
    }
    case 'aggregate':
      return AGGREGATE_NAMES[operator.mode.kind];
    case 'by-series':
      if (operator.output.kind === 'rows') return 'rows of partitions';
      if (operator.gathered) return 'final aggregate';
      return `${operator.share ? 'partial ' : ''}aggregate of partitions`;
    case 'window':
      return 'window';
    case 'asof-join':
      return 'asof join';
    case 'select':
      return 'filter';
    case 'partition':
      return `partition by ${counted(operator.keys.length, 'key')}`;
    case 'exchange':
      if (operator.merging)
        return `exchange of ${counted(operator.merging.readers.length, 'partition')} by hash`;
      return `exchange of ${counted(operator.fragments.length, 'fragment')} to ${operator.to}`;
    case 'blocks':
      return `states from ${operator.origin}`;
    case 'scan':
      return describeScan(operator);
    case 'parquet-scan': {
      const joined = operator.isJoined ? '; joined by version' : '';
      return `parquet scan ${operator.scanId}: ${counted(operator.files, 'file')}${joined}`;
    }
  }
}

const AGGREGATE_NAMES: Readonly<Record<AggregateMode['kind'], string>> = {
  streaming: 'aggregate by series',
  final: 'final aggregate',
  partial: 'partial aggregate',
  ordinals: 'aggregate on ordinals',
  share: 'aggregate of some groups',
  'partial-share': 'partial aggregate on ordinals',
  union: 'union',
};

function describeScan({ scanId, splits, filter, top, gathered, streamedRows }: Scan): string {
  const counts = new Map<string, number>();
  for (const name of splits.flatMap(nameOf)) counts.set(name, (counts.get(name) ?? 0) + 1);
  const read = [...counts].sort().map(([name, count]) => counted(count, name));
  const facts = [
    read.join(', ') || (gathered ? 'what its exchange finds' : 'nothing'),
    ...(streamedRows === undefined ? [] : ['fetched in turn']),
    ...(passesAll(filter) ? [] : ['filtered']),
    ...(top === undefined ? [] : [`bounded to ${top.count} rows`]),
  ];
  return `scan ${scanId % BRANCH_STEP}: ${facts.join('; ')}`;
}

/** Returns what a split (an input of a scan) is called. An object cut into pieces counts once. */
function nameOf(split: Split): string | [] {
  if (split.kind === 'overlap') return 'overlap';
  if (split.kind !== 'object') return 'tile';
  if (split.piece !== undefined && split.piece.nth > 0) return [];
  return split.usesSummary ? 'summary' : split.isCached ? 'packed object' : 'file';
}

function counted(count: number, name: string): string {
  return `${count} ${count === 1 ? name : `${name.replace(/ry$/, 'rie')}s`}`;
}

function figuresOf(operator: Operator, readings: readonly Reading[]): string {
  if (operator.kind === 'parquet-scan')
    return `at most ${operator.rows} rows, ${operator.bytes} bytes`;
  const total = ({ meter }: Operator, figure: 'rows' | 'bytes' | 'ms'): number =>
    sumOf(readings, (each) => (each.meter === meter ? each[figure] : 0));
  // A reading includes the time of the operator's inputs, which is subtracted here. Exchanges are
  // an exception: they run before the operators above them, and at the same time as those below.
  const within = operator.kind === 'exchange' ? [] : inputsOf(operator);
  const others = sumOf(within, (each) => (each.kind === 'exchange' ? 0 : total(each, 'ms')));
  const ms = Math.max(0, total(operator, 'ms') - others);
  return `${total(operator, 'rows')} rows, ${total(operator, 'bytes')} bytes, ${ms.toFixed(2)} ms`;
}
