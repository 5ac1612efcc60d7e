/**
 * Derives a column's type in formats where each cell has its own: JSON and workbooks.
 *
 *   only numbers, only booleans or only strings                       that type
 *   numbers, and strings that would change as numbers ("1.10")        string
 *   any other mixture                                                 none; it is guessed
 *
 * Missing-value markers such as "NaN" do not make a mixture.
 */
import type { StoredType } from '../../base/types.ts';
import { isMissingNumber } from './column-profile.ts';
import { readNumber } from './number-text.ts';

const INFINITY = /^-?Infinity$/;
const PLAIN_NUMBER = /^[-+]?[0-9]+(?:\.[0-9]+)?$/;

/** Each field is the last line with such a cell, so that lines above a header can be discounted. */
export class CellTypes {
  number = 0;
  boolean = 0;
  /** Strings that look like numbers, and those among them that a number cannot reproduce. */
  numeral = 0;
  #irregular = 0;
  #word = 0;
  #marker = 0;

  addString(text: string, line: number): void {
    if (this.#word >= line) return;
    if (isMissingNumber(text) || INFINITY.test(text)) this.#marker = line;
    else if ((readNumber(text, '.') ?? readNumber(text, ',')) === undefined) this.#word = line;
    else {
      this.numeral = line;
      if (PLAIN_NUMBER.test(text) && String(Number(text)) !== text) this.#irregular = line;
    }
  }

  /** Returns the type of the cells below a line. `bigint` stands for any number. */
  typeBelow(line: number): StoredType | undefined {
    const hasStrings = Math.max(this.numeral, this.#word) > line;
    const hasBooleans = this.boolean > line;
    if (this.number > line) {
      if (this.#irregular > line) return 'varchar';
      return hasStrings || hasBooleans ? undefined : 'bigint';
    }
    if (hasBooleans) return hasStrings ? undefined : 'boolean';
    return hasStrings || this.#marker > line ? 'varchar' : undefined;
  }
}
