/**
 * Array functions. DuckDB's list functions differ: some drop NULLs, change the order, or give NULL
 * instead of an error. The SQL written here corrects that.
 */
import { COMBINATIONS_MAX, SEQUENCE_ENTRIES_MAX } from '../../../base/limits/query.ts';
import {
  BIGINT,
  elementOf,
  physicalFieldNames,
  physicalType,
  type SqlType,
  UNKNOWN,
} from '../types.ts';
import { arrayLambdas, arraySets, positionText, removeText, zippedText } from './array-search.ts';
import { castText } from './casts.ts';
import { sameAs, scalars, sql } from './define.ts';
import { appendElement, concatenated, prependElement } from './operators.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import {
  fullSizeText,
  hasAnySize,
  sizeArgument,
  sizeText,
  withExactMemoryCheck,
  withMemoryCheck,
} from './sizes.ts';
import {
  bound,
  boundAll,
  boundBoth,
  freshName,
  literalText,
  NANOS_PER_DAY,
  pickedText,
  raise,
} from './sql-text.ts';

const extreme =
  (pick: 'list_max' | 'list_min'): SqlTextOf =>
  ([list = '']) =>
    bound(list, (a) => `CASE WHEN list_count(${a}) < len(${a}) THEN NULL ELSE ${pick}(${a}) END`);

const elementAt: SqlTextOf = ([list, index = ''], types) =>
  bound(index, (i) => {
    const failure = raise('SQL array indices start at 1', physicalType(types.result));
    return `CASE WHEN ${i} = 0 THEN ${failure} ELSE list_extract(${list}, ${i}) END`;
  });

const slice: SqlTextOf = ([list = '', start = '', count = ''], types) =>
  boundBoth(list, start, (a, from) =>
    bound(count, (n) => {
      const physical = physicalType(types.result);
      const zero = raise('SQL array indices start at 1', physical);
      const negative = raise('length must be greater than or equal to 0', physical);
      const first = `(CASE WHEN ${from} < 0 THEN len(${a}) + ${from} + 1 ELSE ${from} END)`;
      return (
        `CASE WHEN ${from} = 0 THEN ${zero} WHEN ${n} < 0 THEN ${negative} ` +
        `WHEN ${first} < 1 OR ${first} > len(${a}) OR ${n} = 0 THEN list_slice(${a}, 2, 1) ` +
        `ELSE list_slice(${a}, ${first}, least(${first} + ${n} - 1, len(${a}))) END`
      );
    }),
  );

function sumText(list: string, physical: string): string {
  return bound(
    list,
    (a) =>
      `CAST(CASE WHEN ${a} IS NOT NULL AND list_count(${a}) = 0 THEN 0 ` +
      `ELSE list_sum(${a}) END AS ${physical})`,
  );
}

export const joinText: SqlTextOf = ([list = '', separator = '', nullText], types) =>
  boundAll([list, separator, nullText ?? "''"], ([a = '', delimiter = '', missing = '']) => {
    const type = types.arguments[0] ?? types.result;
    const item = freshName('item', a, missing);
    const cast = castText(item, elementOf(type), { kind: 'varchar' });
    const displayed = nullText === undefined ? cast : `coalesce(${cast}, ${missing})`;
    // DuckDB's own function accepts only a constant delimiter.
    const call = literalText(delimiter) === undefined ? 'fn_join' : 'array_to_string';
    // DuckDB gives NULL if all elements are left out.
    const text = `${call}(list_transform(${a}, lambda ${item}: ${displayed}), ${delimiter})`;
    const joined = `CASE WHEN ${a} IS NULL OR ${delimiter} IS NULL THEN NULL ELSE coalesce(${text}, '') END`;
    const between = `coalesce(strlen(${delimiter}) + strlen(${missing}), 0)`;
    return withMemoryCheck(
      `${fullSizeText(a, type)} + len(${a}) * ${between}`,
      joined,
      types.result,
    );
  });

const repeat: SqlTextOf = ([element = '', count = ''], types) => {
  const physical = physicalType(types.result);
  const many = raise(
    `count argument of repeat function must be less than or equal to ${SEQUENCE_ENTRIES_MAX}`,
    physical,
  );
  const negative = raise(
    'count argument of repeat function must be greater than or equal to 0',
    physical,
  );
  return boundBoth(element, count, (e, n) => {
    const type = types.arguments[0] ?? UNKNOWN;
    const each = hasAnySize(type) ? `coalesce(${sizeText(e, type)}, 0)` : '8';
    const length = sizeArgument(n, `${n} <= ${SEQUENCE_ENTRIES_MAX}`);
    const repeated = `list_transform(range(${length}), lambda ${freshName('item', e)}: ${e})`;
    return (
      `CASE WHEN ${n} > ${SEQUENCE_ENTRIES_MAX} THEN ${many} WHEN ${n} < 0 THEN ${negative} ` +
      `ELSE ${withMemoryCheck(`${length} * ${each}`, repeated, types.result)} END`
    );
  });
};

const WRONG_WAY =
  'sequence stop value should be greater than or equal to start value if step is greater than ' +
  'zero otherwise stop should be less than or equal to start';
const TOO_LONG = `result of sequence function must not have more than ${SEQUENCE_ENTRIES_MAX} entries`;

const LIST: SqlType = { kind: 'array', element: BIGINT };

/**
 * The list of start, start + step and so on up to stop. The three arguments can be repeated, and
 * have the given physical type.
 */
function sequenceText(args: readonly [string, string, string], physical: string): string {
  const [start, stop, step] = args;
  const list = `${physical}[]`;
  return boundBoth(start, stop, (from, to) =>
    bound(step, (by) => {
      const entries = `(CAST(${to} AS HUGEINT) - ${from}) // ${by}`;
      const last = sizeArgument(to, `${entries} < ${SEQUENCE_ENTRIES_MAX}`);
      const bytes = `CAST((CAST(${last} AS HUGEINT) - ${from}) // ${by} AS BIGINT) * 8`;
      const cells = [from, last, by].map((value) => `CAST(${value} AS BIGINT)`);
      const generated = `generate_series(${cells.join(', ')})`;
      const typed = physical === 'BIGINT' ? generated : `CAST(${generated} AS ${list})`;
      return (
        `CASE WHEN ${by} = 0 THEN ${raise('step must not be zero', list)} ` +
        `WHEN (${by} > 0 AND ${to} < ${from}) OR (${by} < 0 AND ${to} > ${from}) ` +
        `THEN ${raise(WRONG_WAY, list)} ` +
        `WHEN ${entries} >= ${SEQUENCE_ENTRIES_MAX} THEN ${raise(TOO_LONG, list)} ` +
        `ELSE ${withMemoryCheck(bytes, typed, LIST)} END`
      );
    }),
  );
}

const sequenceOfNumbers: SqlTextOf = ([start = '', stop = '', step]) => {
  if (step !== undefined) return sequenceText([start, stop, step], 'BIGINT');
  return boundBoth(start, stop, (from, to) => {
    const direction = `(CASE WHEN ${to} < ${from} THEN -1 ELSE 1 END)`;
    return sequenceText([from, to, direction], 'BIGINT');
  });
};

const sequenceOfTimestamps: SqlTextOf = ([start = '', stop = '', step]) =>
  sequenceText([start, stop, step ?? NANOS_PER_DAY], 'BIGINT');

const sequenceOfDates: SqlTextOf = ([start = '', stop = '', step]) => {
  if (step === undefined) return sequenceText([start, stop, '1'], 'INTEGER');
  const failure = raise(
    'sequence step must be a day interval if start and end values are dates',
    'INTEGER[]',
  );
  return bound(step, (by) => {
    const days = sequenceText([start, stop, `(${by} // ${NANOS_PER_DAY})`], 'INTEGER');
    return `CASE WHEN ${by} % ${NANOS_PER_DAY} <> 0 THEN ${failure} ELSE ${days} END`;
  });
};

/** A row for each position with the elements of all arrays. Shorter arrays are padded with NULL. */
const zip: SqlTextOf = (args, types) =>
  boundAll(args, (lists) => {
    const element = elementOf(types.result);
    const zipped = `list_zip(${lists.join(', ')})`;
    const missing = lists.map((list) => `${list} IS NULL`).join(' OR ');
    if (element.kind !== 'row') return zipped;
    const names = physicalFieldNames(element.fields);
    const fields = names
      .map((name, at) => `'${name}': ${zippedText('item_1', at, types.arguments[at])}`)
      .join(', ');
    const rows = `list_transform(${zipped}, lambda item_1: {${fields}})`;
    return `CASE WHEN ${missing} THEN NULL ELSE ${rows} END`;
  });

function zipResult(args: readonly SqlType[]): SqlType {
  const fields = args.map((arg) => ({ type: elementOf(arg) }));
  return { kind: 'array', element: { kind: 'row', fields } };
}

const ngrams: SqlTextOf = ([list = '', count = ''], types) =>
  boundBoth(list, count, (a, n) => {
    const failure = raise('N must be positive', physicalType(types.result));
    const length = sizeArgument(n, `${n} > 0`);
    const starts = `range(1, greatest(len(${a}) - ${length} + 1, 1) + 1)`;
    const at = freshName('at', a, n);
    const runs = `list_transform(${starts}, lambda ${at}: list_slice(${a}, ${at}, ${at} + ${n} - 1))`;
    const bytes = `${fullSizeText(a, types.arguments[0] ?? types.result)} * least(${n}, len(${a}))`;
    return `CASE WHEN ${n} <= 0 THEN ${failure} ELSE ${withMemoryCheck(bytes, runs, types.result)} END`;
  });

/**
 * All combinations of n elements. Their memory is estimated from the mean element size. They are
 * counted exactly only if there may be many.
 */
const combinations: SqlTextOf = ([list = '', size = ''], types) =>
  boundBoth(list, size, (a, n) => {
    const choice = freshName('choice', a);
    const chosen = `fn_combinations(CAST(len(${a}) AS BIGINT), ${n})`;
    const picked = `list_transform(${chosen}, lambda ${choice}: ${pickedText(a, choice)})`;
    const mean = `${fullSizeText(a, types.arguments[0] ?? types.result)} // greatest(len(${a}), 1)`;
    const most = `${COMBINATIONS_MAX} * ${n} * (${mean})`;
    return withExactMemoryCheck(most, `len(${chosen}) * ${n} * (${mean})`, picked, types.result);
  });

const elements = scalars({
  'array_max<T orderable>(array(T)) -> T': {
    doc: 'The largest element; NULL for an empty array or one with a NULL.',
    lower: sql(extreme('list_max')),
  },
  'array_min<T orderable>(array(T)) -> T': {
    doc: 'The smallest element; NULL for an empty array or one with a NULL.',
    lower: sql(extreme('list_min')),
  },
  'array_position<T comparable>(array(T), T) -> bigint': {
    doc: 'The position of the first occurrence, 0 if there is none.',
    example: 'array_position(ARRAY[3, 4, 5, 9], 5) → 3',
    lower: sql(([list = '', element = ''], types) =>
      positionText(list, element, types.arguments[1]),
    ),
  },
  'array_remove<T comparable>(array(T), T) -> array(T)': {
    doc: 'Removes the elements that equal the second argument.',
    lower: sql(([list = '', element = ''], types) => removeText(list, element, types.arguments[1])),
  },
  'element_at<T>(array(T), bigint) -> T': {
    doc: 'The element at a position, negative ones counted from the end; NULL outside.',
    errors: ['SQL array indices start at 1'],
    lower: sql(elementAt),
  },
  cardinality: {
    signatures: ['<T>(array(T)) -> bigint', '<T>(timeseries(T)) -> bigint'],
    doc: 'The number of elements.',
    lower: sameAs('len'),
  },
});

const shapes = scalars({
  array_join: {
    signatures: [
      '<T printable>(array(T), varchar) -> varchar',
      '<T printable>(array(T), varchar, varchar) -> varchar',
    ],
    doc: 'The elements as one text; NULLs are left out, or written as the third argument.',
    lower: sql(joinText),
  },
  'array_sort<T orderable>(array(T)) -> array(T)': {
    doc: 'Sorts in ascending order, with NULLs last.',
    lower: sql(([a]) => `list_sort(${a}, 'ASC', 'NULLS LAST')`),
  },
  'concat<T>(array(T), array(T), array(T)...) -> array(T)': {
    doc: 'Joins the arrays.',
    lower: sql(concatenated),
  },
  'concat<T>(array(T), T) -> array(T)': {
    doc: 'Adds an element at the end of the array.',
    lower: sql(appendElement),
  },
  'concat<T>(T, array(T)) -> array(T)': {
    doc: 'Adds an element at the beginning of the array.',
    lower: sql(prependElement),
  },
  'flatten<T>(array(array(T))) -> array(T)': {
    doc: 'Joins the arrays that are the elements of an array.',
    lower: sameAs('flatten'),
  },
  'reverse<T>(array(T)) -> array(T)': {
    doc: 'The elements from last to first.',
    lower: sameAs('list_reverse'),
  },
  'shuffle<T>(array(T)) -> array(T)': {
    doc: 'The elements in random order.',
    volatility: 'volatile',
    // The order follows from one random number, because a TRY needs it drawn beforehand.
    lower: sql(([list = '']) =>
      boundBoth(list, 'random()', (a, seed) => {
        const item = freshName('item', a);
        const rank = `hash(hash(${seed}, ${item}_at))`;
        const drawn = `list_transform(${a}, lambda ${item}, ${item}_at: {'r': ${rank}, 'e': ${item}})`;
        return `list_transform(list_sort(${drawn}), lambda ${item}: ${item}."e")`;
      }),
    ),
  },
  'slice<T>(array(T), bigint, bigint) -> array(T)': {
    doc: 'The elements from a position, which counts from the end if it is negative, up to a number of elements.',
    errors: ['SQL array indices start at 1', 'length must be greater than or equal to 0'],
    lower: sql(slice),
  },
  'repeat<T>(T, bigint) -> array(T)': {
    doc: 'An array that has the element n times.',
    nulls: 'called',
    lower: sql(repeat),
  },
  zip: {
    signatures: [
      '<A, B>(array(A), array(B)) -> array(unknown)',
      '<A, B, C>(array(A), array(B), array(C)) -> array(unknown)',
      '<A, B, C, D>(array(A), array(B), array(C), array(D)) -> array(unknown)',
    ],
    doc: 'An array of rows, each with the elements at one position.',
    result: zipResult,
    lower: sql(zip),
  },
  'combinations<T>(array(T), bigint) -> array(array(T))': {
    doc: 'All combinations of n elements, with n up to 5.',
    example: 'combinations(ARRAY[1, 2, 3], 2) → [[1, 2], [1, 3], [2, 3]]',
    errors: ['combination size must not be negative', 'combination size must not exceed 5'],
    lower: sql(combinations),
  },
  'array_sum(array(bigint)) -> bigint': {
    doc: 'The sum of the elements that are not NULL; 0 if there are none.',
    lower: sql(([list = '']) => sumText(list, 'BIGINT')),
  },
  'array_sum(array(double)) -> double': {
    doc: 'The sum of the elements that are not NULL; 0 if there are none.',
    lower: sql(([list = '']) => sumText(list, 'DOUBLE')),
  },
  'array_average(array(double)) -> double': {
    doc: 'The mean of the elements that are not NULL; NULL if there are none.',
    lower: sameAs('list_avg'),
  },
  'ngrams<T>(array(T), bigint) -> array(array(T))': {
    doc: 'All sequences of n neighbouring elements.',
    lower: sql(ngrams),
  },
});

const sequences = scalars({
  'sequence(bigint, bigint) -> array(bigint)': {
    signatures: ['(bigint, bigint, bigint) -> array(bigint)'],
    doc: 'The numbers from the first through the second.',
    example: 'sequence(3, 9, 2) → [3, 5, 7, 9]',
    errors: ['step must not be zero', WRONG_WAY, TOO_LONG],
    lower: sql(sequenceOfNumbers),
  },
  'sequence(timestamp, timestamp) -> array(timestamp)': {
    signatures: ['(timestamp, timestamp, interval day to second) -> array(timestamp)'],
    doc: 'The times from the first through the second; the step is a day unless given.',
    errors: ['step must not be zero', WRONG_WAY, TOO_LONG],
    lower: sql(sequenceOfTimestamps),
  },
  'sequence(date, date) -> array(date)': {
    signatures: ['(date, date, interval day to second) -> array(date)'],
    doc: 'The days from the first through the second.',
    errors: ['sequence step must be a day interval if start and end values are dates'],
    lower: sql(sequenceOfDates),
  },
  'sequence(timestamp, timestamp, interval year to month) -> array(timestamp)': {
    doc: 'The times from the first through the second in steps of months.',
    lower: sameAs('fn_timestamp_month_sequence'),
  },
  'sequence(date, date, interval year to month) -> array(date)': {
    doc: 'The days from the first through the second in steps of months.',
    lower: sameAs('fn_date_month_sequence'),
  },
});

export const arrayFunctions: readonly FunctionOverload[] = [
  ...arraySets,
  ...elements,
  ...shapes,
  ...sequences,
  ...arrayLambdas,
];
