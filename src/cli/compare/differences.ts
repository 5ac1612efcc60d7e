/**
 * Compares two results of one statement. Numbers may differ in their last digits, because
 * floating-point sums depend on order. Row order matters only as far as ORDER BY specifies it.
 */
import type { ColumnInfo, Row } from '@aws-sdk/client-timestream-query';
import { datumText, typeName } from '../datum.ts';

export interface WholeResult {
  readonly columns: readonly ColumnInfo[];
  readonly rows: readonly Row[];
}

const DIGITS = 12;
/** The last ORDER BY, unless it is within a part of the statement in brackets. */
const ORDERED = /\border\s+by\b([^)]*)$/i;

/** Returns one message per difference. */
export function differencesOf(
  sql: string,
  expected: WholeResult,
  found: WholeResult,
): readonly string[] {
  const [columns, others] = [expected, found].map((result) =>
    result.columns.map(({ Name, Type }) => `${Name} ${typeName(Type)}`).join(', '),
  );
  if (columns !== others) return [`the columns are ${others} instead of ${columns}`];
  const [rows, otherRows] = [expected, found].map((result) => result.rows.map(textOf));
  if (rows === undefined || otherRows === undefined) return [];
  const missing = without(rows, otherRows);
  const added = without(otherRows, rows);
  if (missing.length > 0 || added.length > 0) {
    const some = (name: string, list: readonly string[]) =>
      list.length === 0 ? [] : [`${list.length} ${name}, such as ${list[0]}`];
    return [...some('rows are missing', missing), ...some('rows are extra', added)];
  }
  const order = orderOf(sql, expected.columns);
  const [sorted, otherSorted] = [expected, found].map((result) =>
    result.rows.map(({ Data = [] }) => textOf({ Data: order.flatMap((at) => Data[at] ?? []) })),
  );
  const isMoved = sorted?.some((row, at) => row !== otherSorted?.[at]) === true;
  return isMoved ? ['the rows are in a different order'] : [];
}

/**
 * Returns the indexes of the ORDER BY columns, up to the first one that is not in the result. Ties
 * may be in any order.
 */
function orderOf(sql: string, columns: readonly ColumnInfo[]): readonly number[] {
  const terms = ORDERED.exec(sql)?.[1]?.replace(/\b(limit|offset)\b.*$/is, '') ?? '';
  const indexes = terms.split(',').map((term) => {
    const [name = ''] = term.trim().split(/\s+/);
    const plain = name.replace(/^.*\./, '').replaceAll('"', '').toLowerCase();
    const isOrdinal = /^\d+$/.test(plain);
    return isOrdinal
      ? Number(plain) - 1
      : columns.findIndex((c) => c.Name?.toLowerCase() === plain);
  });
  const unknown = indexes.findIndex((at) => at < 0);
  return unknown < 0 ? indexes : indexes.slice(0, unknown);
}

/** The multiset difference of the two lists. */
function without(rows: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const row of others) counts.set(row, (counts.get(row) ?? 0) + 1);
  return rows.filter((row) => {
    const left = counts.get(row) ?? 0;
    counts.set(row, left - 1);
    return left <= 0;
  });
}

function textOf({ Data = [] }: Row): string {
  return JSON.stringify(Data.map((datum) => rounded(datumText(datum))));
}

function rounded(text: string | null): string | null {
  const isDouble = text !== null && /^-?\d+\.\d+(E-?\d+)?$/.test(text);
  return isDouble ? String(Number(Number(text).toPrecision(DIGITS))) : text;
}
