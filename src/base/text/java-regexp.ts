/**
 * Java regular expressions on JavaScript's engine.
 *
 * The translation uses only what V8 can also run in linear time: no flags, and no lookaround unless
 * the pattern itself has some. V8 then falls back from backtracking to its linear engine when a
 * pattern takes too long, provided that the process sets REGEXP_V8_FLAGS. Patterns outside of that
 * subset (lookaround, back references, possessive and atomic groups, Unicode properties, `(?m)`)
 * are rejected if they nest unbounded repetitions, because backtracking can then take exponential
 * time.
 *
 * The translation differs from the Java pattern in these ways:
 *   flags    `(?i)` widens letters (`a` to `[aA]`), `(?s)` and `(?m)` rewrite `.`, `^` and `$`
 *   groups   every group is named g1, g2 …, so that added groups do not shift the numbers
 *   `.`      and negated classes take a surrogate pair as one character
 *   `$`      also matches before a final line terminator: a second translation, used only for
 *            texts that end with one
 * These are rejected with an error that names them: `\G`, `\X`, `(?U)`, `(?u)`, `(?d)`, `\N{…}`.
 */
import {
  ANY_BUT_NEWLINE,
  ANY_CHARACTER,
  escapedCharacter,
  escapeLiteral,
  LINE_BREAK,
  LINE_TERMINATORS,
  PatternReader,
  type RegexpFlags,
  readClass,
  shorthandClass,
  UNIT_BUT_NEWLINE,
  unsupported,
} from './java-regexp-class.ts';

/** Flags for setFlagsFromString of node:v8, to be set in the thread that runs the functions. */
export const REGEXP_V8_FLAGS: readonly string[] = [
  '--enable-experimental-regexp-engine-on-excessive-backtracks',
  '--regexp-backtracks-before-fallback=20000',
];

export interface JavaRegexp {
  readonly groupCount: number;
  /** The numbers of the named groups. */
  readonly groupNames: ReadonlyMap<string, number>;
  /** The expression to use for a text. It is global, and the caller sets its lastIndex. */
  expressionFor(text: string): RegExp;
}

const SURROGATE = /[\ud800-\udfff]/;

function endsLine(text: string): boolean {
  const last = text.charCodeAt(text.length - 1);
  return (last < 0x20 || last > 0x7f) && LINE_TERMINATORS.includes(text.at(-1)!);
}

export function translateJavaRegexp(pattern: string): JavaRegexp {
  const plain = new Translator(pattern, false).translate();
  let terminated: RegExp | undefined;
  return {
    groupCount: plain.groupCount,
    groupNames: plain.groupNames,
    expressionFor(text) {
      if (!plain.hasDollar || !endsLine(text)) {
        return plain.ofUnits && !SURROGATE.test(text) ? plain.ofUnits : plain.expression;
      }
      terminated ??= new Translator(pattern, true).translate().expression;
      return terminated;
    },
  };
}

/** Returns the expression for a text, set to search from its start. */
export function expressionAtStart(regexp: JavaRegexp, text: string): RegExp {
  const expression = regexp.expressionFor(text);
  expression.lastIndex = 0;
  return expression;
}

/** Returns the text of a group by its number in the Java pattern. */
export function groupOf(match: RegExpMatchArray, group: number): string | null {
  return group === 0 ? match[0] : (match.groups?.[`g${group}`] ?? null);
}

/** A group that is open, and the flags to restore when it closes. */
interface OpenGroup {
  readonly start: number;
  readonly flags: RegexpFlags;
  readonly close: string;
  unbounded: boolean;
}

class Translator {
  readonly #reader: PatternReader;
  readonly #beforeTerminator: boolean;
  readonly #out: string[] = [];
  readonly #open: OpenGroup[] = [];
  readonly #names = new Map<string, number>();
  #flags: RegexpFlags = { i: false, s: false, m: false, x: false };
  #groups = 0;
  #atomics = 0;
  /** Where the last atom starts in #out. It is undefined where a quantifier cannot follow. */
  #atom: number | undefined;
  #atomUnbounded = false;
  #hasDollar = false;
  #nested = false;
  #nonlinear: string | undefined;
  #unicode = false;

  constructor(pattern: string, beforeTerminator: boolean) {
    this.#reader = new PatternReader(pattern);
    this.#beforeTerminator = beforeTerminator;
  }

  translate() {
    while (!this.#reader.isAtEnd) this.#step();
    if (this.#open.length > 0) this.#fail('Unclosed group');
    if (this.#unicode) this.#nonlinear ??= 'a Unicode class';
    if (this.#nested && this.#nonlinear !== undefined) {
      throw unsupported(`nested repetition together with ${this.#nonlinear}`);
    }
    const flags = this.#unicode ? 'gv' : 'g';
    const source = this.#out.join('');
    const ofUnits = source.replaceAll(ANY_BUT_NEWLINE, UNIT_BUT_NEWLINE);
    return {
      expression: this.#compile(source, flags),
      // Without surrogate pairs, a repeated dot needs no stack for backtracking.
      ofUnits: ofUnits === source ? undefined : this.#compile(ofUnits, flags),
      groupCount: this.#groups,
      groupNames: this.#names as ReadonlyMap<string, number>,
      hasDollar: this.#hasDollar,
    };
  }

  #compile(source: string, flags: string): RegExp {
    try {
      return new RegExp(source, flags);
    } catch (error) {
      const { pattern } = this.#reader;
      throw new Error(`Invalid regular expression '${pattern}': ${(error as Error).message}`);
    }
  }

  #fail(what: string): never {
    const { pattern, at } = this.#reader;
    throw new Error(`Invalid regular expression '${pattern}': ${what} near index ${at}`);
  }

  #step() {
    const character = this.#reader.character();
    switch (character) {
      case '\\':
        return this.#escape();
      case '[':
        return this.#class();
      case '(':
        return this.#openGroup();
      case ')':
        return this.#closeGroup();
      case '|':
        return this.#raw('|');
      case '.':
        return this.#pushAtom(this.#flags.s ? ANY_CHARACTER : ANY_BUT_NEWLINE);
      case '^':
        return this.#raw(this.#flags.m ? this.#lookaround(`(?:^|(?<=${LINE_BREAK}))`) : '^');
      case '$':
        return this.#dollar();
      case '*':
      case '+':
      case '?':
        return this.#quantifier(character, character !== '?');
      case '{':
        return this.#bounds();
      default:
        return this.#plain(character);
    }
  }

  #plain(character: string) {
    if (this.#flags.x && /\s/.test(character)) return;
    if (this.#flags.x && character === '#') this.#reader.take(/[^\n]*\n?/y);
    else this.#pushAtom(escapeLiteral(character, this.#flags));
  }

  #raw(text: string) {
    this.#out.push(text);
    this.#atom = undefined;
  }

  #pushAtom(text: string) {
    this.#atom = this.#out.length;
    this.#atomUnbounded = false;
    this.#out.push(text);
  }

  #lookaround(text: string): string {
    this.#nonlinear ??= 'lookaround or (?m)';
    return text;
  }

  #dollar() {
    if (this.#flags.m) return this.#raw(this.#lookaround(`(?=${LINE_BREAK}|$)`));
    this.#end();
  }

  /** The end of the text, or the place before a final line terminator. */
  #end() {
    this.#hasDollar = true;
    if (this.#beforeTerminator)
      this.#nonlinear ??= '$ or \\Z, on a text that ends with a line break';
    this.#raw(this.#beforeTerminator ? `(?=${LINE_BREAK}?$)` : '$');
  }

  #class() {
    const { text, needsUnicode } = readClass(this.#reader, this.#flags);
    if (needsUnicode) this.#unicode = true;
    this.#pushAtom(text);
  }

  #openGroup() {
    const reader = this.#reader;
    const name = reader.take(/\?<([A-Za-z][A-Za-z0-9]*)>/y)?.[1];
    if (name !== undefined) this.#names.set(name, this.#groups + 1);
    if (name !== undefined || reader.pattern[reader.at] !== '?') {
      return this.#enter(`(?<g${++this.#groups}>`, ')');
    }
    const look = reader.take(/\?(?:=|!|<=|<!)/y);
    if (look) return this.#enter(this.#lookaround(`(${look[0]}`), ')');
    if (!reader.take(/\?>/y)) return this.#flagGroup();
    const atomic = ++this.#atomics;
    this.#nonlinear ??= 'an atomic group';
    this.#enter(`(?=(?<a${atomic}>`, `))\\k<a${atomic}>`);
  }

  /** Reads groups with flags or without capture: `(?i)`, `(?i-s:…)`, `(?:…)`. */
  #flagGroup() {
    const parts = this.#reader.take(/\?([a-zA-Z]*)(?:-([a-zA-Z]+))?([:)])/y);
    if (!parts) this.#fail('Unknown inline modifier or group');
    const before = this.#flags;
    const changed = { ...before };
    for (const flag of parts[1] ?? '') this.#setFlag(changed, flag, true);
    for (const flag of parts[2] ?? '') this.#setFlag(changed, flag, false);
    if (parts[3] === ':') this.#enter('(?:', ')');
    else this.#atom = undefined;
    this.#flags = changed;
  }

  #setFlag(flags: { -readonly [F in keyof RegexpFlags]: boolean }, flag: string, on: boolean) {
    if (flag !== 'i' && flag !== 's' && flag !== 'm' && flag !== 'x') {
      throw unsupported(`inline flag (?${flag})`);
    }
    flags[flag] = on;
  }

  #enter(text: string, close: string) {
    this.#open.push({ start: this.#out.length, flags: this.#flags, close, unbounded: false });
    this.#raw(text);
  }

  #closeGroup() {
    const group = this.#open.pop();
    if (!group) this.#fail("Unmatched closing ')'");
    this.#out.push(group.close);
    this.#flags = group.flags;
    this.#atom = group.start;
    this.#atomUnbounded = group.unbounded;
    this.#noteUnbounded(group.unbounded);
  }

  #noteUnbounded(unbounded: boolean) {
    const group = this.#open.at(-1);
    if (group && unbounded) group.unbounded = true;
  }

  #bounds() {
    const bounds = this.#reader.take(/(\d+)(,?)(\d*)\}/y);
    if (!bounds) this.#fail('Illegal repetition');
    const unbounded = bounds[2] === ',' && bounds[3] === '';
    this.#quantifier(`{${bounds[0]}`, unbounded || Number(bounds[3] || bounds[1]) > 100);
  }

  #quantifier(text: string, unbounded: boolean) {
    const start = this.#atom;
    if (start === undefined) this.#fail(`Dangling meta character '${text}'`);
    if (unbounded && this.#atomUnbounded) this.#nested = true;
    if (unbounded) this.#noteUnbounded(true);
    const suffix = this.#reader.take(/[?+]/y)?.[0];
    this.#out.push(suffix === '?' ? `${text}?` : text);
    if (suffix === '+') {
      const atomic = ++this.#atomics;
      this.#nonlinear ??= 'a possessive quantifier';
      this.#out[start] = `(?=(?<a${atomic}>${this.#out[start] ?? ''}`;
      this.#out.push(`))\\k<a${atomic}>`);
    }
    this.#atom = undefined;
  }

  /** Reads an escape, whose backslash was read. */
  #escape() {
    const reader = this.#reader;
    const [letter] = reader.take(/[QAzZbBR]/y) ?? [];
    switch (letter) {
      case 'Q': {
        const [, quoted = ''] = reader.take(/([\s\S]*?)(?:\\E|$)/y) ?? [];
        for (const each of quoted) this.#pushAtom(escapeLiteral(each, this.#flags));
        return;
      }
      case 'A':
        return this.#raw('^');
      case 'z':
        return this.#raw('$');
      case 'Z':
        return this.#end();
      case 'b':
      case 'B':
        return this.#raw(`\\${letter}`);
      case 'R':
        return this.#pushAtom(LINE_BREAK);
      default:
        return /[k1-9]/.test(reader.pattern[reader.at] ?? '')
          ? this.#backReference()
          : this.#otherEscape();
    }
  }

  #otherEscape() {
    this.#reader.at--;
    const shorthand = shorthandClass(this.#reader);
    if (shorthand) {
      if (shorthand.needsUnicode) this.#unicode = true;
      return this.#pushAtom(shorthand.atom);
    }
    this.#reader.at++;
    this.#pushAtom(escapeLiteral(escapedCharacter(this.#reader), this.#flags));
  }

  #backReference() {
    const parts = this.#reader.take(/k<([A-Za-z][A-Za-z0-9]*)>|(\d)/y);
    if (!parts) this.#fail('Bad back reference');
    const group = parts[2] ? Number(parts[2]) : this.#names.get(parts[1] ?? '');
    if (group === undefined || group > this.#groups) this.#fail('No such group');
    this.#nonlinear ??= 'a back reference';
    this.#pushAtom(`\\k<g${group}>`);
  }
}
