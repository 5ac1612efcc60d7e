/** Pages of a result that is already in memory, such as that of SHOW or DESCRIBE. */
import type { ResultColumn } from '../../analyse/types.ts';
import type { EncodedPage, PageRequest, PageSource } from './worker-protocol.ts';

/** A string, NULL, or an array of rows of strings (the dimensions in SHOW MEASURES). */
export type FixedValue = string | null | readonly (readonly string[])[];

export interface FixedResult {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly FixedValue[])[];
}

/** Returns columns of simple types, by their names. */
export function columnsOf(
  kinds: Readonly<Record<string, 'varchar' | 'bigint' | 'double' | 'timestamp'>>,
): FixedResult['columns'] {
  return Object.entries(kinds).map(([name, kind]) => ({ name, type: { kind } }));
}

export class FixedPages implements PageSource {
  readonly isImmediate = true;
  readonly #rows: readonly string[];
  #next = 0;

  constructor(result: FixedResult) {
    this.#rows = result.rows.map((row) => JSON.stringify({ Data: row.map(datum) }));
  }

  page({ rowsMax, bytesMax }: PageRequest): Promise<EncodedPage> {
    const from = this.#next;
    let bytes = 0;
    while (this.#next < this.#rows.length && this.#next - from < rowsMax) {
      bytes += Buffer.byteLength(this.#rows[this.#next] ?? '') + 1;
      if (bytes > bytesMax && this.#next > from) break;
      this.#next++;
    }
    const rows = this.#rows.slice(from, this.#next);
    return Promise.resolve({
      rows: Buffer.from(rows.join(',')),
      rowCount: rows.length,
      last: this.#next === this.#rows.length,
      progress: this.#rows.length === 0 ? 1 : this.#next / this.#rows.length,
    });
  }

  cancel(): void {}
}

function datum(value: FixedValue): object {
  if (value === null) return { NullValue: true };
  if (typeof value === 'string') return { ScalarValue: value };
  return { ArrayValue: value.map((row) => ({ RowValue: { Data: row.map(datum) } })) };
}
