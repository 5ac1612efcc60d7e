/** The strings of an image, and their way into the dictionary of a local tile. */
import { assert } from '../../base/assert.ts';
import { movable } from '../../host/threads/thread-messages.ts';
import { nextTurn } from '../../host/timers.ts';
import type { TileImage } from '../contract.ts';
import type { Dictionary, DictionaryReader } from '../series/dictionary.ts';
import type { TileReader } from '../snapshot/tile-reader.ts';

/** Interning this many strings takes a few milliseconds. */
const TEXTS_PER_TURN = 4096;

/** The strings that the rows use, numbered in order of appearance. */
export class Texts {
  readonly all: string[] = [];
  readonly #dictionary: DictionaryReader;
  readonly #numbers = new Map<number, number>();

  constructor(dictionary: DictionaryReader) {
    this.#dictionary = dictionary;
  }

  numberOf(code: number): number {
    const existing = this.#numbers.get(code);
    if (existing !== undefined) return existing;
    const number = this.all.push(this.#dictionary.text(code)) - 1;
    this.#numbers.set(code, number);
    return number;
  }
}

/** Copies all strings of a tile in the order of their codes, without decoding them. */
export function packTexts({
  dictionary,
  descriptor,
}: TileReader): NonNullable<TileImage['packedTexts']> {
  assert(descriptor.dictionary.gaps === undefined, 'the codes of a decoded tile are dense');
  const ends = movable(new Int32Array(dictionary.size));
  for (let code = 0, end = 0; code < ends.length; code++) {
    end += dictionary.utf8(code).length;
    ends[code] = end;
  }
  const bytes = movable(new Uint8Array(ends.at(-1) ?? 0));
  for (let code = 0; code < ends.length; code++) {
    bytes.set(dictionary.bytes(code), ends[code - 1] ?? 0);
  }
  return { bytes, ends };
}

/** Fills an empty dictionary, so that each string gets its number in the image as its code. */
export async function addTexts(
  dictionary: Dictionary,
  { texts, packedTexts }: TileImage,
): Promise<void> {
  for (let code = 0; code < (packedTexts?.ends ?? texts).length; code++) {
    if (code > 0 && code % TEXTS_PER_TURN === 0) await nextTurn();
    if (packedTexts === undefined) dictionary.intern(texts[code]!);
    else {
      const { bytes, ends } = packedTexts;
      const from = code === 0 ? 0 : ends[code - 1]!;
      dictionary.internUtf8({ bytes, from, length: ends[code]! - from });
    }
  }
}

/** The buffers of an image that can be transferred to another thread instead of being copied. */
export function imageMemory({ slabs, packedTexts }: TileImage): readonly ArrayBufferView[] {
  return packedTexts === undefined ? slabs : [...slabs, packedTexts.bytes, packedTexts.ends];
}
