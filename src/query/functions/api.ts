/**
 * The public interface of the SQL functions: parsing dates, times and timestamps, unit lengths, the
 * text of doubles, and the translation of regular expressions for DuckDB.
 */
export { UNIT_NANOS } from '../../base/time/calendar.ts';
export { DOUBLE_DIGITS, losesDigits } from './exact-digits.ts';
export { formatDouble } from './format-double.ts';
export { formatTimestamp } from './format-time.ts';
export {
  PARSING,
  parseDate,
  parseTime,
  parseTimestamp,
  unboundedNanos,
  writtenZone,
} from './parse-time.ts';
export { type Re2Pattern, translateToRe2 } from './re2-pattern.ts';
export { readReplacement } from './regexp-replacement.ts';
