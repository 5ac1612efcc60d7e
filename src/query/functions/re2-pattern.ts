/**
 * Translates a subset of Java patterns for RE2, which DuckDB runs without calling JavaScript. A
 * translation matches exactly what java-regexp.ts matches, and all other patterns are declined.
 *
 *   accepted   literals, plain classes, `.`, `\d \w \s \D \W \S`, groups, alternatives, greedy and
 *              lazy quantifiers, `^ $ \A \z \Z \b`, and the flags `i` (for ASCII) and `s`
 *   declined   everything else, including invalid patterns, so that they fail as usual. Repeating
 *              something that can be empty is declined, because engines end such loops differently.
 *              So is `\B`, which RE2 also matches between the bytes of one character.
 *
 * The translation relies on none of RE2's flags and shorthands: all classes are written out.
 */
import { RE2_PATTERN_SIZE_MAX } from '../../base/limits/query.ts';
import {
  escapedCharacter,
  LINE_TERMINATORS,
  PatternReader,
} from '../../base/text/java-regexp-class.ts';

export interface Re2Pattern {
  readonly source: string;
  readonly groupCount: number;
  readonly groupNames: ReadonlyMap<string, number>;
  /** The groups that take part in every match. Engines report the others differently. */
  readonly mandatoryGroups: readonly number[];
  readonly canBeEmpty: boolean;
  /** If true, the translation is valid only for strings that do not end with a line terminator. */
  readonly hasDollar: boolean;
}

/** Returns undefined if the pattern is outside the subset. */
export function translateToRe2(pattern: string): Re2Pattern | undefined {
  if (pattern.length > RE2_PATTERN_SIZE_MAX) return undefined;
  try {
    return new Translator(pattern).translate();
  } catch {
    // The pattern is declined, or has an escape that java-regexp.ts has to read or reject.
    return undefined;
  }
}

interface Node {
  readonly source: string;
  readonly canBeEmpty: boolean;
  /** The number of character ranges after counted repetitions have been expanded. */
  readonly size: number;
  readonly mandatoryGroups: readonly number[];
}

/** The first and the last code point. */
type Range = readonly [number, number];

const rangeOf = (ends: string): Range => [ends.charCodeAt(0), ends.charCodeAt(ends.length - 1)];

const SHORTHANDS: Readonly<Record<string, readonly Range[]>> = {
  d: ['09'].map(rangeOf),
  w: ['09', 'AZ', '_', 'az'].map(rangeOf),
  s: ['\t\r', ' '].map(rangeOf),
};

/** A code point that no string contains. */
const SURROGATE: Range = [0xd800, 0xd800];

function decline(): never {
  throw new Error('The pattern is outside the subset for RE2');
}

class Translator {
  readonly #reader: PatternReader;
  readonly #names = new Map<string, number>();
  #flags = { i: false, s: false };
  #groups = 0;
  #hasDollar = false;

  constructor(pattern: string) {
    this.#reader = new PatternReader(pattern);
  }

  translate(): Re2Pattern {
    const { source, canBeEmpty, size, mandatoryGroups } = this.#alternatives();
    if (!this.#reader.isAtEnd || size > RE2_PATTERN_SIZE_MAX) decline();
    return {
      source,
      groupCount: this.#groups,
      groupNames: this.#names,
      mandatoryGroups: [0, ...mandatoryGroups],
      canBeEmpty,
      hasDollar: this.#hasDollar,
    };
  }

  #alternatives(): Node {
    const first = this.#sequence();
    const nodes = [first];
    while (this.#reader.take(/\|/y)) nodes.push(this.#sequence());
    if (nodes.length === 1) return first;
    return {
      source: nodes.map((node) => node.source).join('|'),
      canBeEmpty: nodes.some((node) => node.canBeEmpty),
      size: sizeOf(nodes),
      mandatoryGroups: [],
    };
  }

  #sequence(): Node {
    const nodes: Node[] = [];
    while (!this.#reader.take(/(?=[|)]|$)/y)) {
      const flags = this.#reader.take(/\(\?([is]+)\)/y)?.[1];
      if (flags === undefined) nodes.push(this.#quantified(this.#atom()));
      else this.#setFlags(flags);
    }
    return {
      source: nodes.map((node) => node.source).join(''),
      canBeEmpty: nodes.every((node) => node.canBeEmpty),
      size: sizeOf(nodes),
      mandatoryGroups: nodes.flatMap((node) => node.mandatoryGroups),
    };
  }

  #setFlags(letters: string): void {
    const { i, s } = this.#flags;
    this.#flags = { i: i || letters.includes('i'), s: s || letters.includes('s') };
  }

  #quantified(atom: Node): Node {
    const found = this.#reader.take(/(?:([*+?])|\{(0|[1-9]\d*)(?:,([1-9]\d*)?)?\})\??/y);
    if (found === undefined) return atom;
    const [quantifier, sign, lower, upper] = found;
    const least = Number(lower ?? (sign === '+' ? 1 : 0));
    const copies = Number(upper ?? Math.max(least, 1));
    if (atom.canBeEmpty || copies < least) decline();
    return {
      source: atom.source + quantifier,
      canBeEmpty: least === 0,
      size: atom.size * copies,
      mandatoryGroups: least === 0 ? [] : atom.mandatoryGroups,
    };
  }

  #atom(): Node {
    const reader = this.#reader;
    if (reader.take(/[*+?{]/y)) decline();
    if (reader.take(/\(/y)) return this.#group();
    if (reader.take(/\[/y)) return this.#class();
    if (reader.take(/\^|\\A/y)) return assertion('^');
    if (reader.take(/\\z/y)) return assertion('$');
    if (reader.take(/\\b/y)) return assertion('\\b');
    if (reader.take(/\$|\\Z/y)) {
      this.#hasDollar = true;
      return assertion('$');
    }
    if (reader.take(/\./y)) {
      return classOf(this.#flags.s ? [SURROGATE] : [...LINE_TERMINATORS].map(rangeOf), true);
    }
    const letter = reader.take(/\\([dwsDWS])/y)?.[1];
    if (letter !== undefined) return classOf(shorthand(letter), letter < 'a');
    const code = this.#codePoint();
    return classOf(this.#withOtherCase([code, code]), false);
  }

  #group(): Node {
    const reader = this.#reader;
    const outer = this.#flags;
    const flags = reader.take(/\?([is]*):/y)?.[1];
    const numbers = flags === undefined ? [++this.#groups] : [];
    if (flags === undefined) {
      const name = reader.take(/\?<([A-Za-z][A-Za-z0-9]*)>/y)?.[1];
      if (name !== undefined) this.#names.set(name, this.#groups);
    } else this.#setFlags(flags);
    const inner = this.#alternatives();
    if (!reader.take(/\)/y)) decline();
    this.#flags = outer;
    return {
      source: `(${flags === undefined ? '' : '?:'}${inner.source})`,
      canBeEmpty: inner.canBeEmpty,
      size: inner.size,
      mandatoryGroups: [...numbers, ...inner.mandatoryGroups],
    };
  }

  #class(): Node {
    const reader = this.#reader;
    const isNegated = reader.take(/\^/y) !== undefined;
    const ranges: Range[] = [];
    do {
      if (reader.take(/\[|&&/y)) decline();
      const letter = reader.take(/\\([dws])/y)?.[1];
      ranges.push(...(letter === undefined ? this.#range() : shorthand(letter)));
    } while (!reader.take(/\]/y));
    return classOf(ranges, isNegated);
  }

  #range(): readonly Range[] {
    const from = this.#codePoint();
    const to = this.#reader.take(/-(?=[^\][])/y) ? this.#codePoint() : from;
    // JavaScript would match halves of surrogate pairs, or switch to its Unicode mode.
    if (to < from || to > 0xffff || (from < 0xd800 && to > 0xdfff)) decline();
    return this.#withOtherCase([from, to]);
  }

  #codePoint(): number {
    const reader = this.#reader;
    if (reader.isAtEnd) decline();
    const character = reader.take(/\\/y) ? escapedCharacter(reader) : reader.character();
    const code = character.codePointAt(0) ?? decline();
    return code >= 0xd800 && code <= 0xdfff ? decline() : code;
  }

  #withOtherCase(range: Range): readonly Range[] {
    if (!this.#flags.i) return [range];
    const [from, to] = range;
    if (to > 0x7f) decline();
    const others = ['AZ', 'az'].map(rangeOf).flatMap(([first, last]): Range[] => {
      const [low, high] = [Math.max(from, first), Math.min(to, last)];
      return low <= high ? [[low ^ 0x20, high ^ 0x20]] : [];
    });
    return [range, ...others];
  }
}

function shorthand(letter: string): readonly Range[] {
  return SHORTHANDS[letter.toLowerCase()] ?? decline();
}

function sizeOf(nodes: readonly Node[]): number {
  return nodes.reduce((sum, node) => sum + node.size, 0);
}

function assertion(source: string): Node {
  return { source, canBeEmpty: true, size: 1, mandatoryGroups: [] };
}

function classOf(ranges: readonly Range[], isNegated: boolean): Node {
  const ends = new Set(ranges.flat());
  // RE2 turns `[Kk]` into a literal that ignores case, which in an alternative also matches the
  // Kelvin sign. A third member prevents that.
  const isPair = ends.size === 2 && ranges.every(([from, to]) => from === to);
  const inside = (isPair ? [...ranges, SURROGATE] : ranges)
    .map(([from, to]) => (from === to ? escaped(from) : `${escaped(from)}-${escaped(to)}`))
    .join('');
  const isLiteral = ranges.length === 1 && ends.size === 1 && !isNegated;
  const source = isLiteral ? inside : `[${isNegated ? '^' : ''}${inside}]`;
  return { source, canBeEmpty: false, size: ranges.length, mandatoryGroups: [] };
}

function escaped(code: number): string {
  const character = String.fromCodePoint(code);
  return /[\w/=,]/.test(character) ? character : `\\x{${code.toString(16)}}`;
}
