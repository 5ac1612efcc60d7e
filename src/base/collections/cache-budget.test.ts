import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CacheBudget } from './cache-budget.ts';

describe('a cache budget', () => {
  it('keeps part of a cycle that does not fit, and makes room when that has ended', () => {
    const held = new Set<number>();
    const account = new CacheBudget(1000).open(() => held.clear());
    const hitsOf = (first: number, keys: number) => {
      let hits = 0;
      for (let key = first; key < first + keys; key++) {
        if (held.has(key)) hits++;
        else if (account.admits() && held.add(key)) account.charge(10);
      }
      return hits;
    };
    expect([hitsOf(0, 200), hitsOf(0, 200), hitsOf(0, 200)]).toEqual([0, 95, 95]);
    expect(Array.from({ length: 12 }, () => hitsOf(500, 50)).at(-1)).toBe(50);
  });

  it('reports what its caches hold, which never exceeds its limit', async () => {
    const step = fc.tuple(fc.nat(2), fc.option(fc.nat(400)));
    await fc.assert(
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
