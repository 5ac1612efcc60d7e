/**
 * Ends a migration from Timestream, Prometheus or VictoriaMetrics: prints a verdict for each table,
 * saves the report, and decides the exit code.
 *
 *     table          rows there  rows here  verdict
 *     plant.sensors  1,200,000   1,200,000  equal
 *     plant.events   80,000      80,412     complete; 412 only here
 */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import { EXIT } from '../exit.ts';
import { aligned, printable } from '../inspect/text.ts';
import { numberText, rowsText } from './progress.ts';

export interface TableOutcome {
  readonly table: string;
  readonly sourceRows: number;
  readonly targetRows: number;
  /** Rows that this run has added. */
  readonly copied: number;
  /** Rows that it has replaced with the source's newer values. */
  readonly corrected?: number;
  readonly onlyHere?: number;
  /** Rows that the target lacks because they are at the end of their retention. */
  readonly expiring?: number;
  /** Samples that the target has with more digits than the source has kept. */
  readonly rounded?: number;
  /** Rows that a client has changed on the target, and that are meant to stay that way. */
  readonly kept?: number;
  /** Changed rows for which the user has not yet chosen a side. */
  readonly conflicts?: number;
  readonly missing: number;
  /** Rows in periods that differ, and that were not compared one by one. */
  readonly unverified?: number;
  /** Why the first missing row is missing. */
  readonly reason?: string | undefined;
  /** The file with the source's rows that the target does not have. */
  readonly file?: string | undefined;
  /** The evidence for each period, which is only in the report. */
  readonly periods?: readonly object[];
}

/** What has happened besides the copying of rows. A problem makes the command fail. */
export class Remarks {
  readonly notes: string[] = [];
  readonly problems: string[] = [];
}

export interface Report extends Partial<Remarks> {
  readonly source: string;
  readonly target: string;
  readonly startedAt: string;
  readonly tables: readonly TableOutcome[];
}

const HARMLESS = {
  onlyHere: 'only here',
  expiring: 'expiring',
  rounded: 'rounded there',
  kept: 'changed here and kept',
} as const;
const FAULTS = {
  missing: 'missing',
  conflicts: 'changed here',
  unverified: 'not verified',
} as const;
const FILE_MODE = 0o644;

export function isComplete(outcome: TableOutcome): boolean {
  return countsOf(outcome, FAULTS).length === 0;
}

/** Returns the exit code. The report is saved as JSON if there is a `path`. */
export function conclude(report: Report, path: string | undefined): number {
  const { tables, notes = [], problems = [] } = report;
  const rows = tables.map((outcome) => [
    outcome.table,
    numberText(outcome.sourceRows),
    numberText(outcome.targetRows),
    verdictOf(outcome),
  ]);
  const corrected = sumOf(tables, (outcome) => outcome.corrected ?? 0);
  const copied = `Copied ${rowsText(sumOf(tables, (outcome) => outcome.copied))}`;
  const succeeded = tables.every(isComplete) && problems.length === 0;
  printLines([
    ...aligned([['table', 'rows there', 'rows here', 'verdict'], ...rows]),
    corrected === 0 ? `${copied}.` : `${copied}, and corrected ${numberText(corrected)}.`,
    ...new Set(notes),
    ...tables.flatMap(adviceOn),
    ...problems,
  ]);
  if (path !== undefined) {
    const finishedAt = new Date().toISOString();
    mkdirSync(dirname(path), { recursive: true });
    replaceFile(
      path,
      `${JSON.stringify({ succeeded, finishedAt, ...report }, null, 1)}\n`,
      FILE_MODE,
    );
    printLines([`The report is in ${path}`]);
  }
  return succeeded ? EXIT.ok : EXIT.failed;
}

export function printLines(lines: readonly string[]): void {
  process.stderr.write(lines.map((line) => `${printable(line)}\n`).join(''));
}

function verdictOf(outcome: TableOutcome): string {
  const counts = [...countsOf(outcome, FAULTS), ...countsOf(outcome, HARMLESS)].join(', ');
  if (!isComplete(outcome)) return `differs; ${counts}`;
  return counts === '' ? 'equal' : `complete; ${counts}`;
}

function countsOf(outcome: TableOutcome, words: Partial<typeof HARMLESS & typeof FAULTS>) {
  return Object.entries(words).flatMap(([name, text]) => {
    const count = outcome[name as keyof typeof words];
    return count ? [`${numberText(count)} ${text}`] : [];
  });
}

function adviceOn({ table, missing, reason, conflicts, file }: TableOutcome): readonly string[] {
  const advice =
    'Choose whose values count: --conflicts keep for the target, or --conflicts replace for the source.';
  return [
    ...(missing > 0 ? [`${table} lacks ${rowsText(missing)}. ${reason}`] : []),
    ...(conflicts ? [`${table} has other values for ${rowsText(conflicts)}. ${advice}`] : []),
    ...(file ? [`The source's rows that ${table} does not have are in ${file}`] : []),
  ];
}
