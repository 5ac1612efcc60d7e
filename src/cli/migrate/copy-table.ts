/**
 * Copies one table: creates it with the source's settings if it is missing, and copies its rows.
 */
import { markersOf } from '../../base/rows/metric-names.ts';
import { TableKind } from '../../catalog/api.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { TableSettings } from '../transfer/export-manifest.ts';
import { exactMapping, readSettings } from '../transfer/table-description.ts';
import { writeMetrics } from '../transfer/table-metrics.ts';
import { findTable, makeTable, rowsOf, tableHistory } from '../transfer/target-table.ts';
import type { Remarks } from '../transfer/verdict.ts';
import { type CopyOptions, copyRows } from './copy-rows.ts';
import { copyTags } from './copy-tags.ts';
import type { Side, Sides } from './sides.ts';
import type { TableEvidence } from './table-evidence.ts';
import { TablePair } from './table-pair.ts';

export interface CopiedTable {
  /** The evidence for the table, and for its staleness markers if it holds metrics. */
  readonly evidence: readonly TableEvidence[];
  readonly tags: number;
}

export async function copyTable(
  name: TableName,
  sides: Sides,
  options: CopyOptions & { readonly remarks: Remarks },
): Promise<CopiedTable> {
  const { source, target } = sides;
  const settings = await readSettings(source, name);
  const table = new TablePair(name, settings, sides);
  await table.describe(source);
  const existing = await findTable(target.write, name);
  if (existing === undefined && !options.isDryRun) await createCopy(table);
  if (existing !== undefined) await requireSameKind(table);
  if (existing !== undefined && !isSameRetention(existing.RetentionProperties, settings))
    options.remarks.notes.push(`${name.database}.${name.table} has another retention here.`);
  const arnOn = async ({ write }: Side) => (await findTable(write, name))?.Arn;
  const tags = options.isDryRun ? 0 : await copyTags(sides, arnOn);
  const tables = [table];
  if (settings.metrics !== undefined && !options.isDryRun)
    await writeMetrics(target.write, name, settings.metrics);
  if (settings.metrics?.HasMarkers) {
    const { retention } = settings;
    const own = { retention, magneticWrites: undefined, schema: undefined };
    tables.push(new TablePair(markersOf(name), own, sides));
    await tables[1]!.describe(source);
  }
  const found: TableEvidence[] = [];
  for (const each of tables) {
    if (!options.isDryRun || (await findTable(target.write, each.name)))
      await each.describe(target);
    found.push(await copyRows(each, options));
  }
  return { evidence: found, tags };
}

async function createCopy(table: TablePair): Promise<void> {
  const { name, settings, kind } = table;
  const { write, query } = table.sides.target;
  await makeTable(write, name, {
    settings,
    keepsMagneticWrites: true,
    mapping: exactMapping(name, table.namedColumns, kind.timeColumn),
    options: {},
    run: (sql) => rowsOf(query, sql),
  });
}

/** An append-only copy of a table with keys would store a row again each time that it gets it. */
async function requireSameKind({ name, kind, sides }: TablePair): Promise<void> {
  const own = TableKind.fromDescription(await tableHistory(sides.target.write, name));
  if (own.hasTime === kind.hasTime && own.keepsEqualRows === kind.keepsEqualRows) return;
  const cause = 'is append-only or a lookup table on only one side';
  const advice = 'Rename or delete it on the target, or leave it out with --only.';
  throw new CommandError(EXIT.failed, `${name.database}.${name.table} ${cause}. ${advice}`);
}

function isSameRetention(own: TableSettings['retention'], { retention }: TableSettings): boolean {
  return (
    own?.MemoryStoreRetentionPeriodInHours === retention?.MemoryStoreRetentionPeriodInHours &&
    own?.MagneticStoreRetentionPeriodInDays === retention?.MagneticStoreRetentionPeriodInDays
  );
}
