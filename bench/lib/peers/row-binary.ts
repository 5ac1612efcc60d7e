/**
 * Writes the data set in ClickHouse's RowBinary format, in which each row is a sequence of binary
 * values. Generating and parsing a text format would take longer than storing the rows.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import { type CpuRow, MEASURES } from '../tsbs/cpu-data.ts';
import { PerHost } from '../tsbs/formats.ts';

const BUFFER_BYTES = 4 * 1024 * 1024;
const CELL_BYTES = 8;

/** Strings have a length prefix, which is a single byte for strings this short. */
const TAGS = new PerHost((tags) =>
  Buffer.concat(tags.map((tag) => Buffer.from(`${String.fromCharCode(tag.length)}${tag}`))),
);

/**
 * Distributes the rows across the files, because ClickHouse reads each file in one thread. The
 * column order is that of CSV_COLUMNS.
 */
export function writeRowBinary(files: readonly string[], rows: Iterable<CpuRow>): void {
  const opened = files.map((file) => openSync(file, 'w'));
  let at = 0;
  const buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  let end = 0;
  for (const { host, timeMs, values } of rows) {
    const tags = TAGS.of(host);
    if (end + tags.length + (1 + MEASURES.length) * CELL_BYTES > BUFFER_BYTES) {
      writeSync(opened[at++ % opened.length] ?? 0, buffer, 0, end);
      end = 0;
    }
    end = buffer.writeBigInt64LE(BigInt(timeMs), end);
    end += tags.copy(buffer, end);
    for (const value of values) end = buffer.writeDoubleLE(value, end);
  }
  writeSync(opened[at % opened.length] ?? 0, buffer, 0, end);
  for (const fd of opened) closeSync(fd);
}
