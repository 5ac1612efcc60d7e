/**
 * Makes the target have every row of one table, and collects the evidence for that. It keeps no
 * state between runs, but compares both sides again:
 *
 *     count the rows of each period, and take the fingerprints of those that both sides have
 *       ├─ the fingerprints agree     the period is proven
 *       ├─ many rows are lacking      copy the whole period, and take its fingerprints again
 *       └─ they still differ          narrow it down, and reconcile the rows one by one
 *
 * A row that is copied a second time changes nothing, so a run can be interrupted anywhere.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BULK_ROWS_MIN } from '../../base/limits/bulk.ts';
import {
  MIGRATION_COMPARED_BYTES_MAX,
  MIGRATION_FAILED_ROWS_MAX,
  MIGRATION_QUERY_ROWS_MAX,
  MIGRATION_UNLOAD_BYTES_MAX,
  MIGRATION_UNLOAD_ROWS_MAX,
} from '../../base/limits/migration.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { CommandError, EXIT } from '../exit.ts';
import { Progress } from '../transfer/progress.ts';
import type { Fingerprint } from './fingerprint.ts';
import { isProven, type Period, Periods, type Stretch, stretchesOf } from './periods.ts';
import { type ConflictChoice, reconcileRows } from './reconcile-rows.ts';
import { bytesPerRow, TIME_BYTES } from './row-size.ts';
import { exceedsLimit, type Side } from './sides.ts';
import { type StagedFiles, sendStaged, stageQuery } from './staged-files.ts';
import { TableEvidence } from './table-evidence.ts';
import { ColumnsChanged, type Span, type TablePair } from './table-pair.ts';
import type { Unloader } from './unload.ts';

export interface CopyOptions {
  readonly span: Span;
  readonly fingerprint: Fingerprint;
  /** The id of this run's load. */
  readonly load: string;
  readonly workDir: string;
  readonly connections: number;
  readonly unloader: Unloader | undefined;
  readonly conflicts: ConflictChoice | undefined;
  readonly isDryRun: boolean;
}

/**
 * A period that lacks this share of its rows is copied as a whole instead of being narrowed down.
 */
const LACKING_SHARE = 1 / 10;
/** One statement runs while the files of the one before are loaded. */
const UNLOADS_AT_ONCE = 2;
/** The comparison begins again whenever the source's table gets a column. */
const ATTEMPTS_MAX = 100;

export async function copyRows(table: TablePair, options: CopyOptions): Promise<TableEvidence> {
  const name = `${table.name.database}.${table.name.table}`;
  const directory = join(options.workDir, name);
  const stagingDir = join(directory, 'staged');
  const rowBytes = await bytesPerRow(table, options.span);
  let before: TableEvidence | undefined;
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    const evidence = new TableEvidence(table, { ...options, directory });
    evidence.addWrites(before);
    try {
      await new RowCopy(table, evidence, { ...options, stagingDir, rowBytes }).run();
      if (options.isDryRun) return evidence;
      await table.requireSameColumns();
      rmSync(stagingDir, { recursive: true, force: true });
      await options.unloader?.clear(table.name);
      return evidence;
    } catch (error) {
      if (!(error instanceof ColumnsChanged)) throw error;
    }
    await table.describe(table.sides.target);
    before = evidence;
  }
  throw new CommandError(EXIT.failed, `${name} keeps getting columns. Run the command again.`);
}

class RowCopy {
  readonly #table: TablePair;
  readonly #evidence: TableEvidence;
  readonly #options: CopyOptions & { readonly stagingDir: string; readonly rowBytes: number };
  readonly #periods: Periods;

  constructor(
    table: TablePair,
    evidence: TableEvidence,
    options: CopyOptions & { readonly stagingDir: string; readonly rowBytes: number },
  ) {
    this.#table = table;
    this.#evidence = evidence;
    this.#options = options;
    this.#periods = new Periods(table, options.fingerprint);
  }

  async run(): Promise<void> {
    const { span, isDryRun, rowBytes } = this.#options;
    const counted = await this.#periods.counted(span, this.#statementRowsMax);
    const isOnBoth = ({ source, target }: Period) => source.rows > 0 && target.rows > 0;
    const periods = await this.#periods.fingerprinted(counted, isOnBoth);
    const isLacking = (period: Period) => this.#isLacking(period);
    const lacking = periods.filter(isLacking);
    if (isDryRun) {
      // Each row is counted and fingerprinted. One that is copied is read once more.
      const scans = sumOf(periods, ({ source }) => source.rows * (TIME_BYTES + rowBytes));
      this.#evidence.bytesToScan = scans + sumOf(lacking, ({ source }) => source.rows * rowBytes);
      for (const period of lacking) this.#evidence.addPlanned(period);
      return await this.#settle(periods, (period) => !isLacking(period));
    }
    if (lacking.length > 0) await this.#copyWhole(periods, isLacking);
    await this.#settle(await this.#periods.fingerprinted(periods, isLacking), () => true);
  }

  get #canUnload(): boolean {
    const { hasTime, keepsEqualRows } = this.#table.kind;
    return this.#options.unloader !== undefined && hasTime && !keepsEqualRows;
  }

  get #statementRowsMax(): number {
    if (!this.#canUnload) return MIGRATION_QUERY_ROWS_MAX;
    return Math.min(MIGRATION_UNLOAD_ROWS_MAX, MIGRATION_UNLOAD_BYTES_MAX / this.#options.rowBytes);
  }

  #isLacking(period: Period): boolean {
    const { source, target, copied } = period;
    if (isProven(period)) return false;
    if (target.rows === 0) return true;
    // Rows without a key would be stored twice.
    if (this.#table.kind.keepsEqualRows || this.#table.dimensions.length === 0) return false;
    return source.rows - copied.rows >= Math.max(BULK_ROWS_MIN, source.rows * LACKING_SHARE);
  }

  /** Rejected rows are not reported here. The comparison that follows finds them again. */
  async #copyWhole(periods: readonly Period[], isLacking: (period: Period) => boolean) {
    const { connections, load } = this.#options;
    const total = sumOf(periods.filter(isLacking), ({ source }) => source.rows);
    const viaUnload = this.#canUnload && total >= BULK_ROWS_MIN;
    const rowsMax = viaUnload
      ? this.#statementRowsMax
      : Math.min(MIGRATION_QUERY_ROWS_MAX, Math.max(BULK_ROWS_MIN, total / connections));
    const waiting = [...stretchesOf(periods, isLacking, rowsMax)];
    const first = waiting[0]!;
    const staging: Promise<readonly StagedFiles[]>[] = [];
    const progress = new Progress('copying', total);
    try {
      while (waiting.length + staging.length > 0) {
        for (const stretch of waiting.splice(
          0,
          (viaUnload ? UNLOADS_AT_ONCE : connections) - staging.length,
        )) {
          staging.push(this.#stage(stretch, viaUnload));
          // Its failure is thrown when its turn has come.
          staging.at(-1)!.catch(() => {});
        }
        for (const staged of await staging.shift()!) {
          await sendStaged(this.#table, staged, {
            load,
            version: 1,
            onDone: ({ stored, repeated, rejected }) => {
              const rows = stored + repeated + rejected.length;
              this.#evidence.addCopied(stored, first);
              progress.add({ rows, bytes: rows });
            },
          });
        }
      }
    } finally {
      progress.end();
      await Promise.allSettled(staging);
    }
    await this.#table.describe(this.#table.sides.target);
  }

  /** A statement that exceeds the source's limit on time or memory is run again in halves. */
  async #stage(stretch: Stretch, viaUnload: boolean): Promise<readonly StagedFiles[]> {
    const [table, { unloader, stagingDir }] = [this.#table, this.#options];
    const hasKey = table.dimensions
      .map(({ name }) => `${quotedName(name)} IS NOT NULL`)
      .join(' OR ');
    const targetHasRows = stretch.periods.some(({ target }) => target.rows > 0);
    const rows = targetHasRows ? table.rowsSql(stretch, `(${hasKey})`) : table.rowsSql(stretch);
    try {
      return [
        await (viaUnload
          ? unloader!.stage(table, rows, stretch)
          : stageQuery(table, rows, stagingDir)),
      ];
    } catch (error) {
      if (!exceedsLimit(error) || stretch.periods.length === 1) throw error;
      const staged: StagedFiles[] = [];
      for (const half of stretchesOf(stretch.periods, () => true, stretch.rows / 2))
        staged.push(...(await this.#stage(half, viaUnload)));
      return staged;
    }
  }

  /** Adds the selected periods to the evidence, after repairing those that are not proven. */
  async #settle(
    periods: readonly Period[],
    isSelected: (period: Period) => boolean,
  ): Promise<void> {
    const evidence = this.#evidence;
    const rowsMax = MIGRATION_COMPARED_BYTES_MAX / this.#options.rowBytes;
    for (const period of periods)
      if (isSelected(period) && isProven(period)) evidence.addProven(period);
    for (const stretch of stretchesOf(
      periods,
      (period) => isSelected(period) && !isProven(period),
      rowsMax,
    )) {
      const [first] = stretch.periods;
      if (evidence.missing + evidence.conflicts > MIGRATION_FAILED_ROWS_MAX)
        for (const period of stretch.periods) evidence.addUnproven(period);
      else if (stretch.rows > rowsMax && this.#periods.canDivide(first!))
        await this.#settle(await this.#periods.divided(first!), () => true);
      else await this.#reconcile(stretch, Math.ceil(stretch.rows / rowsMax));
    }
  }

  /** Rows that cannot be divided by time are read in several parts, by the hash of their keys. */
  async #reconcile(stretch: Stretch, parts: number): Promise<void> {
    const [table, { fingerprint }] = [this.#table, this.#options];
    const key = table.columns.filter(({ isDimension }) => isDimension);
    for (let part = 0; part < parts; part++) {
      const selected = (side: Side) =>
        parts === 1
          ? table.rowsSql(stretch)
          : table.rowsSql(
              stretch,
              `abs(${fingerprint.ofRow(table.columnsOn(side, key))}) % ${parts} = ${part}`,
            );
      this.#evidence.addReconciled(stretch, await reconcileRows(table, selected, this.#options));
    }
  }
}
