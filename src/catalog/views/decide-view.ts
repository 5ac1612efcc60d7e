/**
 * Validates statements that create or drop a view and builds their operations; see
 * catalog/tables/decide-database.ts.
 */

import { assert } from '../../base/assert.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { COMMENT_CHARS_MAX } from '../../base/limits/catalog.ts';
import {
  MATERIALIZED_VIEW_DEPTH_MAX,
  MATERIALIZED_VIEWS_PER_TABLE_MAX,
  STALE_RANGES_MAX,
  VIEW_CHARS_MAX,
  VIEW_COLUMNS_MAX,
} from '../../base/limits/views.ts';
import { DIMENSIONS_PER_TABLE_MAX } from '../../base/limits/write.ts';
import { intersectionOf, unionOf, without, withoutAll } from '../../base/numbers/intervals.ts';
import { isMarkerTable } from '../../base/rows/metric-names.ts';
import { EARLIEST_MS, type MsRange } from '../../base/time/ms-ranges.ts';
import type { TableName } from '../catalog.ts';
import { type AccountState, findTable } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { canHoldSamples } from '../kinds/sample-tables.ts';
import { attributeNameError, dimensionNameError } from '../tables/column-names.ts';
import {
  DEFAULT_RETENTION,
  decideCreateTable,
  decideDeleteTable,
  requireTable,
} from '../tables/decide-table.ts';
import type { Retention, TableEntry } from '../tables/entries.ts';
import { retentionHorizonMs } from '../tables/retention.ts';
import {
  allViewsOf,
  finalBins,
  finalityOf,
  isMaterialized,
  retentionChange,
  sealedSpans,
  viewsOf,
} from './materialized-views.ts';
import type { CreateView, DropView, Materialization, ViewColumn, ViewDefinition } from './view.ts';
import { binAt, binsAround } from './view-bins.ts';

export function decideCreateView(
  state: AccountState,
  name: TableName,
  request: CreateView,
  atMs: number,
): Decision {
  const { sql, schema, columns, comment, materialized } = request;
  const view = { sql, schema, columns: withValidNames(columns) };
  const error = limitError(request);
  if (error !== undefined) return error;
  const existing = findTable(state, name);
  if (existing !== undefined && request.ifExists === 'keep') return undefined;
  if (existing !== undefined && request.ifExists === 'replace') {
    return replaced(state, existing, request, { view, atMs });
  }
  const retention = materialized?.retention ?? DEFAULT_RETENTION;
  const table = decideCreateTable(state, { ...name, retention }, atMs);
  if (table instanceof Error) return table;
  assert(table?.kind === 'table-created', 'a table is created');
  const operation = { ...table, kind: 'view-created', view, comment } as const;
  if (materialized === undefined) return operation;
  const bins = newMaterialization(state, materialized, table.retention, atMs);
  return bins instanceof Error ? bins : { ...operation, ...bins };
}

/** A result may have names that a table's schema reserves, such as measure_name. */
function withValidNames(columns: readonly ViewColumn[]): readonly ViewColumn[] {
  const taken = new Set(columns.map(({ name }) => name.toLowerCase()));
  return columns.map((column, at) => {
    const { stored } = column;
    if (stored === undefined || stored.kind === 'time') return column;
    const nameError = stored.kind === 'dimension' ? dimensionNameError : attributeNameError;
    if (nameError(stored.name) === undefined) return column;
    let name = `column_${at + 1}`;
    while (taken.has(name)) name += '_';
    return { ...column, stored: { ...stored, name } };
  });
}

function limitError({ sql, columns, comment = '' }: CreateView): ServiceError | undefined {
  const keys = columns.filter(({ stored }) => stored?.kind === 'dimension');
  const exceeded = (
    [
      [sql.length, VIEW_CHARS_MAX, 'characters in its query'],
      [comment.length, COMMENT_CHARS_MAX, 'characters in its comment'],
      [columns.length, VIEW_COLUMNS_MAX, 'columns'],
      [keys.length, DIMENSIONS_PER_TABLE_MAX, 'grouping keys besides its bin'],
    ] as const
  ).find(([count, max]) => count > max);
  return exceeded && validation(`A view can have at most ${exceeded[1]} ${exceeded[2]}.`);
}

/** Returns the query of a view to which CREATE OR REPLACE can add columns, if this is one. */
export function extensibleQuery(table: TableEntry): string | undefined {
  return isMaterialized(table) && !table.materialization.isDownsampled
    ? table.view?.sql
    : undefined;
}

function replaced(
  state: AccountState,
  existing: TableEntry,
  { materialized, comment }: CreateView,
  { view, atMs }: { readonly view: ViewDefinition; readonly atMs: number },
): Decision {
  const error = kindError(existing, materialized !== undefined);
  if (error !== undefined) return error;
  if (materialized === undefined) {
    const change = { kind: 'define-view', view, comment } as const;
    return { kind: 'table-altered', id: existing.id, change, atMs };
  }
  const { retention = DEFAULT_RETENTION } = materialized;
  const { id, view: before, materialization: bins } = existing;
  assert(before !== undefined && bins !== undefined, 'a materialized view');
  const kept = retentionChange(existing, { ...materialized, retention }, atMs);
  const operation = {
    kind: 'table-updated',
    id,
    ...kept,
    comment: comment ?? '',
    atMs,
  } as const;
  if (before.sql === view.sql && before.schema === view.schema) return operation;
  const added = view.columns.slice(before.columns.length);
  const isExtension =
    materialized.extends === before.sql &&
    findTable(state, materialized.source)?.id === bins.source &&
    bins.sourceColumns.every((name) => materialized.sourceColumns.includes(name)) &&
    added.every(({ stored }) => stored?.kind === 'multi' && !existing.schema.column(stored.name));
  if (!isExtension) {
    return validation(
      `Materialized view ${nameOf(existing)} has another query, and may have bins that cannot be ` +
        'computed again. Drop it first, or use another name. Only aggregates can be added, at the ' +
        'end of the select list.',
    );
  }
  const sealed = sealedSpans(state, bins.source).map(({ range }) => binsAround(range, bins));
  const hidden = [-Infinity, binAt(retentionHorizonMs(retention, atMs), bins)] as const;
  const stale = withoutAll(unionOf(sealed, 1), [hidden, ...finalBins(bins)]);
  const { sourceColumns } = materialized;
  const extended = { view: { ...view, columns: [...before.columns, ...added] }, sourceColumns };
  return { ...operation, extended: { ...extended, stale } };
}

function newMaterialization(
  state: AccountState,
  request: NonNullable<CreateView['materialized']>,
  retention: Retention,
  atMs: number,
):
  | { readonly materialization: Materialization; readonly expired: readonly MsRange[] }
  | ServiceError {
  const { sourceColumns, sourceMeasures, binMs, calendar, isDownsampled } = request;
  const source = requireTable(state, request.source);
  if (source instanceof ServiceError) return source;
  const error =
    sourceError(state, source) ?? (isDownsampled && downsamplingError(state, source, binMs));
  if (error !== undefined) return error;
  const bins = (range: MsRange) => binsAround(range, request);
  // A bin that still receives rows must show them, even if it has lost others.
  const affected = expiredTimesOf(source, atMs).map(bins);
  const lost = without(affected, bins([atMs, Infinity]));
  const inherited = (source.materialization?.partial ?? []).map(bins);
  const partial = withoutAll([...affected, ...inherited], lost);
  const sealed = unionOf(
    sealedSpans(state, source.id).map(({ range }) => bins(range)),
    1,
  );
  const stale = withoutAll(sealed, [
    ...lost,
    bins([-Infinity, retentionHorizonMs(retention, atMs)]),
  ]);
  const finality = finalityOf(lost, request);
  const backfilled = intersectionOf(
    sealedSpans(state, source.id).map(({ range }) => range),
    without(source.expired ?? [], [-Infinity, retentionHorizonMs(source.retention, atMs)]),
  );
  const ignored = unionOf(intersectionOf(backfilled.map(bins), lost), STALE_RANGES_MAX);
  return {
    materialization: {
      source: source.id,
      sourceColumns,
      sourceMeasures,
      binMs,
      ...(calendar && { calendar }),
      ...(isDownsampled && { isDownsampled }),
      sinceMs: finality.finalBeforeMs,
      ...finality,
      ...(partial.length > 0 && { partial }),
      ...(ignored.length > 0 && { ignored }),
      stale,
      refreshes: 0,
    },
    // A row of a view has the time at which its bin begins.
    expired: unionOf([...lost, ...withoutAll(sealed, stale)]).map(([from, until]) => [
      from,
      binAt(until - 1, request) + 1,
    ]),
  };
}

/** Without an operation of them, any time beyond the retention may have lost rows. */
function expiredTimesOf(
  { expired, retention, materialization }: TableEntry,
  nowMs: number,
): readonly MsRange[] {
  const untilMs = Math.max(
    retentionHorizonMs(retention, nowMs),
    materialization?.sinceMs ?? -Infinity,
  );
  return expired ?? [[EARLIEST_MS, untilMs]];
}

function downsamplingError(state: AccountState, source: TableEntry, binMs: number) {
  if (!canHoldSamples(source) || isMarkerTable(source.name))
    return validation(`DOWNSAMPLE needs a table with samples, which ${nameOf(source)} is not.`);
  const other = allViewsOf(state, source).find(
    ({ materialization: view }) =>
      view.isDownsampled && view.binMs % binMs !== 0 && binMs % view.binMs !== 0,
  );
  const note = other?.droppedMs === undefined ? '' : ', which can still be restored';
  return (
    other &&
    validation(`The interval must be a multiple or a divisor of that of ${nameOf(other)}${note}.`)
  );
}

function sourceError(state: AccountState, source: TableEntry): ServiceError | undefined {
  if (source.materialization?.isDownsampled)
    return validation(`A materialized view cannot read the downsampled view ${nameOf(source)}.`);
  if (source.view !== undefined && !isMaterialized(source)) {
    return validation(`A materialized view cannot read the plain view ${nameOf(source)}.`);
  }
  if (source.view?.columns.some(({ zone }) => zone !== undefined)) {
    const advice = "Write that bin as in bin(time, 1d, 'Europe/Berlin'), or read the table";
    return validation(`A materialized view cannot read a bin with AT TIME ZONE. ${advice}.`);
  }
  if (viewsOf(state, source).length >= MATERIALIZED_VIEWS_PER_TABLE_MAX) {
    return validation(
      `A table can have at most ${MATERIALIZED_VIEWS_PER_TABLE_MAX} materialized views.`,
    );
  }
  let depth = 1;
  let below: TableEntry | undefined = source;
  for (; isMaterialized(below); depth++) below = state.tables.get(below.materialization.source);
  return depth > MATERIALIZED_VIEW_DEPTH_MAX
    ? validation(`At most ${MATERIALIZED_VIEW_DEPTH_MAX} materialized views can be stacked.`)
    : undefined;
}

/** `keptMs` is that of decideDeleteTable(). */
export function decideDropView(
  state: AccountState,
  name: TableName,
  request: DropView,
  keptMs: number | undefined,
): Decision {
  const view = requireTable(state, name);
  if (view instanceof ServiceError) return request.ifExists ? undefined : view;
  return kindError(view, request.isMaterialized) ?? decideDeleteTable(state, name, keptMs);
}

function kindError(table: TableEntry, isForMaterialized: boolean): ServiceError | undefined {
  const [found, expected] = [kindOfTable(table), isForMaterialized ? 'materialized view' : 'view'];
  if (found === expected) return undefined;
  return validation(`${nameOf(table)} is a ${found}, not a ${expected}.`);
}

export function kindOfTable(table: TableEntry): 'table' | 'view' | 'materialized view' {
  if (table.view === undefined) return 'table';
  return table.materialization === undefined ? 'view' : 'materialized view';
}

function nameOf({ database, name }: TableEntry): string {
  return `${database}.${name}`;
}
