/**
 * Plans a statement that changes rows as a sequence of steps. Each step sees the table as the
 * previous one left it, and one record commits the difference (mutations/mutation-steps.ts).
 *
 *     UNDELETE                   the statement itself
 *     DELETE, UPDATE             check that no unfinished upsert has replaced a row that it
 *                                selects ─► the statement itself
 *     UPDATE of dimensions       move the rows to other series ─► check that all keys are unique
 *     SET DATA TYPE              an UPDATE, also of deleted rows (plan-type-change.ts)
 *     UNDELETE … MUTATION        undelete all rows that the mutation deleted
 *     UNDO IMPORT                check that no later import replaced its rows ─► delete its rows
 *                                ─► undelete the rows that it replaced
 *     DROP MEASURE               check that the measure has no rows ─► discard its deleted and
 *                                expired rows, which must not return with the old type
 */

import { assert, assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { RowsLocked, type ServiceError, validation } from '../../base/errors.ts';
import {
  LOAD_COLUMN_NAME,
  REPLACED_COLUMN_NAME,
  SOURCE_COLUMN_NAME,
} from '../../base/rows/hidden-columns.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import {
  feedsViews,
  type OpenInsert,
  stateWithTable,
  type TableEntry,
  type TypeChange,
} from '../../catalog/api.ts';
import {
  LOAD,
  objectColumn,
  objectsRelation,
  REPLACED_BY,
  textLiterals,
} from '../../magnetic/api.ts';
import {
  type AnalysedChange,
  analyse,
  type NamedChange,
  type TableRef,
} from '../../query/analyse/api.ts';
import { qualifiedName } from '../../query/execute/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';
import { parseStatement } from '../../query/parse/api.ts';
import type { PlanContext } from '../../query/plan/api.ts';
import { CatalogLookup } from '../../query/resolve/api.ts';
import { withinRetention } from '../../scan/api.ts';
import type { Replacement } from '../replacement.ts';
import { requireFinalBins } from './final-bins.ts';
import { planTypeChange } from './plan-type-change.ts';
import type { RowTimes } from './selected-rows.ts';
import {
  type FileOfRows,
  rowKeyOf,
  type Search,
  type SelectedRows,
  selectedRows,
} from './selected-rows.ts';

export interface Mutation {
  readonly kind: AnalysedChange['kind'] | NamedChange['kind'];
  /** The table as the statement names it. */
  readonly name: TableRef;
  readonly table: TableEntry;
  /** The rows of all steps satisfy this. */
  readonly request: RowBounds;
  readonly steps: readonly MutationStep[];
  /** Whether the deleted rows also have to be erased from all files. */
  readonly isPermanent: boolean;
  /** The mutation that an UNDELETE … MUTATION reverts. */
  readonly reverts?: string;
  readonly undoneLoad?: string;
  readonly droppedMeasure?: string;
  /** Whether it fails if a write may be in flight, because nobody has paused the clients for it. */
  readonly excludesWriters?: boolean;
  readonly typeChange?: TypeChange;
  /** What the sender is told after the commit. */
  readonly warning?: string;
  /** The same change of other tables that have its series (companion-changes.ts). */
  readonly companions?: readonly Mutation[];
  /** Objects that the commit adds, in place of the rows that the steps delete. */
  readonly replacement?: Replacement;
  /** The dimensions that it takes for NULL, because the table did not have them. */
  readonly absentDimensions?: readonly string[];
}

export type MutationStep = SelectedRows | Precondition;

/** A step that changes nothing, but rejects the whole statement if its query finds a row. */
export interface Precondition {
  readonly kind: 'check';
  /**
   * Whether it reads current rows, those that loads have replaced, those of them that uncommitted
   * statements have replaced, or those that a step has moved.
   */
  readonly among: 'current' | 'replaced' | 'locked' | 'moved';
  readonly request: RowBounds;
  /** Returns a query of one varchar column. For other rows, `current` may have their keys. */
  sqlFor(object: FileOfRows, current: readonly FileOfRows[]): string;
  errorFor(value: string, object: FileOfRows): ServiceError;
  /** Finds the objects for which that query may find a row. */
  readonly searchIn?: Search | undefined;
}

/**
 * Throws ValidationException. The caller's permissions have been checked by then. A view that
 * changes together with its source does so before `untilTime`, whether its bins are final or not.
 */
export function planMutation(
  change: AnalysedChange | NamedChange,
  lookup: CatalogLookup,
  context: PlanContext,
  untilTime?: Nanos,
): Mutation {
  const { kind, table: name } = change;
  const table = assertDefined(lookup.entry(name), 'the table of a mutation');
  if (!('target' in change)) {
    const { isPermanent } = change;
    const times = untilTime === undefined ? ALL_TIMES : { ...ALL_TIMES, untilTime };
    const selected = selectedRows(change, lookup, context, times);
    if (kind !== 'undelete' && untilTime === undefined)
      requireFinalBins(lookup.state, table, selected.request, context.nowNanos);
    if (selected.changedDimensions.length > 0) {
      // Rows of any series may have one of the new keys.
      const { dimensions: _, ...request } = selected.request;
      return { kind, name, table, isPermanent, request, steps: [selected, hasUniqueKeys(request)] };
    }
    const common = { kind, name, table, isPermanent, request: selected.request };
    if (kind === 'undelete') return { ...common, steps: [selected] };
    return { ...common, steps: [isNotLocked(selected), { ...selected, skipsUncommitted: true }] };
  }
  if (table.view !== undefined && kind !== 'undelete-mutation') {
    throw validation(`${name.database}.${name.table} is a view, and this statement needs a table.`);
  }
  const plan = stepPlanner(table, context);
  const { target } = change;
  const common = { kind, name, table, isPermanent: false };
  if (kind === 'set-data-type') {
    return { ...common, request: ALL_TIMES, ...planTypeChange(change, table, lookup, context) };
  }
  if (kind === 'undelete-mutation') {
    const step = { ...plan('UNDELETE', 'true'), deletedBy: target };
    return { ...common, request: step.request, steps: [step], reverts: target };
  }
  if (kind === 'undo-import') {
    const remove = plan('DELETE', `${LOAD_COLUMN_NAME} = ${quotedText(target)}`);
    const restore = plan('UNDELETE', `${REPLACED_COLUMN_NAME} = ${quotedText(target)}`);
    const { request } = remove;
    const steps = [notReplacedSince(target, request), remove, restore];
    // An import that replaces others deletes their rows in a mutation with its own id.
    if (table.imports?.some(({ load, replaces }) => load === target && replaces))
      steps.push({ ...plan('UNDELETE', 'true'), deletedBy: target });
    return { ...common, undoneLoad: target, request, steps };
  }
  return planDropMeasure(table, target, context);
}

/**
 * Plans one part of a rollback: the rows of an aborted transaction that have these times are
 * removed for good, and those that they have replaced return.
 */
export function planRollback(
  table: TableEntry,
  { id, isUpsert }: Pick<OpenInsert, 'id' | 'isUpsert'>,
  times: RowTimes,
  context: PlanContext,
): Mutation {
  const plan = stepPlanner(table, context, times);
  const remove = {
    ...plan('DELETE', `${LOAD_COLUMN_NAME} = ${quotedText(id)}`),
    isPermanent: true,
  };
  const common = { ...mutationOf(table), request: remove.request };
  if (!isUpsert) return { ...common, kind: 'delete', steps: [remove] };
  const restore = plan('UNDELETE', `${REPLACED_COLUMN_NAME} = ${quotedText(id)}`);
  return { ...common, kind: 'undo-import', steps: [remove, restore] };
}

/**
 * Plans DROP MEASURE for a rollback, which must not take the name from a client that is writing.
 */
export function planUnusedMeasure(table: TableEntry, name: string, context: PlanContext): Mutation {
  return { ...planDropMeasure(table, name, context), excludesWriters: true };
}

/** Plans the deletion of the rows that were appended from these files, which an import replaces. */
export function planReplacedFiles(
  table: TableEntry,
  files: readonly string[],
  context: PlanContext,
): Mutation {
  const conditions = files.map(
    (file) => `starts_with(${quotedName(SOURCE_COLUMN_NAME)}, ${quotedText(file)})`,
  );
  const remove = stepPlanner(table, context)('DELETE', conditions.join(' OR '));
  const steps = [isNotLocked(remove), { ...remove, skipsUncommitted: true as const }];
  return { ...mutationOf(table), kind: 'delete', request: remove.request, steps };
}

/** Plans the exchange of all rows of some times for other objects. The old rows are not kept. */
export function planReplacement(
  table: TableEntry,
  replacement: Replacement,
  context: PlanContext,
): Mutation {
  const [fromTime, untilTime] = replacement.times.map((ms) => BigInt(ms) * 1_000_000n);
  const times = { fromTime, untilTime } as RowTimes;
  const remove = { ...stepPlanner(table, context, times)('DELETE', 'true'), isPermanent: true };
  const { request } = remove;
  return { ...mutationOf(table), kind: 'delete', request, steps: [remove], replacement };
}

function planDropMeasure(table: TableEntry, name: string, context: PlanContext): Mutation {
  if (!table.schema.measures.has(name)) throw validation(`Measure '${name}' does not exist`);
  const condition = `measure_name = ${quotedText(name)}`;
  const discard = { ...stepPlanner(table, context)('DELETE', condition), isPermanent: true };
  const { request } = discard;
  // Materialized views would change if expired rows were discarded.
  const visible = feedsViews(table) ? request : withinRetention(request, table, context.nowNanos);
  const steps = [hasNoRows(name, visible), discard];
  return { ...mutationOf(table), kind: 'drop-measure', request, steps, droppedMeasure: name };
}

function mutationOf(table: TableEntry): Pick<Mutation, 'table' | 'name' | 'isPermanent'> {
  return { table, name: { database: table.database, table: table.name }, isPermanent: false };
}

/** Returns a function that plans a step from a condition, which may name the hidden columns. */
function stepPlanner(table: TableEntry, context: PlanContext, times: RowTimes = ALL_TIMES) {
  const lookup = new CatalogLookup(
    stateWithTable(table),
    { require: () => {} },
    { hasLoads: true, viewsAs: 'stored' },
  );
  return (verb: 'DELETE' | 'UNDELETE', condition: string) => {
    const tree = parseStatement(`${verb} FROM ${qualifiedName(table)} WHERE ${condition}`);
    const statement = analyse(tree, lookup);
    assert(statement.kind === 'change', 'a step changes rows');
    return selectedRows(statement.change, lookup, context, times);
  };
}

/**
 * Finds a later import whose undo would restore rows of this one. A row that an ordinary write has
 * changed since does not block the undo, because no undo touches it.
 */
function notReplacedSince(id: string, request: RowBounds): Precondition {
  const [load, replacedBy] = [LOAD, REPLACED_BY].map((holds) => objectColumn(holds).name);
  const literal = textLiterals([id]);
  return {
    kind: 'check',
    among: 'replaced',
    request,
    searchIn(objects) {
      const all = objectsRelation({ objects, columns: [LOAD], hasObjectIndexes: true });
      return `SELECT position, count(*) FROM (${all}) WHERE ${load} = ${literal} GROUP BY 1`;
    },
    sqlFor(object, current) {
      const { key, isSame } = rowKeyOf([object, ...current]);
      const all = objectsRelation({ objects: [object], columns: [...key, LOAD, REPLACED_BY] });
      const own = `(SELECT * FROM (${all}) WHERE ${load} = ${literal}) AS o`;
      const theirs = objectsRelation({ objects: current, columns: [...key, LOAD] });
      if (theirs === undefined) return `SELECT o.${replacedBy} FROM ${own} LIMIT 1`;
      return (
        `SELECT coalesce(t.${load}, o.${replacedBy}) FROM ${own} LEFT JOIN (${theirs}) AS t ` +
        `ON ${isSame} WHERE t.time IS NULL OR t.${load} <> ${literal} LIMIT 1`
      );
    },
    errorFor: (later) =>
      validation(
        `Import ${id} cannot be undone yet, because import ${later} has replaced some of its ` +
          `rows. Undo import ${later} first. Nothing was changed.`,
      ),
  };
}

/** A rollback would restore such a row as it was, although the mutation has been acknowledged. */
function isNotLocked({ request, existsIn, searchIn }: SelectedRows): Precondition {
  return {
    kind: 'check',
    among: 'locked',
    request,
    sqlFor: existsIn,
    searchIn,
    errorFor: (_, { visibility }) => new RowsLocked(visibility?.uncommitted ?? []),
  };
}

function hasUniqueKeys(request: RowBounds): Precondition {
  return {
    kind: 'check',
    among: 'moved',
    request,
    sqlFor: sharedKeyQuery,
    errorFor: (time) => keyCollision(` at ${formatTimestamp(BigInt(time))}`),
  };
}

/** Returns a query of the time of one row of the object whose key one of the others has too. */
export function sharedKeyQuery(object: FileOfRows, current: readonly FileOfRows[]): string {
  const { key, isSame } = rowKeyOf([object, ...current]);
  const [own, others] = [[object], current].map((objects) =>
    objectsRelation({ objects, columns: key }),
  );
  const from = others === undefined ? 'WHERE false' : `SEMI JOIN (${others}) AS t ON ${isSame}`;
  return `SELECT CAST(o.time AS VARCHAR) FROM (${own}) AS o ${from} LIMIT 1`;
}

export function keyCollision(when = ''): ServiceError {
  return validation(
    `UPDATE would give two rows the same dimensions, measure name and time${when}. ` +
      'DELETE the rows that should give way first. Nothing was changed.',
  );
}

function hasNoRows(measure: string, visible: RowBounds): Precondition {
  const request = { ...visible, measureNames: [measure] };
  return {
    kind: 'check',
    among: 'current',
    request,
    sqlFor(object) {
      const columns = [{ kind: 'measure-name' }] as const;
      return `SELECT * FROM (${objectsRelation({ objects: [object], columns, where: request })}) LIMIT 1`;
    },
    errorFor: measureInUse,
  };
}

export function measureInUse(measure: string): ServiceError {
  return validation(
    `Measure '${measure}' cannot be dropped, because it has rows. ` +
      `DELETE the rows WHERE measure_name = ${quotedText(measure)} first.`,
  );
}
