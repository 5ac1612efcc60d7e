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
import type { ScanColumn } from '../../analyse/typed.ts';
import { columnOf } from '../../plan/new-expressions.ts';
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

  const { formerNames } = lookup.entry(change.table)!.schema;
  const namesOf = ({ kind, name }: ColumnRef): readonly string[] =>
    kind === 'time' || kind === 'measure_name'
      ? [name]
      : schema.dimensions.filter((each) => (formerNames.get(each) ?? each) === name);
  const isShared = (column: ColumnRef) => namesOf(column).includes(column.name);
  const missing = change.values.find(({ measure }) => !isShared(measure))?.measure.name;
  if (missing === undefined)
    return { ...change, table, rows: scanning(table, change.rows, namesOf) };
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

/** Returns the columns of the marker table that stand for one of its owner. */
type Names = (column: ColumnRef) => readonly string[];

/** The ids of added columns begin above those of any statement. */
const ADDED_COLUMN_FIRST = 2 ** 24;

/**
 * Redirects the scan to the marker table. That may lack a dimension, or have it under former names,
 * if it was written by version 0.5.0 or a crash has interrupted a rename.
 */
function scanning(table: TableRef, rows: Relation, namesOf: Names): Relation {
  if (rows.kind !== 'scan') return mapInputs(rows, (input) => scanning(table, input, namesOf));
  const columns: ScanColumn[] = [];
  const additions = rows.columns.flatMap(({ column, source }) => {
    const [names, { type }] = [namesOf(source), column];
    const own = names.map((name, at) => ({
      column: names.length === 1 ? column : { id: ADDED_COLUMN_FIRST + columns.length + at, type },
      source: { ...source, name },
    }));
    columns.push(...own);
    const values = own.map((each) => columnOf(each.column));
    const expression =
      values.length === 0 ? literal(null, type) : ({ kind: 'coalesce', type, values } as const);
    return names.length === 1 ? [] : { column, expression };
  });
  return { kind: 'extend', input: { ...rows, table, columns }, additions };
}
