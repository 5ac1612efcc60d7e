/**
 * Columnar storage for the rows of a result. Values remain the strings that the server sent, so
 * that timestamps and numbers lose no precision. Nested values are formatted on display.
 */
import { isNumberType } from '../../src/codecs/text/api.ts';
import {
  type ColumnInfo,
  type Datum,
  datumText,
  type QueryPage,
  typeText,
} from '../server/query.ts';

export interface ResultColumn {
  readonly name: string;
  readonly type: string;
  readonly isNumber: boolean;
  /** Present if the query has converted the times to a zone already. */
  readonly isZoned?: true;
}

type Cell = string | null | Datum;

/**
 * Maximum interned strings per column. Dimension values repeat, so interning cuts memory tenfold.
 */
const SHARED_TEXTS_MAX = 10_000;

export class ResultRows {
  columns: readonly ResultColumn[] = [];
  length = 0;
  #cells: Cell[][] = [];
  #shared: Map<string, string>[] = [];

  append({ ColumnInfo, Rows }: QueryPage): void {
    if (this.columns.length === 0) this.#begin(ColumnInfo);
    for (const { Data } of Rows) {
      for (let at = 0; at < Data.length; at++) this.#cells[at]?.push(this.#cell(at, Data[at]));
    }
    this.length += Rows.length;
  }

  /** Returns a value as a string, or null for NULL. Lists are truncated to `itemsMax` items. */
  text(row: number, column: number, itemsMax?: number): string | null {
    const cell = this.#cells[column]?.[row] ?? null;
    return typeof cell === 'object' && cell !== null ? datumText(cell, itemsMax) : cell;
  }

  /** Returns NaN if the value is not a number. */
  number(row: number, column: number): number {
    const cell = this.#cells[column]?.[row];
    return typeof cell === 'string' ? Number(cell) : Number.NaN;
  }

  series(row: number, column: number): Datum['TimeSeriesValue'] {
    const cell = this.#cells[column]?.[row];
    return typeof cell === 'object' ? cell?.TimeSeriesValue : undefined;
  }

  /** Returns the row indexes sorted by one column, with NULLs last. */
  order(column: number, isDescending: boolean): Uint32Array {
    const order = Uint32Array.from({ length: this.length }, (_, row) => row);
    const sign = isDescending ? -1 : 1;
    const { isNumber = false, type = '' } = this.columns[column] ?? {};
    const keys = Array.from(order, (row) => {
      const text = this.text(row, column);
      // Doubles cannot represent all bigints exactly.
      if (type === 'bigint' && text !== null) return BigInt(text);
      return isNumber ? this.number(row, column) : text;
    });
    return order.sort((a, b) => compared(keys[a], keys[b], sign) || a - b);
  }

  #begin(info: readonly ColumnInfo[]): void {
    this.columns = info.map(({ Name = '', Type, IsLocalTime }) => {
      const type = typeText(Type);
      return {
        name: Name,
        type,
        isNumber: isNumberType(type),
        ...(IsLocalTime && { isZoned: true }),
      };
    });
    this.#cells = info.map(() => []);
    this.#shared = info.map(() => new Map());
  }

  #cell(column: number, datum: Datum | undefined): Cell {
    if (datum === undefined || datum.NullValue) return null;
    const text = datum.ScalarValue;
    if (text === undefined) return datum;
    const shared = this.#shared[column];
    const known = shared?.get(text);
    if (known !== undefined || shared === undefined) return known ?? text;
    if (shared.size < SHARED_TEXTS_MAX) shared.set(text, text);
    return text;
  }
}

type Key = string | number | bigint | null | undefined;

function compared(a: Key, b: Key, sign: number): number {
  const [aLast, bLast] = [isLast(a), isLast(b)];
  if (aLast || bLast) return Number(aLast) - Number(bLast);
  if (a === b) return 0;
  return (a as string) < (b as string) ? -sign : sign;
}

function isLast(key: Key): boolean {
  return key === null || key === undefined || Number.isNaN(key as number);
}
