/**
 * Reads Parquet rows as doubles and as strings in the notation of the other readers, with full
 * timestamp precision. It is a separate module so that the console loads it only for Parquet files.
 *
 * All columns of a row group are decoded at once. Files with millions of rows have several groups.
 */

import { type DecodedArray, parquetSchema, type RowGroup, type SchemaTree } from 'hyparquet';
import { ROW_BATCH_CELLS } from '../../base/limits/formats.ts';
import type { StoredType } from '../../base/types.ts';
import {
  binaryColumns,
  decimalScale,
  decimalText,
  readFooter,
  readRowGroup,
  reasonOf,
} from '../../codecs/parquet/untrusted/api.ts';
import { timeText } from '../time/nanos-text.ts';
import {
  type DeclaredColumn,
  type RowValues,
  type SourceRow,
  type StoredFile,
  TypedRow,
} from './rows.ts';

type TextOf = (value: unknown) => string | number;

/** So few rows stay in the processor's cache, and are garbage before they are collected. */
const ROWS_AT_ONCE = 500;

export interface ParquetRows {
  readonly columns: readonly string[];
  readonly declared: ReadonlyMap<string, DeclaredColumn>;
  /** The number of rows. */
  readonly count: number;
  readonly rows: AsyncIterable<readonly SourceRow[]>;
}

/** Throws an Error with a user-facing message if the file is corrupt. */
export async function openParquet(file: StoredFile): Promise<ParquetRows> {
  try {
    const metadata = await readFooter(file);
    const schema = parquetSchema(metadata);
    const columns = schema.children.map(({ element }) => element.name);
    if (columns.some((name) => name === undefined)) throw new Error('a column has no name');
    const groups = columns.length === 0 ? [] : metadata.row_groups;
    const filled = groups.filter((group) => group.num_rows > 0);
    const binary = await binaryColumns(file, schema, filled);
    const declared = new Map<string, DeclaredColumn>(
      schema.children.map((column) => [
        column.element.name,
        {
          source: 'file',
          type: typeOf(column),
          ...(binary.has(column.element.name) && { isBinary: true }),
        },
      ]),
    );
    return {
      columns,
      declared,
      count: Number(metadata.num_rows),
      rows: rowsOf(file, schema, filled, binary),
    };
  } catch (error) {
    throw unreadable(file, error);
  }
}

async function* rowsOf(
  file: StoredFile,
  schema: SchemaTree,
  groups: readonly RowGroup[],
  binary: ReadonlySet<string>,
): AsyncGenerator<readonly SourceRow[]> {
  const texts = schema.children.map(textOf);
  const batchRows = Math.min(ROWS_AT_ONCE, Math.ceil(ROW_BATCH_CELLS / texts.length));
  const nulls = texts.map(() => null);
  let line = 0;
  try {
    for (const group of groups) {
      const count = Number(group.num_rows);
      const columns = await readRowGroup(file, schema, group, binary);
      for (let from = 0; from < count; from += batchRows) {
        const rows: RowValues[number][][] = [];
        while (rows.length < Math.min(batchRows, count - from)) rows.push(nulls.slice());
        for (const [column, values] of columns.entries())
          fillColumn(rows, column, { values, from }, texts[column]!);
        yield rows.map((values) => new TypedRow(++line, values));
      }
    }
  } catch (error) {
    throw unreadable(file, error);
  }
}

function fillColumn(
  rows: readonly RowValues[number][][],
  column: number,
  { values, from }: { readonly values: DecodedArray; readonly from: number },
  text: TextOf,
): void {
  for (let row = 0; row < rows.length; row++) {
    const value = values[from + row] ?? null;
    if (value !== null) rows[row]![column] = text === doubleOf ? doubleOf(value) : text(value);
  }
}

function unreadable({ name }: StoredFile, cause: unknown): Error {
  return new Error(`${name} cannot be read: ${reasonOf(cause)}.`, { cause });
}

/** Nested values and times of day have no counterpart in a table, and become strings. */
function typeOf({ element, children }: SchemaTree): StoredType {
  const { type, converted_type: converted = '', logical_type: logical } = element;
  if (children.length > 0 || element.repetition_type === 'REPEATED') return 'varchar';
  if (logical?.type === 'TIME' || converted.startsWith('TIME_')) return 'varchar';
  const isTimestamp = logical?.type === 'TIMESTAMP' || converted.startsWith('TIMESTAMP_');
  if (isTimestamp || converted === 'DATE' || type === 'INT96') return 'timestamp';
  const scale = decimalScale(element);
  if (scale !== undefined) return scale === 0 ? 'bigint' : 'double';
  if (type === 'FLOAT' || type === 'DOUBLE' || logical?.type === 'FLOAT16') return 'double';
  if (type === 'INT32' || type === 'INT64') return 'bigint';
  return type === 'BOOLEAN' ? 'boolean' : 'varchar';
}

/** Returns the function that formats a column's values as strings, unless they are doubles. */
function textOf({ element, children }: SchemaTree): TextOf {
  const { type, converted_type: converted = '', logical_type: logical } = element;
  if (children.length > 0 || element.repetition_type === 'REPEATED') return nestedText;
  if (converted === 'DATE') return (value) => timeText(value as bigint).slice(0, 10);
  if (logical?.type === 'TIME' || converted.startsWith('TIME_')) {
    const unit = { MILLIS: 1_000_000n, MICROS: 1000n, NANOS: 1n };
    const named = logical?.type === 'TIME' ? logical.unit : undefined;
    const nanos = unit[named ?? (converted === 'TIME_MILLIS' ? 'MILLIS' : 'MICROS')];
    return (value) => timeText(BigInt(value as number) * nanos).slice(11);
  }
  const isTime = logical?.type === 'TIMESTAMP' || converted.startsWith('TIMESTAMP_');
  const isInstant = logical?.type === 'TIMESTAMP' && logical.isAdjustedToUTC;
  if (isInstant) return (value) => `${timeText(value as bigint)}Z`;
  if (isTime || type === 'INT96') return (value) => timeText(value as bigint);
  const scale = decimalScale(element);
  if (scale !== undefined)
    return (value) => decimalText(value as number | bigint | Uint8Array, scale);
  if (converted === 'JSON') return nestedText;
  if (type === 'FLOAT') return (value) => doubleOf(shortest(value as number));
  return type === 'DOUBLE' ? doubleOf : String;
}

function doubleOf(value: unknown): string | number {
  return Number.isFinite(value) ? (value as number) : String(value);
}

/** Returns the shortest decimal for a 32-bit float: 21.1 rather than 21.100000381469727. */
function shortest(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

function nestedText(value: unknown): string {
  return JSON.stringify(value, (_, inner) => (typeof inner === 'bigint' ? String(inner) : inner));
}
