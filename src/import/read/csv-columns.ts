/**
 * The columns of a CSV file whose header can change. Cells are aligned by name with the first
 * header, and columns that only a later header names are appended.
 */
import { CSV_COLUMNS_MAX } from '../../base/limits/formats.ts';
import type { CsvLayout } from '../detect/csv-layout.ts';
import { type SourceRow, TooManyColumns } from './rows.ts';

export type Cells = readonly (string | null)[];

export class CsvColumns {
  readonly names: string[];
  /** The names in the current header. */
  header: readonly string[] = [];
  /** The indexes of the unnamed columns in the current header. */
  unnamed: readonly number[] = [];
  readonly #indexesByName = new Map<string, number>();
  /** The names in the headers so far, in lower case. */
  readonly #seen = new Set<string>();
  /** The target of each cell of a row; undefined if the cells already line up. */
  #indexes: readonly number[] | undefined;
  /** The number of cells up to the last named one. */
  #needed = 0;
  readonly #hasShortRows: boolean;
  /** Between blanks, an empty cell leaves no trace, so a short row may lack any of its values. */
  readonly #isBlanks: boolean;

  constructor(layout: Pick<CsvLayout, 'columns' | 'laterColumns' | 'hasShortRows' | 'separator'>) {
    const { columns: header, laterColumns: later = [], hasShortRows = false } = layout;
    this.#hasShortRows = hasShortRows;
    this.#isBlanks = layout.separator === ' ';
    this.names = [...header, ...later];
    for (const [at, name] of this.names.entries()) {
      if (name !== '') this.#indexesByName.set(name.toLowerCase(), at);
      // Names that differ only in case are distinct columns in exports and in InfluxDB.
      if (name !== '') this.#indexesByName.set(`=${name}`, at);
    }
    this.setHeader(header);
  }

  has(name: string): boolean {
    return this.#seen.has(name.toLowerCase());
  }

  setHeader(header: readonly string[]): void {
    const isSame = header.every((name, at) => name === this.names[at]);
    this.header = header;
    for (const name of header) if (name !== '') this.#seen.add(name.toLowerCase());
    this.unnamed = [...header.keys()].filter((at) => header[at] === '');
    this.#needed = header.findLastIndex((name) => name !== '') + 1;
    this.#indexes = isSame ? undefined : header.map((name) => this.indexOf(name));
  }

  /** Returns the index of a column, which is added if it is new, or -1 for an empty name. */
  indexOf(name: string): number {
    if (name === '') return -1;
    const index =
      this.#indexesByName.get(`=${name}`) ?? this.#indexesByName.get(name.toLowerCase());
    if (index !== undefined) return index;
    if (this.names.length >= CSV_COLUMNS_MAX) throw new TooManyColumns(CSV_COLUMNS_MAX);
    this.#indexesByName.set(name.toLowerCase(), this.names.length);
    return this.names.push(name) - 1;
  }

  /**
   * A row with too few or too many values is an error, because an unquoted separator would
   * otherwise shift the remaining values by one column.
   */
  rowOf(line: number, cells: Cells): SourceRow {
    const fault = cells.length === this.header.length ? undefined : this.#widthError(cells);
    const indexes = this.#indexes;
    if (indexes === undefined || fault !== undefined) return { line, cells, fault };
    const aligned = new Array<string | null>(this.names.length).fill(null);
    for (let at = 0; at < indexes.length; at++) {
      if (indexes[at]! >= 0) aligned[indexes[at]!] = cells[at] ?? null;
    }
    return { line, cells: aligned, fault };
  }

  #widthError(cells: Cells): string | undefined {
    const needed = this.#needed;
    const filled = cells.findLastIndex((cell) => cell !== null) + 1;
    if ((cells.length >= needed || this.#hasShortRows) && filled <= this.header.length)
      return undefined;
    const has = cells.length < needed ? cells.length : filled;
    const mayBeShort = has < needed && !this.#isBlanks;
    const advice = mayBeShort ? ' If it lacks the last ones, use --short-rows.' : '';
    return `The row has ${has} ${has === 1 ? 'value' : 'values'} for ${needed} columns.${advice}`;
  }
}
