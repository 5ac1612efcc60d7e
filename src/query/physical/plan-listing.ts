/**
 * Plans a *listing* of Prometheus's HTTP API: a request for series, for label names, or for the
 * values of one label. Much of the answer is often in the catalog, because metric names derive from
 * measure names, and label names from dimensions. plan-metrics.ts uses this class to find the
 * measures whose series still have to be read.
 *
 * An *item* is one name or value of the answer.
 */
import { NAME_LABEL, OTHER_LABELS } from '../../base/rows/metric-names.ts';
import {
  type Listing,
  labelSources,
  type MetricsRequest,
  type Selection,
  type StoredMeasure,
  type TableMetrics,
} from '../../promql/api.ts';

export class ListingPlan {
  readonly #listing: Listing;
  /** The items that are certainly in the answer. */
  readonly #known = new Set<string>();
  /** By measure name, the items that its series may add; undefined if the catalog cannot tell. */
  readonly #possible = new Map<string, readonly string[] | undefined>();

  /** Returns undefined if the request is not a listing. */
  static of(output: MetricsRequest['output']): ListingPlan | undefined {
    const isListing =
      output.kind === 'series' || output.kind === 'labels' || output.kind === 'values';
    return isListing ? new ListingPlan(output) : undefined;
  }

  private constructor(listing: Listing) {
    this.#listing = listing;
  }

  /** The listing, with what the calls of unlisted() have found in the catalog. */
  get output(): Listing {
    return { ...this.#listing, known: [...this.#known], possible: this.#possible };
  }

  /**
   * Returns the measures whose series have to be read, and adds the items of the others to the
   * answer. The catalog suffices for a measure that can add no item, or if the selection restricts
   * neither labels nor time.
   */
  unlisted(
    metrics: TableMetrics,
    measures: readonly StoredMeasure[],
    { matchers, fromMs, toMs }: Selection,
  ): readonly StoredMeasure[] {
    const isWhole = matchers.length === 0 && fromMs === -Infinity && toMs === Infinity;
    // The catalog does not know which columns belong to which multi-measure name.
    const isAmbiguous = measures.filter(({ columns }) => columns[0]?.suffix).length > 1;
    return measures.filter((measure) => {
      const { name, otlp, columns } = measure;
      const items = this.#itemsOf(metrics, measure);
      const isCertain =
        this.#listing.kind === 'labels' ? !otlp : !(isAmbiguous && columns[0]?.suffix);
      if (items && (items.length === 0 || (isWhole && isCertain))) {
        for (const item of items) this.#known.add(item);
        return false;
      }
      const others = this.#possible.has(name) ? this.#possible.get(name) : [];
      this.#possible.set(name, items && others && [...others, ...items]);
      return true;
    });
  }

  /** Returns the items that a measure can add, or undefined if only its series can tell. */
  #itemsOf(metrics: TableMetrics, measure: StoredMeasure): readonly string[] | undefined {
    const { kind, label } = this.#listing;
    if (kind === 'series') return undefined;
    if (label === NAME_LABEL)
      return measure.stems?.flatMap((stem) => measure.columns.map(({ suffix }) => stem + suffix));
    const labels = labelSources(metrics, [measure]);
    if (labels.has(OTHER_LABELS)) return undefined;
    if (label === undefined) return [NAME_LABEL, ...labels.keys()];
    return labels.has(label) ? undefined : [];
  }
}
