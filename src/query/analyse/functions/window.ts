/**
 * Functions that can only be used with a window. Aggregates can be used with one, too. The SQL of
 * the calls does not include their OVER.
 */
import { sameAs, sql, windowOnly } from './define.ts';
import type { SqlTextOf } from './overload.ts';
import { bound, raise } from './sql-text.ts';

function offsetChecked(name: 'lead' | 'lag'): SqlTextOf {
  return ([value, offset = '1', fallback]) => {
    const failure = raise('Offset must be at least 0', 'BIGINT');
    const rest = fallback === undefined ? '' : `, ${fallback}`;
    const checked = bound(offset, (n) => `CASE WHEN ${n} < 0 THEN ${failure} ELSE ${n} END`);
    return `${name}(${value}, ${checked}${rest})`;
  };
}

const nthValue: SqlTextOf = ([value, offset = '']) => {
  const failure = raise('Offset must be at least 1', 'BIGINT');
  const checked = bound(offset, (n) => `CASE WHEN ${n} < 1 THEN ${failure} ELSE ${n} END`);
  return `nth_value(${value}, ${checked})`;
};

const ranked = (name: string, doc: string) => ({ doc, lower: sameAs(name) });

const shifted = (name: 'lead' | 'lag', direction: string) => ({
  signatures: ['<T>(T, bigint) -> T', '<T>(T, bigint, T) -> T'],
  doc: `The value of the row that is n rows ${direction} this one.`,
  errors: ['Offset must be at least 0'],
  lower: sql(offsetChecked(name)),
});

export const windowFunctions = windowOnly({
  'rank() -> bigint': ranked('rank', 'The rank, with gaps after ties.'),
  'dense_rank() -> bigint': ranked('dense_rank', 'The rank, without gaps.'),
  'row_number() -> bigint': ranked('row_number', 'The number of the row in its partition.'),
  'percent_rank() -> double': ranked('percent_rank', '(rank - 1) / (n - 1).'),
  'cume_dist() -> double': ranked('cume_dist', 'The share of rows up to and including the peers.'),
  'ntile(bigint) -> bigint': {
    doc: "The number of the row's bucket, of n buckets of nearly equal size.",
    lower: sameAs('ntile'),
  },
  'first_value<T>(T) -> T': {
    doc: 'The first value of the frame.',
    lower: sameAs('first_value'),
  },
  'last_value<T>(T) -> T': {
    doc: 'The last value of the frame.',
    lower: sameAs('last_value'),
  },
  'nth_value<T>(T, bigint) -> T': {
    doc: 'The n-th value of the frame.',
    errors: ['Offset must be at least 1'],
    lower: sql(nthValue),
  },
  'lead<T>(T) -> T': shifted('lead', 'after'),
  'lag<T>(T) -> T': shifted('lag', 'before'),
});
