/**
 * `tessera import --dry-run`: builds all records without sending them, prints the first few as JSON
 * on stdout, and reports the rows that would be rejected.
 */
import { recordsOf } from '../../formats/api.ts';
import { importBatches, type RejectedRow } from '../../formats/import/api.ts';
import { EXIT } from '../exit.ts';
import { printable } from '../inspect/text.ts';
import { writeOut } from '../write-out.ts';
import type { ImportPlan } from './import-state.ts';
import { localFiles } from './local-files.ts';
import { rowsText } from './progress.ts';

const PRINTED_MAX = 5;

export async function showRecords({ files, mapping }: ImportPlan): Promise<number> {
  const errors: RejectedRow[] = [];
  let printed = 0;
  let records = 0;
  let rejected = 0;
  let empty = 0;
  for await (const batch of importBatches(localFiles, { files, mapping })) {
    for (const { bytes } of batch.columns) {
      if (printed === PRINTED_MAX) break;
      const first = (await recordsOf(bytes)).slice(0, PRINTED_MAX - printed);
      await writeOut(first.map((record) => `${JSON.stringify(record)}\n`).join(''));
      printed += first.length;
    }
    records += batch.records;
    rejected += batch.faults.length;
    empty += batch.empty;
    errors.push(...batch.faults.slice(0, PRINTED_MAX - errors.length));
  }
  process.stderr.write(`${rowsText(records)} would be sent; nothing was written.\n`);
  if (empty > 0) process.stderr.write(`${rowsText(empty)} without values left out.\n`);
  printErrors(errors, rejected);
  return rejected === 0 ? EXIT.ok : EXIT.failed;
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
