/**
 * Chooses the keys of the partial groups in a two-phase aggregation (divided-grouping.ts). In the
 * first phase a kernel, a loop that filters and aggregates the rows of a scan without DuckDB, forms
 * these groups. SQL evaluates the query's own keys and conditions afterwards, once for each group,
 * so these expressions must be constant within a group.
 *
 * For an expression of dimensions and the time, this file finds the longest time bin in which the
 * expression is constant for a series. That length is its *span*:
 *
 *     hour(time)                                1 h
 *     day_of_week(time - 5h)                    1 h     such days begin at 5 o'clock
 *     upper(region)                             any
 *     concat(region, date_format(time, '%Y'))   1 d
 *
 * The expressions are rewritten to use the start of the bin instead of the time. Bins are aligned
 * to the epoch, like those of `bin()`.
 *
 * A value that varies from row to row can also become a grouping key. The key is the largest
 * sub-expression that a kernel can compute, because that has the fewest distinct values:
 *
 *     upper(state)                                    state
 *     CASE WHEN cpu > 90 THEN 'high' ELSE 'low' END   the number of the branch
 */

import { KERNEL_EXPRESSION_NODES_MAX } from '../../base/limits/query.ts';
import { ALIGNED_OFFSETS_FROM, binAlignments } from '../../base/time/bins.ts';
import { NANOS_PER_DAY } from '../../base/time/calendar.ts';
import { BIN_NANOS_MAX } from '../../operators/api.ts';
import { literal } from '../analyse/build.ts';
import { mapOperands, operandsOf, subqueryOf } from '../analyse/tree.ts';
import type {
  Column,
  ColumnId,
  ComputedColumn,
  Expression,
  ExpressionOf,
} from '../analyse/typed.ts';
import { BIGINT, BOOLEAN } from '../analyse/types.ts';
import { attempt } from '../functions/parse-time.ts';
import { foldGrid, foldToNanos, foldToText, truncationNanos } from './fold.ts';
import { RowReader } from './kernel-filter.ts';
import { belongsToSeries, type KernelInput } from './kernel-input.ts';
import { columnOf, type NewColumn, operationOf } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { isMeasure, predicatesOf } from './predicate.ts';

const DAY = NANOS_PER_DAY;
const HOUR = 3_600_000_000_000n;
const MINUTE = 60_000_000_000n;

/** The time functions whose value is constant for a whole day. */
const OF_DAYS: ReadonlySet<string> = new Set([
  'year',
  'quarter',
  'month',
  'week',
  'week_of_year',
  'year_of_week',
  'yow',
  'date',
  'day',
  'day_of_month',
  'day_of_week',
  'dow',
  'day_of_year',
  'doy',
  'last_day_of_month',
]);
/** The spans of the time functions that change during a day. */
const OF_CLOCKS: Readonly<Record<string, bigint>> = { hour: HOUR, minute: MINUTE };

/** Units of date_trunc() that have no fixed length, or are not aligned to the epoch. */
const CALENDAR_UNITS: ReadonlySet<string> = new Set(['week', 'month', 'quarter', 'year']);

/** The inputs that one expression depends on. */
interface Dependencies {
  span: bigint;
  /** The number of sub-expressions visited so far, which is limited. */
  nodes: number;
  readonly columns: Map<ColumnId, Column>;
  /** The keys that are computed for each row; undefined if measures may not be read. */
  readonly computed: ComputedColumn[] | undefined;
}

interface GroupColumns {
  /** The start of the bin. */
  readonly start: Column;
  /** The columns of the relations that are joined to the partial groups between the phases. */
  readonly joined: ReadonlySet<ColumnId>;
  readonly newColumn: NewColumn;
}

/** Rewrites the expressions of one grouping, and collects the keys that they need. */
export class GroupReader {
  /** The longest bin that suits all expressions read so far, or 0 if none depends on the time. */
  span = 0n;
  /** The keys that the partial groups need for the expressions read so far, apart from the bin. */
  readonly columns = new Map<ColumnId, Column>();
  /** The definitions of those keys that the kernel computes for each row. */
  readonly computed: ComputedColumn[] = [];
  readonly #input: KernelInput;
  readonly #context: PlanContext;
  readonly #start: Column;
  readonly #joined: ReadonlySet<ColumnId>;
  readonly #newColumn: NewColumn;

  constructor(
    input: KernelInput,
    context: PlanContext,
    { start, newColumn, joined }: GroupColumns,
  ) {
    this.#input = input;
    this.#context = context;
    this.#start = start;
    this.#joined = joined;
    this.#newColumn = newColumn;
  }

  /**
   * Rewrites an expression over rows into one over the partial groups, and records the keys that it
   * needs. Returns undefined if the rows of one group could have different values. With `series`,
   * it may depend only on dimensions, the measure name and the time. With `rows`, measures may
   * become keys too.
   */
  read(expression: Expression, of: 'series' | 'rows' = 'series'): Expression | undefined {
    const computed = of === 'rows' ? [] : undefined;
    const dependencies: Dependencies = { span: 0n, nodes: 0, columns: new Map(), computed };
    const rewritten = this.#rewrite(expression, dependencies);
    if (rewritten === undefined) return undefined;
    this.span = commonDivisor(this.span, dependencies.span);
    for (const [id, column] of dependencies.columns) this.columns.set(id, column);
    this.computed.push(...(computed ?? []));
    return rewritten;
  }

  #rewrite(expression: Expression, dependencies: Dependencies): Expression | undefined {
    const value = this.#input.resolve(expression);
    dependencies.nodes += 1;
    if (dependencies.nodes > KERNEL_EXPRESSION_NODES_MAX || !isRepeatable(value)) return undefined;
    // A double may become a key only if it is the whole expression. 0 and -0 fall into the same
    // group, but an enclosing function could distinguish them.
    const mayBeKey =
      dependencies.computed !== undefined &&
      (value.type.kind !== 'double' || dependencies.nodes === 1);
    if (value.kind === 'column') {
      if (this.#joined.has(value.column)) return value;
      const source = this.#input.sourceOf(value);
      if (!source || !(belongsToSeries(source) || (mayBeKey && isMeasure(source))))
        return undefined;
      dependencies.columns.set(value.column, { id: value.column, type: value.type });
      return value;
    }
    const key =
      mayBeKey && this.#readsMeasure(value) ? this.#overKey(value, dependencies) : undefined;
    if (key !== undefined) return key;
    const span = this.#spanOf(value);
    if (span !== undefined) {
      dependencies.span = commonDivisor(dependencies.span, span);
      return this.#overStart(value);
    }
    let isRead = true;
    const rewritten = mapOperands(value, (operand) => {
      const read = this.#rewrite(operand, dependencies);
      if (read === undefined) isRead = false;
      return read ?? operand;
    });
    return isRead ? rewritten : undefined;
  }

  #readsMeasure(expression: Expression): boolean {
    const source = this.#input.sourceOf(expression);
    if (source !== undefined) return isMeasure(source);
    return operandsOf(this.#input.resolve(expression)).some((each) => this.#readsMeasure(each));
  }

  /**
   * Makes the value a key that the kernel computes for each row, and returns the value in terms of
   * that key. For a CASE or a condition whose result a kernel cannot compute, the key is the number
   * of the branch that is taken. Returns undefined if neither is possible.
   */
  #overKey(value: Expression, dependencies: Dependencies): Expression | undefined {
    const keyOf = (expression: Expression): Expression | undefined => {
      const rows = new RowReader(this.#input, this.#context, false);
      if (expression.type.kind === 'integer' || !rows.computed(expression)) return undefined;
      const column = this.#newColumn(expression.type);
      dependencies.computed?.push({ column, expression });
      dependencies.columns.set(column.id, column);
      return columnOf(column);
    };
    const choice = value.type.kind === 'boolean' && value.kind !== 'case' ? asCase(value) : value;
    const own = keyOf(value);
    if (own !== undefined || choice.kind !== 'case') return own;
    const numberOf = (at: number) => literal(BigInt(at), BIGINT);
    const numbered = choice.branches.map(({ when }, at) => ({ when, result: numberOf(at + 1) }));
    const key = keyOf({ kind: 'case', type: BIGINT, branches: numbered, otherwise: numberOf(0) });
    const otherwise = key && this.#rewrite(choice.otherwise, dependencies);
    const branches = choice.branches.flatMap((branch, at) => {
      const result = key && this.#rewrite(branch.result, dependencies);
      return key && result ? { when: operationOf('=', key, numberOf(at + 1)), result } : [];
    });
    return otherwise && branches.length === numbered.length
      ? { ...choice, branches, otherwise }
      : undefined;
  }

  /** If the expression is a function of the time, returns the span over which it is constant. */
  #spanOf(value: Expression): bigint | undefined {
    const isDate = value.kind === 'cast' && value.type.kind === 'date';
    if (isDate) return this.#shifted(value.value, DAY);
    if (value.kind !== 'call') return undefined;
    const [first, second] = value.arguments;
    const { name } = value.overload;
    switch (name) {
      case 'bin': {
        const grid = foldGrid(value.arguments, this.#context);
        if (grid?.zone !== 'UTC' && !this.#isTimeFrom(first, ALIGNED_OFFSETS_FROM))
          return undefined;
        const nanos = grid && attempt(() => binAlignments(grid))?.reduce(commonDivisor);
        const isLong = nanos !== undefined && nanos > BIN_NANOS_MAX;
        return this.#shifted(first, isLong ? commonDivisor(nanos, DAY) : nanos);
      }
      case 'date_trunc': {
        const unit = (first && foldToText(first, this.#context))?.toLowerCase() ?? '';
        return this.#shifted(second, CALENDAR_UNITS.has(unit) ? DAY : truncationNanos(unit));
      }
      case 'date_format':
      case 'format_datetime': {
        const format = second && foldToText(second, this.#context);
        return format === undefined ? undefined : this.#shifted(first, formatSpan(name, format));
      }
      default:
        return this.#shifted(first, OF_DAYS.has(name) ? DAY : OF_CLOCKS[name]);
    }
  }

  /**
   * Returns the span of a function whose argument is `time`, given its `span` for the plain time
   * column. A shifted argument shortens it: the days of `time - 5h` are aligned only to hours.
   */
  #shifted(time: Expression | undefined, span: bigint | undefined): bigint | undefined {
    if (time === undefined || span === undefined || span <= 0n) return undefined;
    const shift = this.#shiftOf(time);
    return shift === undefined ? undefined : commonDivisor(span, shift);
  }

  /**
   * Returns the constant by which the expression shifts the time column, or for a time zone a
   * divisor of all its offsets. Returns undefined if the expression is anything else.
   */
  #shiftOf(expression: Expression): bigint | undefined {
    if (this.#isTime(expression)) return 0n;
    const value = this.#input.resolve(expression);
    const isLocalTime = value.kind === 'cast' && value.value.type.kind === 'timestamptz';
    if (isLocalTime && value.type.kind === 'timestamp' && !('precision' in value.type)) {
      return this.#shiftOf(value.value);
    }
    if (value.kind === 'call' && value.overload.name === 'at_timezone')
      return this.#offsetsOf(value);
    if (value.kind !== 'operation' || value.type.kind !== 'timestamp') return undefined;
    const [left, right] = value.operands;
    if (left === undefined || right?.type.kind !== 'interval-day-second') return undefined;
    return this.#isTime(left) ? foldToNanos(right, this.#context) : undefined;
  }

  /** For `time AT TIME ZONE zone`, a duration that divides every offset of the zone. */
  #offsetsOf({ arguments: [time, name] }: ExpressionOf<'call'>): bigint | undefined {
    const zone = name && foldToText(name, this.#context);
    if (zone === undefined || !this.#isTimeFrom(time, ALIGNED_OFFSETS_FROM)) return undefined;
    const grid = { nanos: DAY, months: 0, zone, origin: 0n };
    return attempt(() => binAlignments(grid))?.reduce(commonDivisor);
  }

  /** Whether the expression is the time, and the conditions exclude all times before `earliest`. */
  #isTimeFrom(expression: Expression | undefined, earliest: bigint): boolean {
    if (expression === undefined || !this.#isTime(expression)) return false;
    const { conditions, sources } = this.#input;
    return conditions
      .flatMap((condition) => predicatesOf(condition, this.#context))
      .filter(({ column }) => sources.get(column)?.kind === 'time')
      .some((each) => each.kind === 'range' && each.from !== undefined && each.from >= earliest);
  }

  /** Whether the expression is the time column, perhaps cast to its own type, as BI tools do. */
  #isTime(expression: Expression): boolean {
    const value = this.#input.resolve(expression);
    const isSame =
      value.kind === 'cast' &&
      value.type.kind === 'timestamp' &&
      value.value.type.kind === 'timestamp' &&
      !('precision' in value.type);
    return this.#input.sourceOf(isSame ? value.value : value)?.kind === 'time';
  }

  /** Replaces the time column in the expression with the start of the bin. */
  #overStart(expression: Expression): Expression {
    if (this.#isTime(expression)) {
      return { kind: 'column', column: this.#start.id, type: this.#start.type };
    }
    return mapOperands(this.#input.resolve(expression), (operand) => this.#overStart(operand));
  }
}

/** Returns a CASE that is true, false or NULL exactly where the condition is. */
function asCase(when: Expression): Expression {
  const branches = [
    { when, result: literal(true, BOOLEAN) },
    { when: { kind: 'not', type: BOOLEAN, value: when } as const, result: literal(false, BOOLEAN) },
  ];
  return { kind: 'case', type: BOOLEAN, branches, otherwise: literal(null, BOOLEAN) };
}

/**
 * Whether this node can be evaluated once for a group instead of once for each row. Volatile calls,
 * parameters and sub-queries cannot.
 */
function isRepeatable(value: Expression): boolean {
  if (value.kind === 'call' && value.overload.volatility === 'volatile') return false;
  return value.kind !== 'parameter' && subqueryOf(value) === undefined;
}

/**
 * Returns the span of a formatted time from the finest field in the format, or undefined if it has
 * seconds. Letters in the format's plain text count as well, which only makes the span shorter.
 */
function formatSpan(name: 'date_format' | 'format_datetime', format: string): bigint | undefined {
  const [second, minute, hour] =
    name === 'date_format' ? [/%[fsSTr]/, /%i/, /%[HhIklp]/] : [/[sSn]/, /m/, /[HhKka]/];
  if (second?.test(format)) return undefined;
  if (minute?.test(format)) return MINUTE;
  return hour?.test(format) ? HOUR : DAY;
}

function commonDivisor(a: bigint, b: bigint): bigint {
  return b === 0n ? (a < 0n ? -a : a) : commonDivisor(b, a % b);
}
