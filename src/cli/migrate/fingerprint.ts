/**
 * The fingerprint of a set of rows, as SQL that both Timestream and Tessera run. It lets the two
 * sides compare billions of rows without sending them:
 *
 *     cell   an integer that depends on every bit of its value
 *     row    the sum of its cells, each times a factor of its column, modulo a prime
 *     rows   the sum of the rows' squares, each reduced to 31 bits
 *
 * Without the square, two rows could swap a value unnoticed. The prime and the factors are drawn
 * again for each run, so no particular change is always missed. Any one is missed with a
 * probability of less than one in a million. A NULL adds nothing, so a column that one side lacks
 * counts as empty.
 *
 * All arithmetic is exact. Numbers are never converted to text, which the sides format differently.
 */
import { createHash } from 'node:crypto';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { StoredType } from '../../base/types.ts';

export interface HashedColumn {
  readonly name: string;
  readonly type: StoredType;
}

/** A double of a usual magnitude has a whole part and a fraction that each fit a bigint. */
const USUAL = { min: 2 ** -10, max: 2 ** 62, fractionScale: 2 ** 62 };
/**
 * Multiplying a double by a power of two is exact. These factors make whole numbers of the other
 * doubles that have at least the given magnitude. The remainder of such a double is exact too, but
 * takes long to compute.
 */
const SCALES = [
  { magnitude: USUAL.max, factors: [] },
  { magnitude: 2 ** -500, factors: [2 ** 552] },
  { magnitude: 0, factors: [2 ** 537, 2 ** 537] },
];

export class Fingerprint {
  readonly #seed: string;
  /** It lies between 2^30 and 2^31, so that no product exceeds 64 bits. */
  readonly #prime: number;

  constructor(seed: string) {
    this.#seed = seed;
    let prime = 2 ** 30 + this.#drawn('prime') - 1000;
    while (!isPrime(prime)) prime++;
    this.#prime = prime;
  }

  /** Returns the hash of a row, which is between minus and plus the prime. */
  ofRow(columns: readonly HashedColumn[]): string {
    const terms = columns.map((column) => {
      const name = `${column.type} ${column.name}`;
      const cell = `(${this.#cell(column)} + ${this.#drawn(`offset ${name}`)})`;
      return `coalesce(${cell} * ${this.#drawn(`factor ${name}`)} % ${this.#prime}, 0)`;
    });
    return `${balancedSum([`CAST(${this.#drawn('row')} AS bigint)`, ...terms])} % ${this.#prime}`;
  }

  /** Returns what a row with this hash adds to the fingerprint. It is below 2^31. */
  summand(hash: string): string {
    return `bitwise_xor(${hash} * ${hash} % ${this.#prime}, ${hash} * ${hash} / ${2 ** 31})`;
  }

  #cell({ name, type }: HashedColumn): string {
    const [value, prime] = [quotedName(name), this.#prime];
    switch (type) {
      case 'varchar':
        return `from_big_endian_64(xxhash64(CAST(${value} AS varbinary))) % ${prime}`;
      case 'timestamp':
        return `to_nanoseconds(${value}) % ${prime}`;
      case 'boolean':
        return `CAST(${value} AS bigint)`;
      case 'bigint':
        return `${value} % ${prime}`;
      case 'double':
        return this.#ofDouble(value);
    }
  }

  #ofDouble(value: string): string {
    const [prime, drawn] = [this.#prime, (name: string) => this.#drawn(`double ${name}`)];
    const remainder = (whole: string) => `CAST(${whole} AS bigint) % ${prime}`;
    const fraction = `(${value} - truncate(${value})) * ${doubleLiteral(USUAL.fractionScale)}`;
    const usual = `${remainder(`truncate(${value})`)} * ${drawn('whole')} + ${remainder(fraction)}`;
    const branches = [
      [`is_nan(${value})`, drawn('NaN')],
      [`abs(${value}) BETWEEN ${doubleLiteral(USUAL.min)} AND ${doubleLiteral(USUAL.max)}`, usual],
      [`is_infinite(${value})`, `if(${value} > 0, 1, -1) * ${drawn('infinite')}`],
      ...SCALES.map(({ magnitude, factors }, at) => {
        const whole = [value, ...factors.map(doubleLiteral)].join(' * ');
        const cell = `CAST(${whole} % ${doubleLiteral(prime)} AS bigint) + ${drawn(`${at}`)}`;
        return [`abs(${value}) >= ${doubleLiteral(magnitude)}`, cell];
      }),
    ];
    return `CASE ${branches.map(([when, then]) => `WHEN ${when} THEN ${then}`).join(' ')} END % ${prime}`;
  }

  /** Returns a number from 1 to 2^30 that depends only on the seed and the name. */
  #drawn(name: string): number {
    return (createHash('sha256').update(`${this.#seed} ${name}`).digest().readUInt32BE() >>> 2) + 1;
  }
}

/** A literal with an exponent is a double on both sides. */
function doubleLiteral(value: number): string {
  return value.toExponential().replace('e+', 'e');
}

/** A chain of additions would be nested too deeply for a wide table. */
function balancedSum(terms: readonly string[]): string {
  if (terms.length === 1) return terms[0]!;
  const half = terms.length >> 1;
  return `(${balancedSum(terms.slice(0, half))} + ${balancedSum(terms.slice(half))})`;
}

function isPrime(number: number): boolean {
  for (let divisor = 2; divisor * divisor <= number; divisor++)
    if (number % divisor === 0) return false;
  return true;
}
