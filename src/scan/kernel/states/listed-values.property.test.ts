import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { select } from './listed-values.ts';

const ORDERS: readonly ((at: number, size: number) => number)[] = [
  (at) => at,
  (at) => -at,
  (at) => at % 3,
  (at, size) => Math.abs(2 * at - size),
  (at) => Math.sin(at * at) / (at % 50 || 0.5),
  (at) => (at % 7 === 0 ? Infinity : Math.imul(at, 0x9e3779b1)),
];

test('selecting a rank finds the value that sorting puts there, also repeatedly', async () => {
  const sizes = fc.integer({ min: 1, max: 3000 });
  await fc.assert(
    fc.property(fc.constantFrom(...ORDERS), sizes, fc.nat(), (valueAt, size, some) => {
      const values = Float64Array.from({ length: size + 5 }, (_, at) => valueAt(at, size));
      const sorted = values.slice(0, size).sort();
      for (const rank of [some % size, size - 1, 0])
        expect(select(values, size, rank)).toBe(sorted[rank]);
    }),
  );
});
