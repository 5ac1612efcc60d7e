/**
 * Comparisons, whose results differ from DuckDB's in three ways:
 *
 *   NaN          DuckDB takes it for equal to itself and larger than all numbers. Here every
 *                comparison with it is false, except `<>`, which is true. The further test is
 *                not needed if a side is a number literal. It repeats the operands, which are then
 *                computed twice: if a lambda bound them to names, DuckDB could not join by the
 *                equation. Random operands are bound all the same.
 *   zeros        0 equals -0, but the bloom filters of Parquet files tell them apart.
 *   NULL inside  an array or a row is a value like any other for DuckDB. Here `=` compares part by
 *                part: it is false if any pair differs, else NULL if any part is NULL. Ordering
 *                compares up to the first pair that differs, and fails if a part of it is NULL.
 */
import { physicalFieldNames, physicalType, type RowField, type SqlType } from '../types.ts';
import { SPECIAL, scalars, sql } from './define.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import {
  bound,
  boundAll,
  boundBoth,
  freshName,
  isNumberText,
  isRandomText,
  raise,
  writtenNumber,
} from './sql-text.ts';
import { instantText } from './zoned-text.ts';

export type Ordering = '<' | '<=' | '>' | '>=';

export const equalTo: SqlTextOf = ([a = '', b = ''], types) => equal(a, b, typeOf(types.arguments));

export const unequalTo: SqlTextOf = ([a = '', b = ''], types) => {
  const type = typeOf(types.arguments);
  if (type.kind === 'array' || type.kind === 'row' || type.kind === 'map')
    return `(NOT ${equal(a, b, type)})`;
  const plain = `(${a} <> ${b})`;
  if (type.kind !== 'double' || isNumberText(a) || isNumberText(b)) return plain;
  const different = (x: string, y: string) =>
    `(${x} <> ${y} OR (isnan(${x}) AND ${y} IS NOT NULL))`;
  return Math.max(a.length, b.length) <= REPEATED_LENGTH_MAX && ![a, b].some(isRandomText)
    ? different(a, b)
    : boundBoth(a, b, different);
};

export const ordered =
  (sign: Ordering): SqlTextOf =>
  ([a = '', b = ''], types) =>
    inOrder(a, b, sign, typeOf(types.arguments));

function typeOf([type]: readonly SqlType[]): SqlType {
  return type ?? { kind: 'unknown' };
}

/**
 * Operands up to this length are written twice. Longer ones are bound to names, because repeated
 * SQL doubles in length at each level of nesting. Operands of join conditions are never that long.
 */
const REPEATED_LENGTH_MAX = 300;

/** The name of a column. */
const COLUMN = /^\w+$/;

/** A comparison that is false where the tested side is NaN, but NULL where the other one is. */
function withoutNaN(a: string, sign: string, b: string, tested: 'left' | 'right'): string {
  const compare = (x: string, y: string): string => {
    const [own, other] = tested === 'left' ? [x, y] : [y, x];
    const isRepeated = !isNumberText(other) && other.length <= REPEATED_LENGTH_MAX;
    const missing = isRepeated ? ` OR ${other} IS NULL` : '';
    return `(${x} ${sign} ${y} AND (NOT isnan(${own})${missing}))`;
  };
  const isLong = (tested === 'left' ? a : b).length > REPEATED_LENGTH_MAX;
  return isLong || [a, b].some(isRandomText) ? boundBoth(a, b, compare) : compare(a, b);
}

/** `a = b`, for operands of this type. */
export function equal(a: string, b: string, type: SqlType): string {
  switch (type.kind) {
    case 'double':
      return equalDoubles(a, b);
    case 'array':
      return boundBoth(a, b, (x, y) => equalLists(x, y, type.element));
    case 'row':
      return boundBoth(a, b, (x, y) => {
        const pairs = fieldPairs(x, y, type.fields).map((pair) => equal(...pair));
        return `(${pairs.join(' AND ')})`;
      });
    case 'map':
      return boundBoth(a, b, (x, y) => equalMaps(x, y, type.value));
    case 'timestamptz':
      return `(${instantText(a)} = ${instantText(b)})`;
    default:
      return `(${a} = ${b})`;
  }
}

function equalDoubles(a: string, b: string): string {
  const literal = writtenNumber(a) ?? writtenNumber(b);
  // A Bloom filter has no negative zeros, because a column with one is stored without a filter.
  if (literal !== undefined && !Object.is(Number(literal), -0)) return `(${a} = ${b})`;
  const [x, y] = [withUnsignedZero(a), withUnsignedZero(b)];
  if (literal !== undefined) return `(${x} = ${y})`;
  return withoutNaN(x, '=', y, a.length <= b.length ? 'left' : 'right');
}

/** Turns -0 into 0, which also keeps DuckDB from looking the value up in a bloom filter. */
export function withUnsignedZero(double: string): string {
  return `(${double} + 0)`;
}

/**
 * The entries of a map have no order. Keys are equal or not, without NULL, and only the values are
 * compared by `=`.
 */
function equalMaps(x: string, y: string, value: SqlType): string {
  const entry = freshName('entry', x, y);
  const other = `map_extract_value(${y}, ${entry}."key")`;
  const same =
    `CASE WHEN map_contains(${y}, ${entry}."key") ` +
    `THEN ${equal(`${entry}."value"`, other, value)} ELSE false END`;
  const all = decidedBy(`list_transform(map_entries(${x}), lambda ${entry}: ${same})`, false);
  return (
    `(CASE WHEN ${x} IS NULL OR ${y} IS NULL THEN NULL ` +
    `WHEN cardinality(${x}) <> cardinality(${y}) THEN false ELSE ${all} END)`
  );
}

/** `a IS DISTINCT FROM b`. The entries of maps are sorted first. */
export const distinctFrom: SqlTextOf = ([a = '', b = ''], types) => {
  const isMap = typeOf(types.arguments).kind === 'map';
  const part = (text: string) => (isMap ? `list_sort(map_entries(${text}))` : text);
  return `(${part(a)} IS DISTINCT FROM ${part(b)})`;
};

/** The OR of a list of booleans if `decisive` is true, otherwise their AND. */
export function decidedBy(booleans: string, decisive: boolean): string {
  return bound(
    booleans,
    (each) =>
      `CASE WHEN list_contains(${each}, ${decisive}) THEN ${decisive} ` +
      `WHEN list_count(${each}) < len(${each}) THEN NULL ELSE ${!decisive} END`,
  );
}

function equalLists(x: string, y: string, element: SqlType): string {
  const [item, at] = [freshName('item', x, y), freshName('at', x, y)];
  const same = equal(item, `list_extract(${y}, ${at})`, element);
  const all = decidedBy(`list_transform(${x}, lambda ${item}, ${at}: ${same})`, false);
  return (
    `(CASE WHEN ${x} IS NULL OR ${y} IS NULL THEN NULL ` +
    `WHEN len(${x}) <> len(${y}) THEN false ELSE ${all} END)`
  );
}

type Pair = readonly [a: string, b: string, type: SqlType];

function fieldPairs(x: string, y: string, fields: readonly RowField[]): readonly Pair[] {
  return physicalFieldNames(fields).map((_, at) => {
    const field = (struct: string) => `struct_extract_at(${struct}, ${at + 1})`;
    return [field(x), field(y), fields[at]?.type ?? { kind: 'unknown' }];
  });
}

function inOrder(a: string, b: string, sign: Ordering, type: SqlType): string {
  switch (type.kind) {
    case 'double': {
      // DuckDB treats NaN as the largest number, so only the greater side needs a NaN test.
      const isLess = sign.startsWith('<');
      const [greater, lesser] = isLess ? [b, a] : [a, b];
      if (isNumberText(greater)) return `(${a} ${sign} ${b})`;
      // Negating both sides swaps them, which puts NaN on the lesser side. A plain column is left
      // unchanged, because DuckDB prunes parts of files by its comparison with a number.
      if (isNumberText(lesser) && !COLUMN.test(greater)) {
        return `(-(${greater}) ${sign.replace('>', '<')} -(${lesser}))`;
      }
      return withoutNaN(a, sign, b, isLess ? 'right' : 'left');
    }
    case 'array':
      return boundBoth(a, b, (x, y) => listsInOrder(x, y, sign, type.element));
    case 'row':
      return boundBoth(a, b, (x, y) => {
        const failure = raise(
          'ROW comparison not supported for fields with null elements',
          'BOOLEAN',
        );
        const pairs = fieldPairs(x, y, type.fields);
        return `(CASE WHEN ${x} IS NULL OR ${y} IS NULL THEN NULL ${decided(pairs, sign, failure)})`;
      });
    case 'timestamptz':
      return `(${instantText(a)} ${sign} ${instantText(b)})`;
    default:
      return `(${a} ${sign} ${b})`;
  }
}

/** The branches of a CASE that ends at the first pair that differs. */
function decided([pair, ...rest]: readonly Pair[], sign: Ordering, failure: string): string {
  if (pair === undefined) return `ELSE ${sign.endsWith('=')} END`;
  const [a, b] = pair;
  const missing = `WHEN ${a} IS NULL OR ${b} IS NULL THEN ${failure} `;
  if (rest.length === 0) return `${missing}ELSE ${inOrder(a, b, sign, pair[2])} END`;
  const differ = `WHEN NOT ${equal(...pair)} THEN ${inOrder(a, b, sign, pair[2])} `;
  return `${missing}${differ}${decided(rest, sign, failure)}`;
}

/**
 * Compares lists at the first position where they differ or one of them has ended. The position is
 * 0 if there is none.
 */
function listsInOrder(x: string, y: string, sign: Ordering, element: SqlType): string {
  const failure = raise('ARRAY comparison not supported for arrays with null elements', 'BOOLEAN');
  const [item, at] = [freshName('item', x, y), freshName('at', x, y)];
  const other = `list_extract(${y}, ${at})`;
  const differs = `coalesce(NOT ${equal(item, other, element)}, true)`;
  const common = `list_slice(${x}, 1, len(${y}))`;
  const tests = `list_transform(${common}, lambda ${item}, ${at}: ${differs})`;
  const outcome = bound(`coalesce(list_position(${tests}, true), 0)`, (first) => {
    const [left, right] = [`list_extract(${x}, ${first})`, `list_extract(${y}, ${first})`];
    return (
      `CASE WHEN ${first} = 0 THEN len(${x}) ${sign} len(${y}) ` +
      `WHEN ${left} IS NULL OR ${right} IS NULL THEN ${failure} ` +
      `ELSE ${inOrder(left, right, sign, element)} END`
    );
  });
  return `(CASE WHEN ${x} IS NULL OR ${y} IS NULL THEN NULL ELSE ${outcome} END)`;
}

/**
 * greatest and least. A NULL among the arguments gives NULL, and a NaN is an error. DuckDB sorts
 * NaN last, so if there is one it is the greatest.
 */
function extreme(name: 'greatest' | 'least'): SqlTextOf {
  return (args, { result }) =>
    boundAll(args, (all) => {
      const failure = raise(`Invalid argument to ${name}(): NaN`, physicalType(result));
      const nan = result.kind === 'double' ? `WHEN isnan(greatest(${all})) THEN ${failure} ` : '';
      const missing = all.map((each) => `${each} IS NULL`).join(' OR ');
      return `CASE WHEN ${missing} THEN NULL ${nan}ELSE ${name}(${all}) END`;
    });
}

/**
 * Conditional forms. `if`, `coalesce`, `nullif` and `try` evaluate operands only when needed, or
 * have types that no signature describes, so the analyser and the lowering handle them by name.
 * They are in the table to be documented, and so that their names are taken.
 */
export const conditionalFunctions: readonly FunctionOverload[] = scalars({
  if: {
    signatures: ['<T>(boolean, T) -> T', '<T>(boolean, T, T) -> T'],
    doc: 'The second argument if the condition is true, else the third, or NULL. Only the argument that is returned is evaluated.',
    nulls: 'called',
    lower: SPECIAL,
  },
  'coalesce<T>(T, T...) -> T': {
    doc: 'The first argument that is not NULL. Those after it are not evaluated.',
    nulls: 'called',
    lower: SPECIAL,
  },
  'nullif<T comparable>(T, T) -> T': {
    doc: 'NULL if both arguments are equal, else the first.',
    nulls: 'called',
    lower: SPECIAL,
  },
  'try<T>(T) -> T': {
    doc: 'The value, or NULL where computing it fails. It cannot contain a lambda that calls rand() or shuffle().',
    nulls: 'called',
    lower: SPECIAL,
  },
  'greatest<T orderable>(T, T...) -> T': {
    doc: 'The largest argument; NULL if any is NULL.',
    errors: ['Invalid argument to greatest(): NaN'],
    lower: sql(extreme('greatest')),
  },
  'least<T orderable>(T, T...) -> T': {
    doc: 'The smallest argument; NULL if any is NULL.',
    errors: ['Invalid argument to least(): NaN'],
    lower: sql(extreme('least')),
  },
});
