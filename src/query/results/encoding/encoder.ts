/**
 * The interface that each encoding of result pages implements. encodings.ts lists them, and
 * page-encoder.ts decides how many rows a page has.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { VectorView } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import type { SparePages } from '../page-buffer.ts';

/**
 * A value whose scalars are already formatted as in a Timestream response. An array lists its
 * elements, a row its fields, and a time series its `[time, value]` pairs.
 */
export type TextValue = string | null | readonly TextValue[];
export type TextRow = readonly TextValue[];

export interface PageOptions {
  readonly bytesMax: number;
  /** The probable size of the page, or 0 if it is unknown. */
  readonly bytesExpected: number;
  readonly spare: SparePages | undefined;
}

export interface PageBuilder {
  /**
   * Appends the rows from `from` to `until` (exclusive) for as long as they fit, and returns how
   * many it has appended. The vectors must not be read after it returns.
   */
  append(vectors: readonly VectorView[], from: number, until: number): number;
  finish(): Uint8Array;
}

export interface Encoder {
  newPage(types: readonly SqlType[], options: PageOptions): PageBuilder;
  /** Encodes the first of these rows, and as many of the following ones as fit in `bytesMax`. */
  fromText(
    rows: readonly TextRow[],
    types: readonly SqlType[],
    bytesMax: number,
  ): { readonly rows: Uint8Array; readonly rowCount: number };
  /** Decodes a page. An encoding whose pages never leave the process does not need this. */
  toText?(page: Uint8Array, types: readonly SqlType[]): readonly TextRow[];
}

/** Returns the type of the item at this position in an array, a row or a time series. */
export function itemType(type: SqlType, at: number): SqlType {
  switch (type.kind) {
    case 'array':
      return type.element;
    case 'timeseries':
      return { kind: 'row', fields: [{ type: { kind: 'timestamp' } }, { type: type.value }] };
    default:
      return assertDefined(type.kind === 'row' ? type.fields[at] : undefined, 'a field').type;
  }
}
