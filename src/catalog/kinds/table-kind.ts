/**
 * Answers what follows from the traits of a table (table-traits.ts). Code outside this directory
 * asks these questions and never reads a trait, so that a new kind of table has to answer them
 * here only. The answers are computed once, because every write asks some of them.
 */

import { FUTURE_WINDOW_MS } from '../../base/limits/write.ts';
import { quotedText } from '../../base/text/sql-quotes.ts';
import type { KeyType, TableTraits } from './table-traits.ts';

/** The first instant of 2200. With the default retention, rows of this time never expire. */
export const LOOKUP_TIME = 7_258_118_400_000_000_000n;

/** The measure name of rows that have none, in a table that has none yet. */
export const DEFAULT_MEASURE_NAME = 'metrics';

const HOUR_MS = 3_600_000;

/** The most active series of one measure name, and of one job. Undefined means no limit. */
export interface SeriesMaxima {
  readonly perMetric: number | undefined;
  readonly perJob: number | undefined;
}

/**
 * The JSON property that stores a kind in a schema or an export. A table of Timestream has none.
 */
interface KindJson {
  readonly traits?: TableTraits | undefined;
}

/** The same property in a response of DescribeTable. */
export interface KindDescription {
  readonly Traits?: TableTraits | undefined;
}

export class TableKind {
  /** Whether rows with the same dimensions, measure name and time are all kept, in their order. */
  readonly keepsEqualRows: boolean;
  /**
   * Whether users see a time and a measure name. A table without them is a list, such as of
   * devices.
   */
  readonly hasTime: boolean;
  /** The name under which users see the time, if they do. */
  readonly timeColumn: string | undefined;
  /** The same, unless it is the usual `time`. No other column can have that name. */
  readonly renamedTime: string | undefined;
  /**
   * A time column with an unusual name, in a table without a primary key. The table may be meant as
   * a list, which errors about this column then suggest.
   */
  readonly doubtfulTime: string | undefined;
  /** The time with which all rows are stored, if there is one. */
  readonly fixedTime: bigint | undefined;
  /** The measure name with which all rows are stored, if there is one. */
  readonly fixedMeasureName: string | undefined;
  /** How far a stored row may lie ahead of the clock. */
  readonly aheadMsMax: number;
  /**
   * Whether the dimensions and the time are the whole key. No dimension is then NULL, added or
   * updated, and all rows have one measure name.
   */
  readonly hasPrimaryKey: boolean;
  /** Whether users see any dimension as another type than varchar. */
  readonly hasTypedDimensions: boolean;
  /** Whether a further varchar column is a measure, unless it is declared to be a dimension. */
  readonly addsTextAsMeasure: boolean;
  /**
   * Whether records with dimensions are stored under the key and with the version that they have.
   */
  readonly storesRecordsAsGiven: boolean;
  /** Undefined if the table may have any number of series. */
  readonly seriesMaxima: SeriesMaxima | undefined;
  readonly #traits: TableTraits | undefined;

  private constructor(traits: TableTraits | undefined) {
    const { isAppendOnly = false, isLookup = false, hasKey = false, timeName } = traits ?? {};
    const { keyTypes, futureHours = 0, seriesPerMetric, seriesPerJob } = traits ?? {};
    this.#traits = traits;
    this.keepsEqualRows = isAppendOnly;
    this.hasTime = !isLookup;
    this.timeColumn = isLookup ? undefined : timeName || 'time';
    this.renamedTime = timeName || undefined;
    this.doubtfulTime = hasKey ? undefined : timeName;
    this.fixedTime = isLookup ? LOOKUP_TIME : undefined;
    this.fixedMeasureName = isLookup ? DEFAULT_MEASURE_NAME : undefined;
    this.aheadMsMax = isLookup ? Infinity : Math.max(FUTURE_WINDOW_MS, futureHours * HOUR_MS);
    this.hasPrimaryKey = hasKey;
    this.hasTypedDimensions = keyTypes !== undefined;
    this.addsTextAsMeasure = hasKey || isLookup;
    this.storesRecordsAsGiven = !(isAppendOnly || hasKey || isLookup || keyTypes);
    this.seriesMaxima =
      seriesPerMetric || seriesPerJob
        ? { perMetric: seriesPerMetric, perJob: seriesPerJob }
        : undefined;
  }

  /** The kind of a table as Timestream has them. */
  static readonly plain = new TableKind(undefined);

  /** Returns the kind that a statement gives to a new table. */
  static declaredBy({ traits }: { readonly traits: TableTraits }): TableKind {
    return TableKind.plain.with(traits);
  }

  static fromJson({ traits }: KindJson = {}): TableKind {
    return traits ? new TableKind(traits) : TableKind.plain;
  }

  static fromDescription({ Traits }: KindDescription = {}): TableKind {
    return TableKind.fromJson({ traits: Traits });
  }

  toJson(): { readonly traits?: TableTraits } {
    return this.#traits ? { traits: this.#traits } : {};
  }

  toDescription(): {
    readonly Traits?: { readonly [Name in keyof TableTraits]: TableTraits[Name] };
  } {
    return this.#traits ? { Traits: this.#traits } : {};
  }

  /** Returns the kind with these traits changed. Those that have their default are not stored. */
  with(changed: TableTraits): TableKind {
    const all = Object.entries({ ...this.#traits, ...changed });
    const set = all.filter(([, value]) => (Array.isArray(value) ? value.length > 0 : value));
    return set.length === 0 ? TableKind.plain : new TableKind(Object.fromEntries(set));
  }

  /** Whether CreateTable can make such a table. All others need SQL. */
  get isPlain(): boolean {
    return this.#traits === undefined;
  }

  /** Whether a write without ON CONFLICT keeps a row beside a stored one with the same key. */
  appendsRow({ hasDimensions }: { readonly hasDimensions: boolean }): boolean {
    return this.keepsEqualRows || !(hasDimensions || this.hasPrimaryKey);
  }

  /** Returns the type that users see for a dimension, whose values are all stored as text. */
  dimensionType(dimensionId: number | undefined): KeyType | 'varchar' {
    return this.#traits?.keyTypes?.find(([id]) => id === dimensionId)?.[1] ?? 'varchar';
  }

  /** Returns the properties that declare this kind in CREATE TABLE, such as `lookup = true`. */
  properties(): readonly string[] {
    const { isLookup, isAppendOnly, timeName, futureHours: hours } = this.#traits ?? {};
    const { seriesPerMetric, seriesPerJob } = this.#traits ?? {};
    return [
      isLookup && 'lookup = true',
      timeName && `time_column = ${quotedText(timeName)}`,
      isAppendOnly && 'append_only = true',
      hours && `future_window = '${hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`}'`,
      seriesPerMetric && `series_per_metric = ${seriesPerMetric}`,
      seriesPerJob && `series_per_job = ${seriesPerJob}`,
    ].filter((property) => typeof property === 'string');
  }
}
