/**
 * Quotes names and values for SQL. User-supplied strings enter this module's statements only
 * through these functions and textLiteral(). DuckDB's parser ends a statement at a NUL, so names
 * must not contain one.
 */

import { assert } from '../../base/assert.ts';
import { quotedName, quotedText, textLiteral } from '../../base/text/sql-quotes.ts';
import { INT64_MAX, INT64_MIN } from '../format/int64-range.ts';

const NUL = '\u0000';

/** Returns a list of values for IN. */
export function textLiterals(texts: readonly string[]): string {
  return texts.map(textLiteral).join(', ');
}

/**
 * Returns a literal for places where SQL takes no expression: paths and names that Tessera makes.
 */
export function plainLiteral(text: string): string {
  assert(!text.includes(NUL), 'a path or name without NUL');
  return quotedText(text);
}

export function identifier(name: string): string {
  assert(name !== '' && !name.includes(NUL), 'a name of at least one character, without NUL');
  return quotedName(name);
}

/**
 * Returns a TIMESTAMP_NS constant. DuckDB folds it before it pushes filters down, so it skips row
 * groups by it.
 */
export function timeLiteral(nanos: bigint): string {
  assert(INT64_MIN < nanos && nanos < INT64_MAX, 'a finite time');
  return `make_timestamp_ns(CAST('${nanos}' AS BIGINT))`;
}

/**
 * Hides from DuckDB that a value is never NULL. It would write such a column to Parquet as
 * REQUIRED, without definition levels. Tessera decodes only OPTIONAL columns, in all releases, and
 * joins the chunks of different files under one schema.
 */
export function optionalColumn(value: string, name: string): string {
  return `CASE WHEN random() < 2 THEN ${value} END AS ${identifier(name)}`;
}
