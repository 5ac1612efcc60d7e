/**
 * Converts a SQL window call into a function of the `window` operator, which runs without DuckDB on
 * partitions whose rows are in ascending order of time (operators/by-series.ts). read-ordered.ts
 * calls it.
 *
 * A call with `ORDER BY time DESC` is mirrored: lag() becomes lead(), the first value becomes the
 * last, and the ends of the frame are swapped. Calls are matched by signature, so a new overload is
 * left to SQL until it is listed here.
 */
import { noOtherFields } from '../../../base/fast-paths.ts';
import {
  columnTypeOf,
  type Operand,
  type WindowFrame,
  type WindowFunction,
} from '../../../operators/api.ts';
import { literal } from '../../analyse/build.ts';
import type { Expression, FrameBound, WindowCall } from '../../analyse/typed.ts';
import { BIGINT } from '../../analyse/types.ts';
import { foldToNanos } from '../fold.ts';
import type { OrderedRows } from './ordered-rows.ts';

type Kind = Exclude<WindowFunction['kind'], 'shift'> | 'lag' | 'lead' | 'count-if';

const FUNCTIONS = new Map<string, Kind>([
  ['row_number() -> bigint', 'row_number'],
  ['rank() -> bigint', 'rank'],
  ['dense_rank() -> bigint', 'dense_rank'],
  ['lag<T>(T) -> T', 'lag'],
  ['lag<T>(T, bigint) -> T', 'lag'],
  ['lag<T>(T, bigint, T) -> T', 'lag'],
  ['lead<T>(T) -> T', 'lead'],
  ['lead<T>(T, bigint) -> T', 'lead'],
  ['lead<T>(T, bigint, T) -> T', 'lead'],
  ['first_value<T>(T) -> T', 'first'],
  ['last_value<T>(T) -> T', 'last'],
  ['count() -> bigint', 'count'],
  ['count<T>(T) -> bigint', 'count'],
  ['count_if(boolean) -> bigint', 'count-if'],
  ['sum(bigint) -> bigint', 'sum'],
  ['sum(double) -> double', 'sum'],
  ['avg(double) -> double', 'avg'],
  ['stddev(double) -> double', 'stddev_samp'],
  ['stddev_samp(double) -> double', 'stddev_samp'],
  ['stddev_pop(double) -> double', 'stddev_pop'],
  ['variance(double) -> double', 'var_samp'],
  ['var_samp(double) -> double', 'var_samp'],
  ['var_pop(double) -> double', 'var_pop'],
  ['skewness(double) -> double', 'skewness'],
  ['kurtosis(double) -> double', 'kurtosis'],
  ['min<T orderable>(T) -> T', 'min'],
  ['max<T orderable>(T) -> T', 'max'],
]);

/**
 * The largest offset, which is 36 years in nanoseconds. SQL reports an overflow for some larger
 * ones, so they are left to it.
 */
const DISTANCE_MAX = 2n ** 60n;
const ONE = literal(1n, BIGINT);

/** Returns undefined if only SQL can compute the call. The caller checks its PARTITION BY. */
export function windowFunctionOf(call: WindowCall, rows: OrderedRows): WindowFunction | undefined {
  const { overload, arguments: args, distinct, filter, ignoreNulls: skipsNulls, ...over } = call;
  const { column: _column, partitionBy: _keys, orderBy, frame: _frame, ...rest } = over;
  noOtherFields(rest);
  const kind = FUNCTIONS.get((overload.unsorted ?? overload).id);
  if (kind === undefined || distinct || !isByTime(call, kind, rows)) return undefined;
  // A variant with `unsorted` sorts its frame by the time and then by its last argument. The rows
  // already have that order only if this argument is their arrival time.
  if (overload.unsorted && !rows.isArrival(args.at(-1)!)) return undefined;
  const isFromEnd = orderBy[0]?.descending === true;
  if (kind === 'row_number' || kind === 'rank' || kind === 'dense_rank') return { kind, isFromEnd };
  const [value, offset = ONE, fallback] = args;
  const column = argumentOf(kind, value, filter, rows);
  if (column === undefined) return undefined;
  if (kind === 'lag' || kind === 'lead') {
    const distance = distanceOf(offset, rows);
    const otherwise = fallback && rows.operand(fallback, 'infallible');
    if (distance === undefined || (fallback && !otherwise)) return undefined;
    const shift = Number((kind === 'lag') === isFromEnd ? distance : -distance);
    return { kind: 'shift', column, rows: shift, skipsNulls, otherwise };
  }
  const frame = frameOf(call, rows);
  if (kind === 'first' || kind === 'last') {
    const edge = (kind === 'first') === isFromEnd ? 'last' : 'first';
    return frame && { kind: edge, column, frame, skipsNulls };
  }
  if (kind === 'count-if') return frame && { kind: 'count', column, frame };
  const isNumber = ['double', 'bigint'].includes(columnTypeOf(column));
  return frame && (isNumber || kind === 'count') ? { kind, column, frame } : undefined;
}

/**
 * Converts the argument. Aggregates skip NULLs, so FILTER and count_if() are implemented by making
 * it NULL in the excluded rows. A call without an argument gets the time, which is never NULL.
 */
function argumentOf(
  kind: Kind,
  value: Expression | undefined,
  filter: Expression | undefined,
  rows: OrderedRows,
): Operand | undefined {
  const counted = kind === 'count-if' && value ? where(value, ONE) : value;
  const argument = filter ? where(filter, counted ?? ONE) : counted;
  if (argument === undefined) return { kind: 'time' };
  return rows.operand(argument, /sum|avg|stddev|var/.test(kind) ? 'summand' : 'exact');
}

function where(when: Expression, result: Expression): Expression {
  const { type } = result;
  return { kind: 'case', type, branches: [{ when, result }], otherwise: literal(null, type) };
}

/**
 * Whether the call's ORDER BY is the order in which partitions have their rows, by time and then by
 * arrival, or the reverse of that. An aggregate over whole partitions needs no order.
 */
function isByTime(
  { orderBy, frame, overload }: WindowCall,
  kind: Kind,
  rows: OrderedRows,
): boolean {
  const [time, arrival, ...others] = orderBy;
  if (time === undefined)
    return overload.kind === 'aggregate' && frame === undefined && rows.keys.length > 0;
  if (!rows.isTime(time.expression) || others.length > 0) return false;
  if (arrival === undefined) return true;
  // The operator treats rows with equal times as peers. If the arrival is a sort key too, SQL does
  // not, so the calls that depend on peers are left to SQL.
  const hasPeers =
    /rank/.test(kind) || !(frame?.unit === 'rows' || /row_number|lag|lead/.test(kind));
  const isSameWay =
    arrival.descending === time.descending && arrival.nullsFirst !== time.descending;
  return !hasPeers && isSameWay && rows.isArrival(arrival.expression);
}

/**
 * Returns the frame as distances from the current row in ascending order of time, negative for
 * earlier rows. Returns undefined for GROUPS frames and for offsets that are not supported.
 */
function frameOf({ frame, orderBy }: WindowCall, rows: OrderedRows): WindowFrame | undefined {
  const [time] = orderBy;
  if (time === undefined) return { unit: 'rows', start: undefined, end: undefined };
  const unit = frame?.unit ?? 'range';
  // Returns undefined for an unbounded end, and null for an offset that is not supported.
  const edgeOf = (bound: FrameBound): bigint | undefined | null => {
    if (!('offset' in bound)) return bound.kind === 'current-row' ? 0n : undefined;
    const distance = distanceOf(bound.offset, rows);
    if (distance === undefined) return null;
    return (bound.kind === 'preceding') === time.descending ? distance : -distance;
  };
  const edges = frame ? [edgeOf(frame.start), edgeOf(frame.end)] : [undefined, 0n];
  const [start, end] = time.descending ? edges.toReversed() : edges;
  return unit === 'groups' || start === null || end === null ? undefined : { unit, start, end };
}

/** Returns the offset in rows or nanoseconds, if it is a constant from 0 to DISTANCE_MAX. */
function distanceOf(offset: Expression, { context }: OrderedRows): bigint | undefined {
  const distance = foldToNanos(offset, context);
  return distance !== undefined && distance >= 0n && distance <= DISTANCE_MAX
    ? distance
    : undefined;
}
