/** ORDER BY, LIMIT and OFFSET. NULLs come last unless the text says otherwise. */
import { assertDefined } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { literal } from '../build.ts';
import { columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { instantOf } from '../expressions/instants.ts';
import { operation } from '../expressions/operators.ts';
import { overloadsOf } from '../functions/registry.ts';
import type { Field } from '../scope.ts';
import type { Expression, Relation, SortKey } from '../typed.ts';
import { BIGINT, displayType, hasTrait } from '../types.ts';

export function sortKeys(
  items: readonly ast.SortItem[],
  analyse: (expression: ast.Expression) => Expression,
): readonly SortKey[] {
  return items.map((item) => sortKey(item, analyse(item.key)));
}

export function sortKey(item: ast.SortItem, expression: Expression): SortKey {
  if (!hasTrait(expression.type, 'orderable')) {
    const text = `Type ${displayType(expression.type)} is not orderable`;
    throw analysisError(item.key.at, `${text}, and therefore cannot be used in ORDER BY`);
  }
  return {
    expression,
    descending: item.direction === 'descending',
    nullsFirst: item.nulls === 'first',
  };
}

/**
 * The position, from 0, that a key such as `ORDER BY 2` refers to, or undefined if the key is no
 * ordinal.
 */
export function ordinalOf(key: ast.Expression, count: number, clause: string): number | undefined {
  if (key.kind !== 'integer-literal') return undefined;
  const position = Number(key.text);
  if (position >= 1 && position <= count) return position - 1;
  throw analysisError(key.at, `${clause} position ${key.text} is not in select list`);
}

/** Sort keys that can only refer to output columns, as after a set operation. */
export function outputSortKeys(
  items: readonly ast.SortItem[],
  fields: readonly Field[],
  analyse: (key: ast.Expression) => Expression,
): readonly SortKey[] {
  return items.map((item) => {
    const ordinal = ordinalOf(item.key, fields.length, 'ORDER BY');
    const field = ordinal === undefined ? undefined : fields[ordinal];
    return sortKey(item, field ? columnExpression(field.column) : analyse(item.key));
  });
}

export interface Page {
  readonly limit?: ast.Limit | undefined;
  readonly offset?: ast.Offset | undefined;
}

/** Applies ORDER BY, LIMIT and OFFSET. For WITH TIES, only the written keys count. */
export function limited(
  input: Relation,
  written: readonly SortKey[],
  { limit, offset, tieBreakers = [] }: Page & { readonly tieBreakers?: readonly SortKey[] },
  analysis: Analysis,
): Relation {
  const keys = written.map((key) => ({ ...key, expression: instantOf(key.expression) }));
  const isTied = limit?.withTies === true;
  const tied = isTied ? firstWithTies(input, keys, { limit, offset }, analysis) : input;
  const rows = isTied ? undefined : limit?.rows;
  if (keys.length === 0 && rows === undefined && offset === undefined) return tied;
  return {
    kind: 'sort',
    input: tied,
    keys: [...keys, ...tieBreakers],
    ...(rows === undefined ? {} : { limit: rows }),
    ...(offset === undefined ? {} : { offset: offset.rows }),
  };
}

/** Keeps the rows that rank no lower than the last row within the limit. */
function firstWithTies(
  input: Relation,
  orderBy: readonly SortKey[],
  { limit, offset }: Page & { readonly limit: ast.Limit },
  analysis: Analysis,
): Relation {
  const { at, rows = 0n } = limit;
  if (orderBy.length === 0)
    throw analysisError(at, 'FETCH FIRST WITH TIES clause requires ORDER BY');
  const column = analysis.column(BIGINT);
  const overload = assertDefined(overloadsOf('rank')[0], 'rank()');
  const call = { column, overload, arguments: [], distinct: false, ignoreNulls: false };
  const last = literal(rows + (offset?.rows ?? 0n), BIGINT);
  return {
    kind: 'filter',
    input: { kind: 'window', input, calls: [{ ...call, partitionBy: [], orderBy }] },
    condition: operation('<=', [columnExpression(column), last], at),
  };
}
