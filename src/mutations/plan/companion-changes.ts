/**
 * PromQL reads a table together with its companions: its markers (base/rows/metric-names.ts), and
 * the downsampled views that outlive its samples. A statement that deletes, restores or relabels
 * samples therefore does the same to these.
 *
 *     the statement uses    markers      final bins of a view
 *     only labels           follow       follow
 *     also the time         follow       refuse it, as a row stands for many times
 *     a measure             stay         refuse it
 */

import { assert } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { validation } from '../../base/errors.ts';
import { overlaps } from '../../base/numbers/intervals.ts';
import { markersOf } from '../../base/rows/metric-names.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { floorMs, msRangeOf } from '../../base/time/ms-ranges.ts';
import {
  type AccountState,
  binsAround,
  binsOf,
  downsampledViews,
  finalBinsWithin,
  finalUntilMs,
  type MaterializedView,
  retentionHorizonMs,
  sealedSpans,
} from '../../catalog/api.ts';
import { keepsLabel, keepsMeasureNames, TableMetrics } from '../../promql/api.ts';
import type {
  AnalysedChange,
  ColumnRef,
  NamedChange,
  Relation,
  ScanColumn,
  TableRef,
} from '../../query/analyse/api.ts';
import { columnsUsedIn, literal } from '../../query/analyse/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';
import type { PlanContext } from '../../query/plan/api.ts';
import { columnOf, scansOf } from '../../query/plan/api.ts';
import type { CatalogLookup } from '../../query/resolve/api.ts';
import { type Mutation, planMutation } from './plan-mutation.ts';

interface Planned {
  readonly change: AnalysedChange;
  readonly mutation: Mutation;
  /** The columns that it reads or sets. */
  readonly used: readonly ColumnRef[];
  readonly lookup: CatalogLookup;
  readonly context: PlanContext;
}

/** Plans a statement, with the mutations that go with its own. Throws ValidationException. */
export function planWithCompanions(
  change: AnalysedChange | NamedChange,
  lookup: CatalogLookup,
  context: PlanContext,
): Mutation {
  const mutation = planMutation(change, lookup, context);
  return { ...mutation, companions: planCompanions(change, mutation, lookup, context) };
}

function planCompanions(
  change: AnalysedChange | NamedChange,
  mutation: Mutation,
  lookup: CatalogLookup,
  context: PlanContext,
): readonly Mutation[] {
  const markers = [markersOf(change.table)].filter((name) => lookup.entry(name));
  const views = downsampledViews(lookup.state, mutation.table);
  if ('target' in change) {
    const repeated = (table: TableRef) => planMutation({ ...change, table }, lookup, context);
    if (change.kind === 'undo-import') return markers.map(repeated);
    return change.kind === 'undelete-mutation'
      ? [...markers, ...views.map(nameOf)].map(repeated)
      : [];
  }
  const planned = { change, mutation, used: usedColumns(change), lookup, context };
  return [...markers.flatMap((name) => ofMarkers(name, planned)), ...ofViews(views, planned)];
}

function usedColumns({ rows, values }: AnalysedChange): readonly ColumnRef[] {
  const ids = columnsUsedIn(rows);
  const read = scansOf(rows)[0]!.columns.filter(({ column }) => ids.has(column.id));
  return [...read.map(({ source }) => source), ...values.map(({ measure }) => measure)];
}

function ofMarkers(table: TableRef, planned: Planned): readonly Mutation[] {
  const { steps } = planned.mutation;
  if (steps.some((step) => step.kind !== 'check' && step.columns.length > 0)) return [];
  const missing = missingTarget(table, planned);
  if (missing === undefined) return [repeatedOn(table, planned)];
  throw validation(
    `The markers of this table have to move with their series, and lack the dimension '${missing}'. ` +
      `First run: ALTER TABLE ${quotedName(table.database)}.${quotedName(table.table)} ` +
      `ADD COLUMN ${quotedName(missing)} varchar WITH (dimension = true)`,
  );
}

/** Later bins are computed again from the samples. */
function ofViews(views: readonly MaterializedView[], planned: Planned): readonly Mutation[] {
  const { mutation, used, lookup, context } = planned;
  const obstacleIn = (view: MaterializedView) =>
    used.find((column) => !isInViews(column, mutation))?.name ??
    missingTarget(nameOf(view), planned);
  const following = views.filter((view) => obstacleIn(view) === undefined);
  const missed = views.filter(
    (view) => !following.includes(view) && hasFinalRows(lookup.state, view, mutation),
  );
  if (missed[0] !== undefined) throw unreachable(missed, obstacleIn(missed[0])!);
  const horizonMs = retentionHorizonMs(mutation.table.retention, floorMs(context.nowNanos));
  return following.map((view) => {
    // Bins with expired samples may become final while the statement runs.
    const [, expiredMs] = binsAround([-Infinity, horizonMs], binsOf(view));
    const untilMs = Math.max(finalUntilMs(view), expiredMs);
    return repeatedOn(nameOf(view), planned, nanosOf(untilMs));
  });
}

/** A view has the names and labels that PromQL shows, which may differ from the stored ones. */
function isInViews({ kind, name, type }: ColumnRef, { table, request }: Mutation): boolean {
  const metrics = TableMetrics.of(table.schema);
  if (kind === 'measure_name') return keepsMeasureNames(metrics, request.measureNames);
  return kind === 'dimension' && type.kind === 'varchar' && keepsLabel(metrics, name);
}

function hasFinalRows(
  state: AccountState,
  view: MaterializedView,
  { kind, request }: Mutation,
): boolean {
  const rows =
    kind === 'undelete'
      ? state.tiles
          .resident(view.id)
          .flatMap(({ deleted = [] }) =>
            deleted.map(({ object }) => msRangeOf(object.minTime, object.maxTime)),
          )
      : sealedSpans(state, view.id).map(({ range }) => range);
  const times = msRangeOf(request.fromTime, request.untilTime - 1n);
  return finalBinsWithin(view, times).some((bins) => overlaps(rows, bins));
}

function unreachable(views: readonly MaterializedView[], column: string): Error {
  const names = views.map(({ database, name }) => `${database}.${name}`).join(' and ');
  const finalMs = Math.max(...views.map(finalUntilMs));
  return validation(
    `Expired samples of this table remain in ${names}, where a statement that uses '${column}' ` +
      `cannot be repeated. Add AND time >= '${formatTimestamp(nanosOf(finalMs))}' to change the ` +
      'later samples, and change the earlier rows of each view by a statement of its own.',
  );
}

function nanosOf(ms: number): Nanos {
  return (BigInt(ms) * 1_000_000n) as Nanos;
}

function nameOf({ database, name }: MaterializedView): TableRef {
  return { database, table: name };
}

/** Returns a dimension that the statement sets, and that the companion lacks. */
function missingTarget(table: TableRef, planned: Planned): string | undefined {
  const namesOf = namesIn(table, planned);
  return planned.change.values.find(({ measure }) => !namesOf(measure).includes(measure.name))
    ?.measure.name;
}

function repeatedOn(table: TableRef, planned: Planned, untilTime?: Nanos): Mutation {
  const { change, used, lookup, context } = planned;
  const namesOf = namesIn(table, planned);
  const rows = scanning(table, change.rows, namesOf);
  return {
    ...planMutation({ ...change, table, rows }, lookup, context, untilTime),
    absentDimensions: used.filter((column) => namesOf(column).length === 0).map(({ name }) => name),
  };
}

/** Returns the columns of a companion that stand for one of its table. */
type Names = (column: ColumnRef) => readonly string[];

function namesIn(table: TableRef, { mutation, lookup }: Planned): Names {
  const { formerNames } = mutation.table.schema;
  const { dimensions } = lookup.entry(table)!.schema;
  return ({ kind, name }) =>
    kind === 'time' || kind === 'measure_name'
      ? [name]
      : dimensions.filter((each) => (formerNames.get(each) ?? each) === name);
}

/** The ids of added columns begin above those of any statement. */
const ADDED_COLUMN_FIRST = 2 ** 24;

/**
 * Redirects the scan to a companion, which may lack a dimension. A marker table of version 0.5.0
 * may have it under former names.
 */
function scanning(table: TableRef, rows: Relation, namesOf: Names): Relation {
  if ('input' in rows) return { ...rows, input: scanning(table, rows.input, namesOf) };
  assert(rows.kind === 'scan', 'a statement changes the rows of a scan');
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
