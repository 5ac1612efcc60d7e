/** Prints what a migration would copy, and what it would cost. */
import { DescribeAccountSettingsCommand } from '@aws-sdk/client-timestream-query';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { aligned, sizeText } from '../inspect/text.ts';
import { numberText } from '../transfer/progress.ts';
import { printLines, type Remarks } from '../transfer/verdict.ts';
import type { Side } from './sides.ts';
import type { TableEvidence } from './table-evidence.ts';

/** Under pricing by bytes, AWS bills at least this for each query. */
const BILLED_BYTES_MIN = 10 * 1024 * 1024;
/** The queries of a small table: a sample, the counts, the copy and the fingerprints. */
const QUERIES_PER_TABLE = 4;

export async function printPlan(source: Side, tables: readonly TableEvidence[], remarks: Remarks) {
  const rows = tables.map(
    ({ outcome, sourceRows, targetRows, copied, corrected, conflicts, bytesToScan }) => [
      outcome.table,
      ...[sourceRows, targetRows, copied, corrected, conflicts].map(numberText),
      sizeText(Math.round(bytesToScan)),
    ],
  );
  const head = [
    'table',
    'rows there',
    'rows here',
    'to copy',
    'to correct',
    'conflicts',
    'to scan',
  ];
  const scanned = Math.round(sumOf(tables, ({ bytesToScan }) => bytesToScan));
  const billed = sumOf(tables, ({ bytesToScan }) =>
    Math.round(Math.max(bytesToScan, QUERIES_PER_TABLE * BILLED_BYTES_MIN)),
  );
  const bill =
    (await pricingOf(source)) === 'COMPUTE_UNITS'
      ? 'It bills this account for compute units instead of bytes.'
      : `If it bills by bytes, those are about ${sizeText(billed)}.`;
  printLines([
    ...aligned([head, ...rows]),
    `The source would scan about ${sizeText(scanned)}. ${bill}`,
    `This dry run has scanned ${sizeText(source.usage.bytesScanned)} there, and has changed nothing.`,
    'Record versions, KMS keys of databases and batch load tasks are never copied.',
    ...remarks.notes,
    ...remarks.problems,
  ]);
}

/** Returns undefined if the user may not read the settings of the account. */
async function pricingOf({ query }: Side) {
  try {
    return (await query.send(new DescribeAccountSettingsCommand({}))).QueryPricingModel;
  } catch (error) {
    if ((error as Error).name !== 'AccessDeniedException') throw error;
    return undefined;
  }
}
