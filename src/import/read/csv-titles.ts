/**
 * The lines around the first header of a file, by which the titles of later blocks are judged:
 *
 *   Sensor,freezer            the title of the first block
 *   time,celsius
 *   2026-12-18 08:00,-18.5
 *   Sensor,oven               the title of a later one
 *   time,celsius
 *
 * Concatenated files repeat such lines. If they differ in more than their dates, the blocks may
 * belong to different series, and nothing in the rows would tell those apart.
 */
import { lastFilled } from '../detect/csv-cells.ts';
import type { Cells } from './csv-columns.ts';

const LINES_MAX = 500;
const DATE = String.raw`\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/.](?:\d\d?|[a-z]{3})[-/.](?:\d{4}|\d\d)`;
const CLOCK = String.raw`\d\d?:\d\d(?::\d\d(?:\.\d+)?)?(?: ?[AP]M|Z)?`;
/** Whole dates and times of day, but no parts of addresses or serial numbers. */
const DATES = new RegExp(
  String.raw`(?<![\w.:-])(?:(?:${DATE})(?:T${CLOCK})?|${CLOCK})(?![\w:]|\.\d)`,
  'gi',
);

export class CsvTitles {
  readonly #texts = new Set<string>();
  readonly #labels = new Set<string>();

  add(cells: Cells): void {
    if (this.#texts.size === LINES_MAX) return;
    this.#texts.add(textOf(cells));
    this.#labels.add(labelOf(cells));
  }

  clear(): void {
    this.#texts.clear();
    this.#labels.clear();
  }

  /** Whether the line equals one of them, except for its dates and times of day. */
  has(cells: Cells): boolean {
    return this.#texts.has(textOf(cells));
  }

  /** Whether the line begins with the same word as one of them, and has as many cells. */
  resembles(cells: Cells): boolean {
    return /\p{L}/u.test(cells[0] ?? '') && this.#labels.has(labelOf(cells));
  }
}

function textOf(cells: Cells): string {
  return cells.slice(0, lastFilled(cells)).join('\n').replace(DATES, '');
}

function labelOf(cells: Cells): string {
  return `${lastFilled(cells)} ${/^\P{L}*\p{L}*/u.exec(cells[0] ?? '')![0]}`;
}
