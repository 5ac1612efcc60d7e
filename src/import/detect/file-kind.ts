/** Detects a file's type from its first bytes, falling back to its name. */
export const FILE_KINDS = ['csv', 'json', 'lines', 'parquet'] as const;
export type FileKind = (typeof FILE_KINDS)[number];

/** Magic bytes of unsupported formats, with advice for the user. */
const OTHER_FILES: readonly (readonly [string, string])[] = [
  ['PK\x03\x04', 'an Excel workbook or a ZIP archive; save the sheet as CSV, or unpack it'],
  ['\xd0\xcf\x11\xe0', 'an old Excel workbook; save the sheet as CSV'],
  ['\x28\xb5\x2f\xfd', 'compressed with Zstandard; unpack it'],
  ['BZh', 'compressed with bzip2; unpack it'],
  ['\xfd7zXZ', 'compressed with xz; unpack it'],
  ['SQLite format 3', 'an SQLite database; export its table as CSV'],
  ['%PDF', 'a PDF document'],
  ['ARROW1', 'an Arrow or Feather file; save the table as Parquet or CSV'],
  ['\x89HDF', 'an HDF5 file; save its table as Parquet or CSV'],
  ['Obj\x01', 'an Avro file; save its rows as Parquet or JSON'],
  ['\x80\x04\x95', 'a pickle of Python; save the table as Parquet or CSV'],
  ['\x80\x05\x95', 'a pickle of Python; save the table as Parquet or CSV'],
  ['\x89PNG', 'a picture'],
  ['\xff\xd8\xff', 'a picture'],
];
/** Some programs export HTML or XML tables as "workbooks", because Excel opens them. */
const MARKUP = /^(?:\xef\xbb\xbf)?\s*<(?:!doctype|html|table|\?xml)\b/i;

const LINES_EXTENSIONS = ['lp', 'line', 'lines', 'influx'];
const LINE_POINT = /^[^\s,=]+(?:,[^\s=,]+=(?:\\.|[^\s,])+)*[ \t]+[^\s=,]+=(?:"|[-+\w.]+)/;
const JSON_START = /^(?:\{\s*(?:"|$|\})|\[\s*(?:[{[]|$))/;
/** `influx_inspect export` writes CREATE DATABASE statements before the points. */
const COMMENT = /^(?:#|\/\/|```|CREATE DATABASE )/;
const LOOKED_AT_MAX = 64 * 1024;

/** Describes an unsupported file type and how to convert it, or returns undefined. */
export function otherFile(head: Uint8Array): string | undefined {
  const start = startOf(head);
  if (MARKUP.test(start))
    return 'HTML or XML; open it with a spreadsheet, and save the sheet as CSV';
  return OTHER_FILES.find(([magic]) => start.startsWith(magic))?.[1];
}

export function isParquet(head: Uint8Array): boolean {
  return startOf(head).startsWith('PAR1');
}

function startOf(head: Uint8Array): string {
  return String.fromCharCode(...head.subarray(0, 64));
}

/** Removes what compression and log rotation append, as in `log.csv.2.gz` or `log.csv-20261218`. */
export function withoutSuffixes(name: string): string {
  return name.replace(/(?:\.(?:gz|zst))?(?:[._-]\d[\d._T-]*)?(?:\.(?:gz|zst))?$/i, '');
}

/** Detects the format of a text file from its name and a UTF-8 sample of its start. */
export function textKind(name: string, sample: Uint8Array): Exclude<FileKind, 'parquet'> {
  const extension = /\.(\w+)$/.exec(withoutSuffixes(name))?.[1]?.toLowerCase() ?? '';
  if (LINES_EXTENSIONS.includes(extension)) return 'lines';
  const lines = new TextDecoder().decode(sample.subarray(0, LOOKED_AT_MAX)).split(/[\r\n]+/);
  const first = lines.map((line) => line.trim()).find((line) => line && !COMMENT.test(line)) ?? '';
  if (JSON_START.test(first)) return 'json';
  return extension !== 'csv' && LINE_POINT.test(first) ? 'lines' : 'csv';
}
