import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SharedArena } from '../chunks/arena.ts';
import type { SeriesDefinition } from '../contract.ts';
import { Dictionary } from './dictionary.ts';
import { canonicalSeriesKey, spaceOf } from './series-key.ts';
import { SeriesTable } from './series-table.ts';

function newTable(): SeriesTable {
  const arena = new SharedArena();
  return new SeriesTable(arena, new Dictionary(arena));
}

function definition(values: readonly (string | undefined)[], measureName = 'm'): SeriesDefinition {
  const dimensions = values.flatMap((value, id) =>
    value === undefined ? [] : [{ id, name: `d${id}`, value }],
  );
  return { dimensions, measureName, partitionKey: measureName };
}

describe('the series table', () => {
  it('recognizes a series whatever the order of its dimensions', () => {
    const table = newTable();
    const one = definition(['a', 'b', 'c']);
    const id = table.resolve(one);
    expect(table.resolve({ ...one, dimensions: [...one.dimensions].reverse() })).toBe(id);
    expect(table.count).toBe(1);
  });

  it.each([
    ['another measure name', definition(['a', 'b'], 'n')],
    ['a missing dimension', definition(['a', undefined])],
    ['a further dimension', definition(['a', 'b', 'c'])],
    ['values the other way round', definition(['b', 'a'])],
  ])('distinguishes series: %s', (_what, other) => {
    const table = newTable();
    expect(table.resolve(definition(['a', 'b']))).not.toBe(table.resolve(other));
  });

  it('resolves and selects many series as a list would', async () => {
    const value = fc.option(fc.constantFrom('a', 'b', 'c'), { nil: undefined });
    const series = fc.tuple(value, value, value, fc.constantFrom('m', 'n'));
    await fc.assert(
      fc.property(fc.array(series, { maxLength: 200, size: 'max' }), (all) => {
        const table = newTable();
        const keys = new Map<string, number>();
        const definitions: SeriesDefinition[] = [];
        for (const [a, b, c, measureName] of all) {
          const made = definition([a, b, c], measureName);
          const id = table.resolve(made);
          const key = canonicalSeriesKey(made);
          expect(id).toBe(keys.get(key) ?? keys.size);
          if (!keys.has(key)) definitions.push(made);
          keys.set(key, id);
        }
        const selected = table.select({
          dimensions: new Map([
            [0, ['a', 'b', 'a', 'nowhere']],
            [2, ['c']],
          ]),
          measureNames: ['m'],
        });
        const expected = definitions.flatMap(({ dimensions, measureName }, id) => {
          const valueOfDimension = (own: number): string | undefined =>
            dimensions.find((dimension) => dimension.id === own)?.value;
          const matches =
            ['a', 'b'].includes(valueOfDimension(0) ?? '') && valueOfDimension(2) === 'c';
          return matches && measureName === 'm' ? [id] : [];
        });
        expect([...selected!]).toEqual(expected);
      }),
      { numRuns: 40 },
    );
  });

  it('stores and indexes sparse dimensions as a list would, with values that columns share', async () => {
    const id = fc.oneof(fc.nat(3), fc.constantFrom(70, 900, 2047));
    const value = fc.oneof(fc.constantFrom('m', 'a'), fc.nat(40).map(String));
    const series = fc.uniqueArray(fc.record({ id, name: fc.constant(''), value }), {
      selector: (dimension) => dimension.id,
    });
    await fc.assert(
      fc.property(
        fc.array(series, { maxLength: 150, size: 'max' }),
        id,
        value,
        (all, by, sought) => {
          const arena = new SharedArena();
          const dictionary = new Dictionary(arena);
          const table = new SeriesTable(arena, dictionary);
          const matching = new Set<number>();
          for (const dimensions of all) {
            const own = table.resolve({ dimensions, measureName: 'm', partitionKey: '' });
            const found = dimensions.find((dimension) => dimension.id === by)?.value;
            if (found === sought || found === 'a') matching.add(own);
            const key = table.keyOf(own);
            expect(key.dimensionCode(by)).toBe(found === undefined ? -1 : dictionary.codeOf(found));
            const stored: unknown[] = [];
            key.forEachDimension((at, code) => stored.push([at, dictionary.text(code)]));
            const sorted = dimensions.toSorted((a, b) => a.id - b.id);
            expect(stored).toEqual(sorted.map((each) => [each.id, each.value]));
          }
          const selected = table.select({ dimensions: new Map([[by, [sought, 'a']]]) });
          expect([...selected!]).toEqual([...matching]);
          expect(table.select({ measureNames: ['m'] })).toHaveLength(table.count);
        },
      ),
      { numRuns: 30 },
    );
  });

  it('selects all series without a filter, and none when no value is allowed', () => {
    const table = newTable();
    table.resolve(definition(['a']));
    expect(table.select({})).toBeUndefined();
    expect([...table.select({ measureNames: [] })!]).toEqual([]);
  });

  it('positions a series in space by its partition key and its canonical form', () => {
    const one = definition(['a', 'b']);
    const reversed = { ...one, dimensions: [...one.dimensions].reverse() };
    expect(spaceOf(one)).toEqual(spaceOf(reversed));
    expect(spaceOf(one).high).toBe(spaceOf(definition(['x'])).high);
    expect(spaceOf(one).low).not.toBe(spaceOf(definition(['x'])).low);
    // Data on disk depends on these values.
    expect(canonicalSeriesKey(one)).toBe('2:d01:a2:d11:b1:m');
    expect(spaceOf(one)).toMatchInlineSnapshot(`
      {
        "high": 1524906076,
        "low": 3656853462,
      }
    `);
  });
});
