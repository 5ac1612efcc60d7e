/**
 * The mapping from a file's columns to a Timestream table.
 *
 *   { "time": { "column": "Datum", "format": "dmy", "zone": "Europe/Berlin" },
 *     "dimensions": { "site": "Standort", "plant": { "value": "7" } },
 *     "measureName": { "value": "metrics" },
 *     "measures": { "temperature": { "column": "Temp", "type": "double" } },
 *     "decimal": "," }
 *
 * Dimensions and measures are keyed by their name in the table and refer to their source column.
 * Names like `measure_value::double` denote single-measure records, as in query results.
 */
import { STORED_TYPES, type StoredType } from '../../base/types.ts';
import {
  TIME_FORMATS,
  type TimeColumn,
  type TimeFormat,
  timeColumnError,
  timeColumns,
} from '../time/time-mapping.ts';
import type { DecimalMark } from './number-text.ts';

export interface MeasureColumn {
  readonly column: string;
  readonly type: StoredType;
  /** The format of a timestamp column. */
  readonly format?: TimeFormat;
  /** The decimal mark, if it differs from the rest of the file. */
  readonly decimal?: DecimalMark;
  /** The time zone of timestamps that have none, if it differs from the time column's. */
  readonly zone?: string;
  /** The unit or currency sign that is removed from the numbers, such as `ms`. */
  readonly unit?: string;
  /** Strings that mean a missing value in this column. */
  readonly missing?: readonly string[];
}

export type NamedOrFixed = string | { readonly value: string };

/**
 * A dimension with a type is parsed like a measure, and stored as the canonical text of its value:
 * `1001.0` becomes `1001`, and a timestamp is converted to UTC.
 */
export type DimensionColumn = NamedOrFixed | MeasureColumn;

export interface Mapping {
  /** Absent for a lookup table. */
  readonly time?: TimeColumn;
  readonly dimensions: Readonly<Record<string, DimensionColumn>>;
  readonly measureName: NamedOrFixed;
  readonly measures: Readonly<Record<string, MeasureColumn>>;
  readonly decimal?: DecimalMark;
  /**
   * Whether strings are stored verbatim, including surrounding spaces and values such as `NULL`.
   */
  readonly isExact?: boolean;
  /** Strings that mean a missing value in every column, in addition to the built-in ones. */
  readonly missing?: readonly string[];
  /** Built-in missing-value markers that are ordinary values. */
  readonly notMissing?: readonly string[];
  /** Whether rows without measure values are stored. Those of a lookup table always are. */
  readonly keepsEmpty?: boolean;
}

export type TimedMapping = Mapping & { readonly time: TimeColumn };

export const SINGLE_MEASURE = 'measure_value::';

/** Returns the names of all source columns that the mapping reads. */
export function mappedColumns({ time, dimensions, measureName, measures }: Mapping): string[] {
  const named = [...Object.values(dimensions), measureName].flatMap((each) => {
    if (typeof each === 'string') return [each];
    return 'column' in each ? [each.column] : [];
  });
  named.push(...[time?.zoneColumn, time?.startClock].filter((name) => name !== undefined));
  return [
    ...(time ? timeColumns(time) : []),
    ...named,
    ...Object.values(measures).map(({ column }) => column),
  ];
}

/** Validates a user-written mapping and returns an error message, or undefined. */
export function mappingError(value: unknown): string | undefined {
  const { time, dimensions, measureName, measures, decimal } = (value ?? {}) as Partial<Mapping>;
  const timeError = time === undefined ? undefined : timeMappingError(time);
  if (timeError !== undefined) return timeError;
  const isDimension = (from: unknown) => isNamedOrFixed(from) || isTypedColumn(from);
  if (!isRecord(dimensions) || !Object.values(dimensions).every(isDimension)) {
    return 'dimensions has to give each dimension a column, or { "value": … }.';
  }
  if (!isNamedOrFixed(measureName)) {
    return 'measureName has to be a column, or { "value": … }.';
  }
  if (!isRecord(measures)) return 'measures has to give each measure a column and a type.';
  for (const [name, measure] of Object.entries(measures)) {
    if (typeof measure?.column !== 'string') return `measures.${name}.column has to name a column.`;
    if (!STORED_TYPES.includes(measure.type)) {
      return `measures.${name}.type is '${measure.type}'; expected one of ${STORED_TYPES.join(', ')}.`;
    }
    const error = markError(`measures.${name}.decimal`, measure.decimal);
    if (error !== undefined) return error;
  }
  return markError('decimal', decimal);
}

function timeMappingError(time: TimeColumn | null): string | undefined {
  if (typeof time?.column !== 'string') return 'time.column has to name a column.';
  if (TIME_FORMATS.includes(time.format)) return timeColumnError(time);
  return `time.format is '${time.format}'; expected one of ${TIME_FORMATS.join(', ')}.`;
}

function markError(name: string, mark: unknown): string | undefined {
  const isMark = mark === undefined || mark === '.' || mark === ',';
  return isMark ? undefined : `${name} is '${mark}'; expected a point or a comma.`;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isTypedColumn(value: unknown): value is MeasureColumn {
  if (!isRecord(value)) return false;
  const { column, type, decimal } = value;
  const isKeyType = type === 'bigint' || type === 'boolean' || type === 'timestamp';
  return typeof column === 'string' && isKeyType && markError('', decimal) === undefined;
}

function isNamedOrFixed(value: unknown): value is NamedOrFixed {
  return typeof value === 'string' || (isRecord(value) && typeof value['value'] === 'string');
}
