/**
 * The file of rows that were not stored, as CSV: file, line, reason and the row itself. It begins
 * with the first such row. No cell starts like a spreadsheet formula, yet paths and rows keep their
 * meaning, so that they can be imported again.
 */
import { appendFileSync, existsSync, rmSync, truncateSync } from 'node:fs';
import { csvLine, escapeFormula, startsLikeFormula } from '../../codecs/text/api.ts';
import type { RejectedRow } from '../../import/send/api.ts';
import { printable } from '../inspect/text.ts';
import { rowsText } from './progress.ts';

const HEADER = csvLine(['file', 'line', 'reason', 'row']);

interface ReportedRow {
  readonly source: Pick<RejectedRow['source'], 'path' | 'line' | 'text'>;
  readonly reason: string;
}

export class RejectedRows {
  readonly path: string;
  bytes: number;

  /** Truncates the file to `bytes`, the size recorded by an earlier run. */
  constructor(path: string, bytes: number) {
    this.path = path;
    this.bytes = bytes;
    if (bytes === 0) rmSync(path, { force: true });
    else if (existsSync(path)) truncateSync(path, bytes);
  }

  add(rejected: readonly ReportedRow[]): void {
    if (rejected.length === 0) return;
    const lines = rejected.map(({ source, reason }) => {
      const path = startsLikeFormula(source.path) ? `./${source.path}` : source.path;
      return csvLine([path, String(source.line), escapeFormula(reason), source.text]);
    });
    const text = (this.bytes === 0 ? HEADER : '') + lines.join('');
    appendFileSync(this.path, text);
    this.bytes += Buffer.byteLength(text);
  }
}

/** Prints the first rows that were not stored, with their reasons. */
export function printErrors(errors: readonly RejectedRow[], count: number, path?: string): void {
  if (count === 0) return;
  const where = path === undefined ? '' : `; see ${path}`;
  process.stderr.write(`${rowsText(count)} rejected${where}:\n`);
  for (const { source, reason } of errors) {
    process.stderr.write(`  ${printable(`${source.path} line ${source.line}: ${reason}`)}\n`);
  }
  if (count > errors.length) process.stderr.write('  …\n');
}
