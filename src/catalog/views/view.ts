/**
 * Views. A view is a table entry with a definition, so it has the names, policies, tags and
 * comments of a table. A plain view has no rows. A materialized view stores the result of its
 * query, bin by bin, in the objects of its own tiles (docs/internals/views.md).
 */

import type { TableId } from '../../base/brand.ts';
import { DOWNSAMPLED_FIELDS, downsampledColumn } from '../../base/rows/downsampling.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { StoredType } from '../../base/types.ts';
import { TableSchema } from '../tables/table-schema.ts';
import { UNUSED_NAMES_MAX, unusedNamesComment } from '../tables/unused-names.ts';
import type { ViewBins } from './view-bins.ts';

export interface ViewDefinition {
  /** The text of the query. */
  readonly sql: string;
  /** The database of unqualified table names in it. */
  readonly schema?: string | undefined;
  /** A downsampled view has none, and shows those of its schema. */
  readonly columns: readonly ViewColumn[];
}

export interface ViewColumn {
  readonly name: string;
  /** The type in SQL notation. */
  readonly type: string;
  /** The column of a materialized view's own schema that holds the values. */
  readonly stored?: StoredViewColumn;
  /** Present for a bin that queries see as a time in this zone. */
  readonly zone?: string;
}

/**
 * The bin is stored as the time, the other grouping keys as dimensions, and the rest as measures.
 */
export interface StoredViewColumn {
  readonly kind: 'time' | 'dimension' | 'multi';
  readonly name: string;
  readonly type: StoredType;
}

/** The measure name of all rows of a materialized view. */
export const VIEW_MEASURE_NAME = 'view';

/**
 * A view stores doubles that are not finite as NULL, and this column then has one character for
 * each column of the view: `n` for NaN, `+` or `-` for an infinity, and `.` for anything else.
 */
export const NON_FINITE_COLUMN = 'ts_non_finite';

/** Returns the schema of a view's own rows, which has no measure for a plain view. */
export function storedSchema({ columns }: ViewDefinition): TableSchema {
  const stored = columns.flatMap((column) => column.stored ?? []);
  const dimensions = stored.flatMap(({ kind, name }) => (kind === 'dimension' ? name : []));
  const values = stored.flatMap(({ kind, name, type }) => (kind === 'multi' ? { name, type } : []));
  const hasDoubles = values.some(({ type }) => type === 'double');
  return TableSchema.empty.extended({
    measures: stored.length === 0 ? [] : [{ name: VIEW_MEASURE_NAME, type: 'multi', dimensions }],
    attributes: hasDoubles ? [...values, { name: NON_FINITE_COLUMN, type: 'varchar' }] : values,
  });
}

/** Each refresh adds its metrics and labels, which outlive those of the source. */
export function downsampledSchema(): TableSchema {
  return TableSchema.empty.extended({
    measures: [],
    attributes: DOWNSAMPLED_FIELDS.map((field) => ({
      name: downsampledColumn(field),
      type: 'double',
    })),
    comments: [unusedNamesComment(UNUSED_NAMES_MAX)],
  });
}

/** Which bins of a materialized view are stored. All times are bounds of bins. */
export interface Materialization extends ViewBins {
  readonly source: TableId;
  /**
   * Present if it has no query, but the rows of base/rows/downsampling.ts for all metrics of its
   * source.
   */
  readonly isDownsampled?: true;
  /**
   * The only columns of the source that the query sees, so that new ones cannot change its meaning.
   */
  readonly sourceColumns: readonly string[];
  /** The only measure names that the query reads, if its condition says so. */
  readonly sourceMeasures?: readonly string[] | undefined;
  /** `finalBeforeMs` at the creation, which 0.4.0 needs to stack another view on this one. */
  readonly sinceMs: number;
  /** Earlier bins are never computed again, because rows of them have expired from the source. */
  readonly finalBeforeMs: number;
  /** The exceptions: earlier bins that have lost no rows. Absent in views of 0.4.0. */
  readonly open?: readonly MsRange[];
  /** Bins that follow the source, although it may have lost rows of them before they were stored. */
  readonly partial?: readonly MsRange[];
  /** Final bins for which the source has received rows, until a mutation of the view corrects them. */
  readonly ignored?: readonly MsRange[];
  /** Bins in which the source's objects have changed since they were stored. */
  readonly stale: readonly MsRange[];
  /** The bins of the latest refresh, until it commits. Changes meanwhile make them stale again. */
  readonly refreshing?: MsRange | undefined;
  /** The number of the latest refresh. Only that one may commit. */
  readonly refreshes: number;
  /** Present if columns have been added, which are NULL in the bins that were final by then. */
  readonly isExtended?: true;
  /** Whether any stored row uses NON_FINITE_COLUMN. */
  readonly hasNonFinite?: true;
  /** The latest failure of a refresh, until none of its bins is pending. */
  readonly failure?: RefreshFailure | undefined;
  /** What the source provided when the view was last dropped (view-dependencies.ts). */
  readonly droppedWith?: readonly (readonly [what: string, identity: string])[] | undefined;
}

export interface RefreshFailure {
  readonly bins: MsRange;
  readonly reason: string;
}

export interface RefreshStarted {
  readonly view: TableId;
  readonly number: number;
  readonly bins: MsRange;
}

export interface RefreshCommitted extends RefreshStarted {
  readonly hasNonFinite?: true;
}

/** Final bins that follow the source again (reopened-bins.ts). */
export interface BinsReopened {
  readonly view: TableId;
  readonly bins: readonly MsRange[];
  /** Those of them that may have lost rows. */
  readonly partial: readonly MsRange[];
}

export interface CreateView extends ViewDefinition {
  readonly kind: 'create-view';
  readonly ifExists: 'fail' | 'keep' | 'replace';
  readonly comment: string | undefined;
  /** Present for a materialized view. Without a retention, it gets the default of a table. */
  readonly materialized?: Pick<
    Materialization,
    'sourceColumns' | 'sourceMeasures' | 'isDownsampled' | keyof ViewBins
  > & {
    /** The query of an existing view, if this one is the same but for further columns. */
    readonly extends?: string;
    readonly source: { readonly database: string; readonly table: string };
    readonly retention?: { readonly memoryHours: number; readonly magneticDays: number };
    /** For how long expiry deletes no bins of a replaced view, if its retention gets shorter. */
    readonly expiryPauseMs?: number;
  };
}

export interface DropView {
  readonly kind: 'drop-view';
  readonly isMaterialized: boolean;
  readonly ifExists: boolean;
}
