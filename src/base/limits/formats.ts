/** Limits of imported files. */

// --- all files ---

/** Cells in one batch of parsed rows, so that a batch of wide rows takes only a few megabytes. */
export const ROW_BATCH_CELLS = 1_000_000;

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
/** Levels of arrays and objects in one row of a JSON file. Rows are read recursively. @public */
export const JSON_ROW_DEPTH_MAX = 1000;
/** Columns of a JSON file. Each distinct key is a column. @public */
export const JSON_COLUMNS_MAX = 16_384;
/** Characters of a key in a JSON file, including the keys of the enclosing objects. @public */
export const JSON_KEY_CHARS_MAX = 4096;

// --- line protocol files ---

/** A line of a line protocol file, in characters. @public */
export const LINE_CHARS_MAX = 4 * 1024 * 1024;
/** Characters of a point in a line protocol file that has line breaks in its strings. @public */
export const POINT_CHARS_MAX = 256 * 1024;
/**
 * Points of one series that are buffered because their fields span several lines, at about 700
 * bytes each. An InfluxDB file holds one week, which is 604,800 points at one per second.
 */
export const SERIES_POINTS_MAX = 1_000_000;
/** Buffered points that are kept after other series have followed: more than one request writes. */
export const NEAR_POINTS_MAX = 100_000;

// --- compressed files and archives ---

/**
 * Unpacked size of a compressed file or an archive, whatever its compression ratio. Beyond it, the
 * limit on the ratio applies. @public
 */
export const UNPACKED_BYTES_ALLOWED = 1024 ** 3;
/**
 * Compression ratio of a file that unpacks to more than that. Tables rarely exceed 100, and gzip
 * cannot exceed 1,032. @public
 */
export const COMPRESSION_RATIO_MAX = 2000;
/**
 * Window of a Zstandard file. The `zstd` program has the same limit, and no compression level
 * exceeds it. @public
 */
export const ZSTANDARD_WINDOW_BYTES_MAX = 128 * 1024 * 1024;
/** Entries of a ZIP archive, including directories. Each takes about 8 KB of memory. @public */
export const ARCHIVE_ENTRIES_MAX = 50_000;
/**
 * Size of a Parquet file inside an archive. Its footer is read first, so it must fit in memory.
 * @public
 */
export const PACKED_PARQUET_BYTES_MAX = 512 * 1024 * 1024;

// --- workbooks ---

/** Cells of a sheet, not counting empty rows and empty columns. @public */
export const SHEET_CELLS_MAX = 100_000_000;
/** Rows of a sheet. Excel allows 1,048,576, and some other programs write more. @public */
export const SHEET_ROWS_MAX = 16 * 1024 * 1024;
/** Shared strings of a workbook. They are held in memory, whereas sheets are streamed. @public */
export const WORKBOOK_STRINGS_MAX = 10_000_000;
/** Unpacked size of the shared strings of a workbook. @public */
export const WORKBOOK_STRINGS_BYTES_MAX = 512 * 1024 * 1024;
/** Unpacked size of the styles of a workbook, and of its list of sheets. @public */
export const WORKBOOK_METADATA_BYTES_MAX = 128 * 1024 * 1024;
/** Characters of one XML tag or text in a workbook. Excel allows 32,767 in a cell. */
export const XML_TOKEN_CHARS_MAX = 16 * 1024 * 1024;

// --- results saved as workbooks ---

/** Rows of an Excel sheet, including the header. @public */
export const EXCEL_ROWS_MAX = 1_048_576;
/** Columns of an Excel sheet. @public */
export const EXCEL_COLUMNS_MAX = 16_384;
/** Characters of an Excel cell, in UTF-16 code units. @public */
export const EXCEL_CELL_CHARS_MAX = 32_767;
/**
 * Uncompressed size of a sheet. At 4 GiB it would need ZIP64, which not all spreadsheets read.
 * @public
 */
export const EXCEL_SHEET_BYTES_MAX = 4000 * 1024 * 1024;

// --- Parquet files ---

/** Size of the footer of a Parquet file, which describes its columns and row groups. @public */
export const PARQUET_FOOTER_BYTES_MAX = 128 * 1024 * 1024;
/** Uncompressed size of a page of a Parquet file. Most programs write pages of 1 MiB. @public */
export const PARQUET_PAGE_BYTES_MAX = 1024 ** 3;
/** Values of one column in a row group of a Parquet file. @public */
export const PARQUET_CHUNK_VALUES_MAX = 100_000_000;
/** Values of all columns in a row group of a Parquet file, which are decoded together. @public */
export const PARQUET_GROUP_VALUES_MAX = 500_000_000;
/**
 * Nesting depth of Thrift structures. Parquet uses fewer than ten levels; the limit keeps a damaged
 * file from overflowing the stack.
 */
export const THRIFT_DEPTH_MAX = 16;
