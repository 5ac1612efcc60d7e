/**
 * `tessera import --dry-run`: builds all records without sending them, prints the first few as JSON
 * on stdout, and reports the rows that would be rejected.
 */
import { importBatches, type RejectedRow } from '../../formats/import/api.ts';
import { EXIT } from '../exit.ts';
import { printable } from '../inspect/text.ts';
import { writeOut } from '../write-out.ts';
import type { ImportPlan } from './import-state.ts';
import { localFiles } from './local-files.ts';
import { rowsText } from './progress.ts';

const SHOWN_MAX = 5;

export async function showRecords({ files, mapping }: ImportPlan): Promise<number> {
  const faults: RejectedRow[] = [];
  let shown = 0;
  let records = 0;
  let rejected = 0;
  let empty = 0;
  for await (const batch of importBatches(localFiles, { files, mapping })) {
    const first = batch.records.slice(0, SHOWN_MAX - shown);
    await writeOut(first.map((record) => `${JSON.stringify(record)}\n`).join(''));
    shown += first.length;
    records += batch.records.length;
    rejected += batch.faults.length;
    empty += batch.empty;
    faults.push(...batch.faults.slice(0, SHOWN_MAX - faults.length));
  }
  process.stderr.write(`${rowsText(records)} would be sent; nothing was written.\n`);
  if (empty > 0) process.stderr.write(`${rowsText(empty)} without values left out.\n`);
  printErrors(faults, rejected);
  return rejected === 0 ? EXIT.ok : EXIT.failed;
}

/** Prints the first rows that were not stored, with their reasons. */
export function printErrors(faults: readonly RejectedRow[], count: number, path?: string): void {
  if (count === 0) return;
  const where = path === undefined ? '' : `; see ${path}`;
  process.stderr.write(`${rowsText(count)} rejected${where}:\n`);
  for (const { source, reason } of faults) {
    process.stderr.write(`  ${printable(`${source.path} line ${source.line}: ${reason}`)}\n`);
  }
  if (count > faults.length) process.stderr.write('  …\n');
}
