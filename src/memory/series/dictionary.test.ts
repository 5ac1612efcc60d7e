import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SharedArena } from '../chunks/arena.ts';
import { Dictionary, DictionaryReader } from './dictionary.ts';

function readerOf(arena: SharedArena, dictionary: Dictionary): DictionaryReader {
  return new DictionaryReader(arena.slabs, dictionary.root());
}

describe('the dictionary', () => {
  it('maps each string to one stable code and back', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'grapheme', maxLength: 40 })), (texts) => {
        const arena = new SharedArena();
        const dictionary = new Dictionary(arena);
        const codes = texts.map((text) => dictionary.intern(text));
        const pin = arena.pin();
        const reader = readerOf(arena, dictionary);
        for (let i = 0; i < 3000; i++) dictionary.intern(`later ${i}`);

        expect(codes.map((code) => reader.text(code))).toEqual(texts);
        expect(texts.map((text) => dictionary.codeOf(text))).toEqual(codes);
        expect(reader.size).toBe(new Set(texts).size);
        arena.unpin(pin);
      }),
      { numRuns: 20 },
    );
  });

  it('gives a string the same code whether it comes as bytes or not', async () => {
    const dictionary = new Dictionary(new SharedArena());
    const ascii = fc.string({ minLength: 36, maxLength: 44 });
    await fc.assert(
      fc.property(fc.oneof(ascii, fc.string({ unit: 'grapheme', maxLength: 50 })), (text) => {
        const bytes = Buffer.from(`<${text}>`);
        const code = dictionary.internUtf8({ bytes, from: 1, length: bytes.length - 2 });
        expect(dictionary.codeOf(text)).toBe(code);
      }),
    );
  });

  it('stores the strings of each column together, and lists only codes that exist', () => {
    const arena = new SharedArena();
    const dictionary = new Dictionary(arena);
    const texts = Array.from({ length: 9000 }, (_, at) => `${at % 3}/${at}`);
    const codes = texts.map((text, at) => dictionary.intern(text, at % 3));
    expect(texts.map((text) => dictionary.codeOf(text))).toEqual(codes);
    const reader = readerOf(arena, dictionary);
    const pages: string[][] = [];
    for (let number = 0; number < reader.size; number += 256) {
      const { from, until } = reader.pageOf(number);
      pages.push(Array.from({ length: until - from }, (_, at) => reader.text(from + at)));
    }
    expect(pages.flat().sort()).toEqual(texts.toSorted());
    const mixed = pages.filter((page) => new Set(page.map((text) => text[0])).size > 1);
    expect(mixed).toHaveLength(3);
  });

  it('holds many strings across many pages and blocks', () => {
    const arena = new SharedArena();
    const dictionary = new Dictionary(arena);
    for (let i = 0; i < 40_000; i++) expect(dictionary.intern(`text ${i}`)).toBe(i);
    const reader = readerOf(arena, dictionary);
    for (const code of [0, 1023, 1024, 16_383, 16_384, 39_999]) {
      expect(reader.text(code)).toBe(`text ${code}`);
    }
    expect(() => reader.text(40_000)).toThrow('no text has the code 40000');
  });

  it('compares strings across dictionaries that give them different codes', () => {
    const arena = new SharedArena();
    const [one, other] = [new Dictionary(arena), new Dictionary(arena)];
    const texts = ['', 'a', 'b', 'ab', 'ä', 'a text of several words', 'a text of several wordS'];
    for (const text of texts) one.intern(text);
    for (const text of texts.toReversed()) other.intern(text);
    const [left, right] = [readerOf(arena, one), readerOf(arena, other)];
    for (const [code, text] of texts.entries()) {
      const same = texts.map((_, at) => left.isSame(code, right, at));
      expect(same).toEqual(texts.toReversed().map((elsewhere) => elsewhere === text));
      expect(left.hash(code)).toBe(right.hash(other.intern(text)));
    }
  });

  it('frees all its memory', () => {
    const arena = new SharedArena();
    const dictionary = new Dictionary(arena);
    for (let i = 0; i < 40_000; i++) dictionary.intern(`text ${i}`);
    dictionary.retireAll();
    expect(arena.usedBytes).toBe(0);
  });
});
