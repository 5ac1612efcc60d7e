/**
 * A column of values to read, as the engine and the Parquet decoder return it: typed arrays and a
 * validity mask. An array named cells32 has the 8-byte cells as halves: the low half of row i is at
 * [2i], and the high half at [2i + 1].
 */
import { assert } from '../assert.ts';
import type { Utf8Span } from '../bytes/utf8-span.ts';

interface ViewBase {
  readonly rows: number;
  isNull(row: number): boolean;
  /** Whether no row is NULL, so that loops need not call isNull(). */
  readonly allValid: boolean;
}

/**
 * DuckDB's validity mask: one bit per row, which is 1 if the row is not NULL. The mask is null if
 * all rows are valid.
 */
export class Validity {
  readonly rows: number;
  readonly bits: Uint8Array | null;
  readonly allValid: boolean;

  constructor(rows: number, bits: Uint8Array | null) {
    this.rows = rows;
    this.bits = bits;
    this.allValid = bits === null;
  }

  isNull(row: number): boolean {
    return this.bits !== null && (this.bits[row >> 3]! & (1 << (row & 7))) === 0;
  }
}

/** A column to read. The cells of NULL rows may hold any value, but strings and lists are empty. */
export type VectorView = ViewBase &
  (
    | { readonly kind: 'boolean'; readonly bytes: Uint8Array }
    | { readonly kind: 'integer'; readonly ints: Int32Array }
    | { readonly kind: 'bigint'; readonly bigints: BigInt64Array; readonly cells32: Int32Array }
    | { readonly kind: 'double'; readonly doubles: Float64Array }
    | TextAccess
    | {
        readonly kind: 'list';
        /**
         * The list of a row consists of the rows of `child` from offset(row) up to, not including,
         * offset(row) + length(row).
         */
        offset(row: number): number;
        length(row: number): number;
        readonly child: VectorView;
      }
    | {
        readonly kind: 'struct';
        readonly names: readonly string[];
        /** The fields of a struct that is NULL are NULL. */
        readonly fields: readonly VectorView[];
      }
  );

export type ViewOf<Kind extends VectorView['kind']> = Extract<VectorView, { readonly kind: Kind }>;

/** Returns the view, which has to be of this kind. */
export function viewOf<Kind extends VectorView['kind']>(
  view: VectorView | undefined,
  kind: Kind,
): ViewOf<Kind> {
  assert(view?.kind === kind, `${kind} came as ${view?.kind}`);
  return view as ViewOf<Kind>;
}

export interface TextAccess {
  readonly kind: 'varchar';
  text(row: number): string;
  /** Present if the rows refer to a list of strings whose bytes can be read without decoding. */
  readonly encoded?: EncodedTexts;
}

export interface EncodedTexts {
  /** The position of each row's string in the list. It is arbitrary for NULL. */
  readonly indexes: Int32Array;
  readonly count: number;
  /** The next call reuses the result. */
  utf8(index: number): Utf8Span;
}
