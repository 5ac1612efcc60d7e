/** Runs paginated queries and formats the values of the Query API. */
import { call } from './request.ts';

export interface Datum {
  readonly ScalarValue?: string;
  readonly NullValue?: boolean;
  readonly ArrayValue?: readonly Datum[];
  readonly RowValue?: { readonly Data: readonly Datum[] };
  readonly TimeSeriesValue?: readonly { readonly Time: string; readonly Value: Datum }[];
}

export interface ColumnType {
  readonly ScalarType?: string;
  readonly ArrayColumnInfo?: ColumnInfo;
  readonly TimeSeriesMeasureValueColumnInfo?: ColumnInfo;
  readonly RowColumnInfo?: readonly ColumnInfo[];
}

export interface ColumnInfo {
  readonly Name?: string;
  readonly Type: ColumnType;
  /** Present for the result of AT TIME ZONE, which is not in UTC. */
  readonly IsLocalTime?: true;
}

export interface QueryPage {
  readonly QueryId: string;
  readonly ColumnInfo: readonly ColumnInfo[];
  readonly Rows: readonly { readonly Data: readonly Datum[] }[];
  readonly NextToken?: string;
  /** Present if the statement has succeeded, but may not have done what was meant. */
  readonly Warning?: string;
}

/** Yields the pages of a result. Aborting `signal` also cancels the query on the server. */
export async function* queryPages(sql: string, signal: AbortSignal): AsyncGenerator<QueryPage> {
  let next: string | undefined;
  let queryId: string | undefined;
  try {
    do {
      const input = { QueryString: sql, ...(next !== undefined && { NextToken: next }) };
      const page: QueryPage = await call('Query', input, { signal });
      next = page.NextToken;
      queryId = next === undefined ? undefined : page.QueryId;
      yield page;
    } while (next !== undefined);
  } finally {
    // Closing the connection cancels the first request. After that, the query is cancelled by id.
    if (queryId !== undefined) call('CancelQuery', { QueryId: queryId }).catch(() => {});
  }
}

/** Whether the statement is a query, and so can be prefixed with EXPLAIN. */
export function isQuery(sql: string): boolean {
  return /^\s*(select|with|\()/i.test(sql);
}

export type Texts = readonly (readonly (string | null)[])[];

/** Returns all rows of a small result as strings. */
export async function queryTexts(
  sql: string,
  signal = new AbortController().signal,
): Promise<Texts> {
  const rows: (readonly (string | null)[])[] = [];
  for await (const page of queryPages(sql, signal)) {
    for (const { Data } of page.Rows) rows.push(Data.map((datum) => datumText(datum)));
  }
  return rows;
}

/**
 * Formats a value, or returns null for NULL. Nested values use the notation of the query language,
 * with each list truncated to `itemsMax` items.
 */
export function datumText(datum: Datum, itemsMax = Number.POSITIVE_INFINITY): string | null {
  const nested = (inner: Datum) => datumText(inner, itemsMax) ?? 'NULL';
  if (datum.ScalarValue !== undefined) return datum.ScalarValue;
  if (datum.ArrayValue) return `[${datum.ArrayValue.slice(0, itemsMax).map(nested).join(', ')}]`;
  if (datum.RowValue) return `(${datum.RowValue.Data.map(nested).join(', ')})`;
  if (!datum.TimeSeriesValue) return null;
  const points = datum.TimeSeriesValue.slice(0, itemsMax).map(
    ({ Time, Value }) => `{time: ${Time}, value: ${nested(Value)}}`,
  );
  return `[${points.join(', ')}]`;
}

export function typeText(type: ColumnType): string {
  if (type.ScalarType) return type.ScalarType.toLowerCase().replaceAll('_', ' ');
  if (type.ArrayColumnInfo) return `array(${typeText(type.ArrayColumnInfo.Type)})`;
  const series = type.TimeSeriesMeasureValueColumnInfo;
  if (series) return `timeseries(${typeText(series.Type)})`;
  return `row(${(type.RowColumnInfo ?? []).map(({ Type }) => typeText(Type)).join(', ')})`;
}
