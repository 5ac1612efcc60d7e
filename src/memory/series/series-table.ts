/**
 * The series of one tile: dense ids, their keys, and the write path's state for each series.
 *
 *   definition ──► codes ──► id ──► in shared memory: its key (coded-key.ts)
 *                              └──► on the writer's side: coordinate, last time seen, first and
 *                                   last chunk, whether the WAL has its definition
 *
 * A series has no object on the heap, and all memory of the table is charged to its tile.
 *
 * Two definitions are the same series if they have equal measure names and equal sets of (dimension
 * id, value); the order of the dimensions does not matter. Ids are never reused.
 *
 * `lastSeen` is the newest time of any accepted row, whether applied or still in flight to the WAL,
 * so a row with a later time cannot conflict. It may be too high, if the WAL rejected the row, but
 * is never too low.
 */
import type { IndexMemory } from '../chunks/arena.ts';
import { isLess, LOWEST_HI } from '../chunks/halves.ts';
import { grownLength, resized } from '../chunks/tile-memory.ts';
import type { EncodedSeries, SeriesDefinition, SpaceCoordinate } from '../contract.ts';
import { type CodedSeries, KeyEncoder, KeyReader } from './coded-key.ts';
import type { Dictionary } from './dictionary.ts';
import { InternTable } from './intern-table.ts';
import { InvertedIndex } from './inverted-index.ts';
import { spaceOf } from './series-key.ts';

/** The index column of the measure name. Dimension i has column 1 + i. */
const MEASURE = 0;

/** Reading the key of a series takes about as long as reading this many entries of the index. */
const INTERSECTED_RATIO_MAX = 16;

/** The key that is being looked up. */
const KEY = new KeyEncoder();

export interface SeriesSelection {
  readonly dimensions?: ReadonlyMap<number, readonly string[]> | undefined;
  readonly measureNames?: readonly string[] | undefined;
}

/** The codes that a column may have, and an upper bound for the number of series that match. */
interface Condition {
  readonly column: number;
  readonly codes: ReadonlySet<number>;
  readonly count: number;
}

export class SeriesTable {
  count = 0;
  lastSeen = new Int32Array(0);
  firstChunk = new Int32Array(0);
  lastChunk = new Int32Array(0);
  /**
   * 1 once an entry with the series' definition has been submitted to the WAL; 2 if the next entry
   * must carry it again.
   */
  isLogged = new Uint8Array(0);
  spaceHigh = new Uint32Array(0);
  spaceLow = new Uint32Array(0);

  readonly #memory: IndexMemory;
  readonly #dictionary: Dictionary;
  readonly #keys: InternTable;
  readonly #reader: KeyReader;
  readonly #index: InvertedIndex;
  /** One more than the highest dimension id in use. */
  #dimensionIds = 0;
  #directories = new Int32Array(2);

  constructor(memory: IndexMemory, dictionary: Dictionary) {
    this.#memory = memory;
    this.#dictionary = dictionary;
    this.#keys = new InternTable(memory);
    this.#reader = new KeyReader(memory.slabs);
    this.#index = new InvertedIndex(memory);
  }

  /**
   * The value of `SnapshotDescriptor.directories`. It rarely changes, so callers share one array and
   * must not change it.
   */
  directories(): Int32Array {
    const { directory } = this.#keys;
    if (this.#directories[0] !== directory || this.#directories[1] !== this.#dimensionIds) {
      this.#directories = Int32Array.of(directory, this.#dimensionIds);
    }
    return this.#directories;
  }

  resolve(definition: SeriesDefinition): number {
    const coded = this.#coded(definition);
    const existing = this.#find(coded);
    return existing >= 0 ? existing : this.#add(coded, definition.space ?? spaceOf(definition));
  }

  resolveEncoded({ measureName, dimensionIds, values, space }: EncodedSeries): number {
    const dictionary = this.#dictionary;
    const measureCode = dictionary.intern(measureName);
    const dimensionCodes = dimensionIds.map((_, at) => dictionary.internListed(values, at));
    return this.resolveCoded({ measureCode, dimensionIds, dimensionCodes }, space);
  }

  /** The series with this measure name and these dimensions, or -1. */
  find({ measureName, dimensions }: Pick<SeriesDefinition, 'dimensions' | 'measureName'>): number {
    const measureCode = this.#dictionary.codeOf(measureName) ?? -1;
    const dimensionCodes = dimensions.map(({ value }) => this.#dictionary.codeOf(value) ?? -1);
    if (measureCode < 0 || dimensionCodes.includes(-1)) return -1;
    return this.#find({
      measureCode,
      dimensionIds: dimensions.map(({ id }) => id),
      dimensionCodes,
    });
  }

  resolveCoded(coded: CodedSeries, space: SpaceCoordinate): number {
    const existing = this.#find(coded);
    return existing >= 0 ? existing : this.#add(coded, space);
  }

  /** The key of the series. The result is valid until the next call. */
  keyOf(series: number): KeyReader {
    return this.#reader.seek(this.#keys.directory, series);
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
    const conditions: Condition[] = [];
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
    let selected = this.#matching(conditions[0]!);
    for (const condition of conditions.slice(1)) {
      const { column, codes, count } = condition;
      selected =
        codes.size === 1 && count <= selected.length * INTERSECTED_RATIO_MAX
          ? intersection(selected, this.#matching(condition))
          : selected.filter((series) => codes.has(this.#codeOf(series, column)));
    }
    return selected;
  }

  #matching({ column, codes }: Condition): Int32Array {
    return this.#index.union(column, codes, (series) => this.#codeOf(series, column));
  }

  retireAll(): void {
    this.#keys.retireAll();
  }

  #codeOf(series: number, column: number): number {
    const key = this.keyOf(series);
    return column === MEASURE ? key.measureCode() : key.dimensionCode(column - 1);
  }

  #coded(definition: SeriesDefinition): CodedSeries {
    const dictionary = this.#dictionary;
    return {
      measureCode: dictionary.intern(definition.measureName),
      dimensionIds: definition.dimensions.map((dimension) => dimension.id),
      dimensionCodes: definition.dimensions.map((dimension) => dictionary.intern(dimension.value)),
    };
  }

  #find(coded: CodedSeries): number {
    KEY.encode(coded);
    return this.#keys.find(KEY);
  }

  /** Adds the series that `#find()` has just encoded and not found. */
  #add(coded: CodedSeries, space: SpaceCoordinate): number {
    const series = this.#keys.add(KEY);
    if (series === this.isLogged.length) this.#grow(grownLength(series));
    this.count = series + 1;
    this.spaceHigh[series] = space.high;
    this.spaceLow[series] = space.low;
    this.lastSeen[series * 2 + 1] = LOWEST_HI;
    this.firstChunk[series] = -1;
    this.lastChunk[series] = -1;
    this.#index.add(MEASURE, coded.measureCode, series);
    for (let i = 0; i < coded.dimensionIds.length; i++) {
      const id = coded.dimensionIds[i]!;
      this.#index.add(1 + id, coded.dimensionCodes[i]!, series);
      if (id >= this.#dimensionIds) this.#dimensionIds = id + 1;
    }
    return series;
  }

  #grow(capacity: number): void {
    const memory = this.#memory;
    this.lastSeen = resized(memory, this.lastSeen, capacity * 2);
    this.firstChunk = resized(memory, this.firstChunk, capacity);
    this.lastChunk = resized(memory, this.lastChunk, capacity);
    this.isLogged = resized(memory, this.isLogged, capacity);
    this.spaceHigh = resized(memory, this.spaceHigh, capacity);
    this.spaceLow = resized(memory, this.spaceLow, capacity);
  }
}

/** Intersects two ascending lists, overwriting the first. */
function intersection(ids: Int32Array, others: Int32Array): Int32Array {
  let end = 0;
  for (let at = 0, other = 0; at < ids.length && other < others.length;) {
    if (ids[at]! > others[other]!) other++;
    else if (ids[at]! < others[other]!) at++;
    else ids[end++] = ids[at++]!;
  }
  return ids.subarray(0, end);
}
