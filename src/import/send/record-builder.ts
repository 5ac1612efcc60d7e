/**
 * Converts a file's rows according to a mapping: into typed columns for sending, or into
 * WriteRecords records for comparing rows. Times are in nanoseconds.
 *
 * An invalid cell rejects its row, with a message that names the column and the text. Only empty
 * cells are omitted.
 */

import { assert } from '../../base/assert.ts';
import { type TimeZone, UTC } from '../../base/time/time-zone.ts';
import { zoneNamed } from '../../base/time/zone-name.ts';
import type { BuiltRecord, ValueColumn } from '../../codecs/columns/api.ts';
import { ColumnWriter, EncodedSeries, UNNAMED, type ValueType } from '../../codecs/columns/api.ts';
import { isMissing } from '../infer/column-profile.ts';
import {
  type Mapping,
  type MeasureColumn,
  mappedColumns,
  type NamedOrFixed,
  SINGLE_MEASURE,
} from '../infer/mapping.ts';
import { respelled } from '../read/column-spellings.ts';
import { cellOf, type RowValues } from '../read/rows.ts';
import { timeText } from '../time/nanos-text.ts';
import { type PlainTimeReader, plainTimeReader } from '../time/plain-time.ts';
import { RepeatedHours, RowTimes, toUtc } from '../time/row-times.ts';
import { type CellReader, type CellStyle, cellReader } from './cell-value.ts';

const SERIES_KEPT_MAX = 100_000;
/** The latest time, as bytes and as text. */
const TIME_BYTES = new Uint8Array(40);
let lastTime = '';
const ASCII_MAX = 0x7f;

export type Cells = readonly (string | null)[];
/**
 * The record, or an error message. Null means that the row has no measure values, as from an idle
 * sensor: there is nothing to store, but it is not an error.
 */
export type BuildResult = BuiltRecord | string | null;

interface Field {
  readonly name: string;
  readonly column: string;
  /** The index of the column, or -1 until a row contains it. */
  at: number;
  readonly read: CellReader;
  readonly type: ValueType;
}

export interface MeasureField extends Field {
  readonly values: ValueColumn;
  /** Whether `read` leaves numbers such as `-12.5` unchanged, so that a caller may bypass it. */
  readonly hasPlainNumbers: boolean;
}

/** What identifies a row in its table. */
type RowKey = Pick<BuiltRecord, 'Dimensions' | 'MeasureName' | 'Time'>;

/**
 * `columns` lists the rows' columns in order. A builder must read one file from its start, because
 * the row order resolves ambiguous times when DST ends.
 */
export class RecordBuilder {
  /** Receives the rows of `append()`. */
  readonly writer = new ColumnWriter();
  /** Set when a time is invalid, or ambiguous and therefore resolved by the preceding rows. */
  hasUnusualTimes = false;
  /** Sets the time of the writer's row. */
  readonly readPlainTime: PlainTimeReader | undefined;
  readonly #timeAt: number;
  readonly #style: CellStyle;
  readonly #time: { readonly column: string; readonly times: RowTimes } | undefined;
  readonly #hours: RepeatedHours;
  readonly #mayRepeatHours: boolean;
  readonly #dimensions: readonly Field[];
  readonly #fixed: readonly { readonly Name: string; readonly Value: string }[];
  readonly #measureName: Field | string;
  readonly #series = new Map<string, BuiltRecord['Dimensions']>();
  readonly measures: readonly MeasureField[];
  readonly singles: readonly MeasureField[];
  readonly #columns: readonly string[];
  readonly #fields: Field[] = [];
  /** The number of columns when the field indexes were last resolved. */
  #width: number;
  #error = '';

  constructor(mapping: Mapping, columns: readonly string[]) {
    const { time, dimensions, measureName, measures, decimal = '.', isExact = false } = mapping;
    const { missing = [], notMissing } = mapping;
    const style: CellStyle = {
      decimal,
      zone: existingZone(time?.zone),
      isExact,
      missing,
      notMissing,
    };
    this.#style = style;
    this.#columns = columns;
    this.#width = columns.length;
    const spellings = respelled(columns, mappedColumns(mapping));
    const field = (name: string, column: string, read: CellReader, type: ValueType): Field => {
      const own = { name, column, read, type, at: spellings.indexOf(column) };
      this.#fields.push(own);
      return own;
    };
    const text = cellReader('varchar', 'iso', style);
    this.#time = time && { column: time.column, times: new RowTimes(time, columns, style) };
    this.#timeAt = time ? columns.indexOf(time.column) : -1;
    this.writer.keepsEmpty = mapping.keepsEmpty === true || time === undefined;
    this.readPlainTime = time && plainTimeReader(time, style.zone, this.writer.time);
    this.#hours = new RepeatedHours(time?.repeated);
    this.#mayRepeatHours = style.zone.isRepeated !== undefined || time?.zoneColumn !== undefined;
    const named = Object.entries(dimensions);
    this.#dimensions = named.flatMap(([name, from]) => {
      if (typeof from === 'string') return [field(name, from, text, 'VARCHAR')];
      if (!('column' in from)) return [];
      return [field(name, from.column, keyReader(from, style), 'VARCHAR')];
    });
    this.#fixed = named.flatMap(([Name, from]) =>
      typeof from === 'string' || 'column' in from ? [] : [{ Name, Value: from.value }],
    );
    this.#measureName = nameField(measureName, (column) => field('', column, text, 'VARCHAR'));
    const fields = Object.entries(measures).map(([name, measure]) => {
      const read = readerOf(measure, style);
      const valueType = measure.type.toUpperCase() as ValueType;
      const target = name.startsWith(SINGLE_MEASURE) ? UNNAMED : name;
      const values = this.writer.column(target, valueType);
      const markers = [...missing, ...(measure.missing ?? [])];
      const hasPlainNumbers = readsPlainNumbers(read, valueType, markers);
      return Object.assign(field(name, measure.column, read, valueType), {
        values,
        hasPlainNumbers,
      });
    });
    this.singles = fields.filter(({ name }) => name.startsWith(SINGLE_MEASURE));
    this.measures = fields.filter(({ name }) => !name.startsWith(SINGLE_MEASURE));
  }

  /** Whether times without a zone are in UTC. */
  get isInUtc(): boolean {
    return this.#style.zone.name === UTC.name;
  }

  /** The indexes of the columns that determine a row's series. */
  get seriesColumns(): readonly number[] {
    const name = typeof this.#measureName === 'string' ? [] : [this.#measureName];
    return [...this.#dimensions, ...name].map(({ at }) => at).filter((at) => at >= 0);
  }

  /** Returns undefined if the row has no valid series. */
  seriesOf(cells: Cells): EncodedSeries | undefined {
    this.#error = '';
    const dimensions = this.#dimensionsOf(cells);
    const name = this.#measureNameOf(cells);
    return name && this.#error === '' ? new EncodedSeries(name, dimensions) : undefined;
  }

  build(cells: Cells): BuildResult {
    const key = this.#keyOf(cells);
    if (typeof key === 'string') return key;
    const measured = this.#single(cells) ?? this.#multi(cells);
    if (this.#error !== '') return this.#error;
    if (measured === undefined) return null;
    const { Dimensions, MeasureName, Time } = key;
    return { Dimensions, MeasureName, ...measured, Time };
  }

  /** Adds a row to the writer. Otherwise returns an error message, or null as `build()` does. */
  append(cells: Cells, id: number): string | null | undefined {
    const key = this.#keyOf(cells);
    if (typeof key === 'string') return key;
    const { writer } = this;
    writer.beginRow();
    const timeError = writer.time.set(key.Time);
    if (timeError !== undefined) return this.#timeError(cells, timeError);
    return this.#endRow(cells, writer.series(key.MeasureName, key.Dimensions), id);
  }

  /** Like append(), but faster for a plain time, and without formatting doubles. */
  appendValues(values: RowValues, id: number): string | null | undefined {
    this.#error = '';
    const name =
      this.#columns.length === this.#width &&
      this.#setPlainTime(values) &&
      this.#measureNameOf(values);
    if (!name) return this.append(values.map(cellOf), id);
    this.writer.beginRow();
    return this.#endRow(values, this.writer.series(name, this.#dimensionsOf(values)), id);
  }

  #setPlainTime(values: RowValues): boolean {
    const text = values[this.#timeAt];
    if (typeof text !== 'string' || text.length > TIME_BYTES.length) return false;
    for (let at = text === lastTime ? text.length : 0; at < text.length; at++)
      TIME_BYTES[at] = Math.min(ASCII_MAX, text.charCodeAt(at));
    lastTime = text;
    return text !== '' && this.readPlainTime?.(TIME_BYTES, 0, text.length) === true;
  }

  #endRow(cells: RowValues, series: EncodedSeries, id: number): string | null | undefined {
    if (!this.singles.some((field) => this.#include(field, cells))) {
      for (const field of this.measures) this.#include(field, cells);
    }
    if (this.#error !== '') return this.#error;
    return this.writer.isRowEmpty && !this.writer.keepsEmpty
      ? null
      : this.writer.endRow(series, id);
  }

  /** Passes over a row that is already imported. Its time may decide what later times mean. */
  skip(cells: Cells): void {
    if (this.#mayRepeatHours) this.#keyOf(cells);
  }

  /** Adds the field's value to the writer's row, and returns whether there is one. */
  #include(field: MeasureField, cells: RowValues): boolean {
    const cell = cells[field.at];
    if (typeof cell === 'number' && field.hasPlainNumbers && field.type === 'DOUBLE') {
      // The text of a negative zero has no sign either.
      field.values.f64[field.values.count] = cell + 0;
      this.writer.include(field.values);
      return true;
    }
    const value = this.#value(field, cells);
    if (value === undefined) return false;
    const error = field.values.set(value);
    if (error !== undefined) this.#error ||= cellError(field.column, cellOf(cell) ?? '', error);
    this.writer.include(field.values);
    return true;
  }

  #keyOf(cells: Cells): RowKey | string {
    this.#error = '';
    if (this.#columns.length !== this.#width) this.#findFields();
    const time = this.#time?.times.shown(cells);
    if (time && 'fault' in time) return this.#timeError(cells, time.fault);
    const Dimensions = this.#dimensionsOf(cells);
    const MeasureName = this.#measureNameOf(cells);
    if (!MeasureName) return 'The row has no measure name.';
    // A lookup table ignores the time.
    if (time === undefined) return { Dimensions, MeasureName, Time: '0' };
    const utc = toUtc(time, this.#style, (wallClock) => {
      this.hasUnusualTimes = true;
      return this.#hours.isSecond(JSON.stringify([MeasureName, Dimensions]), wallClock);
    });
    if ('fault' in utc) return this.#timeError(cells, utc.fault);
    return { Dimensions, MeasureName, Time: utc.nanos };
  }

  #measureNameOf(cells: RowValues): string | undefined {
    const name = this.#measureName;
    return typeof name === 'string' ? name : this.#value(name, cells);
  }

  /** All rows of a series share one array. */
  #dimensionsOf(cells: RowValues): BuiltRecord['Dimensions'] {
    const key = this.#seriesKey(cells);
    const known = this.#series.get(key);
    if (known !== undefined) return known;
    const dimensions = [...this.#fixed];
    for (const field of this.#dimensions) {
      const Value = this.#value(field, cells);
      if (Value !== undefined) dimensions.push({ Name: field.name, Value });
    }
    if (this.#error !== '') return dimensions;
    if (this.#series.size >= SERIES_KEPT_MAX) this.#series.clear();
    this.#series.set(key, dimensions);
    return dimensions;
  }

  /**
   * Builds the series cache key. Each cell has a prefix that distinguishes it from a missing cell.
   */
  #seriesKey(cells: RowValues): string {
    let key = '';
    for (const { at } of this.#dimensions) {
      const cell = cellOf(cells[at]);
      key += cell === null ? '\u0000' : `\u0001${cell}`;
    }
    return key;
  }

  /** Resolves missing field indexes, because readers append columns that appear in later rows. */
  #findFields(): void {
    this.#width = this.#columns.length;
    for (const field of this.#fields) {
      if (field.at < 0) field.at = this.#columns.indexOf(field.column);
    }
  }

  #timeError(cells: Cells, problem: string): string {
    this.hasUnusualTimes = true;
    const { column, times } = this.#time!;
    const text = times.textOf(cells);
    return isMissing(text) || text === ''
      ? `The row has no time in column ${column}.`
      : cellError(column, text, problem);
  }

  #single(cells: Cells): Pick<BuiltRecord, 'MeasureValue' | 'MeasureValueType'> | undefined {
    for (const field of this.singles) {
      const MeasureValue = this.#value(field, cells);
      if (MeasureValue !== undefined) return { MeasureValue, MeasureValueType: field.type };
    }
    return undefined;
  }

  #multi(cells: Cells): Pick<BuiltRecord, 'MeasureValues' | 'MeasureValueType'> | undefined {
    const MeasureValues: { Name: string; Value: string; Type: ValueType }[] = [];
    for (const field of this.measures) {
      const Value = this.#value(field, cells);
      if (Value !== undefined) MeasureValues.push({ Name: field.name, Value, Type: field.type });
    }
    return MeasureValues.length === 0 ? undefined : { MeasureValues, MeasureValueType: 'MULTI' };
  }

  /**
   * Returns undefined for a missing value, and also sets `#error` for an invalid one. An empty
   * string is a value if the column's reader keeps it, as in exact files and typed formats.
   */
  #value({ at, column, read }: Field, cells: RowValues): string | undefined {
    const text = cellOf(cells[at]);
    if (text === null) return undefined;
    const value = read(text);
    if (typeof value === 'string') return value;
    if (value !== null) this.#error ||= cellError(column, text, value.fault);
    return undefined;
  }
}

function readsPlainNumbers(read: CellReader, type: ValueType, missing: readonly string[]): boolean {
  if (missing.some((marker) => /\d/.test(marker))) return false;
  return type === 'DOUBLE' ? read('-1.234') === '-1.234' : type === 'BIGINT';
}

function existingZone(name: string | undefined): TimeZone {
  const zone = name === undefined ? UTC : zoneNamed(name);
  assert(zone !== undefined, 'the zone of a mapping exists');
  return zone;
}

function readerOf({ type, format = 'iso', ...own }: MeasureColumn, style: CellStyle): CellReader {
  return cellReader(type, format, {
    ...style,
    decimal: own.decimal ?? style.decimal,
    unit: own.unit,
    ...(own.zone !== undefined && { zone: existingZone(own.zone) }),
    missing: [...(style.missing ?? []), ...(own.missing ?? [])],
  });
}

/** Yields the canonical text of a value. Among integers, an id such as `spare` stays as it is. */
function keyReader(column: MeasureColumn, style: CellStyle): CellReader {
  const read = readerOf(column, style);
  const readText = cellReader('varchar', 'iso', style);
  return (text) => {
    const value = read(text);
    if (typeof value === 'string')
      return column.type === 'timestamp' ? timeText(BigInt(value)) : value;
    return value !== null && column.type === 'bigint' ? readText(text) : value;
  };
}

function nameField(from: NamedOrFixed, field: (column: string) => Field): Field | string {
  return typeof from === 'string' ? field(from) : from.value;
}

function cellError(column: string, text: string, problem: string): string {
  const shown = text.length > 60 ? `${text.slice(0, 60)}…` : text;
  return `Column ${column}: '${shown}' ${problem}.`;
}
