/**
 * Character classes of Java patterns, such as `[a-z&&[^aeiou]\d]`. A class without intersection,
 * nesting or characters beyond the basic plane stays a plain JavaScript class. Any other needs
 * JavaScript's v flag, which has set operations, with every operand of `&&` in brackets of its own.
 */

/** A pattern that is being read. */
export class PatternReader {
  readonly pattern: string;
  at = 0;

  constructor(pattern: string) {
    this.pattern = pattern;
  }

  get isAtEnd(): boolean {
    return this.at >= this.pattern.length;
  }

  /** Reads what matches the sticky expression here. */
  take(expression: RegExp): RegExpExecArray | undefined {
    expression.lastIndex = this.at;
    const match = expression.exec(this.pattern);
    if (match === null) return undefined;
    this.at = expression.lastIndex;
    return match;
  }

  character(): string {
    const character = String.fromCodePoint(this.pattern.codePointAt(this.at) ?? 0);
    this.at += character.length;
    return character;
  }
}

export interface ClassText {
  readonly text: string;
  readonly needsUnicode: boolean;
}

/** Reads a class from after its opening bracket. */
export function readClass(reader: PatternReader, flags: RegexpFlags, isInner = false): ClassText {
  const isNegated = reader.take(/\^/y) !== undefined;
  const operands = [''];
  let needsUnicode = isInner;
  const character = (): string => {
    const read = reader.take(/\\/y) ? escapedCharacter(reader) : reader.character();
    if (read.length > 1) needsUnicode = true;
    return read;
  };
  const item = (): string => {
    if (reader.take(/\[/y)) {
      needsUnicode = true;
      return readClass(reader, flags, true).text;
    }
    const shorthand = reader.pattern[reader.at] === '\\' ? shorthandClass(reader) : undefined;
    if (shorthand) {
      if (shorthand.insideNeedsUnicode) needsUnicode = true;
      return shorthand.inside;
    }
    const from = character();
    const isRange = reader.take(/-(?=[^\][])/y) !== undefined;
    const to = isRange ? character() : from;
    const range = isRange ? `${escapeInClass(from)}-${escapeInClass(to)}` : escapeInClass(from);
    return flags.i ? range + otherCases(from, to) : range;
  };
  for (let isFirst = true; isFirst || !reader.take(/\]/y); isFirst = false) {
    if (reader.isAtEnd) {
      throw new Error(`Invalid regular expression '${reader.pattern}': Unclosed character class`);
    }
    if (reader.take(/&&/y)) operands.push('');
    else operands.push((operands.pop() ?? '') + item());
  }
  if (operands.length > 1) needsUnicode = true;
  const [only = ''] = operands;
  const inside = operands.length > 1 ? operands.map((each) => `[${each}]`).join('&&') : only;
  if (!isNegated) return { text: `[${inside}]`, needsUnicode };
  return { text: needsUnicode ? `[^${inside}]` : negatedClass(inside), needsUnicode };
}

/**
 * What Java patterns and classes share: escapes for one character, shorthand classes (`\d`, `\h`,
 * `\p{…}`), and how a literal character is written for JavaScript.
 */
export interface RegexpFlags {
  readonly i: boolean;
  readonly s: boolean;
  readonly m: boolean;
  readonly x: boolean;
}

/** Java's line terminators, as the content of a class. */
const TERMINATORS = String.raw`\n\r\u0085\u2028\u2029`;
export const LINE_TERMINATORS = '\n\r\u0085\u2028\u2029';
export const LINE_BREAK = String.raw`(?:\r\n|[\n\v\f\r\u0085\u2028\u2029])`;

const SURROGATES = String.raw`\uD800-\uDFFF`;
const PAIR = String.raw`[\uD800-\uDBFF][\uDC00-\uDFFF]`;
export const ANY_CHARACTER = `(?:${PAIR}|[^${SURROGATES}])`;
export const UNIT_BUT_NEWLINE = `[^${TERMINATORS}]`;
export const ANY_BUT_NEWLINE = `(?:${PAIR}|[^${TERMINATORS}${SURROGATES}])`;

/**
 * A class of every character that is not in the given class contents. Surrogate pairs count as one
 * character.
 */
export function negatedClass(inside: string): string {
  return `(?:${PAIR}|[^${inside}${SURROGATES}])`;
}

export function unsupported(construct: string): Error {
  return new Error(`Unsupported in regular expressions: ${construct}`);
}

/** A literal character, as it is written outside of a class. */
export function escapeLiteral(character: string, flags: RegexpFlags): string {
  const others = flags.i ? otherCases(character, character) : '';
  if (others !== '') return `[${character}${others}]`;
  if (character.length > 1) return `(?:${character})`;
  return /[\\^$.*+?()[\]{}|/]/.test(character) ? `\\${character}` : character;
}

/** A literal character, as it is written inside a class, also under the v flag. */
export function escapeInClass(character: string): string {
  return /[A-Za-z0-9\u0080-\u{10FFFF}]/u.test(character)
    ? character
    : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/**
 * The other-case letters of a range, as the content of a class, without those already in the range.
 * As in the engine that the service derives from, this applies to all letters, not only ASCII.
 * Letters that map to several characters, such as `ß`, have only one case.
 */
export function otherCases(from: string, to: string): string {
  if (from.length > 1) return '';
  const last = to.length > 1 ? 0xff_ff : to.charCodeAt(0);
  const found = new Set<number>();
  for (let code = from.charCodeAt(0); code <= last; code++) {
    const character = String.fromCharCode(code);
    for (const other of [character.toLowerCase(), character.toUpperCase()]) {
      if (other.length === 1 && (other < from || other > to)) found.add(other.charCodeAt(0));
    }
  }
  return rangesOf([...found].sort((a, b) => a - b));
}

/** Writes sorted character codes as the content of a class, such as `a-zé`. */
function rangesOf(codes: readonly number[]): string {
  let text = '';
  for (let at = 0; at < codes.length; at++) {
    const first = codes[at] ?? 0;
    while (codes[at + 1] === (codes[at] ?? 0) + 1) at++;
    const last = codes[at] ?? 0;
    text += String.fromCharCode(first);
    if (last > first) text += `-${String.fromCharCode(last)}`;
  }
  return text;
}

const SHORTHANDS: Readonly<Record<string, string>> = {
  d: '0-9',
  w: 'A-Za-z0-9_',
  s: String.raw`\t\n\v\f\r\u0020`,
  h: String.raw`\t\u0020\u00a0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000`,
  v: String.raw`\n\v\f\r\u0085\u2028\u2029`,
};

/**
 * The POSIX and java.lang classes by name, as contents of a class. They are ASCII-only, as in Java.
 */
const NAMED_CLASSES: Readonly<Record<string, string>> = {
  Lower: 'a-z',
  Upper: 'A-Z',
  ASCII: String.raw`\u0000-\u007f`,
  Alpha: 'A-Za-z',
  Digit: '0-9',
  Alnum: 'A-Za-z0-9',
  Punct: String.raw`\u0021-\u002f\u003a-\u0040\u005b-\u0060\u007b-\u007e`,
  Graph: String.raw`\u0021-\u007e`,
  Print: String.raw`\u0020-\u007e`,
  Blank: String.raw`\t\u0020`,
  Cntrl: String.raw`\u0000-\u001f\u007f`,
  XDigit: '0-9A-Fa-f',
  Space: String.raw`\t\n\v\f\r\u0020`,
};

const UNICODE_NAMES: Readonly<Record<string, string>> = {
  javaLowerCase: 'Lowercase',
  javaUpperCase: 'Uppercase',
  javaWhitespace: 'White_Space',
  javaLetter: 'L',
  javaDigit: 'Nd',
  javaAlphabetic: 'Alphabetic',
};

export interface Shorthand {
  /** The class as it is written outside of brackets. */
  readonly atom: string;
  /** The class as it is written inside brackets; a negated one needs the v flag there. */
  readonly inside: string;
  readonly insideNeedsUnicode: boolean;
  readonly needsUnicode: boolean;
}

/** Reads a shorthand class, with its backslash, if there is one here. */
export function shorthandClass(reader: PatternReader): Shorthand | undefined {
  const [, letter] = reader.take(/\\([dwshv])/iy) ?? [];
  if (letter === undefined) return propertyClass(reader);
  return ofInside(SHORTHANDS[letter.toLowerCase()] ?? '', letter !== letter.toLowerCase());
}

function ofInside(inside: string, isNegated: boolean): Shorthand {
  return {
    atom: isNegated ? negatedClass(inside) : `[${inside}]`,
    inside: isNegated ? `[^${inside}]` : inside,
    insideNeedsUnicode: isNegated,
    needsUnicode: false,
  };
}

function propertyClass(reader: PatternReader): Shorthand | undefined {
  const [, letter] = reader.take(/\\([pP])/y) ?? [];
  if (letter === undefined) return undefined;
  const parts = reader.take(/\{(\^?[A-Za-z_=0-9]+)\}|([A-Z])/y);
  if (!parts) throw new Error(`Unknown character property near index ${reader.at - 1}`);
  const name = parts[1] ?? parts[2] ?? '';
  const known = NAMED_CLASSES[name];
  if (known !== undefined) return ofInside(known, letter === 'P');
  const text = `\\${letter}{${unicodeName(name)}}`;
  return { atom: text, inside: text, insideNeedsUnicode: true, needsUnicode: true };
}

function unicodeName(name: string): string {
  const mapped = UNICODE_NAMES[name];
  if (mapped !== undefined) return mapped;
  if (/^(?:script|sc)=/i.test(name)) return `Script=${name.slice(name.indexOf('=') + 1)}`;
  if (name.startsWith('In') || name.startsWith('java')) throw unsupported(`\\p{${name}}`);
  const bare = name.startsWith('Is') ? name.slice(2) : name;
  if (/^[A-Z][a-z]?$/.test(bare) || /^(?:Alphabetic|White_Space|Lowercase|Uppercase)$/.test(bare)) {
    return bare;
  }
  return `Script=${bare}`;
}

const CONTROLS: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  f: '\f',
  a: '\u0007',
  e: '\u001b',
};

const NUMERIC = /0([0-3]?[0-7]{1,2})|x([0-9A-Fa-f]{2})|x\{([0-9A-Fa-f]{1,6})\}|u([0-9A-Fa-f]{4})/y;

/** Reads an escape for one character from after its backslash. */
export function escapedCharacter(reader: PatternReader): string {
  if (reader.isAtEnd) throw new Error('Unexpected end of regular expression after \\');
  const [, octal, ...digits] = reader.take(NUMERIC) ?? [];
  if (octal !== undefined) return String.fromCodePoint(Number.parseInt(octal, 8));
  const hex = digits.find((each) => each !== undefined);
  if (hex !== undefined) return String.fromCodePoint(Number.parseInt(hex, 16));
  const letter = reader.character();
  if (letter === 'c') {
    const code = reader.pattern.charCodeAt(reader.at++) || 0;
    return String.fromCharCode(code ^ 64);
  }
  const control = CONTROLS[letter];
  if (control === undefined && /[A-Za-z0-9]/.test(letter)) throw unsupported(`\\${letter}`);
  return control ?? letter;
}
