/**
 * Checks the compressed blocks of a Zstandard frame (RFC 8878, section 3.1.1.3) before the library
 * fzstd decodes them. fzstd trusts their tables and lengths, so a few damaged bytes could keep it
 * busy for ever. It also misreads some very large offsets. Other damage is left to fzstd and to the
 * frame's checksum.
 *
 * A block has literals, which are bytes to output as they are, and sequences. Each sequence outputs
 * the next few literals, and then a match, which is a copy of earlier output. The layout is:
 *
 *   literals │ number of sequences │ three tables │ the sequences, as bits that are read backwards
 */
import {
  bitsAt,
  damaged,
  highestBit,
  readDistribution,
  type StateTable,
  stateTableOf,
} from './zstandard-tables.ts';

const [RAW_LITERALS, REPEATED_LITERAL, HUFFMAN_LITERALS] = [0, 1, 2];
const [PREDEFINED_TABLE, SINGLE_SYMBOL, DESCRIBED_TABLE] = [0, 1, 2];
/**
 * A Huffman table lists the lengths of its codes, which the format calls weights. If its first byte
 * is below this value, the weights are themselves compressed with a state table.
 */
const PLAIN_WEIGHTS_MIN = 128;

const times = (count: number, value: number) => new Array<number>(count).fill(value);
const upTo16 = (from: number) => Array.from({ length: 17 - from }, (_, at) => from + at);

/** A length is `bases[symbol]` plus the value of the next `bits[symbol]` bits of the stream. */
function lengthCodes(shortest: number, bits: readonly number[]) {
  const bases = [shortest];
  for (const width of bits) bases.push(bases.at(-1)! + (1 << width));
  return { bits, bases };
}

const LITERAL_LENGTHS = lengthCodes(0, [...times(16, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, ...upTo16(6)]);
const MATCH_LENGTHS = lengthCodes(3, [
  ...times(32, 0),
  ...[1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, ...upTo16(7)],
]);

/** The literal lengths, the offsets and the match lengths, in the order of their tables. */
const SEQUENCE_FIELDS = [
  {
    logMax: 9,
    symbolsMax: 36,
    predefined: stateTableOf({
      log: 6,
      counts: [
        4,
        3,
        ...times(11, 2),
        1,
        1,
        1,
        ...times(9, 2),
        3,
        2,
        ...times(5, 1),
        ...times(4, -1),
      ],
    }),
  },
  {
    logMax: 8,
    symbolsMax: 32,
    predefined: stateTableOf({
      log: 5,
      counts: [...times(6, 1), 2, 2, 2, ...times(15, 1), ...times(5, -1)],
    }),
  },
  {
    logMax: 9,
    symbolsMax: 53,
    predefined: stateTableOf({
      log: 6,
      counts: [1, 4, 3, ...times(6, 2), ...times(37, 1), ...times(7, -1)],
    }),
  },
] as const;

/** One instance checks the blocks of one frame, because a block may reuse earlier tables. */
export class BlockChecker {
  readonly #blockBytesMax: number;
  readonly #tables: StateTable[] = [];

  constructor(blockBytesMax: number) {
    this.#blockBytesMax = blockBytesMax;
  }

  /** Throws unless the content of this compressed block is safe to decode. */
  check(block: Uint8Array): void {
    const literals = checkLiterals(block);
    const { count, end } = sequenceCount(block, literals.end);
    let outputBytes = literals.bytes;
    if (count > 0) {
      const stream = block.subarray(this.#readTables(block, end));
      const sums = sumSequences(stream, count, this.#tables);
      if (sums.literalBytes > literals.bytes) throw damaged();
      outputBytes += sums.matchBytes;
    }
    if (end > block.length || outputBytes > this.#blockBytesMax) throw damaged();
  }

  /** Returns the first byte after the tables. */
  #readTables(block: Uint8Array, from: number): number {
    let at = from + 1;
    for (const [index, field] of SEQUENCE_FIELDS.entries()) {
      const mode = (block[from]! >> (6 - 2 * index)) & 3;
      if (mode === PREDEFINED_TABLE) this.#tables[index] = field.predefined;
      else if (mode === SINGLE_SYMBOL) {
        const symbol = block[at++];
        if (symbol === undefined || symbol >= field.symbolsMax) throw damaged();
        this.#tables[index] = stateTableOf({ log: 0, counts: [...times(symbol, 0), 1] });
      } else if (mode === DESCRIBED_TABLE) {
        const distribution = readDistribution(block, at, field);
        this.#tables[index] = stateTableOf(distribution);
        at = distribution.end;
      } else if (this.#tables[index] === undefined) throw damaged();
    }
    return at;
  }
}

/** Returns the decoded size of the literals, and the position in the block at which they end. */
function checkLiterals(block: Uint8Array): { readonly bytes: number; readonly end: number } {
  const [type, format] = [bitsAt(block, 0, 2), bitsAt(block, 2, 2)];
  // A size has up to 20 bits, which takes two reads.
  const sizeAt = (bit: number, width: number) =>
    bitsAt(block, bit, 4) + 16 * bitsAt(block, bit + 4, width - 4);
  if (type === RAW_LITERALS || type === REPEATED_LITERAL) {
    const header = [1, 2, 1, 3][format]!;
    const bytes = header === 1 ? sizeAt(3, 5) : sizeAt(4, 8 * header - 4);
    return { bytes, end: header + (type === RAW_LITERALS ? bytes : 1) };
  }
  const width = [10, 10, 14, 18][format]!;
  const header = (4 + 2 * width) / 8;
  if (type === HUFFMAN_LITERALS && block[header]! < PLAIN_WEIGHTS_MIN) {
    // Weights are decoded until their bits run out. If one symbol has all states, decoding it
    // takes no bits, so fzstd would loop for ever.
    const { log, counts } = readDistribution(block, header + 1, { logMax: 6, symbolsMax: 256 });
    if (counts.includes(1 << log)) throw damaged();
  }
  return { bytes: sizeAt(4, width), end: header + sizeAt(4 + width, width) };
}

function sequenceCount(block: Uint8Array, at: number) {
  const [first = 0, second = 0, third = 0] = block.subarray(at, at + 3);
  if (first < 128) return { count: first, end: at + 1 };
  if (first < 255) return { count: (first - 128) * 256 + second, end: at + 2 };
  return { count: 0x7f00 + second + third * 256, end: at + 3 };
}

/** Adds up the lengths of the sequences. Throws unless they take exactly the bits of the stream. */
function sumSequences(stream: Uint8Array, count: number, tables: readonly StateTable[]) {
  const [literals, offsets, matches] = tables as [StateTable, StateTable, StateTable];
  // Reading goes backwards, and starts below the highest set bit of the last byte.
  const last = stream.at(-1);
  if (!last) throw damaged();
  let bit = (stream.length - 1) * 8 + highestBit(last);
  const take = (width: number) => {
    bit -= width;
    return width === 0 ? 0 : bitsAt(stream, bit, width);
  };
  // These are the current states of the three tables.
  let literal = take(literals.log);
  let offset = take(offsets.log);
  let match = take(matches.log);
  let [literalBytes, matchBytes] = [0, 0];
  for (let left = count; left > 0 && bit >= 0; left--) {
    const offsetWidth = offsets.symbols[offset]!;
    bit -= offsetWidth;
    checkOffset(stream, bit, offsetWidth);
    const matchCode = matches.symbols[match]!;
    matchBytes += MATCH_LENGTHS.bases[matchCode]! + take(MATCH_LENGTHS.bits[matchCode]!);
    const literalCode = literals.symbols[literal]!;
    literalBytes += LITERAL_LENGTHS.bases[literalCode]! + take(LITERAL_LENGTHS.bits[literalCode]!);
    if (left === 1) break;
    literal = literals.bases[literal]! + take(literals.bits[literal]!);
    match = matches.bases[match]! + take(matches.bits[match]!);
    offset = offsets.bases[offset]! + take(offsets.bits[offset]!);
  }
  if (bit !== 0) throw damaged();
  return { literalBytes, matchBytes };
}

/**
 * Throws if fzstd would misread an offset. It reads four bytes of the stream, but a long offset
 * that starts in the middle of a byte can have set bits in a fifth.
 */
function checkOffset(stream: Uint8Array, bit: number, width: number): void {
  const lost = (bit & 7) + width - 32;
  if (bit < 0 || lost <= 0 || bitsAt(stream, bit + width - lost, lost) === 0) return;
  throw new Error(
    'its Zstandard matches are more than 64 MB apart; unpack it, or compress it without --long',
  );
}
