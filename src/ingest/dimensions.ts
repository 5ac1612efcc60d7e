/**
 * The dimensions of records after the merge with the common ones, in one table. They are checked
 * once for all records that have the same dimensions:
 *
 *   (table, common set, record's set) ──► names, values, fault, bytes, series by measure name
 *
 * Groups are kept in a short list at the record's DimensionSet, and are freed with it. Their
 * memory is charged to the cache that holds the set.
 */
import type { GenerationId } from '../base/brand.ts';
import type { CacheAccount } from '../base/cache-budget.ts';
import type { MeasureType } from '../base/types.ts';
import { dimensionNameError, utf8Length } from '../catalog/api.ts';
import type { SpaceCoordinate } from '../memory/api.ts';
import type { TableWrites } from './table-writes.ts';

/** Heap memory of the objects in this file. An array has some spare capacity. */
const SET_BYTES = 56;
const ARRAY_BYTES = 180;
const STRING_BYTES = 32;
const GROUP_BYTES = 112;
const SERIES_BYTES = 130;
const MAP_BYTES = 200;
const MAP_ENTRY_BYTES = 60;

/** The names of the newest set. Series that follow each other usually have the same names. */
let lastNames: readonly string[] = [];

/**
 * The dimensions of a record as its request gave them: names and values, in the order received.
 *
 * The decoder reuses one object for equal bytes, so that dimensions are checked only once per
 * series: `memo` keeps the result. The decoder has checked the sizes that the API's service model
 * sets; the rules for names (names.ts) are not checked yet.
 */
export class DimensionSet {
  readonly names: readonly string[];
  readonly values: readonly string[];
  /** Only ingest uses this member, not the decoder. */
  memo: DimensionGroup | undefined = undefined;
  readonly #ownsNames: boolean;
  #account: CacheAccount | undefined;

  constructor(names: readonly string[], values: readonly string[]) {
    this.#ownsNames = !areEqual(names, lastNames);
    if (this.#ownsNames) lastNames = names;
    this.names = lastNames;
    this.values = values;
  }

  /** Charges the set, and whatever ingest attaches to it later, to the cache that holds it. */
  chargeTo(account: CacheAccount): void {
    this.#account = account;
    const namesBytes = this.#ownsNames ? ARRAY_BYTES + heapBytesOf(this.names) : 0;
    account.charge(SET_BYTES + heapBytesOf(this.values) + namesBytes);
  }

  chargeMemo(bytes: number): void {
    this.#account?.charge(bytes);
  }
}

/** The DimensionSet of a cached series is nearly all of its memory. */
export function chargeSeries(
  { dimensions }: { readonly dimensions: DimensionSet },
  account: CacheAccount,
): void {
  dimensions.chargeTo(account);
}

function areEqual(names: readonly string[], others: readonly string[]): boolean {
  if (names === others) return true;
  return names.length === others.length && names.every((name, at) => name === others[at]);
}

function heapBytesOf(strings: readonly string[]): number {
  let bytes = ARRAY_BYTES;
  for (const { length } of strings) bytes += STRING_BYTES + length;
  return bytes;
}

/**
 * Number of groups kept for a set, which is nearly always written to one table with the same common
 * set.
 */
const GROUPS_PER_SET_MAX = 8;

/** A series whose measure name the table has with this type and these dimensions. */
export interface KnownSeries {
  readonly type: MeasureType;
  readonly space: SpaceCoordinate;
  /** The generation that the series' last row went to, and the number of the series there. */
  generation: GenerationId;
  seriesId: number;
}

export class DimensionGroup {
  readonly writes: TableWrites;
  readonly common: DimensionSet | undefined;
  readonly names: readonly string[];
  readonly values: readonly string[];
  /** The validation error of these dimensions; undefined if they are valid. */
  readonly error: string | undefined;
  /** Size of names and values in UTF-8. */
  readonly bytes: number;
  readonly #set: DimensionSet;
  /** All series, once there is more than one. */
  #series: Map<string, KnownSeries> | undefined;
  /** The most recently looked-up measure name, which is nearly always the only one. */
  #lastName: string | undefined;
  #last: KnownSeries | undefined;
  readonly next: DimensionGroup | undefined;
  readonly depth: number;

  constructor(writes: TableWrites, set: DimensionSet, common: DimensionSet | undefined) {
    this.writes = writes;
    this.common = common;
    this.#set = set;
    this.names = common === undefined ? set.names : [...common.names, ...set.names];
    this.values = common === undefined ? set.values : [...common.values, ...set.values];
    const { error, bytes } = checked(this.names);
    this.error = error;
    this.bytes = this.values.reduce((sum, value) => sum + utf8Length(value), bytes);
    this.next = (set.memo?.depth ?? 0) < GROUPS_PER_SET_MAX ? set.memo : undefined;
    this.depth = 1 + (this.next?.depth ?? 0);
    const merged = common === undefined ? 0 : heapBytesOf(this.names) + heapBytesOf(this.values);
    set.chargeMemo(GROUP_BYTES + merged);
  }

  /** The series with these dimensions and this measure name, if there have been records of it. */
  seriesOf(measureName: string): KnownSeries | undefined {
    if (measureName !== this.#lastName) {
      if (this.#series === undefined) return undefined;
      this.#last = this.#series.get(measureName);
      this.#lastName = measureName;
    }
    return this.#last;
  }

  remember(measureName: string, series: KnownSeries): void {
    let bytes = SERIES_BYTES + STRING_BYTES + measureName.length;
    if (this.#series === undefined && this.#last !== undefined) {
      this.#series = new Map([[this.#lastName!, this.#last]]);
      bytes += MAP_BYTES;
    }
    if (this.#series !== undefined) bytes += MAP_ENTRY_BYTES;
    this.#series?.set(measureName, series);
    this.#set.chargeMemo(bytes);
    this.#lastName = measureName;
    this.#last = series;
  }
}

export function dimensionGroup(
  writes: TableWrites,
  set: DimensionSet,
  common: DimensionSet | undefined,
): DimensionGroup {
  let group = set.memo;
  while (group !== undefined && (group.writes !== writes || group.common !== common)) {
    group = group.next;
  }
  if (group !== undefined) return group;
  set.memo = new DimensionGroup(writes, set, common);
  return set.memo;
}

interface CheckedNames {
  readonly error: string | undefined;
  readonly bytes: number;
}

/** Results of checking lists of names, which many new series of a table can share. */
const CHECKED = new WeakMap<readonly string[], CheckedNames>();

function checked(names: readonly string[]): CheckedNames {
  let found = CHECKED.get(names);
  if (found === undefined) {
    const bytes = names.reduce((sum, name) => sum + utf8Length(name), 0);
    found = { error: dimensionsError(names), bytes };
    CHECKED.set(names, found);
  }
  return found;
}

export function dimensionsError(names: readonly string[]): string | undefined {
  if (names.length === 0) return 'At least one dimension is required for a record.';
  const seen = new Set<string>();
  for (const name of names) {
    const error = dimensionNameError(name);
    if (error !== undefined) return error;
    if (seen.has(name)) return `The dimension name '${name}' occurs more than once in a record.`;
    seen.add(name);
  }
  return undefined;
}
