/** Pages of a result that is already in memory, such as that of SHOW or DESCRIBE. */
import type { ResultColumn, SqlType } from '../analyse/types.ts';
import { encoderOf } from './encoding/encodings.ts';
import type { EncodedPage, PageRequest, PageSource } from './pages.ts';

/** A string, NULL, or an array of rows of strings (the dimensions in SHOW MEASURES). */
export type FixedValue = string | null | readonly (readonly string[])[];

export interface FixedResult {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly FixedValue[])[];
  readonly warning?: string | undefined;
}

/** Returns columns of simple types, by their names. */
export function columnsOf(
  kinds: Readonly<Record<string, 'varchar' | 'boolean' | 'bigint' | 'double' | 'timestamp'>>,
): FixedResult['columns'] {
  return Object.entries(kinds).map(([name, kind]) => ({ name, type: { kind } }));
}

export function explainResult(lines: readonly string[]): FixedResult {
  return { columns: columnsOf({ 'Query Plan': 'varchar' }), rows: lines.map((line) => [line]) };
}

export class FixedPages implements PageSource {
  readonly isImmediate = true;
  readonly #rows: FixedResult['rows'];
  readonly #types: readonly SqlType[];
  readonly #warning: string | undefined;
  #next = 0;

  constructor({ columns, rows, warning }: FixedResult) {
    this.#warning = warning;
    this.#rows = rows;
    this.#types = columns.map(({ type }) => type);
  }

  page({ rowsMax, bytesMax, encoding }: PageRequest): Promise<EncodedPage> {
    const candidates = this.#rows.slice(this.#next, this.#next + rowsMax);
    const { rows, rowCount } = encoderOf(encoding).fromText(candidates, this.#types, bytesMax);
    this.#next += rowCount;
    return Promise.resolve({
      rows,
      rowCount,
      last: this.#next === this.#rows.length,
      progress: this.#rows.length === 0 ? 1 : this.#next / this.#rows.length,
      ...(this.#warning !== undefined && { warning: this.#warning }),
    });
  }

  cancel(): void {}
}
