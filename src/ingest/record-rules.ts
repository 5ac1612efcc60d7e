/**
 * The rules for the measure values of one record. Writes and UPDATE statements both call these
 * functions, so an UPDATE cannot store a row that an INSERT would reject.
 *
 * The rules depend only on counts, sizes and single values, and each accepts a contiguous range.
 * Many rows can therefore be validated by checking their minimum and maximum.
 */
import {
  ATTRIBUTES_PER_TABLE_MAX,
  MEASURE_VALUE_BYTES_MAX,
  MEASURES_PER_RECORD_MAX,
  ROW_BYTES_MAX,
  STRING_BYTES_MAX,
} from '../base/limits/write.ts';
import type { Rules } from '../catalog/api.ts';
import { type Rejection, ROW_TOO_LARGE, STRING_TOO_LONG } from './reasons.ts';
import { MULTI } from './value-type.ts';

/** The length of a value in the Timestream API. UTF-8 bytes count for the upper bound. */
export const VALUE_LENGTH = { min: 1, max: MEASURE_VALUE_BYTES_MAX } as const;

/**
 * Returns why a record of the type (value-type.ts) cannot have this many scalar values and
 * multi-measure attributes, or undefined if it can.
 */
export function valueCountError(
  type: number,
  scalars: number,
  attributes: number,
  rules: Rules = 'timestream',
): string | undefined {
  if (type === MULTI) {
    if (attributes === 0 && rules === 'timestream') {
      return 'Measure values are required for a record of measure value type MULTI.';
    }
    if (scalars > 0) return 'A record of measure value type MULTI must not have a measure value.';
    const max = rules === 'store' ? ATTRIBUTES_PER_TABLE_MAX : MEASURES_PER_RECORD_MAX;
    if (attributes <= max) return undefined;
    return `A multi-measure record can have at most ${max} measure values.`;
  }
  if (attributes > 0) return 'Only a record of measure value type MULTI can have measure values.';
  if (scalars === 0) return 'Measure value is required for a record.';
  return scalars === 1 ? undefined : 'A single-measure record can have only one measure value.';
}

export function isValidVarcharSize(bytes: number): boolean {
  return bytes >= VALUE_LENGTH.min && bytes <= VALUE_LENGTH.max;
}

/** Checks the total size of a row's values (see valueBytes()), and that of its longest string. */
export function sizeRejection(bytes: number, longestBytes: number): Rejection | undefined {
  if (longestBytes > STRING_BYTES_MAX) return STRING_TOO_LONG;
  return bytes > ROW_BYTES_MAX ? ROW_TOO_LARGE : undefined;
}
