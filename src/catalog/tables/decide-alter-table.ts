/** Validates statements that alter a table and builds their records; see decide-database.ts. */

import { assertNever } from '../../base/assert.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { COMMENT_CHARS_MAX, FORMER_NAMES_MAX } from '../../base/limits/catalog.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import { withListAdvice } from '../../base/time/time-names.ts';
import type { AlterTable } from '../catalog.ts';
import { type AccountState, findTable, tableOf } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { changedAccount } from '../fold-account.ts';
import { checkedPart } from '../kinds/marker-tables.ts';
import { missingDatabase } from '../missing.ts';
import type { TableChange } from '../operations.ts';
import { neededByRulesError } from '../rules/decide-rule.ts';
import { decideCreateView, decideDropView, kindOfTable } from '../views/decide-view.ts';
import { dependencyError } from '../views/view-dependencies.ts';
import { attributeNameError, dimensionNameError } from './column-names.ts';
import { checkName } from './decide-database.ts';
import { decideUndeleteTable, existingTable, requireTable } from './decide-table.ts';
import type { TableEntry } from './entries.ts';
import { type SchemaColumn, shownColumns } from './schema-columns.ts';

/** With `keepsTables`, a dropped view is soft-deleted. */
export function decideAlterTable(
  state: AccountState,
  { change: requested, ...name }: AlterTable,
  atMs: number,
  keepsTables = false,
): Decision {
  if (requested.kind === 'create-view') return decideCreateView(state, name, requested, atMs);
  if (requested.kind === 'drop-view') {
    const dropped = decideDropView(state, name, requested, keepsTables ? atMs : undefined);
    if (dropped === undefined || dropped instanceof Error) return dropped;
    return neededByRulesError(state, name, 'The view cannot be dropped') ?? dropped;
  }
  if (requested.kind === 'undelete') return decideUndeleteTable(state, name);
  const table = requireTable(state, name);
  if (table instanceof ServiceError) return table;
  const change = checkedChange(state, table, requested);
  if (change === undefined || change instanceof ServiceError) return change;
  const operation = { kind: 'table-altered', id: table.id, change, atMs } as const;
  const after = tableOf(changedAccount(state, operation), table.id);
  const refused =
    'column' in change
      ? `Column '${change.column}' cannot be renamed or dropped`
      : 'The table cannot be renamed';
  const error = dependencyError(state, { before: table, after }, refused);
  // Whether a rule needs a column of any other table is found out by analysing its query.
  const isNeeded =
    change.kind === 'rename' || (change.kind !== 'comment' && name.table === ALERT_HISTORY);
  return error ?? (isNeeded ? neededByRulesError(state, name, refused) : undefined) ?? operation;
}

/** Returns the change with canonical column names, or undefined if it is a no-op. */
function checkedChange(
  state: AccountState,
  table: TableEntry,
  change: Exclude<TableChange, { kind: 'define-view' }>,
): TableChange | ServiceError | undefined {
  if (table.view !== undefined && 'column' in change) {
    return validation(`The columns of a ${kindOfTable(table)} are defined by its query.`);
  }
  switch (change.kind) {
    case 'comment': {
      if (change.comment.length > COMMENT_CHARS_MAX) {
        return validation(`A comment can have at most ${COMMENT_CHARS_MAX} characters.`);
      }
      if (change.column === undefined) return change;
      const column = columnNamed(table, change.column);
      return column instanceof ServiceError ? column : { ...change, column: column.name };
    }
    case 'rename-column':
      return checkedColumnName(table, change);
    case 'drop-column':
      return checkedDrop(table, change.column);
    case 'rename': {
      const { database, table: name } = change.to;
      if (database === table.database && name === table.name) return undefined;
      const error = checkName('table', checkedPart(state, change.to));
      if (error !== undefined) return error;
      if (!state.databases.has(database)) return missingDatabase(database);
      return findTable(state, change.to) ? existingTable(change.to) : change;
    }
    default:
      return assertNever(change, 'change of a table');
  }
}

function checkedColumnName(
  table: TableEntry,
  { column: written, to }: Extract<TableChange, { kind: 'rename-column' }>,
): TableChange | ServiceError | undefined {
  const { schema, partitionKey } = table;
  // The client may be retrying the statement.
  if (schema.column(written) === undefined && schema.formerNames.get(written) === to) {
    return undefined;
  }
  const column = columnNamed(table, written);
  if (column instanceof ServiceError) return column;
  const { name, kind } = column;
  if (kind === 'time' && schema.kind.renamedTime)
    return validation(
      withListAdvice('The time column cannot be renamed', schema.kind.doubtfulTime),
    );
  if (kind !== 'dimension' && kind !== 'multi') {
    return validation(`Column '${name}' has the same name in all tables, and cannot be renamed`);
  }
  if (to === name) return undefined;
  const error = (kind === 'dimension' ? dimensionNameError : attributeNameError)(to, 'store');
  if (error !== undefined) return validation(error);
  if (schema.column(to) !== undefined || to === schema.kind.renamedTime) {
    const advice =
      kind === 'multi'
        ? `: to merge them, copy '${name}' into it with UPDATE, then drop '${name}'`
        : '';
    return validation(`Column '${to}' already exists${advice}`);
  }
  if (partitionKey.kind === 'dimension' && partitionKey.name === to) {
    return validation(
      `'${to}' is the partition key, and existing rows were partitioned without it`,
    );
  }
  return tooManyFormer(table) ?? { kind: 'rename-column', column: name, to };
}

function checkedDrop(table: TableEntry, written: string): TableChange | ServiceError {
  const { schema } = table;
  if (schema.column(written) === undefined && schema.formerNames.has(written)) {
    return { kind: 'drop-column', column: written };
  }
  const column = columnNamed(table, written);
  if (column instanceof ServiceError) return column;
  const { name, kind } = column;
  if (kind === 'multi') return tooManyFormer(table) ?? { kind: 'drop-column', column: name };
  return validation(
    kind === 'measure_value'
      ? `Column '${name}' is shared by many measure names. DELETE can remove their rows instead`
      : withListAdvice(
          `DROP COLUMN can drop measures only, and '${name}' is part of the key of each row`,
          table.schema.kind.doubtfulTime,
        ),
  );
}

function tooManyFormer({ schema }: TableEntry): ServiceError | undefined {
  if (schema.formerNames.size + schema.droppedCount < FORMER_NAMES_MAX) return undefined;
  const what = 'former names and dropped columns';
  return validation(`A table can have at most ${FORMER_NAMES_MAX} ${what}.`);
}

/** As in queries, an exact match takes precedence over a case-insensitive one. */
function columnNamed({ schema }: TableEntry, name: string): SchemaColumn | ServiceError {
  const folded = name.toLowerCase();
  const shown = shownColumns(schema);
  const column =
    shown.find((each) => each.name === name) ??
    shown.find((each) => each.name.toLowerCase() === folded);
  if (column !== undefined) return column.stored;
  const text = `Column '${name}' does not exist`;
  const currentName = schema.formerNames.get(name);
  if (currentName !== undefined) return validation(`${text}: its name is '${currentName}'`);
  if (!schema.measures.has(name)) return validation(text);
  // Single-measure records have the name in the column measure_name.
  return validation(
    `${text}: '${name}' is a measure name, which rows have in the column measure_name. ` +
      'To rename it, write the rows again under the new name, and delete the old ones.',
  );
}
