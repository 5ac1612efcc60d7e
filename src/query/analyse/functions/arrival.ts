/**
 * The functions with which the analyser applies the order of arrival
 * (query/analyse/relations/arrival-order.ts). Statements cannot name them. A row's arrival is the
 * time at which it was appended to its table. It is always positive, so 0 can stand for NULL, which
 * the oldest rows have.
 */
import { assert } from '../../../base/assert.ts';
import type { SortKey } from '../typed.ts';
import { physicalType } from '../types.ts';
import { aggregateSql, scalars, sql } from './define.ts';
import type { CallTypes, FunctionOverload } from './overload.ts';
import { bound } from './sql-text.ts';

const ARRIVAL_MAX = 2n ** 63n - 1n;

export const [REVERSED_ARRIVAL, KEY_WITH_ARRIVAL] = scalars({
  'reversed_arrival(timestamp) -> timestamp': {
    doc: 'A value that sorts in the opposite order of the arrival.',
    nulls: 'called',
    lower: sql(([arrival]) => `(${ARRIVAL_MAX} - coalesce(${arrival}, 0))`),
  },
  'key_with_arrival<K>(K, timestamp) -> row(K, timestamp)': {
    doc: 'A key for max_by or min_by, in which the arrival breaks ties between equal values of K.',
    nulls: 'called',
    lower: sql(([key = '', arrival], { arguments: [type] }) => {
      const rank = `coalesce(${arrival}, 0)`;
      // Nothing takes the result apart, so one 128-bit integer can replace the row. DuckDB compares
      // that several times faster.
      if (type && physicalType(type) === 'BIGINT')
        return `(CAST(${key} AS HUGEINT) * ${ARRIVAL_MAX + 1n} + ${rank})`;
      return bound(key, (k) => `CASE WHEN ${k} IS NOT NULL THEN {'k': ${k}, 'a': ${rank}} END`);
    }),
  },
}) as readonly [FunctionOverload, FunctionOverload];

/**
 * Returns a variant of a window function or an aggregate that takes these keys as further
 * arguments, and sorts the rows of each frame by them. The window's own order is not changed, so
 * its frames still contain all peers.
 */
export function sortingItsFrame(
  unsorted: FunctionOverload,
  keys: readonly SortKey[],
): FunctionOverload {
  const directions = keys.map(
    (key) => `${key.descending ? 'DESC' : 'ASC'} NULLS ${key.nullsFirst ? 'FIRST' : 'LAST'}`,
  );
  const orderOf = (args: readonly string[]): string =>
    directions.map((direction, at) => `${args.at(at - keys.length)} ${direction}`).join(', ');
  const own = (args: readonly string[], types: CallTypes) =>
    [
      args.slice(0, -keys.length),
      { ...types, arguments: types.arguments.slice(0, -keys.length) },
    ] as const;
  const signature = `${unsorted.signature} sorted ${directions.join(', ')}`;
  const variant = { ...unsorted, id: unsorted.name + signature, signature, unsorted };
  const { lower } = unsorted;
  if (lower.kind === 'sql') {
    const sorted = sql((args, types, constants) => {
      const call = lower.text(...own(args, types), constants);
      return `${call.slice(0, -1)} ORDER BY ${orderOf(args)})`;
    });
    return { ...variant, lower: sorted };
  }
  assert(lower.kind === 'aggregate-sql', `${unsorted.name} is an aggregate`);
  const sorted = aggregateSql((args, types, constants) => {
    const call = lower.call(...own(args, types), constants);
    return { ...call, parts: call.parts.map((part) => ({ ...part, orderBy: orderOf(args) })) };
  });
  return { ...variant, lower: sorted };
}
