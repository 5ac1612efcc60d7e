/**
 * Lowers a long VALUES list by column. DuckDB plans each expression of such a list separately,
 * which takes seconds for the rows that a client inserts at once, and cannot be interrupted. So the
 * literals of a column become one string, which DuckDB splits and converts when the query runs:
 *
 *     VALUES 1, NULL, abs(-3), 4   ──►   unnest(string_split('1|~0|~1|4', '|'))   and   [abs(-3)]
 *
 * A value that cannot be written as text remains an expression, in a list. Its text is then a mark
 * and its position in that list, where position 0 yields NULL. The separator and the mark are
 * really control characters, and a string that contains one of them is in the list too.
 */
import { PACKED_ROWS_MIN, PACKED_VALUES_MIN } from '../../base/limits/query.ts';
import { textLiteral } from '../../base/text/sql-quotes.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import { isConstant } from '../analyse/tree.ts';
import type { Expression, RelationOf } from '../analyse/typed.ts';
import { physicalType, type SqlType } from '../analyse/types.ts';
import { columnName, fold } from '../plan/api.ts';

const PACKED_TYPES: ReadonlySet<SqlType['kind']> = new Set([
  'varchar',
  'boolean',
  'integer',
  'bigint',
  'double',
  'date',
  'timestamp',
  'unknown',
]);

const SEPARATOR = '\u001f';
const MARK = '\u001e';

/**
 * Returns a SELECT of the rows, or undefined if they are few or not constant. `lower` returns the
 * SQL of an expression.
 */
export function packedValues(
  { columns, rows }: RelationOf<'values'>,
  constants: Constants,
  lower: (expression: Expression) => string,
): string | undefined {
  if (rows.length < PACKED_ROWS_MIN || rows.length * columns.length < PACKED_VALUES_MIN)
    return undefined;
  if (!rows.every((row) => row.every(isConstant))) return undefined;
  const parts = columns.map(({ id, type }, at) => {
    const name = columnName(id);
    const values = rows.map((row) => row[at]!);
    const { list, value } = PACKED_TYPES.has(type.kind)
      ? pack(values, { name, type }, constants, lower)
      : { list: `[${values.map(lower).join(', ')}]`, value: name };
    return { unnested: `unnest(${list}) AS ${name}`, converted: `${value} AS ${name}` };
  });
  const unnested = parts.map((part) => part.unnested).join(', ');
  return `SELECT ${parts.map((part) => part.converted).join(', ')} FROM (SELECT ${unnested})`;
}

/** Returns SQL for a list of texts, and for the value that such a text in the column stands for. */
function pack(
  values: readonly Expression[],
  { name, type }: { readonly name: string; readonly type: SqlType },
  constants: Constants,
  lower: (expression: Expression) => string,
): { readonly list: string; readonly value: string } {
  const others: string[] = [];
  const texts = values.map((value) => {
    if (isNull(value)) return `${MARK}0`;
    return textOf(value, constants) ?? `${MARK}${others.push(lower(value))}`;
  });
  const physical = physicalType(type);
  const other = `CAST([${others.join(', ')}] AS ${physical}[])[CAST(${name}[2:] AS BIGINT)]`;
  return {
    list: `string_split(${textLiteral(texts.join(SEPARATOR))}, '${SEPARATOR}')`,
    value: `CASE WHEN starts_with(${name}, '${MARK}') THEN ${other} ELSE CAST(${name} AS ${physical}) END`,
  };
}

/** Returns undefined if only DuckDB can compute the value, or its text would be misread. */
function textOf(expression: Expression, constants: Constants): string | undefined {
  const value = fold(expression, constants);
  if (value === undefined) return undefined;
  const text = Object.is(value, -0) ? '-0.0' : String(value);
  return text.includes(SEPARATOR) || text.includes(MARK) ? undefined : text;
}

function isNull(expression: Expression): boolean {
  if (expression.kind === 'cast') return isNull(expression.value);
  return expression.kind === 'literal' && expression.value === null;
}
