/**
 * Merges the tables of an InfluxDB 2 query result, which share one file:
 *
 *   #datatype,string,long,dateTime:RFC3339,double,string,string
 *   ,result,table,_time,_value,_field,host            the columns of the first table
 *   ,,0,2026-12-18T08:00:00Z,0.5,usage,a
 *
 *   #datatype,string,long,dateTime:RFC3339,string,string,string
 *   ,result,table,_time,_value,_field,zone            those of the next one
 *
 * Cells are aligned by name with the first table's columns, and new columns are appended. Values of
 * a different type than the first table's get their own column, such as `_value_string`.
 */
import { CSV_COLUMNS_MAX } from '../base/limits/formats.ts';
import { TooManyColumns } from './rows.ts';

type Cells = readonly (string | null)[];

const VALUE = '_value';
const NUMBERS = ['double', 'long', 'unsignedLong'];

export class InfluxTables {
  readonly #columns: string[];
  readonly #indexesByName: Map<string, number>;
  /** The InfluxDB column types from the last `#datatype` annotation. */
  #types: Cells = [];
  #firstKind: string | undefined;
  /** The target column of each cell of the current table; undefined if they already line up. */
  #indexes: readonly number[] | undefined;

  /** The columns of later tables are appended to `columns`. */
  constructor(columns: string[]) {
    this.#columns = columns;
    this.#indexesByName = new Map(columns.map((name, at) => [name, at]));
  }

  /** Consumes a `#datatype` annotation or a header line, and returns whether the row was one. */
  isAbout(cells: Cells): boolean {
    if (cells[0] === '#datatype') {
      this.#types = cells;
      return true;
    }
    if (cells[0] !== null || cells[1] !== 'result' || cells[2] !== 'table') return false;
    const names = cells.map((name, at) => this.#nameOf(name ?? '', at));
    const isSame = names.every((name, at) => name === this.#columns[at]);
    this.#indexes = isSame ? undefined : names.map((name) => this.#indexOf(name));
    return true;
  }

  placed(cells: Cells): Cells {
    const indexes = this.#indexes;
    if (indexes === undefined) return cells;
    const placed = new Array<string | null>(this.#columns.length).fill(null);
    for (const [at, cell] of cells.entries()) {
      const index = indexes[at];
      if (index !== undefined && index >= 0) placed[index] = cell;
    }
    return placed;
  }

  #nameOf(name: string, at: number): string {
    if (name !== VALUE) return name;
    const type = this.#types[at] ?? 'double';
    const kind = NUMBERS.includes(type) ? 'double' : type.replace(/:.*/, '');
    this.#firstKind ??= kind;
    return kind === this.#firstKind ? name : `${name}_${kind}`;
  }

  #indexOf(name: string): number {
    if (name === '') return -1;
    const index = this.#indexesByName.get(name);
    if (index !== undefined) return index;
    if (this.#columns.length >= CSV_COLUMNS_MAX) throw new TooManyColumns(CSV_COLUMNS_MAX);
    this.#indexesByName.set(name, this.#columns.length);
    return this.#columns.push(name) - 1;
  }
}
