/**
 * Reads JSON by recursive descent (RFC 8259), and lets the caller decide how values are
 * represented. `JSON.parse` is faster, but loses the digits of long integers, the spelling of
 * numbers, and the order of members whose names are numbers.
 *
 * If an object has a name twice, the last value counts, at the position of the first.
 */

/** Defines how values are represented, and which errors invalid input causes. */
export interface JsonBuilder<Value> {
  /** Levels of arrays and objects, which are limited because reading is recursive. */
  readonly depthMax: number;
  readonly scalar: (value: null | boolean | string) => Value;
  /** The function gets the number as it is written. */
  readonly number: (digits: string) => Value;
  readonly array: (items: readonly Value[]) => Value;
  readonly object: (members: ReadonlyMap<string, Value>) => Value;
  readonly invalid: (text: string, at: number) => Error;
  readonly tooDeep: (text: string) => Error;
}

const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
/** Matches up to the next quote, escape or character that a string must not contain. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the grammar excludes these characters
const PLAIN = /[^"\\\u0000-\u001f]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

export function readJsonAs<Value>(text: string, builder: JsonBuilder<Value>): Value {
  return new JsonReader(text, builder).read();
}

/**
 * A caller that must not hold a whole document in memory steps through its arrays and objects with
 * `items` and `members`. The `depth` of the outermost value is 1.
 */
export class JsonReader<Value> {
  readonly #text: string;
  readonly #builder: JsonBuilder<Value>;
  #at = 0;

  constructor(text: string, builder: JsonBuilder<Value>) {
    this.#text = text;
    this.#builder = builder;
  }

  get position(): number {
    return this.#at;
  }

  read(): Value {
    const value = this.value(1);
    this.end();
    return value;
  }

  /** Checks that only white space is left. */
  end(): void {
    if (this.peek() !== undefined) throw this.#invalid();
  }

  /** The first character of the next token. */
  peek(): string | undefined {
    this.#skip();
    return this.#text[this.#at];
  }

  /** Yields the name of each member of an object. The caller then reads its value. */
  *members(depth: number): Generator<string> {
    if (!this.#opens('{', '}', depth)) return;
    do yield this.#name();
    while (this.#continues('}'));
  }

  /** Yields before each item of an array, which the caller then reads. */
  *items(depth: number): Generator<void> {
    if (!this.#opens('[', ']', depth)) return;
    do yield;
    while (this.#continues(']'));
  }

  value(depth: number): Value {
    switch (this.peek()) {
      case '{':
        return this.#object(depth);
      case '[':
        return this.#array(depth);
      case '"':
        return this.#builder.scalar(this.#string());
      case 't':
        return this.#word('true', true);
      case 'f':
        return this.#word('false', false);
      case 'n':
        return this.#word('null', null);
      default:
        return this.#builder.number(this.#match(NUMBER));
    }
  }

  #object(depth: number): Value {
    const members = new Map<string, Value>();
    if (this.#opens('{', '}', depth)) {
      do members.set(this.#name(), this.value(depth + 1));
      while (this.#continues('}'));
    }
    return this.#builder.object(members);
  }

  #array(depth: number): Value {
    const items: Value[] = [];
    if (this.#opens('[', ']', depth)) {
      do items.push(this.value(depth + 1));
      while (this.#continues(']'));
    }
    return this.#builder.array(items);
  }

  /** Enters an array or an object, and returns whether it has any content. */
  #opens(opening: string, closing: string, depth: number): boolean {
    if (depth > this.#builder.depthMax) throw this.#builder.tooDeep(this.#text);
    if (!this.#take(opening)) throw this.#invalid();
    return !this.#take(closing);
  }

  /** Consumes a comma or the closing bracket, and returns whether it was a comma. */
  #continues(closing: string): boolean {
    if (this.#take(',')) return true;
    if (!this.#take(closing)) throw this.#invalid();
    return false;
  }

  #name(): string {
    this.#skip();
    const name = this.#string();
    if (!this.#take(':')) throw this.#invalid();
    return name;
  }

  #string(): string {
    if (this.#text[this.#at] !== '"') throw this.#invalid();
    this.#at++;
    let result = '';
    for (;;) {
      result += this.#match(PLAIN);
      const char = this.#text[this.#at++];
      if (char === '"') return result;
      if (char !== '\\') throw this.#invalid();
      result += this.#escape();
    }
  }

  #escape(): string {
    const char = this.#text[this.#at++] ?? '';
    if (char !== 'u') {
      const unescaped = Object.hasOwn(ESCAPES, char) ? ESCAPES[char] : undefined;
      if (unescaped === undefined) throw this.#invalid();
      return unescaped;
    }
    const digits = this.#text.slice(this.#at, this.#at + 4);
    if (!/^[0-9a-fA-F]{4}$/.test(digits)) throw this.#invalid();
    this.#at += 4;
    return String.fromCharCode(Number.parseInt(digits, 16));
  }

  #word(word: string, value: null | boolean): Value {
    if (!this.#text.startsWith(word, this.#at)) throw this.#invalid();
    this.#at += word.length;
    return this.#builder.scalar(value);
  }

  /** Consumes the next token if it is the given character, and returns whether it was. */
  #take(char: string): boolean {
    this.#skip();
    if (this.#text[this.#at] !== char) return false;
    this.#at++;
    return true;
  }

  #skip(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return;
      this.#at++;
    }
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) throw this.#invalid();
    const from = this.#at;
    this.#at = pattern.lastIndex;
    return this.#text.slice(from, this.#at);
  }

  #invalid(): Error {
    return this.#builder.invalid(this.#text, this.#at);
  }
}
