/**
 * Compares the rows of a short span one by one, where fingerprints have shown a difference, and
 * repairs the copy. What happens to a row of the source depends on the target's row with its key:
 *
 *     there is none                             the row is copied
 *     it is equal                               nothing
 *     it differs, and is an untouched copy      the source has corrected it, so it is replaced
 *     it differs, and is no such copy           a conflict, which the user has to decide
 *
 * A copy has version 1, and each replacement the next one. Its version thus never exceeds that in
 * the source, so an application can go on correcting the row after it has switched.
 *
 * The outcome comes from reading the target again, and not from the responses to the writes.
 */
import { MIGRATION_EXPIRY_MARGIN_MS } from '../../base/limits/migration.ts';
import { smaller } from '../../base/numbers/arithmetic.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { TextRow } from '../../codecs/text/api.ts';
import { readNanos } from '../../import/api.ts';
import type { Side } from './sides.ts';
import { sendStaged, stageRows } from './staged-files.ts';
import { LOAD_OF_ROW, LOAD_PREFIX, type TablePair } from './table-pair.ts';

export type ConflictChoice = 'keep' | 'replace';

export interface ReconcileOptions {
  readonly load: string;
  readonly stagingDir: string;
  readonly conflicts: ConflictChoice | undefined;
  readonly isDryRun: boolean;
}

export interface Reconciled {
  readonly sourceRows: number;
  readonly targetRows: number;
  /** In a dry run, these two count the rows that would be written. */
  readonly copied: number;
  readonly corrected: number;
  readonly onlyHere: number;
  readonly expiring: number;
  /** The rows of the source for which a client has written other values. */
  readonly conflicts: readonly TextRow[];
  readonly missing: readonly { readonly row: TextRow; readonly reason: string }[];
  /** The time of the first row that a client has written, and that the source does not have. */
  readonly firstOtherTime: bigint | undefined;
  /** The time of the first row that has been copied or corrected. */
  readonly firstWrittenTime: bigint | undefined;
}

interface Difference {
  readonly absent: readonly TextRow[];
  /**
   * Rows of the source, each with the load of the target's other row. That is null for a client.
   */
  readonly changed: ReadonlyMap<TextRow, string | null>;
  readonly onlyHere: readonly TextRow[];
  readonly targetRows: number;
}

interface Rejection {
  readonly reason: string;
  /** Present if the row has lost to a stored one, whose version is at least this. */
  readonly storedVersion: number | undefined;
}

/**
 * A rejection may name the version of a row that has been replaced since, so a replacement can take
 * several attempts.
 */
const REPLACING_ROUNDS_MAX = 20;

/** `selected` returns a result of TablePair.rowsSql() for each side. */
export async function reconcileRows(
  table: TablePair,
  selected: (side: Side) => string,
  options: ReconcileOptions,
): Promise<Reconciled> {
  const { source, target } = table.sides;
  const sourceRows = await readRows(table, source, selected(source));
  const compare = async () =>
    differenceOf(table, sourceRows, await readRows(table, target, selected(target)));
  const rejections = new Map<TextRow, Rejection>();
  const send = (rows: readonly TextRow[], version: number) =>
    sendRows(table, rows, { ...options, version }, rejections);
  const mayReplace = (load: string | null) =>
    options.conflicts === 'replace' || isOfMigration(load);

  const first = await compare();
  let last = first;
  if (!options.isDryRun && first.absent.length + first.changed.size > 0) {
    // The changed rows are rejected, with a reason that names the stored version.
    await send([...first.absent, ...first.changed.keys()], 1);
    last = await compare();
    for (let round = 0; round < REPLACING_ROUNDS_MAX; round++) {
      const byVersion = new Map<number, TextRow[]>();
      for (const [row, load] of last.changed) {
        const version = rejections.get(row)?.storedVersion;
        if (version === undefined || !mayReplace(load)) continue;
        if (!byVersion.get(version)?.push(row)) byVersion.set(version, [row]);
      }
      if (byVersion.size === 0) break;
      for (const [version, rows] of byVersion) await send(rows, version + 1);
      last = await compare();
    }
  }

  const unequal = [...last.absent, ...last.changed.keys()];
  const isExpiring = await expiryTest(table, unequal.length > 0);
  const isConflict = (row: TextRow) => last.changed.has(row) && !mayReplace(last.changed.get(row)!);
  const lasting = unequal.filter((row) => !isExpiring(row));
  const conflicts = lasting.filter(isConflict);
  const unwritten = new Set(lasting.filter((row) => !isConflict(row)));
  const isStillUnequal = new Set(unequal);
  const isWritten = (row: TextRow) =>
    options.isDryRun ? unwritten.has(row) : !isStillUnequal.has(row);
  const others = [...conflicts, ...last.onlyHere.filter((row) => !isOfMigration(row.at(-1)!))];
  const earliest = (rows: readonly TextRow[]) =>
    table.kind.hasTime && rows.length > 0 ? rows.map(timeOf).reduce(smaller) : undefined;
  return {
    sourceRows: sourceRows.length,
    targetRows: last.targetRows,
    copied: first.absent.filter(isWritten).length,
    corrected: [...first.changed.keys()].filter(isWritten).length,
    onlyHere: last.onlyHere.length,
    expiring: unequal.length - lasting.length,
    conflicts,
    missing: (options.isDryRun ? [] : [...unwritten]).map((row) => {
      return {
        row,
        reason:
          rejections.get(row)?.reason ?? 'The target has accepted it, but does not return it.',
      };
    }),
    firstOtherTime: earliest(others),
    firstWrittenTime: earliest([...first.absent, ...first.changed.keys()].filter(isWritten)),
  };
}

/** Each row has a cell for each of the table's columns. Those of the target end with their load. */
async function readRows(table: TablePair, side: Side, rows: string): Promise<readonly TextRow[]> {
  if (!table.existsOn(side)) return [];
  const own = table.columnsOn(side);
  const names = own.map(({ name }) => quotedName(name));
  const isTarget = side === table.sides.target;
  const order = table.kind.keepsEqualRows && !isTarget ? ' ORDER BY time' : '';
  const list = [...names, ...(isTarget ? [LOAD_OF_ROW] : [])].join(', ');
  const positions = table.columns.map((column) => own.indexOf(column));
  if (isTarget) positions.push(own.length);
  const found = await side.rows(`SELECT ${list} FROM ${rows}${order}`);
  return found.map((row) => positions.map((at) => row[at] ?? null));
}

function differenceOf(
  table: TablePair,
  sourceRows: readonly TextRow[],
  targetRows: readonly TextRow[],
): Difference {
  const { columns, kind } = table;
  const dimensionsAt = table.dimensions.map((column) => columns.indexOf(column));
  // The sides write some doubles with different digits.
  const valuesOf = (row: TextRow) =>
    columns.map(({ type }, at) => (type === 'double' && row[at] ? `${Number(row[at])}` : row[at]));
  /** A row that is appended has no key, and is known by all its values. */
  const keyOf = (row: TextRow): string => {
    const hasKey = !kind.keepsEqualRows && dimensionsAt.some((at) => row[at] !== null);
    return JSON.stringify(hasKey ? row.filter((_, at) => columns[at]?.isDimension) : valuesOf(row));
  };
  const unmatched = new Map<string, TextRow[]>();
  for (const row of targetRows) {
    const key = keyOf(row);
    if (!unmatched.get(key)?.push(row)) unmatched.set(key, [row]);
  }
  const absent: TextRow[] = [];
  const changed = new Map<TextRow, string | null>();
  for (const row of sourceRows) {
    const stored = unmatched.get(keyOf(row))?.pop();
    if (stored === undefined) absent.push(row);
    else if (JSON.stringify(valuesOf(stored)) !== JSON.stringify(valuesOf(row)))
      changed.set(row, stored.at(-1)!);
  }
  const onlyHere = [...unmatched.values()].flat();
  return { absent, changed, onlyHere, targetRows: targetRows.length };
}

/** Updates `rejections` for these rows. */
async function sendRows(
  table: TablePair,
  rows: readonly TextRow[],
  { load, version, stagingDir }: ReconcileOptions & { readonly version: number },
  rejections: Map<TextRow, Rejection>,
): Promise<void> {
  for (const row of rows) rejections.delete(row);
  await sendStaged(table, stageRows(table, rows, stagingDir), {
    load,
    version,
    onDone({ rejected }) {
      for (const { source, reason } of rejected)
        rejections.set(rows[source.row]!, {
          reason,
          storedVersion: storedVersion(reason, version),
        });
    },
  });
  // The rows may have added columns.
  await table.describe(table.sides.target);
}

function isOfMigration(load: string | null): boolean {
  return load?.startsWith(LOAD_PREFIX) === true;
}

/** Returns the version of the stored row to which one with the version `sent` has lost. */
function storedVersion(reason: string, sent: number): number | undefined {
  if (/record already exists/.test(reason)) return sent;
  const version = Number(/existing version (\d+)/.exec(reason)?.[1]);
  return Number.isSafeInteger(version + 1) ? version : undefined;
}

/** Returns a test for rows that the source's retention has ended, or is about to end. */
async function expiryTest(table: TablePair, isNeeded: boolean) {
  if (!isNeeded || table.retentionMs === Infinity) return () => false;
  const nowMs = await table.sides.target.nowMs();
  const keptFromMs = nowMs - table.retentionMs + MIGRATION_EXPIRY_MARGIN_MS;
  return (row: TextRow) => timeOf(row) < BigInt(keptFromMs) * 1_000_000n;
}

function timeOf(row: TextRow): bigint {
  return BigInt(readNanos(row[0]!));
}
