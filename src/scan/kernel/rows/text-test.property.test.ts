/** Tests that conditions have the same results on the bytes of strings as on decoded strings. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import type { TextCondition } from '../../../operators/api.ts';
import type { SeriesSource, SourceDictionary } from './open-tile.ts';
import { TextTest } from './text-test.ts';

const LETTERS = ['a', 'a', 'b', 'é', '\0', '🦆', '\ufffd', 'ab'.repeat(40)];
const stringOf = (letters: readonly string[]) =>
  fc.array(fc.constantFrom(...letters), { maxLength: 5 }).map((each) => each.join(''));
const constant = stringOf([...LETTERS, '\ud83e']);
const condition: fc.Arbitrary<TextCondition> = fc.oneof(
  fc.record({
    kind: fc.constant('compare' as const),
    operator: fc.constantFrom('=', '<>', '<', '<=', '>', '>='),
    text: constant,
  }),
  fc.record({ kind: fc.constant('in' as const), texts: fc.array(constant) }),
  fc.record({
    kind: fc.constant('like' as const),
    pattern: stringOf([...LETTERS, '%', '%', '%', '%', '%', '_', '\ud83e']),
  }),
);

function sourceOf(dictionary: SourceDictionary): SeriesSource {
  return { index: 0, reader: { measureCode: () => -1, dimensionCode: () => -1, dictionary } };
}

/** The bytes have neighbours, which must not take part in a match. */
function withBytes(texts: readonly string[], knownCodes?: ReadonlyMap<string, number>) {
  const counts = { decoded: 0, located: 0 };
  const source = sourceOf({
    size: texts.length,
    knownCodes,
    pageOf: (code) => ({ from: code & ~255, until: Math.min(texts.length, (code | 255) + 1) }),
    text(code) {
      counts.decoded += 1;
      return texts[code]!;
    },
    utf8(code) {
      counts.located += 1;
      const bytes = Buffer.from(`ab${texts[code]}ab`);
      return { bytes, from: 2, length: bytes.length - 4 };
    },
  });
  return { source, counts };
}

test('a condition has the same result on bytes as on the decoded string', async () => {
  const strings = fc.array(stringOf(LETTERS), { minLength: 20, maxLength: 30 });
  await fc.assert(
    fc.property(condition, strings, (tested, texts) => {
      const resultsIn = (source: SeriesSource) => {
        const textTest = new TextTest(tested);
        return texts.map((_, code) => textTest.matches(source, code));
      };
      const decoded = sourceOf({ text: (code) => texts[code]! });
      expect(resultsIn(withBytes(texts).source)).toEqual(resultsIn(decoded));
    }),
    { numRuns: scaled(1000) },
  );
});

const IDS = Array.from({ length: 5000 }, (_, code) => `request-${code}`);

test.each<[TextCondition, number]>([
  [{ kind: 'compare', operator: '=', text: 'request-77' }, 0],
  [{ kind: 'like', pattern: '%t-77' }, 0],
  [{ kind: 'in', texts: ['request-77', 'request-77777'] }, 1],
])('a lookup among unique strings decodes at most the matches: %j', (tested, decoded) => {
  const { source, counts } = withBytes(IDS);
  const textTest = new TextTest(tested);
  const codes = IDS.map((_, at) => (at * 37) % IDS.length);
  expect(codes.filter((code) => textTest.matches(source, code))).toEqual([77]);
  expect(counts.decoded).toBeLessThanOrEqual(decoded);
  expect(counts.located).toBeLessThan(1.1 * IDS.length);
});

test('a few rows do not cause a test of the whole dictionary', () => {
  const { source, counts } = withBytes(IDS);
  const textTest = new TextTest({ kind: 'compare', operator: '=', text: 'request-77' });
  for (let code = 0; code < IDS.length; code += 256) textTest.matches(source, code);
  expect(counts.located).toBe(20);
});

test('no string is read if the codes of the constants are known', () => {
  const { source, counts } = withBytes(
    IDS,
    new Map([
      ['request-77', 77],
      ['absent', -1],
    ]),
  );
  const textTest = new TextTest({ kind: 'in', texts: ['request-77', 'absent'] });
  expect([...IDS.keys()].filter((code) => textTest.matches(source, code))).toEqual([77]);
  expect(counts).toEqual({ decoded: 0, located: 0 });
});
