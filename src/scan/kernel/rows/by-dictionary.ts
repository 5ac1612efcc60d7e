/**
 * Keeps what an operator has learnt about the codes of one dictionary for each source. Tiles are
 * visited in turns, so each keeps its entry. The row groups of an object share one index, so the
 * entry of one is replaced by that of the next.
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
