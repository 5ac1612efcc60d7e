/**
 * Lowers a long VALUES list by column. DuckDB plans each expression of such a list separately,
 * which takes seconds for the rows that a client inserts at once, and cannot be interrupted. So the
 * literals of a column become one string, which DuckDB splits and converts when the query runs:
 *
 *     VALUES (1, 'a'), (2, NULL)   ──►   SELECT unnest(string_split('1|2', '|')),
 *                                               unnest(string_split('a|~', '|'))
 *
 * The separator and the mark for NULL are control characters that no value of the column contains.
 */
import { PACKED_VALUES_MIN } from '../../base/limits/query.ts';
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

const CONTROL_CHARACTERS = Array.from({ length: 31 }, (_, at) => String.fromCharCode(at + 1));

/**
 * Returns a SELECT of the rows, or undefined if they are few or not constant. `lower` returns the
 * SQL of an expression.
 */
export function packedValues(
  { columns, rows }: RelationOf<'values'>,
  constants: Constants,
  lower: (expression: Expression) => string,
): string | undefined {
  if (rows.length < 2 || rows.length * columns.length < PACKED_VALUES_MIN) return undefined;
  if (!rows.every((row) => row.every(isConstant))) return undefined;
  const parts = columns.map(({ id, type }, at) => {
    const name = columnName(id);
    const values = rows.map((row) => row[at]!);
    const packed = PACKED_TYPES.has(type.kind) ? pack(values, constants) : undefined;
    const list = packed?.list ?? `[${values.map(lower).join(', ')}]`;
    const value = packed ? `CAST(nullif(${name}, ${packed.mark}) AS ${physicalType(type)})` : name;
    return { unnested: `unnest(${list}) AS ${name}`, converted: `${value} AS ${name}` };
  });
  const unnested = parts.map((part) => part.unnested).join(', ');
  return `SELECT ${parts.map((part) => part.converted).join(', ')} FROM (SELECT ${unnested})`;
}

/** Returns SQL for a list of the values' texts, and for the text that stands for NULL. */
function pack(values: readonly Expression[], constants: Constants) {
  const texts = values.map((value) => textOf(value, constants));
  if (texts.includes(undefined)) return undefined;
  const all = texts.join('');
  const [separator, mark] = CONTROL_CHARACTERS.filter((each) => !all.includes(each));
  if (separator === undefined || mark === undefined) return undefined;
  const joined = texts.map((text) => text ?? mark).join(separator);
  const list = `string_split(${textLiteral(joined)}, ${textLiteral(separator)})`;
  return { list, mark: textLiteral(mark) };
}

/** Returns null for NULL, and undefined if only DuckDB can compute the value. */
function textOf(expression: Expression, constants: Constants): string | null | undefined {
  if (isNull(expression)) return null;
  const value = fold(expression, constants);
  if (value === undefined) return undefined;
  return Object.is(value, -0) ? '-0.0' : String(value);
}

function isNull(expression: Expression): boolean {
  if (expression.kind === 'cast') return isNull(expression.value);
  return expression.kind === 'literal' && expression.value === null;
}
