/**
 * A streaming reader for the XML in workbooks. It reports tags and text, and drops namespace
 * prefixes. It does not check that tags are balanced, and it expands only the predefined entities.
 *
 * Reading is linear: an incomplete token is rescanned only once its buffered size has doubled.
 */
import { XML_TOKEN_CHARS_MAX } from '../../../base/limits/formats.ts';

export type Attributes = ReadonlyMap<string, string>;

export interface XmlHandler {
  open(name: string, attributes: Attributes): void;
  close?(name: string): void;
  text?(text: string): void;
}

const [SPACE, QUOTE, APOSTROPHE, SLASH, COLON, EQUALS, GREATER] = [32, 34, 39, 47, 58, 61, 62];
const INCOMPLETE = -1;
const CDATA = '<![CDATA[';
const ENTITY = /&(?:(amp|lt|gt|quot|apos)|#(\d{1,7}|x[0-9a-fA-F]{1,6}));/g;
const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

export class XmlReader {
  readonly #handler: XmlHandler;
  readonly #decoder = new TextDecoder();
  #text = '';
  #at = 0;
  #charsNeeded = 0;

  constructor(handler: XmlHandler) {
    this.#handler = handler;
  }

  add(chunk: Uint8Array): void {
    if (this.#at > 0) this.#text = this.#text.slice(this.#at);
    this.#text += this.#decoder.decode(chunk, { stream: true });
    this.#at = 0;
  }

  end(): void {
    this.#charsNeeded = 0;
  }

  /** Reports the next tag or text to the handler. Returns false if more input is needed. */
  next(): boolean {
    const buffered = this.#text.length - this.#at;
    if (buffered === 0 || buffered < this.#charsNeeded) return false;
    const end = this.#text[this.#at] === '<' ? this.#markup() : this.#characters();
    if (end !== INCOMPLETE) {
      this.#at = end;
      this.#charsNeeded = 0;
      return true;
    }
    if (buffered > XML_TOKEN_CHARS_MAX) {
      throw new Error(`it has a value of more than ${XML_TOKEN_CHARS_MAX / 1024 / 1024} MB`);
    }
    this.#charsNeeded = Math.min(2 * buffered, XML_TOKEN_CHARS_MAX + 1);
    return false;
  }

  #characters(): number {
    const end = this.#text.indexOf('<', this.#at);
    if (end !== INCOMPLETE) this.#handler.text?.(withoutEntities(this.#text.slice(this.#at, end)));
    return end;
  }

  #markup(): number {
    const text = this.#text;
    const at = this.#at;
    const second = text[at + 1];
    if (second === '?') return this.#after('?>');
    if (second !== '!') return this.#tag(second === '/');
    if (text.startsWith('<!--', at)) return this.#after('-->');
    if (!text.startsWith(CDATA, at)) return this.#after('>');
    const end = this.#after(']]>');
    if (end !== INCOMPLETE) this.#handler.text?.(text.slice(at + CDATA.length, end - 3));
    return end;
  }

  #after(terminator: string): number {
    const found = this.#text.indexOf(terminator, this.#at);
    return found < 0 ? INCOMPLETE : found + terminator.length;
  }

  #tag(isClosing: boolean): number {
    const text = this.#text;
    let attributes: Map<string, string> | undefined;
    let name: string | undefined;
    /** The most recent word, which is an attribute's name if a quoted value follows. */
    let word = '';
    for (let at = this.#at + (isClosing ? 2 : 1), from = at; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code > GREATER) continue;
      if (code === COLON) from = at + 1;
      else if (code === QUOTE || code === APOSTROPHE) {
        const end = text.indexOf(text[at]!, at + 1);
        if (end < 0) break;
        attributes ??= new Map();
        attributes.set(word, withoutEntities(text.slice(at + 1, end)));
        at = end;
        from = end + 1;
      } else if (code <= SPACE || code === SLASH || code === EQUALS || code === GREATER) {
        if (at > from) word = text.slice(from, at);
        name ??= word;
        from = at + 1;
        if (code !== GREATER) continue;
        if (!isClosing) this.#handler.open(name, attributes ?? NO_ATTRIBUTES);
        if (isClosing || text.charCodeAt(at - 1) === SLASH) this.#handler.close?.(name);
        return at + 1;
      }
    }
    return INCOMPLETE;
  }
}

const NO_ATTRIBUTES: Attributes = new Map();

/** Reports a whole document to the handler. */
export async function readXml(
  chunks: AsyncIterable<Uint8Array>,
  handler: XmlHandler,
): Promise<void> {
  const reader = new XmlReader(handler);
  for await (const chunk of chunks) {
    reader.add(chunk);
    while (reader.next());
  }
  reader.end();
  while (reader.next());
}

function withoutEntities(text: string): string {
  if (!text.includes('&')) return text;
  return text.replace(ENTITY, (entity, name: string | undefined, digits: string) => {
    if (name !== undefined) return ENTITIES[name]!;
    const code = Number(`0${digits}`);
    return code <= 0x10ffff ? String.fromCodePoint(code) : entity;
  });
}
