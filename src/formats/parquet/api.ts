/**
 * Reads Parquet rows as strings in the same notation as the other readers, with full timestamp
 * precision. It is a separate module so that the console loads it only for Parquet files.
 *
 * All columns of a row group are decoded at once. Files with millions of rows have several groups.
 */
import { parquetMetadataAsync, parquetScan, parquetSchema } from 'hyparquet';
import {
  decompressBrotli,
  decompressGzip,
  decompressLz4,
  decompressLz4Raw,
  decompressZstd,
} from 'hyparquet-compressors';
import type { SourceRow, StoredFile } from '../rows.ts';

type Column = ReturnType<typeof parquetSchema>;
type TextOf = (value: unknown) => string;
type ScanOptions = Parameters<typeof parquetScan>[0];

const ROWS_AT_ONCE = 10_000;
const DAY_NANOS = 86_400_000_000_000n;

/** Snappy is omitted: hyparquet has it built in, and this package's version needs WebAssembly. */
const compressors = {
  GZIP: decompressGzip,
  BROTLI: decompressBrotli,
  ZSTD: (input: Uint8Array) => decompressZstd(input),
  LZ4: decompressLz4,
  LZ4_RAW: decompressLz4Raw,
};

/** Timestamps become nanoseconds, because JavaScript dates have only millisecond precision. */
const parsers = {
  timestampFromMilliseconds: (ms: bigint) => BigInt(ms) * 1_000_000n,
  timestampFromMicroseconds: (micros: bigint) => BigInt(micros) * 1000n,
  timestampFromNanoseconds: (nanos: bigint) => BigInt(nanos),
  dateFromDays: (days: number) => BigInt(days) * DAY_NANOS,
};

export interface ParquetRows {
  readonly columns: readonly string[];
  /** The number of rows. */
  readonly count: number;
  readonly rows: AsyncIterable<readonly SourceRow[]>;
}

/** Throws an Error with a user-facing message if the file is corrupt. */
export async function openParquet(file: StoredFile): Promise<ParquetRows> {
  const source = {
    byteLength: file.size,
    slice: (start: number, end?: number) => file.slice(start, end).arrayBuffer(),
  };
  try {
    const metadata = await parquetMetadataAsync(source, { parsers, geoparquet: false });
    const { children } = parquetSchema(metadata);
    const columns = children.map(({ element }) => element.name);
    const count = Number(metadata.num_rows);
    return { columns, count, rows: rowsOf(file, { file: source, metadata }, children) };
  } catch (error) {
    throw unreadable(file, error);
  }
}

async function* rowsOf(
  file: StoredFile,
  options: ScanOptions,
  columns: readonly Column[],
): AsyncGenerator<readonly SourceRow[]> {
  const texts = columns.map(textOf);
  const scan = await parquetScan({ ...options, compressors, parsers });
  for (const range of scan.ranges) {
    const cells: ArrayLike<unknown>[] = [];
    for (const { element } of columns) {
      const column = scan.readColumn({ column: element.name, ...range });
      cells.push(
        await column.catch((error) => {
          throw unreadable(file, error);
        }),
      );
    }
    const count = range.rowEnd - range.rowStart;
    for (let from = 0; from < count; from += ROWS_AT_ONCE) {
      yield Array.from({ length: Math.min(ROWS_AT_ONCE, count - from) }, (_, at) => ({
        line: range.rowStart + from + at + 1,
        cells: cells.map((values, column) => {
          const value = values[from + at] ?? null;
          return value === null ? null : (texts[column]?.(value) ?? null);
        }),
      }));
    }
  }
}

function unreadable({ name }: StoredFile, error: unknown): Error {
  return new Error(`${name} cannot be read: ${(error as Error).message}.`);
}

/** Returns the function that formats a column's values as strings. */
function textOf({ element, children }: Column): TextOf {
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
  if (converted === 'DECIMAL') return String;
  if (type === 'FLOAT') return (value) => doubleText(shortest(value as number));
  return type === 'DOUBLE' ? (value) => doubleText(value as number) : String;
}

function timeText(nanos: bigint): string {
  const fraction = ((nanos % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n;
  const date = new Date(Number((nanos - fraction) / 1_000_000n));
  if (Number.isNaN(date.getTime())) return String(nanos);
  const whole = date.toISOString().slice(0, 19).replace('T', ' ');
  return fraction === 0n
    ? whole
    : `${whole}.${String(fraction).padStart(9, '0').replace(/0+$/, '')}`;
}

/** Formats integer values with `.0`, so that the column is not inferred to be an integer column. */
function doubleText(value: number): string {
  return Number.isInteger(value) && Math.abs(value) < 1e21 ? value.toFixed(1) : String(value);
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
