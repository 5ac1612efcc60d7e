import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  LAYOUT,
  openWorkbench,
  plainRelation,
  type Workbench,
} from '../../test/support/objects.ts';
import { readRows } from '../engine/api.ts';
import { objectsRelation, type ReadableObject } from './read-objects.ts';
import { rowGroupExtremes, topRowsRelation } from './top-rows.ts';
import { writeParquet } from './write-object.ts';

const DOUBLES = [
  [Number.NaN, 1, -4],
  [Number.NaN, Number.NaN],
  [Number.POSITIVE_INFINITY, 0],
  [Number.NEGATIVE_INFINITY, 5e-324],
  [undefined],
  [0.1 + 0.2, 0.3, undefined],
  [Number.MAX_VALUE, 7],
  [0, 0],
];
const column = LAYOUT.find(({ name }) => name === 'c4')!;
const objects: ReadableObject[] = [];
let bench: Workbench;
let relation: string;

beforeAll(async () => {
  bench = await openWorkbench();
  for (const [at, doubles] of DOUBLES.entries()) {
    const rows = doubles.map((c4) => ({ measure_name: 'cpu', time: 1n, ts_version: 1n, c4 }));
    const path = `${bench.directory}/${at}.parquet`;
    // A column may have another name in each file.
    const layout = LAYOUT.map((each) => ({ ...each, nameInFile: `${each.nameInFile}${at % 2}` }));
    await writeParquet(bench.engine, { layout, relation: plainRelation(LAYOUT, rows), path });
    objects.push({ path, rows: rows.length });
  }
  relation = objectsRelation({ objects, columns: [column.holds] })!;
});
afterAll(() => bench.close());

test.each([true, false])(
  'NaN, infinities and NULL keep their ranks (descending: %s)',
  async (descending) => {
    for (let count = 1; count <= 18; count++) {
      const top = { column, descending, count };
      const order = `ORDER BY c4 ${descending ? 'DESC' : 'ASC'} NULLS LAST LIMIT ${count}`;
      const firstOf = (rows: string) => readRows(bench.engine, `SELECT c4 FROM (${rows}) ${order}`);
      const expected = await firstOf(relation);
      for (const values of [relation, rowGroupExtremes(objects, top)]) {
        expect(await firstOf(topRowsRelation(relation, values, top))).toEqual(expected);
      }
    }
  },
  60_000,
);

test('the statistics leave only the rows that reach the bound', async () => {
  const top = { column, descending: true, count: 2 };
  const narrowed = topRowsRelation(relation, rowGroupExtremes(objects, top), top);
  const select = `SELECT c4 FROM (${narrowed}) WHERE isfinite(c4) ORDER BY c4`;
  expect(await readRows(bench.engine, select)).toEqual([[0.1 + 0.2], [1], [7], [Number.MAX_VALUE]]);
});
