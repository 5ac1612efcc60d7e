import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonPieces, LazyArray } from './lazy-json.ts';

function withLazyArrays(value: unknown): unknown {
  if (Array.isArray(value))
    return value.length % 2 ? value.map(withLazyArrays) : LazyArray.of(value, withLazyArrays);
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).map(([key, member]) => [key, withLazyArrays(member)]);
  return { ...Object.fromEntries(members), absent: undefined };
}

test('the pieces add up to the text of JSON.stringify', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ depthSize: 'large' }), (value) => {
      expect([...jsonPieces(withLazyArrays(value))].join('')).toBe(JSON.stringify(value));
    }),
  );
});

test('an element is computed only when its piece is requested', () => {
  const computed: number[] = [];
  const pieces = jsonPieces({ all: LazyArray.of([1, 2, 3], (item) => computed.push(item)) });
  for (const piece of pieces) if (piece === '1') break;
  expect(computed).toEqual([1]);
});
