/**
 * Chooses the implementation of each aggregate of a kernel (a filter and GROUP BY that run without
 * SQL). It creates the accumulators, which keep a state such as a sum for every group
 * (accumulator.ts), the views through which they read their input, and the result columns.
 * Aggregates share what they can: avg(x), sum(x) and stddev(x) read x through one view, and the
 * first two have one state.
 *
 * states.ts uses it to aggregate rows, and groups/merged-groups.ts to merge the states of several
 * kernels. Aggregates that take their value from the first or last row of a group (its edge), such
 * as max_by(x, time), work differently in the two, so the caller provides their columns.
 */

import { assert, assertDefined, assertNever } from '../../../base/assert.ts';
import type { Spread } from '../../../base/numbers/central-moments.ts';
import type { ColumnType, ListType, ScanSource } from '../../../engine/api.ts';
import {
  columnTypeOf,
  type Edge,
  edgeOf,
  type KernelAggregate,
  type KernelColumn,
  keyType,
  type Operand,
  type PairStatistic,
  type ScanKernel,
} from '../../../operators/api.ts';
import {
  countColumn,
  doubleColumn,
  halvesColumn,
  type ResultColumn,
  statisticColumn,
} from '../results/results.ts';
import { ColumnView } from '../rows/column-view.ts';
import { viewOf } from '../rows/row-values.ts';
import { TextHashes } from '../rows/text-hashes.ts';
import { ScanOrdinals } from '../texts/text-ordinals.ts';
import type { MergingAccumulator } from './accumulator.ts';
import { Counts, DoubleSums } from './accumulator.ts';
import { DistinctTexts } from './distinct-texts.ts';
import { DistinctValues } from './distinct-values.ts';
import { DoubleExtremes, IntegerExtremes } from './extremes.ts';
import { IntegerSums } from './integer-sums.ts';
import { ListedValues } from './listed-values.ts';
import { HigherMoments, Moments } from './moments.ts';
import { Percentiles } from './percentiles.ts';
import { TimeSeries } from './time-series.ts';

/**
 * Returns the column as it is in the first or last row of each group. `at` is the number of the
 * aggregate.
 */
type EdgeColumn = (edge: Edge, column: KernelColumn, at: number) => ResultColumn;

interface OfMoments {
  readonly kind: Spread | PairStatistic;
  readonly column: Operand;
}

export class AggregateStates {
  /** The columns of results, one for each aggregate. */
  readonly columns: readonly ResultColumn[];
  /**
   * The order of the accumulators depends only on the aggregates, so the states of several kernels
   * can be merged by index.
   */
  readonly accumulators: MergingAccumulator[] = [];
  /** The inputs of the accumulators. The caller binds each of them to every vector of rows. */
  readonly views = new Map<string, ColumnView>();
  readonly #edgeColumn: EdgeColumn;
  readonly #ordinals: ScanOrdinals;
  readonly #byKey = new Map<string, MergingAccumulator>();

  constructor(
    aggregates: readonly KernelAggregate[],
    edgeColumn: EdgeColumn,
    ordinals = new ScanOrdinals(),
  ) {
    this.#ordinals = ordinals;
    this.#edgeColumn = edgeColumn;
    this.columns = aggregates.map((aggregate, at) => this.#columnOf(aggregate, at));
  }

  #columnOf(aggregate: KernelAggregate, at: number): ResultColumn {
    const edge = edgeOf(aggregate);
    const key = stateKeyOf(aggregate) ?? '';
    if ('x' in aggregate) return this.#moments(aggregate, aggregate.x, key);
    const { kind } = aggregate;
    switch (kind) {
      case 'count-rows':
      case 'count': {
        const view = this.#view(kind === 'count' ? aggregate.column : { kind: 'time' });
        const counts = this.#state(key, () => new Counts(view));
        return countColumn((slot) => counts.countOf(slot));
      }
      case 'sum':
      case 'avg': {
        const view = this.#view(aggregate.column, 'double');
        const { state } = this.#state(key, () => new DoubleSums(view));
        const isMean = kind === 'avg';
        return doubleColumn(() => ({ has: state.counts, values: state.sums, isMean }));
      }
      case 'sum-integer':
        return this.#state(key, () => new IntegerSums(this.#view(aggregate.column)));
      case 'stddev_samp':
      case 'stddev_pop':
      case 'var_samp':
      case 'var_pop':
        return this.#moments({ kind, column: aggregate.column }, aggregate.column, key);
      case 'skewness':
      case 'kurtosis': {
        const view = this.#view(aggregate.column, 'double');
        const moments = this.#state(key, () => new HigherMoments(view));
        return statisticColumn((slot) => moments.result(slot, kind));
      }
      case 'min':
      case 'max':
      case 'first':
      case 'last': {
        const { column } = aggregate;
        return edge === undefined || column.kind === 'computed'
          ? this.#extreme(kind === 'max' ? 'max' : 'min', column, key)
          : this.#edgeColumn(edge, column, at);
      }
      case 'time-series':
        return this.#state(key, () => new TimeSeries(this.#view(aggregate.column))).column;
      case 'distinct-texts':
        return this.#distinctTexts(aggregate.column, key, aggregate.isDisjoint);
      case 'distinct': {
        const { column } = aggregate;
        if (column.kind !== 'measure' && column.kind !== 'computed') {
          return this.#distinctTexts(column, key);
        }
        const view = column.type === 'varchar' ? this.#hashes(column) : this.#view(column);
        return this.#state(key, () => new DistinctValues(view, cellsOf(column))).column;
      }
      case 'percentile': {
        const view = this.#view(aggregate.column);
        if (aggregate.isExact && typeof aggregate.at === 'number')
          return this.#state(`exact ${key}`, () => new ListedValues(view)).column(aggregate.at);
        const state = this.#state(key, () => new Percentiles(view, cellsOf(aggregate.column)));
        return state.column(aggregate.at);
      }
      default:
        return assertNever(kind, 'aggregate');
    }
  }

  #distinctTexts(column: KernelColumn, key: string, isDisjoint = false): ResultColumn {
    const ordinals = this.#ordinals.of(column);
    return this.#state(key, () => new DistinctTexts(column, ordinals, isDisjoint)).column;
  }

  #moments({ kind, column }: OfMoments, x: Operand, key: string): ResultColumn {
    const views = [this.#view(column, 'double'), this.#view(x, 'double')] as const;
    const moments = this.#state(key, () => new Moments(...views));
    return statisticColumn((slot) => moments.result(slot, kind));
  }

  #extreme(kind: 'min' | 'max', column: Operand, key: string): ResultColumn {
    const isOfRows = column.kind === 'measure' || column.kind === 'computed';
    assert(isOfRows, 'extremes are of measures or of the time');
    const view = this.#view(column);
    if (column.type === 'double') {
      const { state } = this.#state(key, () => new DoubleExtremes(view, kind));
      return doubleColumn(() => ({ has: state.seen, values: state.values }));
    }
    assert(column.type === 'bigint' || column.type === 'timestamp', 'extremes are of numbers');
    const { state } = this.#state(key, () => new IntegerExtremes(view, kind));
    return halvesColumn(() => ({ ...state, has: state.seen }));
  }

  /**
   * Returns the accumulator with this key, and creates it if it is new. The key implies the class.
   */
  #state<S extends MergingAccumulator>(key: string, create: () => S): S {
    const found = this.#byKey.get(key);
    if (found !== undefined) return found as S;
    const state = create();
    this.#byKey.set(key, state);
    this.accumulators.push(state);
    return state;
  }

  #hashes(column: Operand): ColumnView {
    const key = `${keyOf(column)} as hashes`;
    const view = this.views.get(key) ?? new ColumnView(column, 'stored', new TextHashes(column));
    this.views.set(key, view);
    return view;
  }

  #view(column: Operand, as: 'stored' | 'double' = 'stored'): ColumnView {
    const isStored = column.kind !== 'measure' || column.type === 'double' || as === 'stored';
    const key = `${keyOf(column)}${isStored ? '' : ' as double'}`;
    let view = this.views.get(key);
    if (view === undefined) {
      view = viewOf(column, as);
      this.views.set(key, view);
    }
    return view;
  }
}

/** Returns a key that two columns share only if they have the same values. */
function keyOf(column: Operand): string {
  if (column.kind === 'measure') return `measure ${column.columnId} ${column.type}`;
  if (column.kind !== 'computed') return JSON.stringify(column);
  // Plain JSON rejects bigints, and does not distinguish NaN and the infinities, or 0 and -0.
  return JSON.stringify(column, (_, value: unknown) => {
    if (typeof value === 'bigint') return `${value}n`;
    return typeof value === 'number' && (!Number.isFinite(value) || Object.is(value, -0))
      ? `number ${1 / value} ${value}`
      : value;
  });
}

function cellsOf(column: Operand): 'double' | 'integer' {
  return columnTypeOf(column) === 'double' ? 'double' : 'integer';
}

/** The name of an aggregate's state, where it differs from the aggregate's own kind. */
const STATES: Readonly<Partial<Record<KernelAggregate['kind'], string>>> = {
  avg: 'sum',
  stddev_samp: 'moments',
  stddev_pop: 'moments',
  var_samp: 'moments',
  var_pop: 'moments',
  skewness: 'higher moments',
  kurtosis: 'higher moments',
};

/**
 * The key of the state that an aggregate is made of. Aggregates with the same key share it. It is
 * undefined where the aggregate is a column in the first or last row.
 */
export function stateKeyOf(aggregate: KernelAggregate): string | undefined {
  if (aggregate.kind === 'count-rows') return 'rows';
  if (edgeOf(aggregate) !== undefined) return undefined;
  if ('x' in aggregate) return `moments ${keyOf(aggregate.column)} ${keyOf(aggregate.x)}`;
  return `${STATES[aggregate.kind] ?? aggregate.kind} ${keyOf(aggregate.column)}`;
}

export function aggregateType(aggregate: KernelAggregate): ColumnType | ListType {
  switch (aggregate.kind) {
    case 'count-rows':
    case 'count':
    case 'distinct':
    case 'distinct-texts':
    case 'sum-integer':
      return 'bigint';
    case 'min':
    case 'max':
    case 'first':
    case 'last':
      return columnTypeOf(aggregate.column);
    case 'time-series': {
      const point = [
        ['time', 'bigint'],
        ['value', columnTypeOf(aggregate.column)],
      ] as const;
      return { list: { struct: point } };
    }
    case 'percentile': {
      const type = columnTypeOf(aggregate.column);
      return typeof aggregate.at === 'number' ? type : { list: type };
    }
    default:
      return 'double';
  }
}

/** The names and types of a kernel's results: first its keys, then its aggregates. */
export function resultColumns(
  { keys, aggregates }: Pick<ScanKernel, 'keys' | 'aggregates'>,
  names: readonly string[],
): ScanSource['columns'] {
  const types = [...keys.map(keyType), ...aggregates.map(aggregateType)];
  return types.map((type, at) => ({ name: assertDefined(names[at], 'a name'), type }));
}
