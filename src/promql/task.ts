/** What a client asks of a table's metrics, and the work that a query worker gets for it. */
import type { Scan, Share } from '../operators/api.ts';
import type { Selection } from './evaluate/steps.ts';
import type { Expression, Steps } from './parse/ast.ts';
import type { OtlpNames, ValueColumn } from './storage/table-metrics.ts';

/** How far an instant selector looks back for a sample, as in Prometheus. */
export const LOOKBACK_MS_DEFAULT = 300_000;

export interface PromqlQuery {
  readonly kind: 'query';
  readonly text: string;
  readonly root: Expression;
  readonly steps: Steps;
  readonly lookbackMs: number;
}

/** The selected series, the names of their labels, or the values of one. */
export interface Listing {
  readonly kind: 'series' | 'labels' | 'values';
  readonly label?: string;
  /** Further names or values, which the catalog has. */
  readonly known?: readonly string[];
  /** The items that the series of each scanned measure can add, as far as the catalog knows. */
  readonly possible?: ReadonlyMap<string, readonly string[] | undefined>;
}

interface RemoteRead {
  readonly kind: 'remote-read';
  /** Whether the client accepts the first and last sample of a bin in place of all that expired. */
  readonly acceptsThinned: boolean;
}

export interface MetricsRequest {
  readonly table: { readonly database: string; readonly table: string };
  readonly selections: readonly Selection[];
  readonly output:
    | PromqlQuery
    | Listing
    | RemoteRead
    | { readonly kind: 'cardinality' }
    | { readonly kind: 'downsample'; readonly binMs: number };
  /** Downsampled views with longer bins are not read. */
  readonly binMsMax?: number;
  /** Whether downsampled views may be read for speed, although the table has the samples. */
  readonly mayEstimate?: boolean;
  /** The most series, names or values to return. */
  readonly limit?: number | undefined;
}

/** How the series of a table become metrics. */
export interface MetricMapping {
  readonly columns: readonly ValueColumn[];
  /** Present if the measures differ in their columns. */
  readonly columnsByMeasure?: ReadonlyMap<string, readonly ValueColumn[]> | undefined;
  /** The labels of the dimensions that have a former name. */
  readonly renamed?: ReadonlyMap<string, string> | undefined;
  /** By measure name. */
  readonly otlp: ReadonlyMap<string, OtlpNames>;
  readonly isTranslated: boolean;
  /** Whether the scan has the order of arrival, because a series may have samples of one time. */
  readonly readsArrivals: boolean;
}

export interface SeriesScan extends MetricMapping {
  /** The names of the table's dimensions, by id. */
  readonly dimensions: readonly string[];
  readonly input: Scan;
}

export interface MetricsTask extends MetricsRequest {
  /** The scans of each selection. */
  readonly scans: readonly (readonly SeriesScan[])[];
  readonly warnings: readonly string[];
  readonly bytesMax: number | undefined;
  /** The size of the samples that may wait for later objects before keys are read ahead. */
  readonly waitingBytesMax: number;
  /** Present if SQL reads the result. */
  readonly rows?: RowShape;
  /** Present if other threads read the same scans, and this one takes only some of their series. */
  readonly hashed?: HashedSeries;
}

/** The series whose values of these dimensions have a hash in one share of all hashes. */
export interface HashedSeries {
  readonly dimensions: readonly string[];
  readonly share: Share;
}

// @format promql-subplan
/** One part of a query (divisible.ts), over some of its series. The part is the root. */
export interface PartialTask extends Omit<MetricsTask, 'scans'> {
  readonly output: PromqlQuery;
  /** They correspond to the inputs of the subplan. */
  readonly scans: readonly (Omit<SeriesScan, 'input'> & { readonly selector: number })[];
}

export interface RowShape {
  readonly scanId: number;
  /** The names in SQL of the columns: the time, the value, and then the labels. */
  readonly names: readonly string[];
  readonly labels: readonly string[];
}
