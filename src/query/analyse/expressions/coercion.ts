/**
 * Defines the implicit coercions between types, and the common supertype of two types.
 *
 *   unknown → anything      integer → bigint → double      date → timestamp
 *   varchar → timestamp, varchar → date    (Timestream's own: text where a time is needed)
 *   timestamp → timestamp with time zone   (in UTC)
 *
 * A function that has no overload for a time with a zone gets its local time, as from a cast. That
 * is how `hour()` and `date_format()` use the zone. No common supertype drops a zone.
 *
 * Arrays, rows, maps and series are coerced element by element. Each coercion has a cost, by which
 * the resolver chooses the closest overload. String to time costs most, so `f(varchar)` is
 * preferred to `f(timestamp)` where both exist.
 */
import { innerTypes, rowOf, type SqlType, sameType, UNKNOWN, withInnerTypes } from '../types.ts';

const SCALAR_COSTS: Readonly<Record<string, number>> = {
  'integer>bigint': 1,
  'bigint>double': 2,
  'integer>double': 3,
  'date>timestamp': 2,
  'varchar>timestamp': 20,
  'varchar>date': 21,
  'timestamp>timestamptz': 2,
  'date>timestamptz': 4,
  'varchar>timestamptz': 22,
  'timestamptz>timestamp': 30,
};

const UNKNOWN_COST = 1;

/** The cost of coercing `from` to `to`: 0 for equal types, undefined if it is impossible. */
export function coercionCost(from: SqlType, to: SqlType): number | undefined {
  if (sameType(from, to)) return 0;
  if (from.kind === 'unknown') return to.kind === 'function' ? undefined : UNKNOWN_COST;
  const [sources, targets] = [innerTypes(from), innerTypes(to)];
  if (from.kind !== to.kind || sources.length !== targets.length) {
    return SCALAR_COSTS[`${from.kind}>${to.kind}`];
  }
  let total = 0;
  for (const [at, source] of sources.entries()) {
    const cost = coercionCost(source, targets[at] ?? UNKNOWN);
    if (cost === undefined) return undefined;
    total += cost;
  }
  return total;
}

export function canCoerce(from: SqlType, to: SqlType): boolean {
  return coercionCost(from, to) !== undefined;
}

/**
 * The narrowest type that both types can be coerced to. CASE branches, UNION columns, IN lists and
 * comparisons use it.
 */
export function commonSuperType(a: SqlType, b: SqlType): SqlType | undefined {
  if (a.kind === 'varchar' && b.kind === 'varchar') {
    return a.length !== undefined && b.length !== undefined
      ? { kind: 'varchar', length: Math.max(a.length, b.length) }
      : { kind: 'varchar' };
  }
  const [inner, others] = [innerTypes(a), innerTypes(b)];
  if (a.kind === b.kind && inner.length > 0) {
    if (inner.length !== others.length) return undefined;
    const common = inner.flatMap((type, at) => commonSuperType(type, others[at] ?? UNKNOWN) ?? []);
    if (common.length < inner.length) return undefined;
    return withInnerTypes(a.kind === 'row' && b.kind === 'row' ? withSharedNames(a, b) : a, common);
  }
  if (a.kind === 'timestamptz' && canCoerce(b, a)) return withoutPrecision(a);
  if (canCoerce(a, b)) return withoutPrecision(b);
  if (canCoerce(b, a)) return withoutPrecision(a);
  return undefined;
}

/**
 * The type without its precision. A precision says where a cast rounds, and combining two values
 * must not round them.
 */
function withoutPrecision(type: SqlType): SqlType {
  return 'precision' in type ? { kind: type.kind } : type;
}

type RowType = Extract<SqlType, { kind: 'row' }>;

/**
 * Returns the first row type, keeping only the field names that the second shares, ignoring case.
 */
function withSharedNames(a: RowType, b: RowType): SqlType {
  return rowOf(
    a.fields.map(({ name, type }, at) => {
      const isShared = name?.toLowerCase() === b.fields[at]?.name?.toLowerCase();
      return isShared && name !== undefined ? { name, type } : { type };
    }),
  );
}

export function commonSuperTypeOf(types: readonly SqlType[]): SqlType | undefined {
  let common: SqlType | undefined = types[0];
  for (const type of types.slice(1)) {
    if (common === undefined) return undefined;
    common = commonSuperType(common, type);
  }
  return common;
}

const NUMBERS = ['integer', 'bigint', 'double'];
const PLAIN = ['boolean', ...NUMBERS, 'varchar', 'json'];
const COLLECTIONS: readonly string[] = ['array', 'map', 'row'];
const TIMESTAMPS = ['timestamp', 'timestamptz'];
const INTERVALS = ['interval-day-second', 'interval-year-month'];

/** For each type, the other types that can be cast to it. */
const CASTS: Readonly<Record<string, readonly string[]>> = {
  boolean: PLAIN,
  integer: PLAIN,
  bigint: PLAIN,
  double: PLAIN,
  varchar: ['boolean', ...NUMBERS, 'date', 'time', ...TIMESTAMPS, ...INTERVALS, 'json'],
  date: ['varchar', ...TIMESTAMPS],
  time: ['varchar', ...TIMESTAMPS],
  timestamp: ['varchar', 'date', 'time', 'timestamptz'],
  timestamptz: ['varchar', 'date', 'time', 'timestamp'],
  varbinary: ['varchar'],
  json: [...PLAIN, 'date', ...TIMESTAMPS],
};

/** Whether `CAST(from AS to)` is allowed. functions/casts.ts says what it does. */
export function canCast(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'unknown' || sameType(from, to)) return true;
  const [parts, targets] = [innerTypes(from), innerTypes(to)];
  if (from.kind === to.kind && COLLECTIONS.includes(to.kind)) {
    if (parts.length !== targets.length) return false;
    return parts.every((part, at) => canCast(part, targets[at] ?? UNKNOWN));
  }
  if (from.kind === 'json' && COLLECTIONS.includes(to.kind)) {
    return targets.every((target) => canCast(from, target));
  }
  if (to.kind === 'json' && COLLECTIONS.includes(from.kind)) {
    return parts.every((part) => canCast(part, to));
  }
  return CASTS[to.kind]?.includes(from.kind) ?? false;
}
