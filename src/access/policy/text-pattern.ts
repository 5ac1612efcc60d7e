/**
 * String patterns in policies. Where wildcards are allowed, `*` matches any sequence of characters
 * and `?` matches one. A variable is replaced by a value from the request:
 *
 *     home/${aws:username}/*      ${aws:username, 'nobody'}  with a default value
 *     100${*}                     a literal asterisk; also ${?} and ${$}
 *
 * A variable's value is matched literally, even if it contains wildcards. For any pattern, matching
 * time is bounded by the product of the two lengths.
 */
import { type FactKey, type Facts, factOf } from './facts.ts';
import { MalformedPolicy } from './malformed-policy.ts';

/** A literal character, or one of the wildcard markers below. */
type Piece = string;
const ANY: Piece = 'any';
const ONE: Piece = 'one';

interface Variable {
  readonly key: FactKey;
  readonly otherwise: string | undefined;
}

export interface PatternRules {
  readonly wildcards: boolean;
  /** Policies of the version 2008-10-17 have no variables. */
  readonly variables: boolean;
  readonly ignoreCase?: boolean;
}

const VARIABLE = /\$\{([^}]*)\}/y;
const NAMED = /^\s*([^\s,]+)\s*(?:,\s*'([^']*)'\s*)?$/;

export class TextPattern {
  readonly #parts: readonly (Piece | Variable)[];
  readonly #ignoreCase: boolean;
  /** The keys of the facts that the pattern depends on. */
  readonly keys: readonly FactKey[];

  /** Throws MalformedPolicy. */
  constructor(text: string, rules: PatternRules) {
    this.#ignoreCase = rules.ignoreCase ?? false;
    const parts = partsOf(this.#folded(text), rules);
    this.#parts = parts;
    this.keys = parts.flatMap((part) => (typeof part === 'string' ? [] : [part.key]));
  }

  /** Whether the pattern is only `*`, and so matches even an absent value. */
  get isAny(): boolean {
    return this.#parts.length > 0 && this.#parts.every((part) => part === ANY);
  }

  /** A pattern with a variable that has no value matches nothing. */
  matches(text: string, facts: Facts): boolean {
    const pieces = this.keys.length === 0 ? (this.#parts as readonly Piece[]) : this.#with(facts);
    return pieces !== undefined && matchesPieces(pieces, this.#folded(text));
  }

  #with(facts: Facts): readonly Piece[] | undefined {
    const pieces: Piece[] = [];
    for (const part of this.#parts) {
      if (typeof part === 'string') {
        pieces.push(part);
        continue;
      }
      const [value = part.otherwise] = facts(part.key) ?? [];
      if (value === undefined) return undefined;
      pieces.push(...this.#folded(value).split(''));
    }
    return pieces;
  }

  #folded(text: string): string {
    return this.#ignoreCase ? text.toLowerCase() : text;
  }
}

function partsOf(text: string, rules: PatternRules): readonly (Piece | Variable)[] {
  const parts: (Piece | Variable)[] = [];
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at);
    VARIABLE.lastIndex = at;
    const found = rules.variables && char === '$' ? VARIABLE.exec(text) : null;
    if (found !== null) {
      parts.push(variableOf(found[1] ?? ''));
      at = VARIABLE.lastIndex - 1;
    } else if (rules.wildcards && char === '*') parts.push(ANY);
    else parts.push(rules.wildcards && char === '?' ? ONE : char);
  }
  return parts;
}

function variableOf(inside: string): Piece | Variable {
  if (['*', '?', '$'].includes(inside)) return inside;
  const [, name = inside, otherwise] = NAMED.exec(inside) ?? [];
  const key = factOf(name);
  if (key === undefined) {
    throw new MalformedPolicy(`The policy variable \${${inside}} is not supported.`);
  }
  return { key, otherwise };
}

function matchesPieces(pieces: readonly Piece[], text: string): boolean {
  let piece = 0;
  let at = 0;
  /** Backtracking state: the last `*`, and the position in the text where its match ends. */
  let any = -1;
  let after = 0;
  while (at < text.length) {
    const expected = pieces[piece];
    if (expected === ANY) {
      any = piece++;
      after = at;
    } else if (expected === ONE || expected === text[at]) {
      piece++;
      at++;
    } else if (any >= 0) {
      piece = any + 1;
      at = ++after;
    } else return false;
  }
  while (pieces[piece] === ANY) piece++;
  return piece === pieces.length;
}
