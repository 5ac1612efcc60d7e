/**
 * A statement that deletes, restores or relabels samples does the same to their markers
 * (base/metric-names.ts). Markers have no measures, so one that reads or sets a measure does not.
 */
import { validation } from '../../../base/errors.ts';
import { markersOf } from '../../../base/metric-names.ts';
import { quotedName } from '../../../base/sql-quotes.ts';
import type { AnalysedChange, NamedChange, Relation, TableRef } from '../../analyse/api.ts';
import { literal } from '../../analyse/build.ts';
import type { ColumnRef } from '../../analyse/schema-lookup.ts';
import { mapInputs } from '../../analyse/tree.ts';
import type { CatalogLookup } from '../../resolve/catalog-lookup.ts';
import type { Mutation } from './plan-mutation.ts';

type Change = AnalysedChange | NamedChange;

/** Returns the change of the marker table that goes with a planned one, if there is any. */
export function changeOfMarkers(
  change: Change,
  { steps }: Mutation,
  lookup: CatalogLookup,
): Change | undefined {
  const table = markersOf(change.table);
  const schema = lookup.entry(table)?.schema;
  if (schema === undefined) return undefined;
  if ('target' in change) {
    // The server's own steps roll back an INSERT, which writes no markers.
    const isUndo = change.kind === 'undo-import' && lookup.stepOn === undefined;
    return isUndo || change.kind === 'undelete-mutation' ? { ...change, table } : undefined;
  }
  if (steps.some((step) => step.kind !== 'check' && step.columns.length > 0)) return undefined;

  const isShared = ({ kind, name }: ColumnRef) =>
    kind === 'time' || kind === 'measure_name' || schema.dimensionId(name) !== undefined;
  const missing = change.values.find(({ measure }) => !isShared(measure))?.measure.name;
  if (missing === undefined)
    return { ...change, table, rows: scanning(table, change.rows, isShared) };
  throw validation(
    `The markers of this table have to move with their series, and lack the dimension '${missing}'. ` +
      `First run: ALTER TABLE ${sqlName(table)} ADD COLUMN ${quotedName(missing)} varchar WITH (dimension = true)`,
  );
}

/** The two mutations are committed one after the other, so the second can fail alone. */
export function markersUnchanged({ name }: Mutation, cause: Error): Error {
  return validation(
    `The rows were changed, but not their markers. Repeat the statement for ${sqlName(name)}, ` +
      `where it failed: ${cause.message}`,
  );
}

function sqlName({ database, table }: TableRef): string {
  return `${quotedName(database)}.${quotedName(table)}`;
}

/** Redirects the scan to another table. Columns that this one does not have are NULL. */
function scanning(table: TableRef, rows: Relation, has: (column: ColumnRef) => boolean): Relation {
  if (rows.kind !== 'scan') return mapInputs(rows, (input) => scanning(table, input, has));
  const columns = rows.columns.filter(({ source }) => has(source));
  const additions = rows.columns
    .filter(({ source }) => !has(source))
    .map(({ column }) => ({ column, expression: literal(null, column.type) }));
  return { kind: 'extend', input: { ...rows, table, columns }, additions };
}
