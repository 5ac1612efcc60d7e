/**
 * Reads InfluxDB's annotated CSV: query results, which put several tables in one file, and the
 * input of `influx write`.
 *
 *   #group,false,false,false,false,true               #constant measurement,cpu
 *   #datatype,string,long,dateTime:RFC3339,long,…     #datatype tag,double,dateTime:RFC3339
 *   ,result,table,_time,_value,_field                 host,usage,time
 *   ,,0,2026-12-18T08:00:00Z,5,usage                  a,0.5,2026-12-18T08:00:00Z
 *
 * A column whose type differs from that in an earlier table becomes a column of its own, such as
 * `_value_string`.
 */

import {
  annotatedName,
  type InfluxType,
  influxType,
  isTypedName,
  parseAnnotation,
} from '../detect/influx-annotations.ts';
import type { Cells, CsvColumns } from './csv-columns.ts';
import type { IgnoredLines } from './ignored-lines.ts';
import type { DeclaredColumn, SourceRow } from './rows.ts';

interface Column {
  readonly name: string;
  readonly datatype: string;
  /** The value of an empty cell. */
  readonly fallback: string;
  /** The column's `#group` annotation. */
  readonly group?: string | undefined;
}

/** The columns that describe a query instead of its data. */
const QUERY_COLUMNS = ['result', 'table', '_start', '_stop'];
const ROLES = new Map<string, DeclaredColumn['role']>([
  ['_time', 'time'],
  ['_measurement', 'measure_name'],
  ['_field', 'dimension'],
  ['_value', 'measure'],
]);
const IGNORED = /^ignored?$/;

export function isQueryHeader(cells: Cells): boolean {
  return !cells[0] && cells[1] === 'result' && cells[2] === 'table';
}

export class InfluxTables {
  readonly declared = new Map<string, DeclaredColumn>();
  readonly #columns: CsvColumns;
  readonly #ignored: IgnoredLines;
  readonly #separatesIntegers: boolean;
  /** The annotations for the next header, by keyword. */
  readonly #annotations = new Map<string, readonly string[]>();
  #constants: Column[] = [];
  #expectsHeader = false;
  readonly #firstTypes = new Map<string, string>();
  /** The columns of the current table, followed by its constants. */
  #table: readonly (Column & InfluxType)[] = [];
  #width = 0;

  constructor(columns: CsvColumns, ignored: IgnoredLines, separatesIntegers: boolean) {
    this.#columns = columns;
    this.#ignored = ignored;
    this.#separatesIntegers = separatesIntegers;
  }

  /** Consumes an annotation or a header, and returns whether the line was one. */
  takeMetadata(cells: Cells, isFirstHeader: boolean): boolean {
    if (cells[0]?.startsWith('#')) return this.#takeAnnotation(cells);
    const isRepeated =
      this.#width > 0 && cells.every((cell, at) => (cell ?? '') === this.#table[at]?.name);
    if (!isFirstHeader && !this.#expectsHeader && !isQueryHeader(cells)) return isRepeated;
    this.#startTable(cells.map((cell) => cell ?? ''));
    return true;
  }

  rowOf(line: number, cells: Cells): SourceRow | undefined {
    if (cells[0]?.startsWith('#') && cells.length !== this.#width) {
      this.#ignored.add({ reason: 'comments' }, line, cells);
      return undefined;
    }
    if (cells.length < this.#width || cells.slice(this.#width).some(Boolean)) {
      return {
        line,
        cells,
        fault: `The row has ${cells.length} values for ${this.#width} columns.`,
      };
    }
    const values = this.#table.map(({ fallback, convert }, at) => {
      const cell = (at < this.#width && cells[at]) || fallback;
      return cell === '' ? null : (convert?.(cell) ?? cell);
    });
    const dropped = cells.filter((cell, at) => cell && IGNORED.test(this.#table[at]!.datatype));
    if (dropped.length > 0)
      this.#ignored.add({ reason: 'cells of the type "ignored"' }, line, dropped);
    return this.#columns.rowOf(line, values);
  }

  #takeAnnotation(cells: Cells): boolean {
    const annotation = parseAnnotation(cells);
    if (annotation === undefined) return false;
    if (!this.#expectsHeader) {
      this.#annotations.clear();
      this.#constants = [];
      this.#expectsHeader = true;
    }
    const { keyword, values } = annotation;
    this.#annotations.set(keyword, values);
    if (keyword !== 'constant') return true;
    // A measurement or a timestamp needs no name.
    const [datatype = '', ...rest] = values.filter((value) => value !== '');
    const name = datatype === 'measurement' ? '_measurement' : rest.length > 1 ? rest[0]! : '_time';
    this.#constants.push({ name, datatype, fallback: rest.at(-1) ?? '' });
    return true;
  }

  #startTable(header: readonly string[]): void {
    const annotation = (keyword: string, at: number) => this.#annotations.get(keyword)?.[at];
    const columns = header.map((cell, at): Column => {
      const [, datatype, fallback] = isTypedName(cell) ? cell.split('|') : [];
      return {
        name: annotatedName(cell),
        datatype: datatype ?? annotation('datatype', at) ?? '',
        fallback: fallback ?? annotation('default', at) ?? '',
        group: annotation('group', at),
      };
    });
    const offset = this.#annotations.get('timezone')?.find((value) => /^[-+]\d{4}$/.test(value));
    this.#table = [...columns, ...this.#constants].map((column) => ({
      ...column,
      ...influxType(column.datatype, offset ?? ''),
    }));
    this.#width = header.length;
    this.#expectsHeader = false;
    this.#columns.setHeader(
      this.#table.map((column) => this.#declare(column, isQueryHeader(header))),
    );
  }

  /** Records what the annotations say about a column, and returns its name in the merged table. */
  #declare(column: Column & InfluxType, isQuery: boolean): string {
    const { name, datatype, type } = column;
    if (name === '' || IGNORED.test(datatype)) return '';
    if (isQuery && QUERY_COLUMNS.includes(name)) return name;
    const isInteger = type === 'bigint';
    const kind = isInteger && !this.#separatesIntegers ? 'double' : (type ?? '');
    if (!this.#firstTypes.has(name)) this.#firstTypes.set(name, kind);
    const suffix = isInteger
      ? this.#separatesIntegers
        ? 'long'
        : 'double'
      : datatype.replace(/:.*/, '');
    const own = this.#firstTypes.get(name) === kind || kind === '' ? name : `${name}_${suffix}`;
    const role = this.#roleOf(column);
    if ((datatype !== '' || column.group !== undefined) && !this.declared.has(own)) {
      this.declared.set(own, { source: 'file', ...(type && { type }), ...(role && { role }) });
    }
    return own;
  }

  #roleOf(column: Column & InfluxType): DeclaredColumn['role'] {
    const { name, role, type, group } = column;
    const has = (wanted: string) => this.#table.some((each) => each.name === wanted);
    const isQuery = has('result') && has('table');
    if (role === 'time') {
      const time = has('_time')
        ? '_time'
        : this.#table.findLast((each) => each.role === 'time')?.name;
      return name === time ? 'time' : 'measure';
    }
    if (role !== undefined || ROLES.has(name)) return role ?? ROLES.get(name);
    // Tags leave the group key when a query regroups its rows, but only `_value` holds fields.
    if (group === 'true' || (has('_value') && type === 'varchar')) return 'dimension';
    if (isQuery && type === 'varchar' && !this.#table.some((each) => each.group === 'true'))
      return undefined;
    return 'measure';
  }
}
