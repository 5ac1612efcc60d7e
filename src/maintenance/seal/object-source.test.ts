/** An object that is rewritten with a position file has the rows that SQL selects with that file. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { pinOf } from '../../../test/support/components/new-magnetic.ts';
import { LAYOUT, SCHEMA, writeObject } from '../../../test/support/components/objects.ts';
import { SealBench } from '../../../test/support/components/seal-bench.ts';
import { assertDefined } from '../../base/assert.ts';
import type { TableId } from '../../base/brand.ts';
import { readRows } from '../../engine/api.ts';
import {
  OBJECT_ROW_GROUP_ROWS,
  ObjectReader,
  objectsRelation,
  positionsStatement,
  type RowSelector,
} from '../../magnetic/api.ts';
import { type TileObject, thinned } from '../../tiles/api.ts';

const GROUP = OBJECT_ROW_GROUP_ROWS;
const ROWS = 2 * GROUP + 1000;
const TABLE = 1 as TableId;
const NAMES = LAYOUT.map(({ name }) => name).join(', ');

let bench: SealBench;
let object: TileObject;

beforeAll(async () => {
  bench = await SealBench.open(256 * 2 ** 20);
  const path = bench.magnetic.newStagingPath();
  const relation = `SELECT NULL::VARCHAR AS d0, 'h' || (1000 + i // 500) AS d1,
    'cpu' AS measure_name, 1700000000000000000 + i AS "time", 1::BIGINT AS ts_version,
    NULL::DOUBLE AS c0, CASE WHEN i % 7 > 0 THEN i / 3 END AS c4, NULL::BIGINT AS c5,
    'state ' || (i % 900) AS c6, i % 2 = 0 AS c7, i * 1000 AS c8 FROM range(${ROWS}) AS t(i)`;
  const contents = await writeObject(bench.engine, {
    layout: LAYOUT,
    relation,
    path,
    sortFirst: undefined,
  });
  object = { ...assertDefined(contents, 'rows'), ...(await bench.magnetic.put(TABLE, path)) };
});
afterAll(() => bench.engine.close());

async function positionFile(
  condition: string,
  selection: RowSelector['selection'],
): Promise<RowSelector> {
  const changed = selection === 'all' ? [4, 5, 6] : [];
  const values = selection === 'all' ? ", CASE WHEN i % 3 > 0 THEN 0.25 END::DOUBLE, i, 'new'" : '';
  const named = { path: bench.magnetic.newStagingPath(), selection, changed };
  const select = `SELECT i${values} FROM range(${ROWS}) AS t(i) WHERE ${condition}`;
  await readRows(bench.engine, positionsStatement(select, named));
  return named;
}

/** Compares all rows and their order. Returns the number of rows in each row group. */
async function rewritten(source: TileObject, named?: RowSelector): Promise<readonly number[]> {
  const { added } = await bench.seal(SCHEMA, { objects: [source], ...(named && { named }) });
  const pin = pinOf(bench.magnetic, [source, ...added]);
  await pin.fetch?.();
  const objects = [bench.magnetic.readable(source)];
  const expected = objectsRelation({
    objects,
    columns: LAYOUT.map(({ holds }) => holds),
    ...(named && { named }),
  });
  const digest = (rows: string, order: string) =>
    `SELECT count(*), CAST(sum(hash(ordinal, ${NAMES})::HUGEINT) AS VARCHAR)
     FROM (SELECT *, row_number() OVER (ORDER BY ${order}) AS ordinal FROM ${rows})`;
  expect(await bench.query(added, LAYOUT, digest('rows', 'position'))).toEqual(
    await readRows(bench.engine, digest(`(${expected})`, 'time')),
  );
  const filtered = (rows: string) =>
    `SELECT count(*) FROM ${rows} WHERE c6 = 'state 17' AND d1 = 'h1009'`;
  expect(await bench.query(added, LAYOUT, filtered('rows'))).toEqual(
    await readRows(bench.engine, filtered(`(${expected})`)),
  );
  const path = bench.magnetic.path(added[0]!.key);
  const { groups } = await ObjectReader.with(path, async (file) => file);
  pin.release();
  return groups.map(({ from, until }) => until - from);
}

test('only the row group with deleted rows is encoded again', async () => {
  const named = await positionFile('i >= 500 AND i < 1000', 'others');
  expect(await rewritten(object, named)).toEqual([GROUP - 500, GROUP, 1000]);
});

test('a row group can be deleted whole', async () => {
  const named = await positionFile(`i < ${GROUP} OR i = ${ROWS - 1}`, 'others');
  expect(await rewritten(object, named)).toEqual([GROUP, 999]);
});

test('the selected rows of all row groups are written as one', async () => {
  expect(await rewritten(object, await positionFile('i % 1000 = 3', 'these'))).toEqual([247]);
});

test('rows get new values, also NULL and in a column that the object lacks', async () => {
  const named = await positionFile(`i % 1000 = 3 AND i < ${GROUP}`, 'all');
  expect(await rewritten(object, named)).toEqual([GROUP, GROUP, 1000]);
});

test('a deletion list applies by itself and together with a position file', async () => {
  const { path } = await positionFile('i < 2000', 'others');
  const listed = thinned(object, await bench.magnetic.put(TABLE, path), ROWS - 2000);
  expect(await rewritten(listed)).toEqual([GROUP - 2000, GROUP, 1000]);
  const named = await positionFile(`i % 1000 = 3 AND i < ${GROUP}`, 'all');
  expect(await rewritten(listed, named)).toEqual([GROUP - 2000, GROUP, 1000]);
});
