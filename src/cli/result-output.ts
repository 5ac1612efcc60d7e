/**
 * Writes query results to stdout in the selected format. Text formats can follow each other, but a
 * workbook must be the only output, so each further result becomes another sheet of it.
 */

import { sumOf } from '../base/numbers/arithmetic.ts';
import { type ColumnHead, formulaCount, type TextRow } from '../codecs/text/api.ts';
import { ExcelLimitError, newWorkbook, type WorkbookWriter } from '../codecs/xlsx/api.ts';
import { CommandError, EXIT } from './exit.ts';
import { SHELL_FORMATS, type ShellFormat } from './flags.ts';
import { warnOfFormulas } from './formula-warning.ts';
import { resultText } from './result-format.ts';
import { writeOut } from './write-out.ts';

export class ResultOutput {
  readonly #isInteractive: boolean;
  #format: ShellFormat = process.stdout.isTTY ? 'table' : 'csv';
  #hasText = false;
  #workbook: WorkbookWriter | undefined;

  /** An interactive shell writes its prompt to stdout, even if that is redirected. */
  constructor(format: ShellFormat | undefined, { isInteractive = false } = {}) {
    this.#isInteractive = isInteractive;
    if (format !== undefined) this.setFormat(format);
  }

  get format(): ShellFormat {
    return this.#format;
  }

  /** Throws CommandError if the format is unknown, or cannot be written to this output. */
  setFormat(name: string): void {
    const format = SHELL_FORMATS.find((each) => each === name);
    if (format === undefined) {
      const expected = SHELL_FORMATS.join(', ');
      throw new CommandError(EXIT.usage, `the format '${name}' is unknown; expected ${expected}`);
    }
    if (format === 'xlsx' && this.#isInteractive) {
      const example = 'tessera sql --format xlsx < report.sql > report.xlsx';
      throw new CommandError(EXIT.usage, `xlsx is for files; run ${example}`);
    }
    if (format === 'xlsx' && process.stdout.isTTY) {
      throw new CommandError(EXIT.usage, 'xlsx is for files; add > rows.xlsx');
    }
    if (format === 'xlsx' ? this.#hasText : this.#workbook !== undefined) throw mixedOutput();
    this.#format = format;
  }

  async writeResult(
    columns: readonly ColumnHead[],
    pages: AsyncIterable<readonly TextRow[]>,
  ): Promise<void> {
    if (this.#format === 'xlsx') return await this.#writeSheet(columns, pages);
    const text = resultText(this.#format, columns);
    const isDelimited = this.#format === 'csv' || this.#format === 'tsv';
    let formulas = formulaCount(columns.map(({ name }) => name));
    for await (const rows of pages) {
      if (isDelimited) formulas += sumOf(rows, (row) => formulaCount(row, columns));
      await this.writeText(text.rows(rows));
    }
    await this.writeText(text.end());
    if (isDelimited) warnOfFormulas(formulas);
  }

  /** Throws CommandError if the output is a workbook. */
  async writeText(text: string): Promise<void> {
    if (this.#format === 'xlsx') throw mixedOutput();
    this.#hasText = true;
    await writeOut(text);
  }

  /** Completes the output after the last result. */
  async close(): Promise<void> {
    if (this.#format === 'xlsx') await (this.#workbook ?? (await newWorkbook(writeOut))).close();
  }

  async #writeSheet(
    columns: readonly ColumnHead[],
    pages: AsyncIterable<readonly TextRow[]>,
  ): Promise<void> {
    this.#workbook ??= await newWorkbook(writeOut);
    try {
      await this.#workbook.addSheet(columns, pages);
    } catch (error) {
      if (!(error instanceof ExcelLimitError)) throw error;
      throw new CommandError(EXIT.failed, `the workbook is incomplete: ${error.message}`);
    }
  }
}

function mixedOutput(): CommandError {
  return new CommandError(EXIT.usage, 'xlsx cannot be mixed with other output');
}
