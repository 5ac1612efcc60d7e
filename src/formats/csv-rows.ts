/**
 * Reads the rows of a CSV file with a known layout. It skips empty rows and repeated headers, which
 * occur in concatenated files.
 *
 * A row with too few or too many values is an error, because an unquoted separator would otherwise
 * shift the remaining values by one column.
 *
 * InfluxDB 2 puts several tables in one file (influx-tables.ts). Columns that first appear in a
 * later table are appended.
 */
import { type CsvLayout, isAnnotation, plainCell, RULE } from './csv-layout.ts';
import { CsvReader } from './csv-reader.ts';
import { InfluxTables } from './influx-tables.ts';
import type { RowReader, SourceRow } from './rows.ts';
import { withoutRunsOfBlanks } from './runs-of-blanks.ts';

/** Code fences around a table that was copied from a chat or from Markdown. */
const FENCE = /^```/;
/** Labels that replace the date in a totals row. FOOTER matches single-cell trailer lines. */
const TOTAL =
  /^(?:(?:grand |sub)?total|sum(?:me)?|(?:gesamt|zwischen)(?:summe)?|insgesamt|average|avg|mean|mittel(?:wert)?|durchschnitt|moyenne|somme|media|min(?:imum)?|max(?:imum)?|count|anzahl|std(?:ev)?)\W*$/i;
const FOOTER = /^(?:\(?\d+ rows?(?: in set)?\b.*|(?:end|ende|eof|fin)\b[\w ]*[.]?|[*=_-]{3,}.*)$/i;

export class CsvRows implements RowReader {
  readonly columns: readonly string[];
  readonly #layout: CsvLayout;
  readonly #reader: CsvReader;
  readonly #quote: number;
  readonly #influx: InfluxTables;
  readonly #plain: (chunk: Uint8Array) => Uint8Array;

  constructor(layout: CsvLayout) {
    this.#layout = layout;
    const columns = [...layout.columns];
    this.columns = columns;
    this.#influx = new InfluxTables(columns);
    const { quote, isExact = false } = layout;
    const isBlanks = layout.separator === ' ';
    const separator = isBlanks ? '\t' : layout.separator;
    this.#plain = isBlanks ? withoutRunsOfBlanks() : (chunk) => chunk;
    const escaping = { escape: layout.escape ?? '' };
    this.#reader = new CsvReader({ separator, quote, ...escaping, trims: !isExact });
    this.#quote = quote.charCodeAt(0);
  }

  add(chunk: Uint8Array): void {
    this.#reader.add(this.#plain(chunk));
  }

  end(): void {
    this.#reader.end();
  }

  next(): SourceRow | undefined {
    const reader = this.#reader;
    while (reader.next()) {
      const { line, fault } = reader;
      const { headerLine, firstLine = 0 } = this.#layout;
      const isAbove = line <= headerLine || line < firstLine;
      if (fault !== undefined) {
        if (isAbove) continue;
        return { line, cells: [], fault };
      }
      const cells = this.#cells();
      if (this.#influx.isAbout(cells) || isAbove) continue;
      if (cells.every((cell) => cell === null) || this.#isNoRow(cells)) continue;
      const placed = this.#influx.placed(cells);
      return { line, cells: placed, fault: this.#widthError(placed) };
    }
    return undefined;
  }

  #cells(): (string | null)[] {
    const reader = this.#reader;
    const { isExact = false } = this.#layout;
    const cells = new Array<string | null>(reader.fields);
    for (let field = 0; field < cells.length; field++) {
      const text = isExact ? reader.text(field) : plainCell(reader.text(field));
      cells[field] = text === '' && !this.#isEmptyText(field) ? null : text;
    }
    return cells;
  }

  /** Only Tessera's own files distinguish an empty string from NULL, by quoting it. */
  #isEmptyText(field: number): boolean {
    const { bytes, starts } = this.#reader;
    return this.#layout.isExact === true && bytes[starts[field]! - 1] === this.#quote;
  }

  #isNoRow(cells: readonly (string | null)[]): boolean {
    const { columns } = this;
    if (!this.#layout.isExact) {
      if (cells.every((cell) => cell === null || RULE.test(cell))) return true;
      const [only = ''] = cells;
      if (cells.length === 1 && FENCE.test(only ?? '')) return true;
      if (cells.length === 1 && columns.length > 1 && FOOTER.test(only ?? '')) return true;
      if (this.#isTotal(cells)) return true;
    }
    return (
      isAnnotation(cells[0]) ||
      ((cells[0] ?? '') === columns[0] && cells.every((cell, at) => (cell ?? '') === columns[at]))
    );
  }

  /** Whether this is a totals row: it has a label such as `Total`, and no date. */
  #isTotal(cells: readonly (string | null)[]): boolean {
    const { timeAt } = this.#layout;
    if (timeAt === undefined) return false;
    const date = cells[timeAt] ?? '';
    const first = cells.find((cell) => cell !== null) ?? '';
    return (date === '' || date === first) && TOTAL.test(first);
  }

  #widthError(cells: readonly (string | null)[]): string | undefined {
    const { columns } = this;
    const needed = columns.findLastIndex((name) => name !== '') + 1;
    const filled = cells.findLastIndex((cell) => cell !== null) + 1;
    if (cells.length >= needed && filled <= columns.length) return undefined;
    const has = cells.length < needed ? cells.length : filled;
    return `The row has ${has} ${has === 1 ? 'value' : 'values'} for ${needed} columns.`;
  }
}
