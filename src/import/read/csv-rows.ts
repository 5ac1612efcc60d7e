/**
 * Reads the rows of a CSV file with a known layout. What each line means is decided by
 * csv-sections.ts, or by influx-tables.ts for the files of InfluxDB. Every non-empty line is a
 * header, is returned as a row, or is counted in `ignored`.
 */

import { CsvReader } from '../../codecs/csv/api.ts';
import { type CsvLayout, plainCell } from '../detect/csv-layout.ts';
import { withWholeTimes } from '../detect/csv-widths.ts';
import { withoutRunsOfBlanks } from '../detect/runs-of-blanks.ts';
import { CsvColumns } from './csv-columns.ts';
import { CsvSections } from './csv-sections.ts';
import { IgnoredLines } from './ignored-lines.ts';
import { InfluxTables, isQueryHeader } from './influx-tables.ts';
import type { RowReader, SourceRow } from './rows.ts';

export class CsvRows implements RowReader {
  readonly columns: readonly string[];
  readonly #layout: CsvLayout;
  readonly #reader: CsvReader;
  readonly #quote: number;
  readonly #ignored = new IgnoredLines();
  readonly #sections: CsvSections;
  readonly #influx: InfluxTables | undefined;
  readonly #plain: (chunk: Uint8Array) => Uint8Array;
  /** The rows that `#sections` has released, and that have not been returned yet. */
  readonly #ready: SourceRow[] = [];
  #hasEnded = false;

  constructor(layout: CsvLayout) {
    this.#layout = layout;
    const { quote, isExact = false, isAnnotated = false } = layout;
    const columns = new CsvColumns(layout);
    this.columns = columns.names;
    const ignored = this.#ignored;
    const emit = (row: SourceRow) => this.#ready.push(row);
    this.#sections = new CsvSections(layout, { columns, ignored, emit });
    if (isAnnotated || isQueryHeader(layout.columns)) {
      this.#influx = new InfluxTables(columns, ignored, layout.separatesIntegers ?? false);
    }
    const isBlanks = layout.separator === ' ';
    const separator = isBlanks ? '\t' : layout.separator;
    this.#plain = isBlanks ? withoutRunsOfBlanks() : (chunk) => chunk;
    const trims = !isExact && !isAnnotated;
    this.#reader = new CsvReader({ separator, quote, escape: layout.escape ?? '', trims });
    this.#quote = quote.charCodeAt(0);
  }

  get declared() {
    return this.#influx?.declared;
  }

  get ignored() {
    return this.#ignored.all;
  }

  get laterColumns() {
    return this.columns.slice(this.#layout.columns.length);
  }

  /** Whether further lines with a time and the width of the first header would simply be rows. */
  get expectsPlainRows(): boolean {
    const { headerLine, firstLine = 0 } = this.#layout;
    const isBelowTop = this.#reader.lastLine >= Math.max(headerLine, firstLine);
    return isBelowTop && this.#reader.isDrained && this.#sections.expectsPlainRows;
  }

  /** Passes over such lines without reading them. Returns the number of lines before them. */
  skipLines(count: number): number {
    this.#reader.lastLine += count;
    this.#sections.skipTo(this.#reader.lastLine);
    return this.#reader.lastLine - count;
  }

  add(chunk: Uint8Array): void {
    this.#reader.add(this.#plain(chunk));
  }

  end(): void {
    this.#reader.end();
    this.#hasEnded = true;
  }

  next(): SourceRow | undefined {
    while (this.#ready.length === 0 && this.#reader.next()) {
      const row = this.#readLine();
      if (row !== undefined) return row;
    }
    if (this.#ready.length === 0 && this.#hasEnded) this.#sections.flush();
    return this.#ready.shift();
  }

  #readLine(): SourceRow | undefined {
    const { line, fault } = this.#reader;
    const { headerLine, firstLine = 0 } = this.#layout;
    const sections = this.#sections;
    const isTop = line <= headerLine || line < firstLine;
    if (line > (this.#layout.rowLines?.[1] ?? line)) {
      const cells = fault === undefined ? this.#cells() : [fault];
      if (cells.some(Boolean)) this.#ignored.add({ reason: 'below the stated rows' }, line, cells);
      return undefined;
    }
    if (fault !== undefined) {
      // The cells of a malformed line are unknown, so it counts as one.
      if (isTop) sections.addTop(line, [fault]);
      else sections.addMalformed({ line, cells: [], fault });
      return undefined;
    }
    const cells = this.#cells();
    if (cells.every((cell) => cell === null)) return undefined;
    if (this.#influx !== undefined) {
      if (this.#influx.takeMetadata(cells, line === headerLine)) return undefined;
      if (!isTop) return this.#influx.rowOf(line, cells);
    }
    const row = isTop ? undefined : sections.plainRow(line, cells);
    if (isTop) sections.addTop(line, cells);
    else if (row === undefined) sections.add(line, cells);
    return row;
  }

  #cells(): (string | null)[] {
    const reader = this.#reader;
    const { isExact = false } = this.#layout;
    const cells = new Array<string | null>(reader.fields);
    for (let field = 0; field < cells.length; field++) {
      const text = isExact ? reader.text(field) : plainCell(reader.text(field));
      cells[field] = text === '' && !this.#isEmptyText(field) ? null : text;
    }
    return this.#layout.joinsTimes ? withWholeTimes(cells) : cells;
  }

  /** Only Tessera's own files distinguish an empty string from NULL, by quoting it. */
  #isEmptyText(field: number): boolean {
    const { bytes, starts } = this.#reader;
    return this.#layout.isExact === true && bytes[starts[field]! - 1] === this.#quote;
  }
}
