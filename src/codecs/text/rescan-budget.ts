/**
 * Keeps error recovery linear. After a malformed row of several lines, the readers skip only its
 * first line and scan the others again, because it may merely lack a quote or a bracket. If every
 * line starts such a row, that takes quadratic time. Once the budget is spent, rows therefore end
 * with their first line, until the reader has passed the input that it has scanned in vain.
 *
 * Positions are offsets in the whole file.
 */

/** The rescanned input may be this many times as long as the consumed input. */
const RESCAN_FACTOR = 8;

export class RescanBudget {
  #allowance: number;
  #singleLinesUntil = 0;

  /** `rowLengthMax` is the length at which the reader gives up on a row. */
  constructor(rowLengthMax: number) {
    this.#allowance = 2 * rowLengthMax;
  }

  /** Records that a row was scanned in vain, and that the input in this range will be rescanned. */
  spend(from: number, until: number): void {
    this.#allowance -= until - from;
    if (this.#allowance + RESCAN_FACTOR * from >= 0) return;
    this.#singleLinesUntil = Math.max(this.#singleLinesUntil, until);
  }

  /** Whether the row that starts at this position may have several lines. */
  allowsLineBreaks(position: number): boolean {
    return position >= this.#singleLinesUntil;
  }
}
