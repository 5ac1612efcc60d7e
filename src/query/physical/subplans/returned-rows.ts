/**
 * Plans the upper part of a distributed query, for choose-subplans.ts. *Subplans* run the lower
 * part as SQL in other processes, each on a portion of the rows, and an *exchange* collects what
 * they return. The rest of the query reads these rows through a scan that replaces the divided one:
 *
 *     unionOf()      sql ─ scan ─ exchange ─ subplans
 *     mergedRows()   sql ─ scan ─ exchange ─ merging subplans ─ scan ─ exchange ─ subplans
 *
 * The second form is for groups that are too many for one process. The subplans assign each group
 * to a *partition* by the hash of its keys, and further subplans merge the partitions in parallel
 * (operators/partitions.ts).
 */
import { assert } from '../../../base/assert.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import {
  type SqlTemplate,
  scanSlot,
  sqlTemplate,
  withRelations,
} from '../../../base/text/sql-template.ts';
import {
  NO_FILTER,
  orderedColumn,
  type Scan,
  type Subplan,
  type Subtree,
  withExchange,
} from '../../../operators/api.ts';
import type { Column } from '../../analyse/typed.ts';
import { physicalType } from '../../analyse/types.ts';
import { type Cut, columnName, type Merge, type QueryPlan, SENT_TYPES } from '../../plan/api.ts';
import { sqlOver } from '../choose/choose-sql.ts';
import type { Sql } from '../physical-plan.ts';
import type { ScannedTable } from '../scanned-table.ts';
import { type Choosing, replanned } from './subplan.ts';

export type SentSubplan = Subplan & Pick<Subtree, 'reader'>;

/** Returns a scan of the rows that the subplans return. */
export function unionOf(
  returned: readonly Column[],
  scanId: number,
  subplans: readonly SentSubplan[],
): Scan {
  const columns = returned.map(({ id, type }) => ({
    name: columnName(id),
    source: orderedColumn(id, SENT_TYPES.get(physicalType(type))!),
  }));
  const scan: Scan = { kind: 'scan', scanId, splits: [], filter: NO_FILTER, columns };
  const sent = subplans.filter(({ reader }) => reader !== undefined);
  const local = subplans.filter(({ reader }) => reader === undefined);
  return withExchange(withExchange(scan, 'processes', sent), 'threads', local);
}

/**
 * Returns a scan of the rows that remain after a second stage of subplans has merged the groups of
 * the first. Returns undefined if that stage cannot be planned.
 */
export function mergedRows(
  { columns, merge }: Pick<Cut, 'columns'> & { readonly merge: Merge },
  scanId: number,
  subplans: readonly SentSubplan[],
  choosing: Choosing,
): Scan | undefined {
  const { sharing, thresholds } = choosing.resources;
  const readers = [...new Set(subplans.flatMap(({ reader }) => reader ?? []))];
  const parts = subplans.map((each) => partitioned(each, { columns, merge }, readers.length));
  const union = unionOf(columns, scanId, parts);
  const piece = { relation: merge.part, outputs: merge.columns, lastColumn: merge.lastColumn };
  const sql = sqlOverRows(piece, { union, columns, others: [] }, choosing);
  if (sql === undefined || readers.length === 0) return undefined;
  const { groupsBytesMax: sentBytesMax } = sharing!;
  const program = { text: sql.text };
  const fragments = [{ kind: 'subplan', program, inputs: [union], sentBytesMax }] as const;
  const merging = { readers, bytesMin: thresholds.mergedBytesMin };
  const gathered = [{ kind: 'exchange', to: 'processes', fragments, merging }] as const;
  return { ...unionOf(merge.columns, scanId, []), gathered };
}

/**
 * Extends a subplan's SQL with a last column, the partition of each row, and sorts by it. DuckDB's
 * hash() is used because it is equal for values that DuckDB groups together, such as 0 and −0.
 */
function partitioned(
  subplan: SentSubplan,
  { columns, merge }: Pick<Cut, 'columns'> & { readonly merge: Merge },
  partitions: number,
): SentSubplan {
  assert('text' in subplan.program, 'a cut has subplans of SQL');
  const partition = `CAST(hash(${merge.keys.map(typedValue)}) % ${partitions} AS INTEGER)`;
  const names = columns.map(({ id }) => columnName(id));
  const text = [
    `SELECT *, ${partition} FROM (`,
    ...subplan.program.text,
    `) AS part (${names}) ORDER BY ${names.length + 1}`,
  ];
  return { ...subplan, program: { text }, isPartitioned: true };
}

function typedValue({ id, type }: Column): string {
  return `CAST(${columnName(id)} AS ${physicalType(type)})`;
}

interface Rows {
  /** The scan of the rows that the subplans return. */
  readonly union: Scan;
  readonly columns: readonly Column[];
  /** The other scans of the query, which this piece may read too. */
  readonly others: readonly ScannedTable[];
}

/**
 * Plans the SQL of a piece of the query that reads the subplans' rows in place of the divided scan.
 * Returns undefined if the piece cannot be planned as SQL.
 */
export function sqlOverRows(
  piece: Pick<QueryPlan, 'relation' | 'outputs' | 'lastColumn'>,
  { union, columns, others }: Rows,
  { query, choices, resources }: Choosing,
): (Sql & { readonly text: SqlTemplate }) | undefined {
  // The scan of the subplans' rows has the id of the table's scan. These fast paths would mistake
  // it for that scan, and read the table.
  const fastPaths = new FastPaths([...query.fastPaths.disabled, 'kernels', 'direct_rows']);
  const planned = replanned(piece, { ...query, fastPaths }, others);
  const root =
    planned && sqlOver({ aggregates: [], promql: [] }, planned, choices, resources)?.root;
  if (root?.kind !== 'sql' || typeof root.text === 'string') return undefined;
  // This fast path may fail on a row that the query would have excluded. The statement is then
  // retried without it, which requires that its use is recorded for the whole query.
  if (fastPaths.used.has('early_evaluation')) query.fastPaths.recordUse('early_evaluation');
  const casts = columns.map((column) => `${typedValue(column)} AS ${columnName(column.id)}`);
  const rows = sqlTemplate(`(SELECT ${casts.join(', ')} FROM ${scanSlot(union.scanId)})`);
  const text = withRelations(root.text, new Map([[union.scanId, rows]]));
  return { ...root, text, inputs: [union, ...root.inputs] };
}
