import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { scalarAt, scalarText, valueAt } from './json-value.ts';

const NAMES = ['a', '0', '', 'length', '__proto__', 'toString'];
const SCALARS = ['null', 'true', '"x"', '"\\ud800"', '1.50', '-0', '1e2', '9007199254740993'];
const INVALID = ['', '01', "'x'", '"\t"', '\ufeff1', 'NaN'];

const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom(...SCALARS, ...SCALARS, ...SCALARS, ...INVALID),
    fc.array(tie('json'), { maxLength: 3 }).map((items) => `[${items.join(', ')}]`),
    fc
      .array(fc.tuple(fc.constantFrom(...NAMES), tie('json')), { maxLength: 4 })
      .map((members) => `{${members.map(([name, value]) => `"${name}":${value}`).join(',\n')}}`),
  ),
}));
const path = fc.array(fc.constantFrom<string | number>(...NAMES, 0, 1), { maxLength: 2 });

test('scalarAt() returns what the exact reader finds', async () => {
  await fc.assert(
    fc.property(json, path, (text, steps) => {
      expect(scalarAt(text, steps)).toBe(scalarText(valueAt(text, steps)));
    }),
    { numRuns: scaled(5000) },
  );
});

test('a document that is nested too deeply has no values', () => {
  const nested = (depth: number) => `["x",${'['.repeat(depth)}${']'.repeat(depth)}]`;
  expect([499, 500].map((depth) => scalarAt(nested(depth), [0]))).toEqual(['x', null]);
});
