import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { InvertedIndex } from './inverted-index.ts';

test('the inverted index finds the series that a scan would, in lists of any length', async () => {
  const code = fc.oneof(fc.nat(1), fc.nat(30));
  const all = fc.array(fc.tuple(code, code), { maxLength: 700, size: 'max' });
  await fc.assert(
    fc.property(all, fc.nat(1), fc.uniqueArray(code), (series, column, codes) => {
      const index = new InvertedIndex({ charge: () => {} });
      for (const [id, own] of series.entries()) {
        for (const [at, value] of own.entries()) index.add(at, value, id);
      }
      const codeOf = (id: number): number => series[id]![column]!;
      const expected = [...series.keys()].filter((id) => codes.includes(codeOf(id)));
      expect([...index.union(column, codes, codeOf)]).toEqual(expected);
    }),
    { numRuns: 50 },
  );
});
