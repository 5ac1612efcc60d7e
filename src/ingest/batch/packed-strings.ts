/**
 * Packs a list of strings into one, whose characters are their UTF-8 bytes. Each is followed by the
 * byte 0xff, which UTF-8 never has. The list then takes 16 bytes of heap plus its text, instead of
 * an array and an object for each string, and two lists can be compared or joined as strings.
 */
import { copyBytes } from '../../base/bytes/byte-ranges.ts';
import { TextList } from '../../memory/api.ts';

const END = 0xff;
const END_CHARACTER = String.fromCharCode(END);
const NOT_ASCII = /[^\0-\x7f]/;

export function packStrings(strings: readonly string[]): string {
  const encoded = strings.map((text) =>
    NOT_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text,
  );
  encoded.push('');
  return encoded.join(END_CHARACTER);
}

export function unpackStrings(packed: string): readonly string[] {
  return packed
    .split(END_CHARACTER)
    .slice(0, -1)
    .map((text) => (NOT_ASCII.test(text) ? Buffer.from(text, 'latin1').toString() : text));
}

/** Returns a 32-bit hash of the strings that does not depend on their order. */
export function hashInAnyOrder(packed: string): number {
  let [sum, hash] = [0, 0];
  for (let at = 0; at < packed.length; at++) {
    const byte = packed.charCodeAt(at);
    hash = Math.imul(hash ^ (hash >>> 15) ^ byte, 0x2c1b3c6d);
    if (byte !== END) continue;
    sum = (sum + (hash ^ (hash >>> 16))) | 0;
    hash = 0;
  }
  return sum;
}

const UNPACKED = new TextList();

/** The result is valid until the next call. */
export function unpackBytes(packed: string): TextList {
  UNPACKED.clear();
  UNPACKED.reserve(packed.length);
  const { bytes } = UNPACKED;
  for (let at = 0, to = 0; at < packed.length; at++) {
    const byte = packed.charCodeAt(at);
    if (byte === END) UNPACKED.commit(to - UNPACKED.end);
    else bytes[to++] = byte;
  }
  return UNPACKED;
}

/** Packs strings that are ranges of valid UTF-8, without decoding them. */
export class StringPacker {
  readonly #list = new TextList();

  get count(): number {
    return this.#list.count;
  }

  clear(): void {
    this.#list.clear();
  }

  add(view: DataView, from: number, until: number): void {
    const list = this.#list;
    const length = until - from;
    const start = list.reserve(length + 1);
    copyBytes(view, from, list.view, start, length);
    list.bytes[start + length] = END;
    list.commit(length + 1);
  }

  packed(): string {
    return this.#list.bytes.toString('latin1', 0, this.#list.end);
  }
}
