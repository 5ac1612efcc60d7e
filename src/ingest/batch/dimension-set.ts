/**
 * Dimensions that a request spells apart from the measure name, as WriteRecords and CSV files do.
 * A decoder caches the set, which keeps the series that have these dimensions.
 */
import type { CacheAccount } from '../../base/collections/cache-budget.ts';
import { packStrings } from './packed-strings.ts';
import { Series, SeriesForm } from './series.ts';

/** Heap memory apart from text. */
const SET_BYTES = 96;
const SERIES_BYTES = 88;
const MAP_BYTES = 200;
const MAP_ENTRY_BYTES = 60;

export class DimensionSet {
  /** Its measure name is empty. */
  readonly form: SeriesForm;
  readonly packedValues: string;
  #account: CacheAccount | undefined;
  /** The most recent series, which is nearly always the only one. */
  #last: Series | undefined;
  /** All series by their measure names, once there are several. */
  #series: Map<string, Series> | undefined;
  #merged: Map<DimensionSet, DimensionSet> | undefined;

  static of(names: readonly string[], values: readonly string[]): DimensionSet {
    return new DimensionSet(packStrings(['', ...names]), packStrings(values));
  }

  constructor(formKey: string, packedValues: string) {
    this.form = SeriesForm.of(formKey);
    this.packedValues = packedValues;
  }

  /** Charges the set, and whatever it keeps later, to the cache that holds it. */
  chargeTo(account: CacheAccount): void {
    this.#account = account;
    account.charge(SET_BYTES + this.packedValues.length);
  }

  seriesOf(measureName: string): Series {
    if (this.#last?.form.measureName !== measureName)
      this.#last = this.#series?.get(measureName) ?? this.#add(measureName);
    return this.#last;
  }

  /** Returns the set of these dimensions followed by the others. */
  followedBy(others: DimensionSet): DimensionSet {
    this.#merged ??= new Map();
    let merged = this.#merged.get(others);
    if (merged === undefined) {
      const key = this.form.key + others.#packedNames;
      merged = new DimensionSet(key, this.packedValues + others.packedValues);
      this.#merged.set(others, merged);
      this.#account?.charge(this.#merged.size === 1 ? MAP_BYTES : MAP_ENTRY_BYTES);
      if (this.#account) merged.chargeTo(this.#account);
    }
    return merged;
  }

  get #packedNames(): string {
    return this.form.key.slice(1);
  }

  #add(measureName: string): Series {
    const form = SeriesForm.of(packStrings([measureName]) + this.#packedNames);
    const series = new Series(form, this.packedValues);
    if (this.#last !== undefined) {
      this.#account?.charge(this.#series ? MAP_ENTRY_BYTES : MAP_BYTES);
      this.#series ??= new Map([[this.#last.form.measureName, this.#last]]);
      this.#series.set(form.measureName, series);
    }
    this.#account?.charge(SERIES_BYTES);
    return series;
  }
}
