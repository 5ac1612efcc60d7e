/**
 * Evaluates string conditions (comparisons, IN and simple LIKE patterns) directly on UTF-8 bytes,
 * which is several times faster than decoding each string. text-test.ts and page-sweep.ts try it
 * first, and decode a string only if its bytes do not decide.
 *
 * In UTF-8, the encoding of one character never occurs inside that of another, so a match of bytes
 * is a match of characters.
 */
import { assertNever } from '../../../base/assert.ts';
import { hash32Range } from '../../../base/bytes/hash.ts';
import type { Utf8Span } from '../../../base/bytes/utf8-span.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import type { KernelComparison, TextCondition } from '../../../operators/api.ts';

export interface ByteMatcher {
  /** Whether testing a string takes about as long as locating it. */
  readonly isCheap: boolean;
  /** Returns undefined if the string has to be decoded to decide. */
  matches(text: Utf8Span): boolean | undefined;
}

/** Returns undefined for a condition that can only be tested on decoded strings. */
export function byteMatcher(condition: TextCondition): ByteMatcher | undefined {
  switch (condition.kind) {
    case 'compare': {
      const { kind: _kind, operator, text, ...rest } = condition;
      noOtherFields(rest);
      if (UNPAIRED_SURROGATE.test(text)) return undefined;
      const isEquality = operator === '=' || operator === '<>';
      return isEquality ? new Equality(text, operator === '=') : new Ordering(text, operator);
    }
    case 'in': {
      const { kind: _kind, texts, ...rest } = condition;
      noOtherFields(rest);
      return new Membership(texts);
    }
    case 'like': {
      const { kind: _kind, pattern, escape: escapeChar, ...rest } = condition;
      noOtherFields(rest);
      const isPlain = escapeChar === undefined && !pattern.includes('_');
      if (!isPlain || UNPAIRED_SURROGATE.test(pattern)) return undefined;
      return pattern.includes('%') ? new Wildcards(pattern) : new Equality(pattern, true);
    }
    case 'is-null':
    case 'regexp':
      return undefined;
    default:
      return assertNever(condition, 'text condition');
  }
}

/** Such a character has no UTF-8 encoding. */
const UNPAIRED_SURROGATE = /\p{Surrogate}/u;
const encoder = new TextEncoder();

function isAt(literal: Uint8Array, bytes: Uint8Array, from: number): boolean {
  for (let i = 0; i < literal.length; i++) if (bytes[from + i] !== literal[i]) return false;
  return true;
}

class Equality implements ByteMatcher {
  readonly isCheap = true;
  readonly #constant: Uint8Array;
  readonly #expected: boolean;

  constructor(constant: string, expected: boolean) {
    this.#constant = encoder.encode(constant);
    this.#expected = expected;
  }

  matches({ bytes, from, length }: Utf8Span): boolean {
    const constant = this.#constant;
    return (length === constant.length && isAt(constant, bytes, from)) === this.#expected;
  }
}

class Ordering implements ByteMatcher {
  readonly isCheap = true;
  readonly #constant: Uint8Array;
  /** The results for a string that is less than, equal to, and greater than the constant. */
  readonly #results: readonly boolean[];

  constructor(constant: string, operator: KernelComparison) {
    this.#constant = encoder.encode(constant);
    this.#results = ['<', '=', '>'].map((sign) => operator.includes(sign));
  }

  matches({ bytes, from, length }: Utf8Span): boolean {
    const constant = this.#constant;
    const common = Math.min(length, constant.length);
    let at = 0;
    while (at < common && bytes[from + at] === constant[at]) at += 1;
    const difference = at < common ? bytes[from + at]! - constant[at]! : length - constant.length;
    return this.#results[Math.sign(difference) + 1]!;
  }
}

/** Hashes are cut to this size, so that the runtime stores them as small integers. */
const HASH_MASK = 2 ** 30 - 1;

/**
 * Implements IN as a prefilter: it rejects the strings whose length or hash is not that of any
 * constant, and leaves the others to be decoded and compared.
 */
class Membership implements ByteMatcher {
  readonly isCheap = true;
  /** One bit for each length, modulo 32. */
  #lengths = 0;
  readonly #hashes = new Set<number>();

  constructor(constants: readonly string[]) {
    for (const constant of constants) {
      const bytes = encoder.encode(constant);
      this.#lengths |= 1 << bytes.length;
      this.#hashes.add(hash32Range(bytes, 0, bytes.length) & HASH_MASK);
    }
  }

  matches({ bytes, from, length }: Utf8Span): false | undefined {
    if ((this.#lengths & (1 << length)) === 0) return false;
    const hash = hash32Range(bytes, from, from + length) & HASH_MASK;
    return this.#hashes.has(hash) ? undefined : false;
  }
}

/** In longer strings, the runtime's substring search is faster despite the cost of calling it. */
const SEARCHED_BYTES_MAX = 128;

/** Matches a pattern of LIKE that has at least one `%`, and no other special character. */
class Wildcards implements ByteMatcher {
  readonly isCheap: boolean;
  readonly #prefix: Uint8Array;
  readonly #middle: readonly Uint8Array[];
  readonly #suffix: Uint8Array;

  constructor(pattern: string) {
    const literals = pattern.split('%').map((literal) => encoder.encode(literal));
    this.#prefix = literals[0]!;
    this.#middle = literals.slice(1, -1).filter(({ length }) => length > 0);
    this.#suffix = literals.at(-1)!;
    this.isCheap = this.#middle.length === 0;
  }

  matches({ bytes, from, length }: Utf8Span): boolean {
    let at = from + this.#prefix.length;
    const end = from + length - this.#suffix.length;
    if (at > end || !isAt(this.#prefix, bytes, from) || !isAt(this.#suffix, bytes, end)) {
      return false;
    }
    for (const literal of this.#middle) {
      const found = indexOf(literal, bytes, at, end);
      if (found < 0) return false;
      at = found + literal.length;
    }
    return true;
  }
}

/** Returns the first position of the literal within [from, until), or -1. */
function indexOf(literal: Uint8Array, bytes: Uint8Array, from: number, until: number): number {
  if (until - from > SEARCHED_BYTES_MAX) {
    const found = Buffer.prototype.indexOf.call(bytes.subarray(from, until), literal);
    return found < 0 ? -1 : from + found;
  }
  const first = literal[0];
  for (let at = from; at <= until - literal.length; at++) {
    if (bytes[at] === first && isAt(literal, bytes, at)) return at;
  }
  return -1;
}
