/**
 * Lets GROUP BY, distinct counts and filters treat strings as small integers. Each tile or row
 * group stores a string as a code, an index into its own dictionary, so codes from different
 * sources cannot be compared. This file translates them into ordinals, which are equal for equal
 * strings throughout a scan. Ordinal 0 is NULL.
 *
 * A code is translated when a row first has it, by looking its string up in a TextTable. The result
 * is kept in a mapping (ordinal-cache.ts), so each further row costs one array lookup. The ordinals
 * can also be those of a function's results, as for `GROUP BY url_extract_host(url)`.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Operand, TextFunction } from '../../../operators/api.ts';
import type { ColumnDictionary, VectorSource } from '../rows/open-tile.ts';
import { type DerivedTexts, SharedDerivedTexts } from '../rows/text-functions.ts';
import { NO_DICTIONARY, NO_INTS } from '../rows/vector.ts';
import { ColumnOrdinals } from './ordinal-cache.ts';
import type { TextTable } from './text-table.ts';

/**
 * Filters stop adding strings to a table of this size, because nothing else limits how many
 * different strings they see.
 */
const FILTERED_BYTES_MAX = 1024 * 1024;
/**
 * A dictionary gets no mapping if it has more than this many codes for each row that is read,
 * because allocating the mapping would cost more than it saves.
 */
const CODES_PER_ROW_MAX = 256;

/** A set of strings, given by their ordinals in `table`. It may include 0, the ordinal of NULL. */
export interface TextSet {
  readonly table: TextTable;
  readonly ordinals: Int32Array;
}

/** Translates the codes of one column, after applying any functions to their strings. */
export class TextOrdinals {
  readonly table: TextTable;
  /**
   * For each code of the bound dictionary, its ordinal plus 1, or 0 if it has not been translated.
   * It is empty if the dictionary is too large to be worth a mapping.
   */
  mapping = NO_INTS;
  readonly #column: ColumnOrdinals;
  readonly #derived: DerivedTexts | undefined;
  #members: Map<TextSet, Uint8Array> | undefined;
  #dictionary = NO_DICTIONARY;
  #hashes: Uint8Array | undefined;

  constructor(column: ColumnOrdinals, derived: DerivedTexts | undefined) {
    this.table = column.table;
    this.#column = column;
    this.#derived = derived;
  }

  /** Sets the dictionary to which the codes of later calls refer. */
  bind(source: VectorSource, dictionary: ColumnDictionary): void {
    if (dictionary === this.#dictionary) return;
    this.#dictionary = dictionary;
    this.#hashes = undefined;
    // The mapping is cached under an object that outlives the statement. For a tile, `dictionary`
    // does not, because it belongs to the reader of one snapshot.
    const lasting = source.reader === undefined ? dictionary : source.dictionary;
    const { size } = dictionary;
    const rows = source.reader?.descriptor.statistics.rows ?? size;
    this.mapping =
      size > rows * CODES_PER_ROW_MAX ? NO_INTS : this.#column.mappingOf(lasting, size);
  }

  ordinalOf(code: number): number {
    if (code >= this.mapping.length) return this.#intern(code);
    this.mapping[code] ||= 1 + this.#intern(code);
    return this.mapping[code] - 1;
  }

  /** The results of hashOf() for the codes of the mapping, and 0 for those not yet requested. */
  get hashesOfCodes(): Uint8Array {
    this.#hashes ??= this.#column.hashesOf(this.mapping);
    return this.#hashes;
  }

  /**
   * Returns one byte of the string's hash, by which groups/row-share.ts divides rows among threads.
   * Unlike the ordinal, it is the same in every thread. It is odd, so that 0 can mean unknown.
   */
  hashOf(code: number): number {
    const known = this.hashesOfCodes;
    if (code >= known.length) return this.table.hashByteOf(this.ordinalOf(code)) | 1;
    known[code] ||= this.table.hashByteOf(this.ordinalOf(code)) | 1;
    return known[code];
  }

  /** Like ordinalOf(), but returns -1 for an untranslated code once the table is large. */
  cheapOrdinalOf(code: number): number {
    const known = (this.mapping[code] ?? 0) - 1;
    return known >= 0 || this.table.bytes > FILTERED_BYTES_MAX ? known : this.ordinalOf(code);
  }

  /**
   * Returns an array, indexed by this column's ordinals, that has 1 for each string in the set. All
   * strings of the set get ordinals here, so an ordinal beyond the array is not in the set.
   */
  membersOf(set: TextSet): Uint8Array {
    this.#members ??= new Map();
    let members = this.#members.get(set);
    if (members !== undefined) return members;
    const { table, ordinals } = set;
    const translated = (ordinal: number) => ordinal && this.table.ofUtf8(table.utf8(ordinal));
    const own = table === this.table ? ordinals : ordinals.map(translated);
    members = new Uint8Array(this.table.count + 1);
    for (const ordinal of own) members[ordinal] = ordinal === 0 ? 0 : 1;
    this.#members.set(set, members);
    return members;
  }

  /** Returns the string of a code, after any functions. */
  textOf(code: number): string | null {
    return this.#derived ? this.#derived.of(this.#dictionary, code) : this.#dictionary.text(code);
  }

  #intern(code: number): number {
    if (this.#derived === undefined) return this.table.ofUtf8(this.#dictionary.utf8(code));
    const text = this.textOf(code);
    return text === null ? 0 : this.table.ofText(text);
  }
}

/** Gives the filters, keys and aggregates of a kernel the same ordinals for the same strings. */
export class ScanOrdinals {
  /** The results of the kernel's sub-queries, by the ids of their scans. */
  sets: ReadonlyMap<number, TextSet> | undefined;
  readonly #derived: SharedDerivedTexts;
  readonly #cached: ((name: string) => ColumnOrdinals) | undefined;
  #byName: Map<string, TextOrdinals> | undefined;

  /** `cached` provides the ordinals of measures. Without it, they last only for this scan. */
  constructor(derived = new SharedDerivedTexts(), cached?: (name: string) => ColumnOrdinals) {
    this.#derived = derived;
    this.#cached = cached;
  }

  get bytes(): number {
    return sumOf([...(this.#byName?.values() ?? [])], ({ table }) => table.bytes);
  }

  of(column: Operand, functions?: readonly TextFunction[]): TextOrdinals {
    const name = JSON.stringify([column, functions]);
    this.#byName ??= new Map();
    let ordinals = this.#byName.get(name);
    if (ordinals === undefined) {
      const cached = column.kind === 'measure' ? this.#cached?.(name) : undefined;
      ordinals = new TextOrdinals(cached ?? new ColumnOrdinals(), this.#derived.of(functions));
      this.#byName.set(name, ordinals);
    }
    return ordinals;
  }
}
