/** Writes scalars of a vector as text, in the format of CAST to varchar. */
import { type VectorView, viewOf } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import {
  formatDate,
  formatIntervalDaySecond,
  formatIntervalYearMonth,
  formatTimeCells,
} from '../../functions/format-time.ts';
import { type PageBuffer, putBigint, putDouble, putInteger, putTimestamp } from '../page-buffer.ts';

export type DatumWriter = (out: PageBuffer, row: number) => void;

/**
 * Writes the text of a number, time, interval or boolean, which needs neither quotes nor
 * escapes here, and at most SCALAR_BYTES_MAX bytes. Returns undefined for all other types.
 */
export function scalarWriter(view: VectorView, { kind }: SqlType): DatumWriter | undefined {
  switch (kind) {
    case 'boolean': {
      const { bytes } = viewOf(view, 'boolean');
      return (out, row) => out.putAscii(bytes[row] === 0 ? 'false' : 'true');
    }
    case 'double': {
      const { doubles } = viewOf(view, 'double');
      return (out, row) => putDouble(out, doubles[row]!);
    }
    case 'integer':
      return integerWriter(view, putInteger);
    case 'date':
      return integerWriter(view, (out, days) => out.putAscii(formatDate(days)));
    case 'interval-year-month':
      return integerWriter(view, (out, months) => out.putAscii(formatIntervalYearMonth(months)));
    case 'bigint':
      return cellsWriter(view, putBigint);
    case 'timestamp':
      return cellsWriter(view, putTimestamp);
    case 'time':
      return cellsWriter(view, (out, lo, hi) => out.putAscii(formatTimeCells(lo, hi)));
    case 'interval-day-second': {
      const { bigints } = viewOf(view, 'bigint');
      return (out, row) => out.putAscii(formatIntervalDaySecond(bigints[row]!));
    }
    default:
      return undefined;
  }
}

function integerWriter(
  view: VectorView,
  put: (out: PageBuffer, value: number) => void,
): DatumWriter {
  const { ints } = viewOf(view, 'integer');
  return (out, row) => put(out, ints[row]!);
}

/** `put` gets the halves of each cell. */
function cellsWriter(
  view: VectorView,
  put: (out: PageBuffer, lo: number, hi: number) => void,
): DatumWriter {
  const { cells32 } = viewOf(view, 'bigint');
  return (out, row) => put(out, cells32[row * 2]!, cells32[row * 2 + 1]!);
}
