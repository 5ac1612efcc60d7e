/**
 * Merging sources in SQL against the rule applied row by row, in the order in which they arrived.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import {
  openWorkbench,
  type PlainRow,
  plainRelation,
  SCHEMA,
  type Workbench,
} from '../../../test/support/components/objects.ts';
import { applyVersionRule, keyOf } from '../../../test/support/models/version-model.ts';
import { readRows, type VectorValue } from '../../engine/api.ts';
import { mergedRelation, objectLayout } from '../api.ts';

let bench: Workbench;
beforeAll(async () => {
  bench = await openWorkbench();
});
afterAll(() => bench.close());

const LAYOUT = objectLayout(SCHEMA, { dimensions: [0, 1], columns: [0, 4, 6] });
const DIMENSIONS = ['d0', 'd1'];
const MEASURES = ['c0', 'c4', 'c6'];
const NAMES = [...DIMENSIONS, 'measure_name', 'time', 'ts_version', ...MEASURES];

function mergeOf(sources: readonly (readonly PlainRow[])[]) {
  return {
    sources: sources.map((rows) => plainRelation(LAYOUT, rows)),
    dimensions: DIMENSIONS,
    measures: MEASURES,
  };
}

const cells = (row: PlainRow, names = NAMES): VectorValue[] =>
  names.map((name) => row[name] ?? null);
const textOf = (row: readonly VectorValue[]): string => row.map((cell) => `${cell}`).join(' ');

const anyRow = fc.record({
  d0: fc.constantFrom(undefined, 'r'),
  d1: fc.constantFrom(undefined, 'a', 'b'),
  measure_name: fc.constantFrom('cpu', 'load'),
  time: fc.constantFrom(1n, 2n),
  ts_version: fc.constantFrom(0n, 1n, 2n, 3n),
  c0: fc.constantFrom(undefined, 1, 2),
  c4: fc.constantFrom(undefined, 1),
  c6: fc.constantFrom(undefined, 'x', ''),
});
/** A source has one row for a key. */
const anySource = fc.uniqueArray(anyRow, { selector: keyOf, minLength: 1, maxLength: 12 });

describe('merging sources', () => {
  it('keeps and amends the rows that the version rule does', async () => {
    await fc.assert(
      fc.property(fc.array(anySource, { minLength: 1, maxLength: 4 }), async (sources) => {
        const merge = mergeOf(sources);
        const expected = applyVersionRule(sources.flat());
        const merged = await readRows(bench.engine, mergedRelation(merge));
        expect(merged.map(textOf).toSorted()).toEqual(
          expected.stored.map((row) => textOf(cells(row))).toSorted(),
        );
      }),
      { numRuns: scaled(100) },
    );
  });

  it('works for rows without measures or dimensions', async () => {
    const layout = objectLayout(SCHEMA, { dimensions: [], columns: [] });
    const source = plainRelation(layout, [{ measure_name: 'm', time: 1n, ts_version: 1n }]);
    const merge = { sources: [source, source], dimensions: [], measures: [] };
    expect(await readRows(bench.engine, mergedRelation(merge))).toEqual([['m', 1n, 1n]]);
  });
});
