/**
 * Renders rows as a boxed table, with each column's type (unless it is '') under its name. To fit
 * the terminal, long values are wrapped. If that is not enough, rows are printed vertically:
 *
 *   ┌─────────┬────────┐       row 1
 *   │ host    │    cpu │         host  a
 *   │ varchar │ double │         cpu   1.5
 *   ├─────────┼────────┤
 *   │ a       │    1.5 │
 *   └─────────┴────────┘
 *
 * Rows are streamed a page at a time. If a page needs wider columns, a new table with a new header
 * begins.
 */
import { styleText } from 'node:util';
import widthOfAny from 'string-width';
import { type ColumnHead, isNumberType, type TextRow } from '../codecs/text/api.ts';

/** Below this column width, vertical output is easier to read. */
const TEXT_WIDTH_MIN = 16;
/** A line and two blanks beside each value. */
const FRAME = 3;
/** Printable ASCII, whose display width equals its length. */
const PLAIN = /^[ -~]*$/;

/** The column widths, or undefined for vertical output. */
type Widths = readonly number[] | undefined;

export class TableText {
  readonly #heads: readonly ColumnHead[];
  /** The width of the terminal. Files have no limit. */
  readonly #width: number;
  /** The widest value of each column so far. */
  readonly #needed: number[];
  readonly #isRight: readonly boolean[];
  readonly #dim = dimmer();
  #widths: Widths;
  #isOpen = false;
  #count = 0;

  constructor(
    heads: readonly ColumnHead[],
    // The width is 0 in terminals that do not know it.
    width = process.stdout.columns || Number.POSITIVE_INFINITY,
  ) {
    this.#heads = heads;
    this.#width = width;
    this.#isRight = heads.map(({ type }) => isNumberType(type));
    this.#needed = heads.map(({ name, type }) => Math.max(widthOf(visible(name)), type.length));
  }

  /** The text of some rows, with what has to stand before them. */
  rows(rows: readonly TextRow[]): string {
    if (rows.length === 0) return '';
    const isPlain = this.#measure(rows);
    const widths = widthsIn(this.#width, this.#heads, this.#needed);
    const isSame = this.#count > 0 && String(widths) === String(this.#widths);
    let text = isSame ? '' : this.#close() + this.#open(widths);
    const isShort = isPlain && widths?.every((width, at) => width === this.#needed[at]);
    for (const row of rows) {
      this.#count++;
      if (widths === undefined) text += this.#vertical(row);
      else text += isShort ? this.#shortLine(row, widths) : this.#line(row, widths);
    }
    return text;
  }

  /** What follows the last row. A table without rows shows its heads. */
  end(): string {
    return this.#count > 0 ? this.#close() : this.#open(this.#needed) + this.#close();
  }

  /** Returns whether the width of each text is its length. */
  #measure(rows: readonly TextRow[]): boolean {
    let isPlain = true;
    for (const row of rows) {
      for (let at = 0; at < this.#needed.length; at++) {
        const text = row[at] ?? 'NULL';
        const isOwnWidth = PLAIN.test(text);
        if (!isOwnWidth) isPlain = false;
        const width = isOwnWidth ? text.length : longestLine(text);
        if (width > (this.#needed[at] ?? 0)) this.#needed[at] = width;
      }
    }
    return isPlain;
  }

  #open(widths: Widths): string {
    this.#widths = widths;
    this.#isOpen = widths !== undefined;
    if (widths === undefined) return '';
    const names = this.#heads.map(({ name }, at) => folded(name, widths[at] ?? 0));
    const types = this.#heads.map(({ type }) => [type]);
    return [
      rule(widths, '┌┬┐'),
      this.#cells(names, widths, () => false),
      this.#heads.some(({ type }) => type !== '') ? this.#cells(types, widths, () => true) : '',
      rule(widths, '├┼┤'),
    ].join('');
  }

  #close(): string {
    const text = this.#isOpen && this.#widths !== undefined ? rule(this.#widths, '└┴┘') : '';
    this.#isOpen = false;
    return text;
  }

  /** A fast path of #line() for ASCII values that fit their columns. */
  #shortLine(row: TextRow, widths: readonly number[]): string {
    let line = '';
    for (let at = 0; at < widths.length; at++) {
      const text = row[at] ?? 'NULL';
      const width = widths[at] ?? 0;
      const padded = this.#isRight[at] ? text.padStart(width) : text.padEnd(width);
      line += row[at] === null ? `│ ${this.#dim(padded)} ` : `│ ${padded} `;
    }
    return `${line}│\n`;
  }

  #line(row: TextRow, widths: readonly number[]): string {
    const cells = this.#heads.map((_, at) => folded(row[at] ?? 'NULL', widths[at] ?? 0));
    return this.#cells(cells, widths, (at) => row[at] === null);
  }

  /** The lines of one row, of which each cell may have several. */
  #cells(
    cells: readonly (readonly string[])[],
    widths: readonly number[],
    isDim: (at: number) => boolean,
  ): string {
    const height = cells.reduce((most, { length }) => Math.max(most, length), 1);
    let text = '';
    for (let line = 0; line < height; line++) {
      for (let at = 0; at < cells.length; at++) {
        const part = cells[at]?.[line] ?? '';
        const blanks = ' '.repeat(Math.max(0, (widths[at] ?? 0) - widthOf(part)));
        const styled = isDim(at) ? this.#dim(part) : part;
        text += this.#isRight[at] ? `│ ${blanks}${styled} ` : `│ ${styled}${blanks} `;
      }
      text += '│\n';
    }
    return text;
  }

  #vertical(row: TextRow): string {
    const longest = Math.max(...this.#heads.map(({ name }) => name.length));
    const lines = this.#heads.map(({ name }, at) => {
      const text = row[at] ?? null;
      const styled = text === null ? this.#dim('NULL') : visible(text);
      return `  ${this.#dim(visible(name).padEnd(longest))}  ${styled}\n`;
    });
    return `row ${this.#count}\n${lines.join('')}`;
  }
}

/** All of a small table. */
export function renderTable(
  heads: readonly ColumnHead[],
  rows: readonly TextRow[],
  width?: number,
): string {
  const table = new TableText(heads, width);
  return table.rows(rows) + table.end();
}

/** Undefined if the lines of texts would be too short for all columns to fit. */
function widthsIn(width: number, heads: readonly ColumnHead[], needed: readonly number[]): Widths {
  const widths = (most: number) =>
    needed.map((each, at) => (isText(heads[at]) ? Math.min(each, most) : each));
  const taken = (each: readonly number[]) => each.reduce((sum, one) => sum + FRAME + one, 1);
  if (taken(needed) <= width) return [...needed];
  for (let most = width; most >= TEXT_WIDTH_MIN; most--) {
    if (taken(widths(most)) <= width) return widths(most);
  }
  return undefined;
}

function rule(widths: readonly number[], [left, middle, right]: string): string {
  return `${left}${widths.map((width) => '─'.repeat(width + 2)).join(middle)}${right}\n`;
}

function isText(head: ColumnHead | undefined): boolean {
  return /^(varchar|array|row|timeseries|$)/.test(head?.type ?? '');
}

function longestLine(text: string): number {
  if (PLAIN.test(text)) return text.length;
  return Math.max(...visible(text).split('\n').map(widthOf));
}

function widthOf(text: string): number {
  return PLAIN.test(text) ? text.length : widthOfAny(text);
}

/** The lines of a cell. */
function folded(text: string, width: number): readonly string[] {
  if (text.length <= width && PLAIN.test(text)) return [text];
  return visible(text)
    .split('\n')
    .flatMap((line) => {
      if (widthOf(line) <= width) return [line];
      const parts = [''];
      let taken = 0;
      for (const character of line) {
        taken += widthOf(character);
        if (taken > width) {
          parts.push('');
          taken = widthOf(character);
        }
        parts[parts.length - 1] += character;
      }
      return parts;
    });
}

/** Escapes control characters, which a terminal would interpret. */
function visible(text: string): string {
  return text.replaceAll(/(?!\n)\p{Cc}/gu, (character) => {
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}

function dimmer(): (text: string) => string {
  const isPlain = process.env['NO_COLOR'] || !process.stdout.isTTY;
  const [before = '', after = ''] = isPlain ? [] : styleText('dim', '|').split('|');
  return (text) => before + text + after;
}
