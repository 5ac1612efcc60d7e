/**
 * What one run has found out about a table, period by period. Rows of the source that the target
 * does not have in the end are saved in a file, so that they outlive the source.
 */
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Nanos } from '../../base/brand.ts';
import { smaller } from '../../base/numbers/arithmetic.ts';
import type { TextRow } from '../../codecs/text/api.ts';
import { nanosText } from '../inspect/text.ts';
import { RejectedRows } from '../transfer/rejected-rows.ts';
import type { TableOutcome } from '../transfer/verdict.ts';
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
  /** Whether the target has all of the source's rows that do not expire. */
  readonly isComplete: boolean;
  readonly fingerprint?: string;
}

const CONFLICT = 'A client has written other values for this row on the target.';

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
  /** The time of the first row that a client has written, and that the source does not have. */
  firstOtherTime: bigint | undefined;
  /** Why the first missing row is missing. */
  reason: string | undefined;
  readonly #table: TablePair;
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
    this.#keepsConflicts = options.conflicts === 'keep';
    if (!options.isDryRun)
      this.#unstored = new RejectedRows(join(options.directory, 'rejected.csv'), 0);
  }

  get outcome(): TableOutcome {
    const { database, table } = this.#table.name;
    const { firstOtherTime: _time, bytesToScan: _bytes, ...counts } = { ...this };
    const periods = this.#periods.toSorted((a, b) => (a.from! < b.from! ? -1 : 1));
    const file = this.#unstored?.bytes ? this.#unstored.path : undefined;
    return { table: `${database}.${table}`, ...counts, file, periods };
  }

  /** Counts what an earlier pass of the same run has written. */
  addWrites(earlier: TableEvidence | undefined): void {
    this.copied += earlier?.copied ?? 0;
    this.corrected += earlier?.corrected ?? 0;
  }

  addProven(period: Period): void {
    const { source, target, firstOtherTime } = period;
    const comparedBy = source.rows === 0 ? 'count' : 'fingerprint';
    const { fingerprint } = source;
    this.#add(period, { ...rowsOf(period), comparedBy, isComplete: true, fingerprint });
    this.onlyHere += target.rows - source.rows;
    if (target.rows > source.rows) this.#noteOther(firstOtherTime);
  }

  /** Adds a period that a dry run would copy as a whole. */
  addPlanned(period: Period): void {
    this.#add(period, { ...rowsOf(period), comparedBy: 'count', isComplete: false });
    this.copied += period.source.rows - period.copied.rows;
  }

  /** Adds a period that differs, and that has not been looked into. */
  addUnproven(period: Period): void {
    this.#add(period, { ...rowsOf(period), comparedBy: 'fingerprint', isComplete: false });
    this.unverified += period.source.rows;
  }

  addReconciled(span: Span, found: Reconciled): void {
    const { sourceRows, targetRows, conflicts, missing } = found;
    const isPlanned = this.#unstored === undefined && found.copied + found.corrected > 0;
    const isComplete = conflicts.length + missing.length === 0 && !isPlanned;
    this.#add(span, { sourceRows, targetRows, comparedBy: 'rows', isComplete });
    for (const name of ['copied', 'corrected', 'onlyHere', 'expiring'] as const)
      this[name] += found[name];
    this[this.#keepsConflicts ? 'kept' : 'conflicts'] += conflicts.length;
    this.missing += missing.length;
    this.reason ??= missing[0]?.reason;
    this.#noteOther(found.firstOtherTime);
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

  #noteOther(time: bigint | undefined): void {
    if (time !== undefined) this.firstOtherTime = smaller(this.firstOtherTime ?? time, time);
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

function rowsOf({ source, target }: Period) {
  return { sourceRows: source.rows, targetRows: target.rows };
}
