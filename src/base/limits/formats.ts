/** Limits of imported files. */

// --- CSV files ---

/** A row of a CSV file, with its line breaks. @public */
export const CSV_ROW_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Columns of a CSV file. A table can have 128 dimensions and 8192 measure names, so files for it
 * have fewer. @public
 */
export const CSV_COLUMNS_MAX = 16_384;

// --- JSON files ---

/** An object of a JSON file, in characters. @public */
export const JSON_OBJECT_CHARS_MAX = 16 * 1024 * 1024;
/** Levels of arrays and objects in one row of a JSON file. */
export const JSON_ROW_DEPTH_MAX = 32;

// --- line protocol files ---

/**
 * Characters of a point in a line protocol file. This fits 2048 bytes of strings and 256 long
 * names.
 */
export const POINT_CHARS_MAX = 256 * 1024;
/**
 * Points of one series that are buffered because their fields span several lines, at about 700
 * bytes each. An InfluxDB file holds one week, which is 604,800 points at one per second.
 */
export const SERIES_POINTS_MAX = 1_000_000;
/** Buffered points that are kept after other series have followed: more than one request writes. */
export const NEAR_POINTS_MAX = 100_000;

// --- workbooks ---

/**
 * Size of an Excel workbook. It is loaded whole, and a few million cells take a gigabyte. @public
 */
export const WORKBOOK_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Size of a Parquet file inside an archive. Its footer is read first, so it must fit in memory.
 * @public
 */
export const PACKED_PARQUET_BYTES_MAX = 512 * 1024 * 1024;
