/**
 * What others use of the functions of SQL: reading dates, times and timestamps, and the lengths of
 * units.
 */
export { UNIT_NANOS } from './calendar.ts';
export { PARSING, parseDate, parseTime, parseTimestamp } from './parse-time.ts';
