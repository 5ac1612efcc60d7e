/**
 * Reads the tables of Zstandard's finite state entropy coding (RFC 8878, section 4.1). A block
 * describes each table by how many of its states each symbol has.
 */

export interface Distribution {
  /** The table has 2 ** log states. */
  readonly log: number;
  /** How many states each symbol has. With -1 it has one, which is at the end of the table. */
  readonly counts: readonly number[];
}

/**
 * Each state stands for a symbol. The next state is `bases[state]` plus the value of the next
 * `bits[state]` bits of the stream.
 */
export interface StateTable {
  readonly log: number;
  readonly symbols: Uint8Array;
  readonly bits: Uint8Array;
  readonly bases: Uint16Array;
}

export function damaged(options?: ErrorOptions): Error {
  return new Error('the Zstandard data is damaged', options);
}

/** Returns up to 16 bits from this bit on. Bits outside the array are read as zeros. */
export function bitsAt(bytes: Uint8Array, bit: number, count: number): number {
  const at = bit >> 3;
  const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
  return (word >> (bit & 7)) & ((1 << count) - 1);
}

export function highestBit(value: number): number {
  return 31 - Math.clz32(value);
}

/** Reads the distribution that starts at this byte. `end` is the first byte after it. */
export function readDistribution(
  bytes: Uint8Array,
  from: number,
  limits: { readonly logMax: number; readonly symbolsMax: number },
): Distribution & { readonly end: number } {
  let bit = from * 8;
  const take = (count: number) => {
    bit += count;
    return bitsAt(bytes, bit - count, count);
  };
  const log = take(4) + 5;
  if (log > limits.logMax) throw damaged();
  const counts: number[] = [];
  for (let left = 1 << log; left > 0;) {
    // The stored value is the count plus one, so it is at most `left + 1`. With `width + 1` bits,
    // `spare` codes would be unused. The format therefore saves a bit on that many small values.
    const width = highestBit(left + 1);
    const spare = (2 << width) - 1 - (left + 1);
    const low = take(width);
    const count = low - 1 + (low >= spare && take(1) === 1 ? (1 << width) - spare : 0);
    counts.push(count);
    left -= Math.abs(count);
    // A count of zero is followed by two bits with the number of further zeros. If that number is
    // 3, another two bits follow.
    for (let zeros = count === 0 ? 3 : 0; zeros === 3 && counts.length <= limits.symbolsMax;) {
      zeros = take(2);
      for (let each = 0; each < zeros; each++) counts.push(0);
    }
    if (counts.length > limits.symbolsMax) throw damaged();
  }
  return { log, counts, end: Math.ceil(bit / 8) };
}

export function stateTableOf({ log, counts }: Distribution): StateTable {
  const size = 1 << log;
  const symbols = new Uint8Array(size);
  let rareFrom = size;
  for (const [symbol, count] of counts.entries()) if (count < 0) symbols[--rareFrom] = symbol;
  const step = (size >> 1) + (size >> 3) + 3;
  let state = 0;
  for (const [symbol, count] of counts.entries()) {
    for (let each = 0; each < count; each++) {
      symbols[state] = symbol;
      do state = (state + step) & (size - 1);
      while (state >= rareFrom);
    }
  }
  // The states of a symbol get the ranks count, count + 1 and so on. The rank of a state
  // determines how many bits it reads, and its base.
  const [bits, bases, ranks] = [new Uint8Array(size), new Uint16Array(size), counts.map(Math.abs)];
  for (let at = 0; at < size; at++) {
    const rank = ranks[symbols[at]!]!++;
    bits[at] = log - highestBit(rank);
    bases[at] = (rank << bits[at]!) - size;
  }
  return { log, symbols, bits, bases };
}
