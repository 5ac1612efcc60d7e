/**
 * The ends of the range of times in nanoseconds. DuckDB's TIMESTAMP_NS takes the largest one for
 * infinity. A measure of type TIMESTAMP may have that value; the time of a row never comes near it.
 */
export const INT64_MAX = (1n << 63n) - 1n;
/** The smallest time that is not an infinity; smaller ones do not occur. */
export const INT64_MIN = -INT64_MAX;
