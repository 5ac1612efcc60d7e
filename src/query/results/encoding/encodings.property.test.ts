/**
 * Compares each encoding with a simple implementation of it, for columns of all types, including
 * nested ones and NULLs.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { assertDefined } from '../../../base/assert.ts';
import type { VectorView } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import { formatDouble } from '../../functions/format-double.ts';
import {
  formatDate,
  formatIntervalDaySecond,
  formatIntervalYearMonth,
  formatTime,
  formatTimestamp,
} from '../../functions/format-time.ts';
import { sqlTypeOf, wireType } from './column-info.ts';
import { encoderOf, type PageEncoding, transcode } from './encodings.ts';
import { valuesOf as decodedValues, scalarText as typedText } from './typed-values.ts';

type Value = null | boolean | number | bigint | string | readonly Value[];

// --- values of a type ---

const DAY_NANOS = 86_400_000_000_000n;
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const doubles = fc.oneof(
  fc.double(),
  fc.integer({ min: -20_000_000, max: 20_000_000 }).map((n) => n / 1000),
  fc.integer({ min: -20_000_000, max: 20_000_000 }),
  fc.constantFrom(0, -0, 0.1 + 0.2, 1e-3, 9.995e-4, 9_999_999.999, 1e7, 5e-324, Number.NaN),
);
const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('', 'a', '"', '\\', 'ü\n'));

const SCALARS: Readonly<Record<string, fc.Arbitrary<Value>>> = {
  varchar: texts,
  double: doubles,
  bigint: int64,
  timestamp: int64,
  time: fc.bigInt({ min: 0n, max: DAY_NANOS - 1n }),
  integer: fc.integer(),
  date: fc.integer({ min: -800_000, max: 3_000_000 }),
  'interval-year-month': fc.integer({ min: -100_000, max: 100_000 }),
  'interval-day-second': int64,
  boolean: fc.boolean(),
};

const { type: types } = fc.letrec<{ type: SqlType }>((tie) => ({
  type: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    // Neighbouring columns of these types share a writer, so they are chosen more often.
    fc
      .constantFrom('varchar', 'varchar', 'double', 'double', ...Object.keys(SCALARS))
      .map((kind) => ({ kind }) as SqlType),
    tie('type').map((element) => ({ kind: 'array', element }) as SqlType),
    tie('type').map((value) => ({ kind: 'timeseries', value }) as SqlType),
    fc
      .array(tie('type'), { minLength: 1, maxLength: 3 })
      .map((all) => ({ kind: 'row', fields: all.map((type) => ({ type })) }) as SqlType),
  ),
}));

function valuesOf(type: SqlType): fc.Arbitrary<Value> {
  switch (type.kind) {
    case 'array':
      return fc.array(nullable(type.element), { maxLength: 4 });
    case 'timeseries':
      return fc.array(fc.tuple(int64, nullable(type.value)), { maxLength: 4 });
    case 'row':
      return fc.tuple(...type.fields.map((field) => nullable(field.type)));
    default:
      return assertDefined(SCALARS[type.kind], 'a scalar type');
  }
}

function nullable(type: SqlType): fc.Arbitrary<Value> {
  return fc.option(valuesOf(type), { freq: 4 });
}

/** Tables in which rows repeat, as the texts of a series do. */
const tables = fc.array(types, { minLength: 1, maxLength: 5 }).chain((columns) =>
  fc.record({
    columns: fc.constant(columns),
    rows: fc
      .array(fc.tuple(fc.tuple(...columns.map(nullable)), fc.integer({ min: 1, max: 3 })), {
        minLength: 1,
        maxLength: 12,
      })
      .map((runs) => runs.flatMap(([row, times]) => Array.from({ length: times }, () => row))),
  }),
);

// --- the expected JSON ---

function datum(type: SqlType, value: Value): object {
  if (value === null) return { NullValue: true };
  switch (type.kind) {
    case 'array':
      return { ArrayValue: (value as readonly Value[]).map((x) => datum(type.element, x)) };
    case 'timeseries':
      return {
        TimeSeriesValue: (value as readonly (readonly [bigint, Value])[]).map(([time, x]) => ({
          Time: formatTimestamp(time),
          Value: datum(type.value, x),
        })),
      };
    case 'row':
      return {
        RowValue: {
          Data: type.fields.map((field, at) => datum(field.type, (value as Value[])[at] ?? null)),
        },
      };
    default:
      return { ScalarValue: scalarText(type.kind, value) };
  }
}

function scalarText(kind: SqlType['kind'], value: Value): string {
  switch (kind) {
    case 'double':
      return formatDouble(value as number);
    case 'timestamp':
      return formatTimestamp(value as bigint);
    case 'time':
      return formatTime(value as bigint);
    case 'date':
      return formatDate(value as number);
    case 'interval-year-month':
      return formatIntervalYearMonth(value as number);
    case 'interval-day-second':
      return formatIntervalDaySecond(value as bigint);
    default:
      return String(value);
  }
}

function trinoJson(type: SqlType, value: Value, isPrecise: boolean): string {
  if (value === null) return 'null';
  const list = (typeAt: (at: number) => SqlType) =>
    `[${(value as readonly Value[]).map((x, at) => trinoJson(typeAt(at), x, isPrecise))}]`;
  switch (type.kind) {
    case 'array':
      return list(() => type.element);
    case 'timeseries':
      return list(() => rowType([{ kind: 'timestamp' }, type.value]));
    case 'row':
      return list((at) => type.fields[at]!.type);
    case 'boolean':
    case 'integer':
    case 'bigint':
      return String(value);
    case 'double':
      return Number.isFinite(value) ? formatDouble(value as number) : `"${value}"`;
    default: {
      const text = scalarText(type.kind, value);
      const isShort =
        type.kind === 'interval-day-second' || (!isPrecise && /^time/.test(type.kind));
      return JSON.stringify(isShort ? text.replace(/(\.\d{3})\d{6}$/, '$1') : text);
    }
  }
}

function rowType(fields: readonly SqlType[]): SqlType {
  return { kind: 'row', fields: fields.map((type) => ({ type })) };
}

// --- values in the form that the engine returns ---

function viewOf(type: SqlType, values: readonly Value[]): VectorView {
  const base = {
    rows: values.length,
    allValid: !values.includes(null),
    isNull: (row: number) => values[row] === null,
  };
  const numbers = values.map((value) => Number(typeof value === 'bigint' ? 0 : (value ?? 0)));
  switch (type.kind) {
    case 'varchar':
      return { ...base, kind: 'varchar', text: (row) => (values[row] ?? '') as string };
    case 'double':
      return { ...base, kind: 'double', doubles: Float64Array.from(numbers) };
    case 'boolean':
      return { ...base, kind: 'boolean', bytes: Uint8Array.from(numbers) };
    case 'integer':
    case 'date':
    case 'interval-year-month':
      return { ...base, kind: 'integer', ints: Int32Array.from(numbers) };
    case 'array':
      return listOf(base, values, (all) => viewOf(type.element, all));
    case 'timeseries':
      return listOf(base, values, (points) => {
        const fields = [{ kind: 'timestamp' }, type.value] as readonly SqlType[];
        return structOf(fields, points);
      });
    case 'row':
      return structOf(
        type.fields.map((field) => field.type),
        values,
      );
    default: {
      const bigints = BigInt64Array.from(values, (value) => (value ?? 0n) as bigint);
      return { ...base, kind: 'bigint', bigints, cells32: new Int32Array(bigints.buffer) };
    }
  }
}

function listOf(
  base: Pick<VectorView, 'rows' | 'allValid' | 'isNull'>,
  values: readonly Value[],
  childOf: (entries: readonly Value[]) => VectorView,
): VectorView {
  const lists = values.map((value) => (value ?? []) as readonly Value[]);
  return {
    ...base,
    kind: 'list',
    offset: (row) => lists.slice(0, row).reduce((sum, list) => sum + list.length, 0),
    length: (row) => assertDefined(lists[row], 'a list').length,
    child: childOf(lists.flat()),
  };
}

function structOf(types_: readonly SqlType[], values: readonly Value[]): VectorView {
  return {
    rows: values.length,
    allValid: !values.includes(null),
    isNull: (row) => values[row] === null,
    kind: 'struct',
    names: types_.map((_, at) => `f${at}`),
    fields: types_.map((type, at) =>
      viewOf(
        type,
        values.map((value) => (value as readonly Value[] | null)?.[at] ?? null),
      ),
    ),
  };
}

interface Table {
  readonly columns: readonly SqlType[];
  readonly rows: readonly (readonly Value[])[];
}

function pageOf({ columns, rows }: Table, encoding: PageEncoding): Uint8Array {
  const vectors = columns.map((type, at) =>
    viewOf(
      type,
      rows.map((row) => row[at] ?? null),
    ),
  );
  const page = encoderOf(encoding).newPage(columns, {
    bytesMax: 1e7,
    bytesExpected: 0,
    spare: undefined,
  });
  expect(page.append(vectors, 0, rows.length)).toBe(rows.length);
  return page.finish();
}

const textOf = (page: Uint8Array) => Buffer.from(page).toString();

test('a Timestream page has the bytes that JSON.stringify makes of its rows', async () => {
  await fc.assert(
    fc.property(tables, ({ columns, rows }) => {
      const expected = rows.map((row) =>
        JSON.stringify({ Data: columns.map((type, at) => datum(type, row[at] ?? null)) }),
      );
      expect(textOf(pageOf({ columns, rows }, 'timestream'))).toBe(expected.join(','));
    }),
    { numRuns: scaled(1000) },
  );
});

test('the smallest integer, which has no positive counterpart, is written in digits', () => {
  const page = pageOf({ columns: [{ kind: 'integer' }], rows: [[-(2 ** 31)]] }, 'trino');
  expect(textOf(page)).toBe('[-2147483648]');
});

test.each(['trino', 'trino-millis'] as const)(
  'a page in %s has a JSON array per row',
  async (encoding) => {
    await fc.assert(
      fc.property(tables, (table) => {
        const expected = table.rows.map((row) =>
          trinoJson(rowType(table.columns), row, encoding === 'trino'),
        );
        expect(textOf(pageOf(table, encoding))).toBe(expected.join(','));
      }),
      { numRuns: scaled(300) },
    );
  },
);

test('a page of values has the values of its rows', async () => {
  await fc.assert(
    fc.property(tables, (table) => {
      expect(decodedValues(pageOf(table, 'values'))).toEqual(table.rows);
    }),
    { numRuns: scaled(300) },
  );
});

test('a typed scalar is formatted as in a Timestream page', async () => {
  for (const [kind, values] of Object.entries(SCALARS)) {
    const type = { kind } as SqlType;
    await fc.assert(fc.property(values, (x) => typedText(x, type) === scalarText(type.kind, x)));
  }
});

test.each(['trino', 'trino-millis'] as const)(
  'a page in %s can pass between members as Timestream JSON',
  async (encoding) => {
    await fc.assert(
      fc.property(tables, (table) => {
        const columns = table.columns.map((type) => ({ name: 'c', type }));
        const received = columns.map(({ name, type }) => ({
          name,
          type: sqlTypeOf(wireType(type)),
        }));
        const page = pageOf(table, encoding);
        const converted = transcode(page, columns, { from: encoding, to: 'timestream' });
        for (const sent of [pageOf(table, 'timestream'), converted]) {
          expect(textOf(transcode(sent, received, { from: 'timestream', to: encoding }))).toBe(
            textOf(page),
          );
        }
      }),
      { numRuns: scaled(300) },
    );
  },
);

test.each(['timestream', 'trino', 'values'] as const)(
  'a list that no page in %s can hold is not read to its end',
  (encoding) => {
    const type: SqlType = { kind: 'array', element: { kind: 'varchar' } };
    let read = 0;
    const base = { rows: 1, allValid: true, isNull: () => false };
    const child: VectorView = { ...base, kind: 'varchar', text: () => String(read++) };
    const list: VectorView = { ...base, kind: 'list', offset: () => 0, length: () => 1e6, child };
    const page = encoderOf(encoding).newPage([type], {
      bytesMax: 1000,
      bytesExpected: 0,
      spare: undefined,
    });
    expect(page.append([list], 0, 1)).toBe(0);
    expect(read).toBeLessThan(200);
  },
);
