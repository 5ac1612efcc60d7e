/**
 * The series of one tile: dense ids, their keys, and the write path's state for each series.
 *
 *   definition ──hash of codes──► id ──► in shared memory: code of its measure name, codes of its
 *                                        dimensions (a PagedInts per dimension, code + 1, 0 = NULL)
 *                                   └──► on the writer's side: coordinate, last time seen, rows in
 *                                        flight, first and last chunk, whether the WAL
 *                                        has its definition
 *
 * Two definitions are the same series if they have equal measure names and equal sets of (dimension
 * id, value); the order of the dimensions does not matter. Ids are never reused.
 *
 * `lastSeen` is the newest time of any accepted row, whether applied or still in flight to the WAL,
 * so a row with a later time cannot conflict. It may be too high, if the WAL rejected the row, but
 * is never too low.
 */
import type { SharedArena } from '../chunks/arena.ts';
import { isLess, LOWEST_HI } from '../chunks/halves.ts';
import { PagedInts } from '../chunks/paged-ints.ts';
import type { SeriesDefinition, SpaceCoordinate } from '../contract.ts';
import type { Dictionary } from './dictionary.ts';
import { InvertedIndex } from './inverted-index.ts';
import { spaceOf } from './series-key.ts';

const MEASURE = 0;

export interface SeriesSelection {
  readonly dimensions?: ReadonlyMap<number, readonly string[]> | undefined;
  readonly measureNames?: readonly string[] | undefined;
}

/** A series as dictionary codes; definitions and log entries are both converted to this form. */
export interface CodedSeries {
  readonly measureCode: number;
  readonly dimensionIds: readonly number[];
  readonly dimensionCodes: readonly number[];
}

export class SeriesTable {
  count = 0;
  lastSeen = new Int32Array(2 * 64);
  firstChunk = new Int32Array(64);
  lastChunk = new Int32Array(64);
  /**
   * 1 once an entry with the series' definition has been submitted to the WAL; 2 if the next entry
   * must carry it again.
   */
  isLogged = new Uint8Array(64);
  spaceHigh = new Uint32Array(64);
  spaceLow = new Uint32Array(64);

  readonly #arena: SharedArena;
  readonly #dictionary: Dictionary;
  /** Column 0 has the measure names; column 1 + i has dimension i. */
  readonly #codes: PagedInts[];
  #directories = new Int32Array(0);
  readonly #index = new InvertedIndex();
  #hashes = new Int32Array(64);
  #dimensionCounts = new Uint8Array(64);
  /**
   * A hash table with open addressing, at most half full. It holds id + 1, and its length is a
   * power of two.
   */
  #slots = new Int32Array(256);

  constructor(arena: SharedArena, dictionary: Dictionary) {
    this.#arena = arena;
    this.#dictionary = dictionary;
    this.#codes = [new PagedInts(arena)];
  }

  resolve(definition: SeriesDefinition): number {
    const coded = this.#coded(definition);
    const hash = hashOf(coded);
    const existing = this.#find(coded, hash);
    return existing >= 0
      ? existing
      : this.#add(coded, hash, definition.space ?? spaceOf(definition));
  }

  /** The series with this measure name and these dimensions, or -1. */
  find({ measureName, dimensions }: Pick<SeriesDefinition, 'dimensions' | 'measureName'>): number {
    const measureCode = this.#dictionary.codeOf(measureName) ?? -1;
    const dimensionCodes = dimensions.map(({ value }) => this.#dictionary.codeOf(value) ?? -1);
    if (measureCode < 0 || dimensionCodes.includes(-1)) return -1;
    const coded = { measureCode, dimensionIds: dimensions.map(({ id }) => id), dimensionCodes };
    return this.#find(coded, hashOf(coded));
  }

  resolveCoded(coded: CodedSeries, space: SpaceCoordinate): number {
    const hash = hashOf(coded);
    const existing = this.#find(coded, hash);
    return existing >= 0 ? existing : this.#add(coded, hash, space);
  }

  measureCode(series: number): number {
    return this.#codes[MEASURE]!.get(series) - 1;
  }

  /** The code of the dimension's value, or -1 when the series lacks the dimension. */
  dimensionCode(series: number, dimensionId: number): number {
    return (this.#codes[1 + dimensionId]?.get(series) ?? 0) - 1;
  }

  dimensionCount(series: number): number {
    return this.#dimensionCounts[series]!;
  }

  /** One more than the highest dimension id in use. */
  get dimensionIds(): number {
    return this.#codes.length - 1;
  }

  /**
   * Directories of the shared code columns: measure name first, then by dimension id. They change
   * only once in some thousand new series, so callers share one array and must not change it.
   */
  directories(): Int32Array {
    const isCurrent =
      this.#directories.length === this.#codes.length &&
      this.#codes.every((codes, column) => codes.directory === this.#directories[column]);
    if (!isCurrent) this.#directories = Int32Array.from(this.#codes, (codes) => codes.directory);
    return this.#directories;
  }

  raiseLastSeen(series: number, lo: number, hi: number): void {
    const at = series * 2;
    if (isLess(this.lastSeen[at]!, this.lastSeen[at + 1]!, lo, hi)) {
      this.lastSeen[at] = lo;
      this.lastSeen[at + 1] = hi;
    }
  }

  /** Ascending ids of the series that match; undefined when all series match. */
  select(selection: SeriesSelection): Int32Array | undefined {
    const conditions: { column: number; codes: Set<number>; count: number }[] = [];
    const addCondition = (column: number, values: readonly string[]): void => {
      const codes = new Set<number>();
      let count = 0;
      for (const value of values) {
        const code = this.#dictionary.codeOf(value);
        if (code === undefined || codes.has(code)) continue;
        codes.add(code);
        count += this.#index.count(column, code);
      }
      conditions.push({ column, codes, count });
    };
    if (selection.measureNames !== undefined) addCondition(MEASURE, selection.measureNames);
    for (const [id, values] of selection.dimensions ?? []) addCondition(1 + id, values);
    if (conditions.length === 0) return undefined;

    conditions.sort((a, b) => a.count - b.count);
    const [fewest, ...others] = conditions;
    const candidates = this.#index.union(fewest!.column, fewest!.codes);
    if (others.length === 0) return candidates;
    return candidates.filter((series) =>
      others.every(({ column, codes }) => codes.has(this.#codes[column]!.get(series) - 1)),
    );
  }

  retireAll(): void {
    for (const codes of this.#codes) codes.retireAll();
  }

  #coded(definition: SeriesDefinition): CodedSeries {
    const dictionary = this.#dictionary;
    return {
      measureCode: dictionary.intern(definition.measureName),
      dimensionIds: definition.dimensions.map((dimension) => dimension.id),
      dimensionCodes: definition.dimensions.map((dimension) => dictionary.intern(dimension.value)),
    };
  }

  #find(coded: CodedSeries, hash: number): number {
    const mask = this.#slots.length - 1;
    for (let at = hash & mask; ; at = (at + 1) & mask) {
      const series = this.#slots[at]! - 1;
      if (series < 0) return -1;
      if (this.#hashes[series] === hash && this.#isSame(series, coded)) return series;
    }
  }

  #isSame(series: number, coded: CodedSeries): boolean {
    const { dimensionIds, dimensionCodes } = coded;
    if (this.#dimensionCounts[series] !== dimensionIds.length) return false;
    if (this.measureCode(series) !== coded.measureCode) return false;
    for (let i = 0; i < dimensionIds.length; i++) {
      if (this.dimensionCode(series, dimensionIds[i]!) !== dimensionCodes[i]) return false;
    }
    return true;
  }

  #add(coded: CodedSeries, hash: number, space: SpaceCoordinate): number {
    const series = this.count;
    if (series === this.#hashes.length) this.#grow();
    this.count = series + 1;
    this.#hashes[series] = hash;
    this.#dimensionCounts[series] = coded.dimensionIds.length;
    this.spaceHigh[series] = space.high;
    this.spaceLow[series] = space.low;
    this.lastSeen[series * 2 + 1] = LOWEST_HI;
    this.firstChunk[series] = -1;
    this.lastChunk[series] = -1;
    this.#setCode(series, MEASURE, coded.measureCode);
    coded.dimensionIds.forEach((id, i) => {
      this.#setCode(series, 1 + id, coded.dimensionCodes[i]!);
    });
    this.#occupy(series);
    return series;
  }

  #setCode(series: number, column: number, code: number): void {
    while (this.#codes.length <= column) this.#codes.push(new PagedInts(this.#arena));
    this.#codes[column]!.set(series, code + 1);
    this.#index.add(column, code, series);
  }

  #occupy(series: number): void {
    if (this.count * 2 > this.#slots.length) {
      this.#slots = new Int32Array(this.#slots.length * 4);
      for (let other = 0; other < series; other++) this.#take(other);
    }
    this.#take(series);
  }

  #take(series: number): void {
    const mask = this.#slots.length - 1;
    let at = this.#hashes[series]! & mask;
    while (this.#slots[at] !== 0) at = (at + 1) & mask;
    this.#slots[at] = series + 1;
  }

  #grow(): void {
    this.lastSeen = doubled(this.lastSeen);
    this.firstChunk = doubled(this.firstChunk);
    this.lastChunk = doubled(this.lastChunk);
    this.isLogged = doubled(this.isLogged);
    this.spaceHigh = doubled(this.spaceHigh);
    this.spaceLow = doubled(this.spaceLow);
    this.#hashes = doubled(this.#hashes);
    this.#dimensionCounts = doubled(this.#dimensionCounts);
  }
}

/** The hash sums over the dimensions, so that their order does not matter. */
function hashOf(coded: CodedSeries): number {
  let sum = mixed(coded.measureCode, 0x9e3779b1);
  for (let i = 0; i < coded.dimensionIds.length; i++) {
    sum = (sum + mixed(coded.dimensionCodes[i]!, coded.dimensionIds[i]! + 1)) | 0;
  }
  return mixed(sum, 0x85ebca6b);
}

function mixed(value: number, salt: number): number {
  let hash = Math.imul(value ^ Math.imul(salt, 0x9e3779b1), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 15), 0xc2b2ae35);
  return hash ^ (hash >>> 13);
}

function doubled<T extends Int32Array | Uint32Array | Uint8Array>(old: T): T {
  const next = new (old.constructor as new (length: number) => T)(old.length * 2);
  next.set(old);
  return next;
}
