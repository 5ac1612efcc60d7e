/**
 * Sorts the rows that a statement writes to a table or to files. They arrive there in the order of
 * the query's result, so without a sort the copy would lose the order of arrival of the original.
 */

import { columnExpression } from '../environment.ts';
import { arrivalKey } from '../relations/arrival-order.ts';
import type { Field } from '../scope.ts';
import { structuralKey } from '../structural-key.ts';
import type { Column, Relation, RelationOf, SortKey } from '../typed.ts';

type Copied = Pick<Field, 'column' | 'arrival'>;

/**
 * Files keep the order of the query's ORDER BY, even a descending one, because people read them.
 * Without one, they are sorted by the first result column that holds the time of an append-only
 * table, and then by arrival.
 */
export function sortedForFiles(relation: Relation, columns: readonly Copied[]): Relation {
  const time = columns.find(({ arrival }) => arrival !== undefined);
  if (time?.arrival === undefined) return relation;
  const arrival = arrivalKey(columnExpression(time.arrival), false);
  const resorted = withLastSort(relation, (sort) =>
    sort.keys.some((key) => isSameValue(key, arrival)) ? sort : sortedAgain(sort, arrival),
  );
  return resorted ?? byTime(relation, time.column, arrival);
}

/**
 * Rows that the query's ORDER BY does not tell apart reach a table in their order of arrival. With
 * `ORDER BY time DESC LIMIT n`, the newest rows are picked first, and those of equal time are then
 * sorted back into that order.
 */
export function sortedForTable(relation: Relation, time: Copied | undefined): Relation {
  if (time?.arrival === undefined) return relation;
  const arrival = arrivalKey(columnExpression(time.arrival), false);
  const resorted = withLastSort(relation, (sort) => sortedAgain(sort, arrival));
  return resorted ?? byTime(relation, time.column, arrival);
}

function byTime(input: Relation, time: Column, arrival: SortKey): Relation {
  const key = { expression: columnExpression(time), descending: false, nullsFirst: false };
  return { kind: 'sort', input, keys: [key, arrival] };
}

type Sort = RelationOf<'sort'>;

/** Returns the same rows, with `arrival` as the last key of their order. */
function sortedAgain(sort: Sort, arrival: SortKey): Relation {
  const keys = [...sort.keys.filter((key) => !isSameValue(key, arrival)), arrival];
  const isLimited = sort.limit !== undefined || sort.offset !== undefined;
  return { kind: 'sort', input: isLimited ? sort : sort.input, keys };
}

function isSameValue(a: SortKey, b: SortKey): boolean {
  return structuralKey(a.expression) === structuralKey(b.expression);
}

/** Replaces the sort that gives a query its order. Returns undefined if it has none. */
function withLastSort(relation: Relation, replace: (sort: Sort) => Relation): Relation | undefined {
  if (relation.kind === 'sort') return relation.keys.length > 0 ? replace(relation) : undefined;
  if (relation.kind !== 'project' && relation.kind !== 'with') return undefined;
  const input = withLastSort(relation.input, replace);
  return input && { ...relation, input };
}
