/**
 * The rules for the measure values of one record. Writes and UPDATE statements both call these
 * functions, so an UPDATE cannot store a row that WriteRecords would reject.
 *
 * The rules depend only on counts, sizes and single values, and each accepts a contiguous range.
 * Many rows can therefore be validated by checking their minimum and maximum.
 */
import { MEASURE_VALUE_BYTES_MAX, MEASURES_PER_RECORD_MAX } from '../base/limits/write.ts';
import { type Rejection, VALUES_TOO_LARGE } from './reasons.ts';
import { MULTI } from './value-type.ts';

/** The length of a value as text. UTF-8 bytes count for the upper bound. */
export const VALUE_LENGTH = { min: 1, max: MEASURE_VALUE_BYTES_MAX } as const;

/**
 * Returns why a record of the type (value-type.ts) cannot have this many scalar values and
 * multi-measure attributes, or undefined if it can.
 */
export function valueCountError(
  type: number,
  scalars: number,
  attributes: number,
): string | undefined {
  if (type === MULTI) {
    if (attributes === 0) {
      return 'Measure values are required for a record of measure value type MULTI.';
    }
    if (scalars > 0) return 'A record of measure value type MULTI must not have a measure value.';
    if (attributes <= MEASURES_PER_RECORD_MAX) return undefined;
    return `A multi-measure record can have at most ${MEASURES_PER_RECORD_MAX} measure values.`;
  }
  if (attributes > 0) return 'Only a record of measure value type MULTI can have measure values.';
  if (scalars === 0) return 'Measure value is required for a record.';
  return scalars === 1 ? undefined : 'A single-measure record can have only one measure value.';
}

export function isValidVarcharSize(bytes: number): boolean {
  return bytes >= VALUE_LENGTH.min && bytes <= VALUE_LENGTH.max;
}

/** `bytes` is the total size of the values of a multi-measure record (see valueBytes()). */
export function totalSizeRejection(bytes: number): Rejection | undefined {
  return bytes > MEASURE_VALUE_BYTES_MAX ? VALUES_TOO_LARGE : undefined;
}
