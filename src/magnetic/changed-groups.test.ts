/** Objects of which some row groups are written have the same rows as those written whole. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openWorkbench, SCHEMA, type Workbench } from '../../test/support/objects.ts';
import { readRows } from '../engine/api.ts';
import { nodeDisk } from '../host/node-disk.ts';
import {
  type NamedRows,
  ObjectColumns,
  objectLayout,
  objectsRelation,
  positionsStatement,
  writeChangedGroups,
  writeObject,
} from './api.ts';
import { OBJECT_ROW_GROUP_ROWS } from './write-object.ts';

const GROUP = OBJECT_ROW_GROUP_ROWS;
const ROWS = 3 * GROUP + 1000;
const LAYOUT = objectLayout(SCHEMA, { dimensions: [0, 1], columns: [0, 4, 5, 6, 7, 8] });
const SORT = { kind: 'dimension', dimensionId: 1 } as const;

let bench: Workbench;
let object: { readonly path: string; readonly rows: number };

beforeAll(async () => {
  bench = await openWorkbench();
  const path = `${bench.directory}/object.parquet`;
  const relation = `SELECT NULL::VARCHAR AS d0, 'h' || (1000 + i // 500) AS d1,
    'cpu' AS measure_name, 1700000000000000000 + i AS "time", 1::BIGINT AS ts_version,
    NULL::DOUBLE AS c0, CASE WHEN i % 7 > 0 THEN i / 3 END AS c4, i AS c5,
    'state ' || (i % 900) AS c6, i % 2 = 0 AS c7, i * 1000 AS c8 FROM range(${ROWS}) AS t(i)`;
  await writeObject(bench.engine, { layout: LAYOUT, relation, path, sortFirst: SORT });
  object = { path, rows: ROWS };
});
afterAll(() => bench.close());

let files = 0;

/** DuckDB remembers the footers of files by their names, which are therefore used once. */
const newFile = () => `${bench.directory}/file-${files++}.parquet`;

/** Compares all rows in their order, and what a filter finds. */
async function expectSame(condition: string, wanted: NamedRows['wanted'], left: number) {
  const { engine } = bench;
  const [positions, staged] = [newFile(), newFile()];
  const changed = wanted === 'all' ? [4, 6] : [];
  const values = wanted === 'all' ? ", 0.25::DOUBLE, 'new'" : '';
  const select = `SELECT i${values} FROM range(${ROWS}) AS t(i) WHERE ${condition}`;
  await readRows(engine, positionsStatement(select, { path: positions, changed }));
  const named = { path: positions, wanted, changed };
  const change = { path: object.path, layout: LAYOUT, named, sortFirst: SORT, staged };
  const written = await writeChangedGroups(engine, nodeDisk, change);
  expect(written?.rows).toBe(left);
  const columns = LAYOUT.map(({ holds }) => holds);
  const whole = objectsRelation({ objects: [object], columns, named });
  const read = { objects: [{ path: staged, rows: left }], columns, hasPositions: true } as const;
  const names = LAYOUT.map(({ name }) => name).join(', ');
  const hashOf = (relation = '') =>
    readRows(
      engine,
      `SELECT count(*), CAST(sum(hash(place, ${names})::HUGEINT) AS VARCHAR) FROM
       (SELECT *, row_number() OVER (ORDER BY time) AS place FROM (${relation}))`,
    );
  const own = `SELECT * FROM (${objectsRelation(read)})`;
  expect(await hashOf(own)).toEqual(await hashOf(whole));
  const unsorted = `SELECT count(*) FROM (SELECT time < lag(time) OVER (ORDER BY position) AS is_back
    FROM (${own})) WHERE is_back`;
  expect(await readRows(engine, unsorted)).toEqual([[0n]]);
  const some = (relation = '') =>
    readRows(engine, `SELECT count(*) FROM (${relation}) WHERE c6 = 'state 17' AND d1 = 'h1009'`);
  expect(await some(own)).toEqual(await some(whole));
  const file = await ObjectColumns.open(nodeDisk, staged);
  expect(file.groups.at(-1)?.until).toBe(left);
  for (const group of file.groups) for (const held of columns) await file.read(group, held);
  await file.close();
}

test('rows are deleted from one row group, and the other groups are copied', async () => {
  await expectSame(`i >= ${GROUP + 500} AND i < ${GROUP + 1000}`, 'others', ROWS - 500);
});

test('one row group can be deleted entirely and others partially', async () => {
  await expectSame(`i < ${GROUP} OR i = ${ROWS - 1}`, 'others', ROWS - GROUP - 1);
});

test('rows are updated with new values', async () => {
  await expectSame(`i % 1000 = 3 AND i < ${GROUP}`, 'all', ROWS);
});

test('an object with changes in every row group is left for a full rewrite', async () => {
  const [positions, staged] = [newFile(), newFile()];
  const select = `SELECT i FROM range(${ROWS}) AS t(i) WHERE i % 100 = 0`;
  await readRows(bench.engine, positionsStatement(select, { path: positions }));
  const named = { path: positions, wanted: 'others' } as const;
  const change = { path: object.path, layout: LAYOUT, named, sortFirst: SORT, staged };
  expect(await writeChangedGroups(bench.engine, nodeDisk, change)).toBeUndefined();
});
