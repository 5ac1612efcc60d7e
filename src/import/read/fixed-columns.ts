/** Adds a file's constant columns, such as those of its partition, to each of its rows. */
import { type SourceRow, TypedRow } from './rows.ts';

export class FixedColumns {
  /** The file's initial columns, the constant ones, and those that its reader finds later. */
  readonly columns: string[] = [];
  readonly #own: readonly string[];
  /** The index in `columns` of each of the file's own columns. */
  readonly #indexes: number[] = [];
  /** A row with only the constants. */
  readonly #template: (string | null)[] = [];
  readonly #fixedIndexes = new Map<string, number>();

  /** `own` may grow. If the file has a column of the same name, its values take precedence. */
  constructor(own: readonly string[], fixed: Readonly<Record<string, string | null>>) {
    this.#own = own;
    this.#addOwnColumns();
    for (const [name, value] of Object.entries(fixed)) {
      const found = this.columns.indexOf(name);
      const index = found < 0 ? this.columns.push(name) - 1 : found;
      this.#template[index] = value;
      this.#fixedIndexes.set(name, index);
    }
  }

  async *addTo(batches: AsyncIterable<readonly SourceRow[]>): AsyncGenerator<readonly SourceRow[]> {
    for await (const rows of batches) {
      this.#addOwnColumns();
      yield rows.map((row) => (row.fault === undefined ? this.#rowOf(row) : row));
    }
  }

  #addOwnColumns(): void {
    for (const name of this.#own.slice(this.#indexes.length)) {
      const index = this.#fixedIndexes.get(name) ?? this.columns.push(name) - 1;
      this.#template[index] ??= null;
      this.#indexes.push(index);
    }
  }

  #rowOf(row: SourceRow): SourceRow {
    const { line, values } = row;
    return values
      ? new TypedRow(line, this.#completed(values))
      : { line, cells: this.#completed(row.cells) };
  }

  #completed<Cell>(own: readonly Cell[]): (Cell | string | null)[] {
    const cells: (Cell | string | null)[] = this.#template.slice();
    const indexes = this.#indexes;
    for (let at = 0; at < indexes.length; at++) {
      const cell = own[at];
      if (cell !== null && cell !== undefined) cells[indexes[at]!] = cell;
    }
    return cells;
  }
}
