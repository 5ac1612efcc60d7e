/**
 * Follows the structure of a CSV file below its first header:
 *
 *   2026-12-18 08:00,21.5,60        a row
 *   Total,21.5,60                   totals, rules and footers are ignored
 *   time,humidity,celsius           a repeated header is matched by name
 *   2026-12-18 09:00,61,22.5
 *
 *   alarm,count                     a different table is ignored, up to the next repeated header
 *   overheated,2
 *
 * As at the top of the file (csv-header.ts), a line that can be read as a row is a row. Other lines
 * without any value are held back until the next row shows whether they are a header. If they are
 * not, they are passed on as rows, and so are rejected with their line numbers. A title above a
 * repeated header may name another series, and then stops the import (csv-titles.ts).
 */

import { namesTimeOfRow } from '../../base/time/time-names.ts';
import { AmbiguousLines } from '../detect/ambiguous-lines.ts';
import {
  type CellKind,
  describesColumns,
  isMessage,
  isTimeName,
  isUnits,
  isValue,
  kindOf,
  lastFilled,
  nameCount,
  plainNames,
  type SampleRow,
  typedCells,
  withoutMarkers,
} from '../detect/csv-cells.ts';
import { type CsvLayout, RULE, SEPARATOR_LINE } from '../detect/csv-layout.ts';
import { headerNames } from '../detect/csv-names.ts';
import { columnNames } from '../detect/csv-table.ts';
import { alignedNames } from '../detect/csv-widths.ts';
import { isAnnotation } from '../detect/influx-annotations.ts';
import { isMissing } from '../infer/column-profile.ts';
import type { Cells, CsvColumns } from './csv-columns.ts';
import { CsvTitles } from './csv-titles.ts';
import type { IgnoredLines, IgnoredReason } from './ignored-lines.ts';
import type { SourceRow } from './rows.ts';

/** Code fences around a table that was copied from a chat or from Markdown. */
const FENCE = /^```/;
/** Labels that replace the date in a totals row. FOOTER matches single-cell trailer lines. */
const TOTAL =
  /^(?:(?:grand |sub)?total|sum(?:me)?|(?:gesamt|zwischen)(?:summe)?|insgesamt|average|avg|mean|mittel(?:wert)?|durchschnitt|moyenne|somme|media|min(?:imum)?|max(?:imum)?|count|anzahl|std(?:ev)?)\W*$/i;
const FOOTER = /^(?:\(?\d+ rows?(?: in set)?\b.*|(?:end|ende|eof|fin)\b[\w ]*[.]?|[*=_-]{3,}.*)$/i;
/** Part of a timestamp that does not start with a digit, such as `Dec 18, 2026`. */
const DATE_DIGITS = /\d\d\D{1,3}\d\d|\d{4}/;
const TIME_DIGITS = /\d[-/:]\d/;
const HELD_ROWS_MAX = 64;
const TITLE_CHARS_MAX = 60;

const ABOVE = { reason: 'text above the header', flag: '--header-line' };
const REPEATED = { reason: 'repeated header' };
const CHANGED = { reason: 'a changed header, whose columns are matched by name' };
const BETWEEN = { reason: 'text between the blocks of the table' };

export class CsvSections {
  readonly #layout: CsvLayout;
  readonly #columns: CsvColumns;
  readonly #ignored: IgnoredLines;
  readonly #emit: (row: SourceRow) => void;
  readonly #titles = new CsvTitles();
  /** The names in the first header, as they are written. */
  #written = '';
  /** Whether a line such as units lies between the first header and its rows. */
  #hasUnits = false;
  /** The index of the time column in the current header. */
  #timeAt: number | undefined;
  /** What the columns of the current header hold. */
  #kinds: readonly CellKind[];
  #held: SampleRow[] = [];
  /** The line of the last row with values. */
  #lastLine = 0;
  /** The different table that is being skipped. If it looks alike, only a header can end it. */
  #other: { readonly why: IgnoredReason; readonly looksAlike: boolean } | undefined;

  constructor(
    layout: CsvLayout,
    deps: { columns: CsvColumns; ignored: IgnoredLines; emit: (row: SourceRow) => void },
  ) {
    this.#layout = layout;
    this.#columns = deps.columns;
    this.#ignored = deps.ignored;
    this.#emit = deps.emit;
    this.#timeAt = layout.timeAt;
    this.#kinds = layout.kinds ?? [];
  }

  /** Takes a line that precedes the first data row. */
  addTop(line: number, cells: Cells): void {
    const { headerLine, joined, separator } = this.#layout;
    this.#lastLine = line;
    if (line === 1 && SEPARATOR_LINE.test(cells.join(separator))) return;
    if (line === headerLine) this.#written = textOf(cells).join();
    if (line < headerLine && this.#isTimedRow(cells)) this.#titles.clear();
    else if (line !== headerLine) this.#titles.add(cells);
    if (line === headerLine || joined?.lines.includes(line)) return;
    if (line > headerLine && decoration(cells) === undefined) this.#hasUnits = true;
    const below = { reason: 'units or other text below the header', flag: `--row-lines ${line}` };
    this.#ignored.add(decoration(cells) ?? (line < headerLine ? ABOVE : below), line, cells);
  }

  /** Whether plainRow() applies, and leaves the cells of a row as they are. */
  get expectsPlainRows(): boolean {
    const { header, unnamed } = this.#columns;
    const { columns } = this.#layout;
    const isFirstHeader =
      header.length === columns.length && header.every((name, at) => name === columns[at]);
    return isFirstHeader && unnamed.length + this.#held.length === 0 && this.#other === undefined;
  }

  /** Takes the line of a row that another reader has dealt with. */
  skipTo(line: number): void {
    this.#lastLine = line;
  }

  /** The fast path: returns the row if the line is plainly data, and nothing is pending. */
  plainRow(line: number, cells: Cells): SourceRow | undefined {
    const first = cells[this.#timeAt ?? 0]?.charCodeAt(0) ?? 0;
    const isPlain = first >= 0x30 && first <= 0x39 && cells.length === this.#columns.header.length;
    if (!isPlain || this.#held.length > 0 || this.#other !== undefined) return undefined;
    return this.#rowOf(line, cells);
  }

  add(line: number, cells: Cells): void {
    const why = this.#whyIgnored(cells);
    if (why !== undefined) {
      this.#ignored.add(why, line, cells);
    } else if (this.#layout.isExact || this.#isRow(cells)) {
      if (this.#held.length > 0) this.flush(cells);
      this.#pass(line, cells);
    } else {
      if (this.#held.length === HELD_ROWS_MAX) this.flush();
      this.#held.push({ line, cells: textOf(cells) });
    }
  }

  /** Takes a line that cannot be parsed. */
  addMalformed(row: SourceRow): void {
    this.flush();
    this.#emit(row);
  }

  /** Decides what the held lines are. `next` is the row with values that follows them. */
  flush(next?: Cells): void {
    const held = this.#held;
    this.#held = [];
    if (this.#takeRepeatedHeader(held, next) || (next && this.#takeOtherTable(held, next))) return;
    for (const row of held) this.#passHeld(row);
  }

  #passHeld({ line, cells }: SampleRow): void {
    this.#pass(
      line,
      cells.map((cell) => cell || null),
    );
  }

  #pass(line: number, cells: Cells): void {
    if (this.#other?.looksAlike === false && this.#fits(cells)) this.#other = undefined;
    if (this.#other !== undefined) this.#ignored.add(this.#other.why, line, cells);
    else if (this.#isTitle(cells)) this.#takeTitle(line, cells);
    else this.#emit(this.#rowOf(line, cells));
    this.#lastLine = line;
  }

  #rowOf(line: number, cells: Cells): SourceRow {
    const columns = this.#columns;
    this.#lastLine = line;
    // A column without a name gets one when its first value appears.
    for (const at of columns.unnamed) {
      const cell = cells[at];
      if (cell && !isMissing(cell)) columns.setHeader(columns.header.with(at, `column_${at + 1}`));
    }
    return columns.rowOf(line, cells);
  }

  #isRow(cells: Cells): boolean {
    if (this.#isTitle(cells)) return false;
    if (!this.#hasValues(cells)) return this.#isReadable(cells);
    // A line with a word in place of a number, and no time at all, may be a title with a value.
    const hasWord = this.#kinds.some(
      (kind, at) => kind === 'number' && /^\p{L}/u.test(cells[at] ?? ''),
    );
    if (!hasWord || !this.#needsTime || cells.some((cell) => TIME_DIGITS.test(cell ?? '')))
      return true;
    return kindOf(cells[this.#timeAt!] ?? '') !== 'text';
  }

  /** Whether the line is no row, and resembles one above the first row. */
  #isTitle(cells: Cells): boolean {
    if (!this.#titles.resembles(cells) || this.#isTimedRow(cells)) return false;
    const isShaped = cells.length === this.#columns.header.length && cells.at(-1) !== null;
    return !isShaped || this.#needsTime;
  }

  /** Whether a line without a timestamp is certainly no row. */
  get #needsTime(): boolean {
    const name = this.#columns.header[this.#timeAt ?? -1] ?? '';
    const isSeries = this.#timeAt === 0 || namesTimeOfRow(name);
    return !this.#layout.isList && isSeries && this.#kinds[this.#timeAt!] === 'time';
  }

  #isTimedRow(cells: Cells): boolean {
    const time = cells[this.#timeAt ?? -1] ?? '';
    return this.#hasWidth(cells) && this.#hasTime(cells) && kindOf(time) !== 'text';
  }

  /** Throws AmbiguousLines if the title says something else than that of the first block. */
  #takeTitle(line: number, cells: Cells): void {
    const isEqual = this.#titles.has(cells);
    const { rowLines, headerLine, firstLine = headerLine + 1, joined } = this.#layout;
    if (isEqual || rowLines !== undefined || isMessage(textOf(cells))) {
      this.#ignored.add(BETWEEN, line, cells);
      return;
    }
    const header = joined ? {} : { headerLines: [headerLine, headerLine] as const };
    const text = cells.filter(Boolean).join(' ').slice(0, TITLE_CHARS_MAX);
    throw new AmbiguousLines(
      `Line ${line} ('${text}') may begin a block of another series. To keep the blocks apart, ` +
        'import each with its own --row-lines and a constant such as --dimensions sensor=a.',
      [
        { when: 'for the block above it', hints: { ...header, rowLines: [firstLine, line - 1] } },
        { when: 'if all blocks are one series', hints: { ...header, rowLines: [firstLine] } },
      ],
    );
  }

  #whyIgnored(cells: Cells): IgnoredReason | undefined {
    const { header } = this.#columns;
    if (this.#layout.isExact) {
      return cells.every((cell, at) => cell === header[at]) ? REPEATED : undefined;
    }
    const first = cells.find((cell) => cell !== null) ?? '';
    if (cells.length === 1 && header.length > 1 && FOOTER.test(first)) {
      return decoration(cells) ?? { reason: 'footer' };
    }
    // A row of a list may lack its date, and have a key such as `max`.
    if (this.#layout.isList || this.#timeAt === undefined) return decoration(cells);
    const date = cells[this.#timeAt] ?? (this.#hasNamedTime ? first : undefined);
    const isTotal = date === first && TOTAL.test(first) && !this.#isRepeated(cells);
    return isTotal && this.#other === undefined ? { reason: 'totals' } : decoration(cells);
  }

  #hasTime(cells: Cells): boolean {
    const cell = cells[this.#timeAt ?? -1];
    return !!cell && DATE_DIGITS.test(cell) && !this.#columns.has(cell);
  }

  #hasValues(cells: Cells): boolean {
    if (this.#hasTime(cells)) return true;
    return cells.some((cell) => cell !== null && isValue(cell) && !this.#columns.has(cell));
  }

  get #hasNamedTime(): boolean {
    return isTimeName(this.#columns.header[this.#timeAt ?? -1] ?? '');
  }

  #hasWidth({ length }: Cells): boolean {
    const width = this.#columns.header.length;
    return length === width || (length < width && this.#layout.hasShortRows === true);
  }

  /** Whether a line without values is a row all the same, because it has no words in their place. */
  #isReadable(cells: Cells): boolean {
    if (!this.#hasWidth(cells) || this.#isRepeated(cells)) return false;
    const values = withoutMarkers(textOf(cells), this.#layout.missing);
    return typedCells({ cells: values }, this.#kinds).words.length === 0;
  }

  /** Whether the line has the width of the current table, and no word in its time column. */
  #fits(cells: Cells): boolean {
    if (!this.#hasWidth(cells)) return false;
    const cell = cells[this.#timeAt ?? -1] ?? '';
    return /^(?:time|empty)$/.test(kindOf(cell)) || /^\d{8}/.test(cell);
  }

  /** Whether the names include the time column and at least one other known column. */
  #isRepeated(names: Cells): boolean {
    const { columns, timeAt } = this.#layout;
    const known = names.filter((name) => name && this.#columns.has(name));
    const time = columns[timeAt ?? -1]?.toLowerCase();
    // An unnamed time column cannot be recognised by its name.
    const hasTime =
      !time || /^column_\d+$/.test(time) || known.some((name) => name?.toLowerCase() === time);
    return (
      hasTime &&
      known.length >=
        Math.min(2, columns.filter((name) => !/^(?:column_\d+)?$/.test(name)).length || 1)
    );
  }

  #takeRepeatedHeader(held: readonly SampleRow[], next: Cells | undefined): boolean {
    const { columns, timeAt, joined, offset, kinds = [] } = this.#layout;
    const body = [{ line: 0, cells: textOf(next ?? []) }];
    const isEqual = ({ cells }: SampleRow) => cells.join() === this.#written;
    const namesOf = (header: SampleRow) => {
      if (joined) return columnNames(headerNames(held, header).names, body);
      if (isEqual(header)) return columns;
      return columnNames(plainNames(alignedNames(header.cells, offset)), body);
    };
    const candidates = held
      .map((row) => ({ row, names: namesOf(row) }))
      .filter(({ names }) => this.#isRepeated(names));
    // Any row of a joined header can yield names, but only the main one yields the known ones.
    const known = (names: readonly string[]) =>
      names.filter((name) => this.#columns.has(name)).length;
    if (joined) candidates.sort((a, b) => known(a.names) - known(b.names));
    // A logger that restarts twice writes two headers in a row, of which the last one counts.
    const { row: header, names } = candidates.at(-1) ?? {};
    if (header === undefined || names === undefined) return false;
    const positionOf = (name = '', among = columns) =>
      among.findIndex((each) => each.toLowerCase() === name.toLowerCase());
    for (const row of held) {
      if (row === header) {
        const at = positionOf(columns[timeAt ?? -1], names);
        this.#timeAt = at < 0 || timeAt === undefined ? timeAt : at;
        this.#kinds = names.map((name) => kinds[positionOf(name)] ?? 'empty');
        this.#columns.setHeader(names);
        this.#other = undefined;
      }
      const isHeader = candidates.some((each) => each.row === row);
      const isLevel = joined && headerNames(held, header).lines.includes(row.line);
      const isTitle = this.#isTitle(row.cells) || (this.#needsTime && row.line < header.line);
      // Units may be new, but they must not differ from those of the same columns.
      const isNewUnits =
        row.line > header.line && isUnits(row) && !(this.#hasUnits && isEqual(header));
      if (isHeader || isLevel)
        this.#ignored.add(isEqual(header) ? REPEATED : CHANGED, row.line, row.cells);
      else if (!isTitle && this.#mayBeRow(row, header)) this.#passHeld(row);
      else if (isNewUnits || next === undefined) this.#ignored.add(BETWEEN, row.line, row.cells);
      else this.#takeTitle(row.line, row.cells);
    }
    return true;
  }

  /** Whether a line beside a repeated header may be a row, instead of its title or its units. */
  #mayBeRow(row: SampleRow, header: SampleRow): boolean {
    if (!this.#hasWidth(row.cells) || this.#titles.has(row.cells)) return false;
    // A key of a list can be any word, so only the first header shows whether the list has units.
    const mayBeUnits = row.line > header.line && (this.#hasUnits || !this.#layout.isList);
    const mayDescribe = mayBeUnits || this.#layout.joined || this.#timeAt === 0;
    return !(mayDescribe && describesColumns(row, this.#kinds));
  }

  /** Throws AmbiguousLines if a held line can be a row as well as the header of another table. */
  #takeOtherTable(held: readonly SampleRow[], next: Cells): boolean {
    const header = held.find(
      ({ cells }) =>
        !this.#isTitle(cells) &&
        (cells.length === next.length || lastFilled(cells) === lastFilled(next)) &&
        nameCount(cells) >= Math.max(2, lastFilled(cells) - 1) &&
        !cells.some((cell) => cell !== '' && kindOf(cell) === 'empty'),
    );
    if (header === undefined || this.#layout.rowLines !== undefined) return false;
    const isApart = header.line > this.#lastLine + 1 + held.indexOf(header);
    if (!this.#beginsTable(header, next, isApart)) return false;
    const why = { reason: 'a different table', flag: `--header-line ${header.line}` };
    for (const row of held) {
      if (row.line < header.line && this.#mayBeRow(row, header) && row.line === this.#lastLine + 1)
        this.#passHeld(row);
      else this.#ignored.add(why, row.line, row.cells);
    }
    this.#other = { why, looksAlike: this.#fits(next) };
    return true;
  }

  /** Decides for a line of words and the line with values below it. `isApart` means a gap above. */
  #beginsTable(header: SampleRow, next: Cells, isApart: boolean): boolean {
    const { line, cells } = header;
    if (!this.#hasWidth(next)) return isApart || this.#hasNamedTime;
    const { words, hasBadTime } = typedCells(header, this.#kinds);
    const typed = this.#kinds.filter((kind) => kind === 'time' || kind === 'number');
    const isNames = words.length === typed.length && !isMessage(cells);
    const isNarrower = !this.#fits(next) && lastFilled(next) < lastFilled(this.#columns.header);
    if (this.#hasNamedTime) {
      if (isNames && isTimeName(cells[this.#timeAt!] ?? '')) return true;
      // Unless the user says otherwise, such a table is no list, and its rows all have a time.
      const isSeries =
        !this.#layout.isList &&
        (this.#timeAt === 0 || namesTimeOfRow(this.#columns.header[this.#timeAt!]!));
      if (
        isSeries &&
        (isNarrower || (isApart && isNames && (this.#timeAt === 0 || !this.#fits(next))))
      )
        return true;
    }
    if (!(isNames || isNarrower) || !(isApart || hasBadTime)) return false;
    const { headerLine, firstLine = headerLine + 1 } = this.#layout;
    throw new AmbiguousLines(`Line ${line} can be a row, or the header of another table.`, [
      { when: 'if it is a row', hints: { rowLines: [firstLine] } },
      line === firstLine
        ? { when: 'to leave it out', hints: { rowLines: [line + 1] } }
        : { when: 'for the table above it', hints: { rowLines: [firstLine, line - 1] } },
      { when: 'for the table below it', hints: { headerLines: [line, line] } },
    ]);
  }
}

function textOf(cells: Cells): readonly string[] {
  return cells.map((cell) => cell ?? '');
}

function decoration(cells: Cells): IgnoredReason | undefined {
  const isFence = cells.length === 1 && FENCE.test(cells[0] ?? '');
  if (isFence || cells.every((cell) => cell === null || RULE.test(cell)))
    return { reason: 'rules' };
  return isAnnotation(cells[0]) ? { reason: 'annotations' } : undefined;
}
