/**
 * The public interface of the SQL functions: parsing dates, times and timestamps, and unit lengths.
 */
export { UNIT_NANOS } from './calendar.ts';
export { PARSING, parseDate, parseTime, parseTimestamp } from './parse-time.ts';
