/**
 * The canonical form of a series and its coordinate in the space of a table:
 *
 *   high 32 bits   hash32(partition key)     one contiguous range per key
 *   low 32 bits    hash32(canonical form)    spreads the series of one key
 *
 * The canonical form lists the dimensions by name (in the order of UTF-16 code units), then the
 * measure name, each one preceded by its length, so that no two series have the same form. Data on
 * disk depends on these hashes, so they must never change.
 */
import { hash32, hash32Range } from '../../base/bytes/hash.ts';
import type { SeriesDefinition, SpaceCoordinate } from '../contract.ts';
import { TextList } from '../log/text-list.ts';

export function spaceOf(definition: SeriesDefinition): SpaceCoordinate {
  return {
    high: hash32(definition.partitionKey),
    low: hash32(canonicalSeriesKey(definition)),
  };
}

export function canonicalSeriesKey(definition: SeriesDefinition): string {
  const sorted = [...definition.dimensions].sort((a, b) => (a.name < b.name ? -1 : 1));
  let key = '';
  for (const { name, value } of sorted) key += measured(name) + measured(value);
  return key + measured(definition.measureName);
}

function measured(text: string): string {
  return `${text.length}:${text}`;
}

/** The parts of the canonical form that is being hashed. */
const CANONICAL = new TextList();
const LENGTH_PREFIXES = Array.from({ length: 100 }, (_, length) => `${length}:`);

/** Computes spaceOf() from the UTF-8 of values, for series that have the same names. */
export class SeriesHasher {
  /** The indexes of the values in the order of their names. */
  readonly #order: readonly number[];
  /** The parts of the canonical form before each of them, and after the last. */
  readonly #fixed: readonly string[];
  readonly #keyAt: number;
  readonly #keyHash: number;

  /** The partition key is the value with this index, or a constant. */
  constructor(names: readonly string[], measureName: string, partitionKey: number | string) {
    this.#order = [...names.keys()].sort((a, b) => (names[a]! < names[b]! ? -1 : 1));
    this.#fixed = [...this.#order.map((at) => names[at]!), measureName].map(measured);
    this.#keyAt = typeof partitionKey === 'number' ? partitionKey : -1;
    this.#keyHash = hash32(String(partitionKey));
  }

  high({ bytes, offsets }: TextList): number {
    const at = this.#keyAt;
    return at < 0 ? this.#keyHash : hash32Range(bytes, offsets[at]!, offsets[at + 1]!);
  }

  low(values: TextList): number {
    const order = this.#order;
    CANONICAL.clear();
    for (let at = 0; at < order.length; at++) {
      const length = utf16Length(values, order[at]!);
      CANONICAL.add(this.#fixed[at]!);
      CANONICAL.add(LENGTH_PREFIXES[length] ?? `${length}:`);
      CANONICAL.addListed(values, order[at]!);
    }
    CANONICAL.add(this.#fixed[order.length]!);
    return hash32Range(CANONICAL.bytes, 0, CANONICAL.end);
  }
}

/** Continuation bytes add nothing, and a character of four bytes has two code units. */
function utf16Length({ bytes, offsets }: TextList, text: number): number {
  let length = 0;
  for (let at = offsets[text]!; at < offsets[text + 1]!; at++)
    length += +((bytes[at]! & 0xc0) !== 0x80) + +(bytes[at]! >= 0xf0);
  return length;
}
