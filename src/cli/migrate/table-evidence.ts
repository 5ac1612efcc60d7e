/**
 * Collects the results of comparing a table, period by period, for the report of a migration. Rows
 * that remain missing or in conflict are saved in a file, so deleting the source loses none.
 */
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Nanos } from '../../base/brand.ts';
import type { TextRow } from '../../codecs/text/api.ts';
import { nanosText } from '../inspect/text.ts';
import { RejectedRows } from '../transfer/rejected-rows.ts';
import type { TableOutcome } from '../transfer/verdict.ts';
import type { InputTimes } from './missed-runs.ts';
import type { Period } from './periods.ts';
import type { ConflictChoice, Reconciled } from './reconcile-rows.ts';
import type { Span, TablePair } from './table-pair.ts';

/** An entry of the report. */
interface PeriodEvidence {
  readonly from?: string;
  readonly until?: string;
  readonly sourceRows: number;
  readonly targetRows: number;
  readonly comparedBy: 'count' | 'fingerprint' | 'rows';
  /** Whether the target has all of the source's rows, except those that are about to expire. */
  readonly isComplete: boolean;
  readonly fingerprint?: string;
}

const CONFLICT = 'The target has other values for this row, which no migration has written.';

export class TableEvidence {
  sourceRows = 0;
  targetRows = 0;
  copied = 0;
  corrected = 0;
  onlyHere = 0;
  expiring = 0;
  kept = 0;
  conflicts = 0;
  missing = 0;
  unverified = 0;
  /** Only a dry run estimates this. */
  bytesToScan = 0;
  /** Why the first missing row is missing. */
  reason: string | undefined;
  readonly #table: TablePair;
  readonly #isDryRun: boolean;
  #divergedMs = Infinity;
  #writtenMs = Infinity;
  readonly #periods: PeriodEvidence[] = [];
  readonly #keepsConflicts: boolean;
  readonly #unstored: RejectedRows | undefined;
  #line = 0;

  constructor(
    table: TablePair,
    options: {
      readonly directory: string;
      readonly conflicts: ConflictChoice | undefined;
      readonly isDryRun: boolean;
    },
  ) {
    this.#table = table;
    this.#isDryRun = options.isDryRun;
    this.#keepsConflicts = options.conflicts === 'keep';
    if (!options.isDryRun)
      this.#unstored = new RejectedRows(join(options.directory, 'rejected.csv'), 0);
  }

  get outcome(): TableOutcome {
    const { database, table } = this.#table.name;
    const { bytesToScan: _bytes, ...counts } = { ...this };
    const periods = this.#periods.toSorted((a, b) => (a.from! < b.from! ? -1 : 1));
    const file = this.#unstored?.bytes ? this.#unstored.path : undefined;
    return { table: `${database}.${table}`, ...counts, file, periods };
  }

  get isAppendOnly(): boolean {
    return this.#table.kind.keepsEqualRows;
  }

  get times(): InputTimes {
    const { retentionMs } = this.#table;
    return { divergedMs: this.#divergedMs, writtenMs: this.#writtenMs, retentionMs };
  }

  /** Adds rows that were copied without a comparison, taking `from` as their earliest time. */
  addCopied(rows: number, { from }: Span): void {
    this.copied += rows;
    if (rows > 0 && this.#table.kind.hasTime) this.#writtenMs = earlier(this.#writtenMs, from);
  }

  /** Counts what an earlier pass of the same run has written. */
  addWrites(before: TableEvidence | undefined): void {
    if (before === undefined) return;
    this.copied += before.copied;
    this.corrected += before.corrected;
    this.#writtenMs = Math.min(this.#writtenMs, before.#writtenMs);
  }

  addProven(period: Period): void {
    const { source, target, firstOtherTime } = period;
    const comparedBy = source.rows === 0 ? 'count' : 'fingerprint';
    const { fingerprint } = source;
    this.#add(period, { ...rowsOf(period), comparedBy, isComplete: true, fingerprint });
    this.onlyHere += target.rows - source.rows;
    if (target.rows > source.rows) this.#divergedMs = earlier(this.#divergedMs, firstOtherTime);
  }

  /** Adds a period that a dry run would copy as a whole. */
  addPlanned(period: Period): void {
    this.#add(period, { ...rowsOf(period), comparedBy: 'count', isComplete: false });
    this.copied += period.source.rows - period.copied.rows;
  }

  /** Adds a period whose fingerprints differ, and whose rows have not been compared. */
  addUnproven(period: Period): void {
    this.#add(period, { ...rowsOf(period), comparedBy: 'fingerprint', isComplete: false });
    this.unverified += period.source.rows;
  }

  addReconciled(span: Span, found: Reconciled): void {
    const { sourceRows, targetRows, conflicts, missing } = found;
    const isPlanned = this.#isDryRun && found.copied + found.corrected > 0;
    const isComplete = conflicts.length + missing.length === 0 && !isPlanned;
    this.#add(span, { sourceRows, targetRows, comparedBy: 'rows', isComplete });
    for (const name of ['copied', 'corrected', 'onlyHere', 'expiring'] as const)
      this[name] += found[name];
    this[this.#keepsConflicts ? 'kept' : 'conflicts'] += conflicts.length;
    this.missing += missing.length;
    this.reason ??= missing[0]?.reason;
    this.#divergedMs = earlier(this.#divergedMs, found.firstOtherTime);
    this.#writtenMs = earlier(this.#writtenMs, found.firstWrittenTime);
    this.#save([...missing, ...conflicts.map((row) => ({ row, reason: CONFLICT }))]);
  }

  #add({ from, until }: Span, found: PeriodEvidence): void {
    const times = this.#table.kind.hasTime && {
      from: nanosText(from as Nanos),
      until: nanosText(until as Nanos),
    };
    this.#periods.push({ ...times, ...found });
    this.sourceRows += found.sourceRows;
    this.targetRows += found.targetRows;
  }

  #save(rows: readonly { readonly row: TextRow; readonly reason: string }[]): void {
    if (this.#unstored === undefined || rows.length === 0) return;
    const { columns, name } = this.#table;
    mkdirSync(dirname(this.#unstored.path), { recursive: true });
    this.#unstored.add(
      rows.map(({ row, reason }) => {
        const cells = columns.flatMap((column, at) =>
          row[at] === null ? [] : [[column.name, row[at]]],
        );
        const [line, text] = [++this.#line, JSON.stringify(Object.fromEntries(cells))];
        const path = `${name.database}.${name.table}`;
        return { source: { path, line, text }, reason };
      }),
    );
  }
}

function earlier(ms: number, nanos: bigint | undefined): number {
  return nanos === undefined ? ms : Math.min(ms, Number(nanos / 1_000_000n));
}

function rowsOf({ source, target }: Period) {
  return { sourceRows: source.rows, targetRows: target.rows };
}
