/**
 * Caches one entry, such as the results of a string filter, for the dictionary of each source of a
 * scan. A source is a tile in memory or a row group of a file, and its rows refer to strings by
 * their codes in its own dictionary. text-test.ts and text-hashes.ts use this class.
 *
 * Entries are stored under the index of their source. A scan alternates between its tiles, and each
 * has its own index, so each keeps its entry. The row groups of an object are read one after the
 * other and share one index, so the entry of one is replaced by that of the next.
 */
export class ByDictionary<Dictionary, Entry> {
  readonly #create: (dictionary: Dictionary) => Entry;
  readonly #dictionaries: Dictionary[] = [];
  readonly #entries: Entry[] = [];

  constructor(create: (dictionary: Dictionary) => Entry) {
    this.#create = create;
  }

  of(index: number, dictionary: Dictionary): Entry {
    if (this.#dictionaries[index] !== dictionary) {
      this.#dictionaries[index] = dictionary;
      this.#entries[index] = this.#create(dictionary);
    }
    return this.#entries[index]!;
  }
}
