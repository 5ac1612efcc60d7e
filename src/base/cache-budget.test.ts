import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CacheBudget } from './cache-budget.ts';

describe('a cache budget', () => {
  it('reports what its caches hold, which never exceeds its limit', () => {
    const step = fc.tuple(fc.nat(2), fc.option(fc.nat(400)));
    fc.assert(
      fc.property(fc.array(step, { maxLength: 100, size: 'max' }), (steps) => {
        const budget = new CacheBudget(1000);
        const held = [0, 0, 0];
        const accounts = held.map((_, cache) => budget.open(() => held.fill(0, cache, cache + 1)));
        for (const [cache, bytes] of steps) {
          const before = budget.usedBytes;
          if (bytes === null) accounts[cache]!.clear();
          else {
            held[cache]! += bytes;
            accounts[cache]!.charge(bytes);
            expect(budget.usedBytes).toBe(before + bytes > 1000 ? 0 : before + bytes);
          }
          expect(budget.usedBytes).toBe(held.reduce((sum, each) => sum + each));
        }
      }),
    );
  });
});
