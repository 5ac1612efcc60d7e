/** Represents the results of queries independently of the protocol, and compares them. */

/** Doubles are numbers, other scalars are strings, and arrays, rows and maps are lists. */
export type Value = null | number | string | readonly Value[];

export type Result =
  | { readonly rows: readonly (readonly Value[])[] }
  /** An internal error is a bug even if the reference fails, too. */
  | { readonly error: string; readonly isInternal: boolean };

interface ColumnType {
  readonly ScalarType?: string;
  readonly ArrayColumnInfo?: { readonly Type: ColumnType };
  readonly TimeSeriesMeasureValueColumnInfo?: { readonly Type: ColumnType };
  readonly RowColumnInfo?: readonly { readonly Type: ColumnType }[];
}

interface Datum {
  readonly ScalarValue?: string;
  readonly ArrayValue?: readonly Datum[];
  readonly TimeSeriesValue?: readonly { readonly Time: string; readonly Value: Datum }[];
  readonly RowValue?: { readonly Data: readonly Datum[] };
}

/** Reads the `ColumnInfo` and the `Rows` of each page of a Query response. */
export function resultOfPages(columnInfo: string, pages: readonly string[]): Result {
  const columns = JSON.parse(columnInfo) as readonly { readonly Type: ColumnType }[];
  const rows = pages.flatMap((page) => JSON.parse(`[${page}]`) as { Data: Datum[] }[]);
  return {
    rows: rows.map(({ Data }) => Data.map((datum, at) => datumValue(datum, columns[at]?.Type))),
  };
}

function datumValue(datum: Datum, type: ColumnType = {}): Value {
  const { ScalarValue, ArrayValue, TimeSeriesValue, RowValue } = datum;
  if (ScalarValue !== undefined)
    return type.ScalarType === 'DOUBLE' ? Number(ScalarValue) : ScalarValue;
  if (ArrayValue) return ArrayValue.map((each) => datumValue(each, type.ArrayColumnInfo?.Type));
  if (RowValue)
    return RowValue.Data.map((each, at) => datumValue(each, type.RowColumnInfo?.[at]?.Type));
  const valueType = type.TimeSeriesMeasureValueColumnInfo?.Type;
  return TimeSeriesValue?.map(({ Time, Value }) => [Time, datumValue(Value, valueType)]) ?? null;
}

export interface Comparison {
  /** Whether the statement determines the order of its rows. */
  readonly isOrdered: boolean;
  /** Whether each column depends on the order in which doubles are added up. */
  readonly approximate: readonly boolean[];
  /** The relative error that those columns may have. */
  readonly tolerance?: number;
  /** Whether each column has to have the same sign of zero. */
  readonly signed?: readonly boolean[];
}

const TOLERANCE = 1e-7;

/** Describes how two results differ; undefined if they agree. Two rejections agree. */
export function difference(expected: Result, actual: Result, how: Comparison): string | undefined {
  if ('error' in expected || 'error' in actual) {
    const isRejected = (result: Result) => 'error' in result && !result.isInternal;
    if (isRejected(expected) && isRejected(actual)) return undefined;
    return `expected ${summary(expected)}, got ${summary(actual)}`;
  }
  if (expected.rows.length !== actual.rows.length) {
    return `expected ${summary(expected)}, got ${summary(actual)}`;
  }
  const { tolerance = TOLERANCE } = how;
  const isSameRow = (a: readonly Value[], b: readonly Value[] = []) =>
    a.length === b.length &&
    a.every(
      (value, at) =>
        isSame(value, b[at], how.approximate[at] ? tolerance : 0) &&
        !(how.signed?.[at] && value === 0 && !Object.is(value, b[at])),
    );
  if (expected.rows.every((row, at) => isSameRow(row, actual.rows[at]))) return undefined;
  const [left, right] = how.isOrdered
    ? [expected.rows, actual.rows]
    : [sorted(expected.rows, how), sorted(actual.rows, how)];
  const at = left.findIndex((row, index) => !isSameRow(row, right[index]));
  return at < 0 ? undefined : `row ${at}: expected ${textOf(left[at])}, got ${textOf(right[at])}`;
}

/** Both zeros are equal, because SQL leaves open which of them `min` returns or a group shows. */
function isSame(a: Value, b: Value | undefined, tolerance: number): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((each, at) => isSame(each, b[at], tolerance));
  }
  if (typeof a !== 'number' || typeof b !== 'number') return false;
  if (!Number.isFinite(a) || !Number.isFinite(b)) return Object.is(a, b);
  const scale = Math.max(1, Math.min(Math.abs(a), Math.abs(b)));
  return Math.abs(a - b) <= tolerance * scale;
}

/** Sorts by the exact columns first, so that rounding errors do not change the order. */
function sorted(rows: readonly (readonly Value[])[], { approximate }: Comparison) {
  const rounded = (value: Value) => (typeof value === 'number' ? Number(value.toFixed(4)) : value);
  const keyed = rows.map((row) => {
    const exact = row.filter((_, at) => !approximate[at]);
    const others = row.filter((_, at) => approximate[at]).map(rounded);
    // Different values may be rounded to the same one.
    return { row, key: textOf([exact, others, row]) };
  });
  return keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))).map(({ row }) => row);
}

function summary(result: Result): string {
  if ('error' in result) return `the error "${result.error}"`;
  return `${result.rows.length} rows ${textOf(result.rows.slice(0, 3)).slice(0, 400)}`;
}

function textOf(value: Value | undefined): string {
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`;
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
