/**
 * Functions that search arrays, treat them as sets, or take a lambda.
 *
 * Values are matched with the `=` of comparison.ts, so NaN is never found. Elements that are
 * arrays, rows or maps may be incomparable because they contain a NULL. If the result depends on
 * such an element, the call fails, as in Trino.
 */

import { ARRAY_COMPARED_MAX } from '../../../base/limits/query.ts';
import {
  containsDouble,
  elementOf,
  hasTrait,
  physicalType,
  type SqlType,
  UNKNOWN,
} from '../types.ts';
import { equal } from './comparison.ts';
import { sameAs, scalars, sql } from './define.ts';
import { concatenated } from './operators.ts';
import type { SqlTextOf } from './overload.ts';
import { applyLambda, bound, boundBoth, freshName, pickedText, raise } from './sql-text.ts';

/** Whether comparing two values of this type can give NULL although neither of them is NULL. */
function isNested(type: SqlType | undefined): boolean {
  return type?.kind === 'array' || type?.kind === 'row' || type?.kind === 'map';
}

/**
 * contains(array, element). An element that is an array or a row with a NULL inside cannot be
 * compared. That is an error unless another element is equal.
 */
export function containsText(list: string, element: string, type: SqlType = UNKNOWN): string {
  const text = 'contains does not support arrays with elements that contain null';
  return boundBoth(list, element, (a, e) => {
    if (!isNested(type) && !containsDouble(type)) {
      return (
        `CASE WHEN list_contains(${a}, ${e}) THEN true ` +
        `WHEN list_count(${a}) < len(${a}) THEN NULL ELSE list_contains(${a}, ${e}) END`
      );
    }
    return bound(equalToEach(a, e, type), (all) => {
      const open = isNested(type)
        ? `WHEN list_count(${all}) < list_count(${a}) THEN ${raise(text, 'BOOLEAN')} `
        : '';
      return (
        `CASE WHEN ${a} IS NULL OR ${e} IS NULL THEN NULL ` +
        `WHEN list_contains(${all}, true) THEN true ${open}` +
        `WHEN list_count(${a}) < len(${a}) THEN NULL ELSE false END`
      );
    });
  });
}

/** A list that says for each element whether it equals the value. */
function equalToEach(list: string, value: string, type: SqlType): string {
  const item = freshName('item', list, value);
  return `list_transform(${list}, lambda ${item}: ${equal(item, value, type)})`;
}

/** array_position(array, element), which is 0 if no element equals the value. */
export function positionText(list: string, element: string, type: SqlType = UNKNOWN): string {
  return boundBoth(list, element, (a, e) => {
    const plain = !isNested(type) && !containsDouble(type);
    const found = plain
      ? `list_position(${a}, ${e})`
      : `list_position(${equalToEach(a, e, type)}, true)`;
    return (
      `CASE WHEN ${a} IS NULL OR ${e} IS NULL THEN NULL ` +
      `ELSE CAST(coalesce(${found}, 0) AS BIGINT) END`
    );
  });
}

/** array_remove(array, element), which keeps NULLs. */
export function removeText(list: string, element: string, type: SqlType = UNKNOWN): string {
  const text = 'array_remove does not support arrays with elements that are null or contain null';
  return boundBoth(list, element, (a, e) => {
    const item = freshName('item', a, e);
    const failure = raise(text, 'BOOLEAN');
    const same = equal(item, e, type);
    const isOther = isNested(type)
      ? `CASE WHEN ${item} IS NULL THEN true ELSE NOT coalesce(${same}, ${failure}) END`
      : `NOT coalesce(${same}, false)`;
    const kept = `list_filter(${a}, lambda ${item}: ${isOther})`;
    return `CASE WHEN ${e} IS NULL THEN CAST(NULL AS ${physicalType(type)}[]) ELSE ${kept} END`;
  });
}

/**
 * The list in a type that functions in TypeScript can read, so that they can compare its elements.
 */
export function hashable(list: string, element: SqlType): string {
  if (hasTrait(element, 'columnar')) return list;
  const item = freshName('item', list);
  return `list_transform(${list}, lambda ${item}: CAST(${item} AS VARCHAR))`;
}

/**
 * Arrays as sets: the result has each element once, in the order of the first array. The positions
 * of the elements to keep are found by hashing (query/functions/set-functions.ts), so that no
 * operation takes quadratic time. NULL counts as an element.
 */
export function distinctText(list: string, element: SqlType): string {
  return bound(list, (a) => pickedText(a, `fn_distinct_positions(${hashable(a, element)})`));
}

const setOperation =
  (positions: string): SqlTextOf =>
  ([a = '', b = ''], types) =>
    bound(a, (left) => {
      const element = elementOf(types.arguments[0]);
      const lists = [left, b].map((list) => hashable(list, element));
      return pickedText(left, `${positions}(${lists.join(', ')})`);
    });

const overlap: SqlTextOf = ([a = '', b = '']) =>
  boundBoth(
    a,
    b,
    (x, y) =>
      `CASE WHEN ${x} IS NULL OR ${y} IS NULL THEN NULL WHEN list_has_any(${x}, ${y}) THEN true ` +
      `WHEN list_count(${x}) < len(${x}) OR list_count(${y}) < len(${y}) THEN NULL ELSE false END`,
  );

export const arraySets = scalars({
  'array_distinct<T comparable>(array(T)) -> array(T)': {
    doc: 'Every element once, in the order of first occurrence.',
    example: 'array_distinct(ARRAY[1, 2, 2, 3]) → [1, 2, 3]',
    lower: sql(([a = ''], types) => distinctText(a, elementOf(types.arguments[0]))),
  },
  'array_intersect<T comparable>(array(T), array(T)) -> array(T)': {
    doc: 'The elements that are in both, once each.',
    lower: sql(setOperation('fn_intersect_positions')),
  },
  'array_union<T comparable>(array(T), array(T)) -> array(T)': {
    doc: 'The elements that are in either, once each.',
    lower: sql((args, types, context) =>
      distinctText(concatenated(args, types, context), elementOf(types.arguments[0])),
    ),
  },
  'array_except<T comparable>(array(T), array(T)) -> array(T)': {
    doc: 'The elements of the first that are not in the second, once each.',
    lower: sql(setOperation('fn_except_positions')),
  },
  'arrays_overlap<T comparable>(array(T), array(T)) -> boolean': {
    doc: 'Whether the arrays have a common element; NULL if none is found, but one array has a NULL.',
    lower: sql(overlap),
  },
  'contains<T comparable>(array(T), T) -> boolean': {
    doc: 'Whether the element is in the array; NULL if it is not found, but the array has a NULL.',
    errors: ['contains does not support arrays with elements that contain null'],
    lower: sql(([list = '', element = ''], types) =>
      containsText(list, element, types.arguments[1]),
    ),
  },
});

/**
 * reduce() by DuckDB's list_reduce, which requires the state and the elements to have the same
 * type. So both are fields of one struct.
 */
export function reduceText(
  list: string,
  state: { readonly start: string; readonly type: SqlType; readonly element: SqlType },
  lambdas: { readonly step: string; readonly finish: string },
): string {
  const [stateType, elementType] = [physicalType(state.type), physicalType(state.element)];
  const nothing = `CAST(NULL AS ${elementType})`;
  const names = [lambdas.step, list, state.start];
  const [before, next] = [freshName('before', ...names), freshName('next', ...names)];
  const step = applyLambda(lambdas.step, [`${before}."s"`, `${next}."e"`]);
  const body = `{'s': CAST(${step} AS ${stateType}), 'e': ${nothing}}`;
  const start = `{'s': CAST(${state.start} AS ${stateType}), 'e': ${nothing}}`;
  return bound(list, (a) => {
    const noState = `CAST(NULL AS ${stateType})`;
    const wrapped = `list_transform(${a}, lambda item_1: {'s': ${noState}, 'e': item_1})`;
    const reduced = `list_reduce(${wrapped}, lambda ${before}, ${next}: ${body}, ${start})."s"`;
    const finished = bound(reduced, (result) => applyLambda(lambdas.finish, [result]));
    return `CASE WHEN ${a} IS NULL THEN NULL ELSE ${finished} END`;
  });
}

const reduce: SqlTextOf = ([list = '', start = '', step = '', finish = ''], types) => {
  const [listType, type = UNKNOWN] = types.arguments;
  return reduceText(list, { start, type, element: elementOf(listType) }, { step, finish });
};

/** list_zip() pads with NULL rows whose fields have another row's values. CASE clears them. */
export function zippedText(item: string, at: number, list: SqlType | undefined): string {
  const value = `${item}[${at + 1}]`;
  return elementOf(list).kind === 'row'
    ? `(CASE WHEN ${value} IS NOT NULL THEN ${value} END)`
    : value;
}

const zipWith: SqlTextOf = ([first = '', second = '', lambda = ''], types) =>
  boundBoth(first, second, (a, b) => {
    const pair = freshName('pair', a, b, lambda);
    const elements = [0, 1].map((at) => zippedText(pair, at, types.arguments[at]));
    const body = applyLambda(lambda, elements);
    const zipped = `list_transform(list_zip(${a}, ${b}), lambda ${pair}: ${body})`;
    return `CASE WHEN ${a} IS NULL OR ${b} IS NULL THEN NULL ELSE ${zipped} END`;
  });

/**
 * Whether the lambda gives `found` for some element. If it does not, but is NULL for an element,
 * the result is NULL.
 */
const matching =
  (found: boolean, decided: boolean): SqlTextOf =>
  ([list = '', lambda = '']) =>
    bound(
      `list_transform(${list}, ${lambda})`,
      (outcomes) =>
        `CASE WHEN ${outcomes} IS NULL THEN NULL WHEN list_contains(${outcomes}, ${found}) ` +
        `THEN ${decided} WHEN list_count(${outcomes}) < len(${outcomes}) THEN NULL ` +
        `ELSE ${!decided} END`,
    );

const BAD_COMPARATOR = 'Lambda comparator must return either -1, 0, or 1';
const TOO_MANY = `array_sort with a comparator takes at most ${ARRAY_COMPARED_MAX} elements`;

/**
 * An element's position is the number of elements that precede it: those that the comparator orders
 * first, and equal ones that already preceded it. DuckDB cannot sort with a comparator, so all
 * pairs are compared.
 */
const sortByComparator: SqlTextOf = ([list = '', lambda = ''], types) =>
  bound(list, (a) => {
    const [x, y] = [freshName('first', a, lambda), freshName('second', a, lambda)];
    const compared = applyLambda(lambda, [y, x]);
    const sign =
      `CASE ${compared} WHEN -1 THEN -2 WHEN 0 THEN 0 WHEN 1 THEN 2 ` +
      `ELSE ${raise(BAD_COMPARATOR)} END`;
    const isBefore = `${y}_at <> ${x}_at AND (${sign}) + CASE WHEN ${y}_at < ${x}_at THEN -1 ELSE 1 END < 0`;
    const rank = `len(list_filter(${a}, lambda ${y}, ${y}_at: ${isBefore}))`;
    const ranked = `list_transform(${a}, lambda ${x}, ${x}_at: {'r': ${rank}, 'i': ${x}_at})`;
    const order = `list_transform(list_sort(${ranked}), lambda ${x}: ${x}."i")`;
    const failure = raise(TOO_MANY, physicalType(types.result));
    return (
      `CASE WHEN ${a} IS NULL THEN NULL WHEN len(${a}) > ${ARRAY_COMPARED_MAX} THEN ${failure} ` +
      `ELSE ${pickedText(a, order)} END`
    );
  });

/**
 * Array functions that take a lambda. A lambda can use columns and the parameters of lambdas around
 * it.
 */
export const arrayLambdas = scalars({
  'transform<T, U>(array(T), (T) -> U) -> array(U)': {
    doc: 'The results of the lambda for all elements.',
    example: 'transform(ARRAY[1, 2], x -> x * 2) → [2, 4]',
    lower: sameAs('list_transform'),
  },
  'filter<T>(array(T), (T) -> boolean) -> array(T)': {
    doc: 'The elements for which the lambda is true.',
    lower: sameAs('list_filter'),
  },
  'reduce<T, S, R>(array(T), S, (S, T) -> S, (S) -> R) -> R': {
    doc: 'Calls the first lambda for each element in order, which gives a new state, and the second lambda for the last state, which gives the result.',
    nulls: 'called',
    lower: sql(reduce),
  },
  'zip_with<T, U, R>(array(T), array(U), (T, U) -> R) -> array(R)': {
    doc: 'The results of the lambda for the two elements at each position.',
    lower: sql(zipWith),
  },
  'any_match<T>(array(T), (T) -> boolean) -> boolean': {
    doc: 'Whether the lambda is true for an element; NULL if it is not, but is NULL for one.',
    lower: sql(matching(true, true)),
  },
  'all_match<T>(array(T), (T) -> boolean) -> boolean': {
    doc: 'Whether the lambda is true for all elements; NULL if it is never false, but is NULL for one.',
    lower: sql(matching(false, false)),
  },
  'none_match<T>(array(T), (T) -> boolean) -> boolean': {
    doc: 'Whether the lambda is true for no element; NULL if it is never true, but is NULL for one.',
    lower: sql(matching(true, false)),
  },
  'array_sort<T>(array(T), (T, T) -> integer) -> array(T)': {
    doc: 'Sorts by a lambda that compares two elements and returns -1, 0 or 1.',
    errors: [BAD_COMPARATOR, TOO_MANY],
    lower: sql(sortByComparator),
  },
});
