import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hash32 } from '../../../base/bytes/hash.ts';
import { TextTable } from './text-table.ts';

const TEXT = fc.oneof(
  fc.constantFrom('', '\0', '\ufeffa', 'a', 'x'.repeat(30_000)),
  fc.string({ maxLength: 40, size: 'max' }),
  fc.string({ unit: 'binary', maxLength: 40, size: 'max' }),
);

test('a string has the same ordinal as text and as bytes, and is returned unchanged', async () => {
  await fc.assert(
    fc.property(fc.array(TEXT, { maxLength: 200, size: 'max' }), (texts) => {
      const table = new TextTable();
      const distinct = [...new Set(texts)];
      for (const [at, text] of [...texts, ...texts.toReversed()].entries()) {
        const span = { bytes: Buffer.from(`<${text}>`), from: 1, length: Buffer.byteLength(text) };
        const ordinal = at % 2 === 0 ? table.ofText(text) : table.ofUtf8(span);
        expect(ordinal).toBe(distinct.indexOf(text) + 1);
        const { bytes, from, length } = table.utf8(ordinal);
        expect(Buffer.from(bytes.subarray(from, from + length)).toString()).toBe(text);
      }
      expect(distinct.map((_, at) => table.text(at + 1))).toEqual(distinct);
    }),
  );
});

test('strings with the same hash stay distinct', () => {
  const texts = Array.from({ length: 300_000 }, (_, at) => `visitor-${1e9 + at * 997}`);
  expect(new Set(texts.map((text) => hash32(text))).size).toBeLessThan(texts.length);
  const table = new TextTable();
  for (const text of texts) table.ofText(text);
  expect(table.count).toBe(texts.length);
});
