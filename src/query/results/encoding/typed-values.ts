/**
 * Encodes rows as JavaScript values, for callers in this process. Nothing is formatted as text: a
 * page is the structured clone of its rows, which is how threads exchange values anyway.
 *
 *   boolean, double, varchar                      boolean, number, string
 *   integer, date, interval year to month         number (of days, of months)
 *   bigint, timestamp, time, other intervals      bigint (of nanoseconds)
 *   array, row, timeseries                        array of elements, fields or [time, value] pairs
 */
import { deserialize, serialize } from 'node:v8';
import { assert } from '../../../base/assert.ts';
import { readerOf, type VectorView } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import { formatDouble } from '../../functions/format-double.ts';
import {
  formatDate,
  formatIntervalDaySecond,
  formatIntervalYearMonth,
  formatTime,
  formatTimestamp,
} from '../../functions/format-time.ts';
import { parseTimestamp } from '../../functions/parse-time.ts';
import { type Encoder, itemType, type TextValue } from './encoder.ts';

export type ResultValue = null | boolean | number | bigint | string | readonly ResultValue[];
export type ResultRow = readonly ResultValue[];

/** What a value counts towards the size of a page, in addition to the length of a string. */
const VALUE_BYTES = 16;

/** The bytes that are left in a page. They are negative once a row does not fit. */
interface Budget {
  bytes: number;
}

export const TYPED_VALUES: Encoder = {
  newPage(_types, { bytesMax }) {
    const rows: ResultRow[] = [];
    const budget = { bytes: bytesMax };
    return {
      append(vectors, from, until) {
        const readers = vectors.map((view) => valueReader(view, budget));
        for (let row = from; row < until; row++) {
          const values = readers.map((read) => read(row));
          if (budget.bytes < 0) return row - from;
          rows.push(values);
        }
        return until - from;
      },
      finish: () => serialize(rows),
    };
  },
  // These rows are in the caller's thread already, so there is no reason to limit their size.
  fromText(rows, types) {
    const values = rows.map((row) => row.map((value, at) => parsed(value, types[at]!)));
    return { rows: serialize(values), rowCount: rows.length };
  },
};

/** Returns the rows of a page that was requested in the encoding `values`. */
export function valuesOf(page: Uint8Array): readonly ResultRow[] {
  // A call that stops waiting for its page gets no bytes.
  return page.length === 0 ? [] : deserialize(page);
}

/** Formats a scalar as a Timestream response does. Returns undefined for NULL and nested values. */
export function scalarText(value: ResultValue, { kind }: SqlType): string | undefined {
  if (typeof value === 'object') return undefined;
  switch (kind) {
    case 'double':
      return formatDouble(value as number);
    case 'date':
      return formatDate(value as number);
    case 'time':
      return formatTime(value as bigint);
    case 'timestamp':
      return formatTimestamp(value as bigint);
    case 'interval-day-second':
      return formatIntervalDaySecond(value as bigint);
    case 'interval-year-month':
      return formatIntervalYearMonth(value as number);
    default:
      return String(value);
  }
}

type ValueReader = (row: number) => ResultValue;

function valueReader(view: VectorView, budget: Budget): ValueReader {
  const read = nestedReader(view, budget) ?? (readerOf(view) as ValueReader);
  return (row) => {
    const value = view.allValid || !view.isNull(row) ? read(row) : null;
    budget.bytes -= typeof value === 'string' ? VALUE_BYTES + value.length : VALUE_BYTES;
    return value;
  };
}

function nestedReader(view: VectorView, budget: Budget): ValueReader | undefined {
  if (view.kind === 'struct') {
    const fields = view.fields.map((field) => valueReader(field, budget));
    return (row) => fields.map((read) => read(row));
  }
  if (view.kind !== 'list') return undefined;
  const read = valueReader(view.child, budget);
  return (row) => {
    const elements: ResultValue[] = [];
    const from = view.offset(row);
    const until = from + view.length(row);
    // A row that is too long for the page is dropped, so the rest of it need not be read.
    for (let i = from; i < until && budget.bytes >= 0; i++) elements.push(read(i));
    return elements;
  };
}

/** Parses a value of one of the types that fixed results have (fixed-pages.ts). */
export function parsed(value: TextValue, type: SqlType): ResultValue {
  if (typeof value !== 'string') {
    return value?.map((item, at) => parsed(item, itemType(type, at))) ?? null;
  }
  switch (type.kind) {
    case 'boolean':
      return value === 'true';
    case 'integer':
    case 'double':
      return Number(value);
    case 'bigint':
      return BigInt(value);
    case 'timestamp':
      return parseTimestamp(value);
    default:
      assert(type.kind === 'varchar', `a fixed result has no column of type ${type.kind}`);
      return value;
  }
}
