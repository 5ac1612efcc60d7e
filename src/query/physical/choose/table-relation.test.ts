/** Tests the SQL of scans that read hot rows and objects, with a real engine and real tiles. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { START_MS } from '../../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../../test/support/components/new-magnetic.ts';
import { writeObject } from '../../../../test/support/components/objects.ts';
import { assertDefined } from '../../../base/assert.ts';
import type { GenerationId, Nanos, TileId } from '../../../base/brand.ts';
import { renderSql } from '../../../base/text/sql-template.ts';
import type { RowBounds } from '../../../base/types.ts';
import { type Engine, openEngine, readRows, type VectorValue } from '../../../engine/api.ts';
import { type MagneticStore, objectLayout } from '../../../magnetic/api.ts';
import type { OutputColumn } from '../../../operators/api.ts';
import { TileDictionaries } from '../../../scan/api.ts';
import { openRows } from '../../../scan/execute/open-tiles.ts';
import { TileScanSource } from '../../../scan/execute/tile-scan-source.ts';
import { tileSources } from '../../../scan/select/tile-sources.ts';
import { tileObjectToJson } from '../../../tiles/api.ts';
import { hotScan, scanRelation, tableRelation } from './table-relation.ts';

const TILE = 1 as TileId;
let magnetic: MagneticStore;
let engine: Engine;
beforeAll(async () => {
  magnetic = await newMagnetic();
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 2,
    tempDirectory: `${magnetic.engineDirs[0]}/spill`,
    allowedDirectories: magnetic.engineDirs,
  });
});
afterAll(() => engine.close());

/** Converts milliseconds after the start to a time in nanoseconds. */
const at = (ms: number): bigint => BigInt(START_MS + ms) * 1_000_000n;

/**
 * Makes a table with the dimensions host and site, and the attributes x (bigint) and y (varchar).
 */
async function newWorld(): Promise<IngestWorld> {
  const world = await newIngest();
  const { id } = world.table();
  await world.catalog.extendSchema(id, {
    dimensions: ['host', 'site'],
    measures: [{ name: 'm', type: 'multi', dimensions: ['host', 'site'] }],
    attributes: [
      { name: 'x', type: 'bigint' },
      { name: 'y', type: 'varchar' },
    ],
  });
  return world;
}

interface Row {
  readonly host: string;
  readonly site?: string;
  readonly ms: number;
  readonly version?: number;
  readonly x?: number;
  readonly y?: string;
}

async function write(world: IngestWorld, ...rows: readonly Row[]): Promise<void> {
  const records = rows.map(({ host, site, ms, version = 1, x, y }) => ({
    Dimensions: [
      { Name: 'host', Value: host },
      ...(site === undefined ? [] : [{ Name: 'site', Value: site }]),
    ],
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues: [
      ...(x === undefined ? [] : [{ Name: 'x', Value: String(x), Type: 'BIGINT' }]),
      ...(y === undefined ? [] : [{ Name: 'y', Value: y, Type: 'VARCHAR' }]),
    ],
    Time: String(START_MS + ms),
    Version: version,
  }));
  expect(await world.write(records)).toHaveProperty('RecordsIngested');
}

/** Adds an object with the rows to the tile. It has only the columns that some of the rows have. */
async function store(world: IngestWorld, ...rows: readonly Row[]): Promise<void> {
  const { schema, id } = world.table();
  const layout = objectLayout(schema, {
    dimensions: rows.some(({ site }) => site !== undefined) ? [0, 1] : [0],
    columns: [
      ...(rows.some(({ x }) => x !== undefined) ? [4] : []),
      ...(rows.some(({ y }) => y !== undefined) ? [5] : []),
    ],
  });
  const text = (value: string | undefined) => (value === undefined ? 'NULL' : `'${value}'`);
  const values = rows.map(
    ({ host, site, ms, version = 1, x, y }) =>
      `('${host}', CAST(${text(site)} AS VARCHAR), 'm', CAST(${at(ms)} AS BIGINT), ` +
      `CAST(${version} AS BIGINT), CAST(${x ?? 'NULL'} AS BIGINT), CAST(${text(y)} AS VARCHAR))`,
  );
  const relation =
    `SELECT * FROM (VALUES ${values.join(', ')}) ` +
    'AS v(d0, d1, measure_name, time, ts_version, c4, c5)';
  const staged = magnetic.newStagingPath();
  const plan = { layout, relation, path: staged, sortFirst: { kind: 'measure' as const } };
  const contents = assertDefined(await writeObject(engine, plan), 'rows');
  const object = { ...contents, ...(await magnetic.put(id, staged)) };
  await world.catalog.commit(() => ({
    kind: 'tile-sealed',
    tile: TILE,
    generations: [],
    removed: [],
    added: [tileObjectToJson(object)],
  }));
}

async function roll({ catalog }: IngestWorld): Promise<void> {
  await catalog.commit(({ next }) => ({
    kind: 'generation-opened',
    tile: TILE,
    generation: next.tile as number as GenerationId,
  }));
}

const COLUMNS: readonly OutputColumn[] = [
  { name: 'a', source: { kind: 'dimension', dimensionId: 0 } },
  { name: 'b', source: { kind: 'dimension', dimensionId: 1 } },
  { name: 't', source: { kind: 'time' } },
  { name: 'v', source: { kind: 'version' } },
  { name: 'x1', source: { kind: 'measure', columnId: 4, type: 'bigint' } },
  { name: 'y1', source: { kind: 'measure', columnId: 5, type: 'varchar' } },
];

interface Read {
  readonly text: string;
  readonly rows: readonly (readonly VectorValue[])[];
}

async function read(
  world: IngestWorld,
  columns = COLUMNS,
  part: Partial<RowBounds> = {},
  cut?: Nanos,
): Promise<Read> {
  const rows: RowBounds = {
    fromTime: at(-1000) as Nanos,
    untilTime: at(1000) as Nanos,
    ...part,
  };
  const table = world.table();
  const releases: (() => void)[] = [];
  const deps = {
    tiles: world.catalog.state.tiles,
    table,
    hotRows: (generation: GenerationId, request: RowBounds) =>
      world.memory.snapshot(generation, request),
  };
  const find = (times: Partial<RowBounds>) =>
    tileSources(deps, { ...rows, ...times }, (one) => releases.push(() => one.release()));
  // The rows on each side of the cut stand for one tile.
  const sides =
    cut === undefined ? [find({})] : [find({ untilTime: cut }), find({ fromTime: cut })];
  const sources = {
    ...assertDefined(sides[0], 'sources'),
    inMemory: sides.flatMap(({ inMemory }) => inMemory),
    objects: sides.flatMap(({ objects }) => objects),
    overlaps: sides.flatMap(({ overlaps }) => overlaps),
  };
  let scanId = 100;
  const { sql, inputs } = tableRelation({
    table,
    columns,
    sources,
    rows,
    magnetic,
    newScanId: () => scanId++,
  });
  const dictionaries = new TileDictionaries();
  const thread = { slabs: world.memory.slabs, dictionaries };
  const ids = new Map<number, number>();
  for (const part of inputs.filter((input) => input.kind === 'scan')) {
    const tiles = await openRows(part.splits, thread, { turn: async () => {} });
    ids.set(part.scanId, engine.addScan(new TileScanSource(part, tiles)));
  }
  const text = renderSql(sql, (id) => engine.tableOf(assertDefined(ids.get(id), 'a scan')));
  try {
    return { text, rows: await readRows(engine, `SELECT * FROM ${text} ORDER BY ALL`) };
  } finally {
    for (const id of ids.values()) engine.dropScan(id);
    for (const release of releases) release();
  }
}

describe('the relation of a table', () => {
  test('has rows of memory and of objects, with NULL for what a source lacks', async () => {
    const world = await newWorld();
    await store(world, { host: 'a', ms: -20, x: 1 }, { host: 'b', ms: -10, x: 2 });
    await store(world, { host: 'a', site: 's', ms: -5, y: 'old' });
    await write(world, { host: 'a', ms: 1, x: 3, y: 'new' });
    const { text, rows } = await read(world);
    expect(rows).toEqual([
      ['a', 's', at(-5), 1n, null, 'old'],
      ['a', null, at(-20), 1n, 1n, null],
      ['a', null, at(1), 1n, 3n, 'new'],
      ['b', null, at(-10), 1n, 2n, null],
    ]);
    expect(text).not.toContain('FULL JOIN');
    expect(text.match(/UNION ALL SELECT/g)).toHaveLength(1);
  });

  test('has the highest version of each row, and of equal ones the earliest', async () => {
    const world = await newWorld();
    await store(
      world,
      { host: 'lower', ms: 0, version: 1, x: 1, y: 'object' },
      { host: 'higher', ms: 0, version: 9, x: 1 },
      { host: 'equal', ms: 0, version: 2, x: 1 },
      { host: 'alone', ms: 1, x: 1 },
    );
    await write(
      world,
      { host: 'lower', ms: 0, version: 2, x: 2 },
      { host: 'higher', ms: 0, version: 8, x: 2 },
      { host: 'equal', ms: 0, version: 2, x: 2 },
      { host: 'between', ms: 0, version: 1, x: 2 },
    );
    await roll(world);
    await write(
      world,
      { host: 'lower', ms: 0, version: 3, x: 3 },
      { host: 'equal', ms: 0, version: 1, x: 3 },
      { host: 'between', ms: 0, version: 1, x: 3 },
      { host: 'equal', site: 's', ms: 0, x: 4 },
      { host: 'equal', ms: 1, x: 5 },
    );
    const { text, rows } = await read(world);
    expect(text).toContain('FULL JOIN');
    expect(rows).toEqual([
      ['alone', null, at(1), 1n, 1n, null],
      ['between', null, at(0), 1n, 2n, null],
      ['equal', 's', at(0), 1n, 4n, null],
      ['equal', null, at(0), 2n, 1n, null],
      ['equal', null, at(1), 1n, 5n, null],
      ['higher', null, at(0), 9n, 1n, null],
      // An upsert replaces the whole row, so y is NULL.
      ['lower', null, at(0), 3n, 3n, null],
    ]);
  });

  test('has one join per generation, however many tiles have rewritten rows', async () => {
    const world = await newWorld();
    await store(world, { host: 'a', ms: -5, x: 1 }, { host: 'b', ms: -5, x: 1 });
    await store(world, { host: 'a', ms: 5, x: 1 }, { host: 'b', ms: 5, version: 7, x: 1 });
    await write(world, { host: 'a', ms: -5, version: 2, x: 2 });
    await roll(world);
    await write(
      world,
      { host: 'a', ms: -5, version: 2, x: 3 },
      { host: 'b', ms: -5, version: 2, x: 3 },
      { host: 'a', ms: 5, version: 2, x: 3 },
      { host: 'b', ms: 5, version: 2, x: 3 },
    );
    const { text, rows } = await read(world, COLUMNS, {}, at(0) as Nanos);
    expect(text.match(/FULL JOIN/g)).toHaveLength(2);
    expect(rows).toEqual([
      ['a', null, at(-5), 2n, 2n, null],
      ['a', null, at(5), 2n, 3n, null],
      ['b', null, at(-5), 2n, 3n, null],
      ['b', null, at(5), 7n, 1n, null],
    ]);
  });

  test('competes by whole keys, whichever columns are wanted', async () => {
    const world = await newWorld();
    await store(world, { host: 'a', ms: 0, version: 5, x: 1 }, { host: 'b', ms: 0, x: 2 });
    await write(world, { host: 'a', ms: 0, version: 4, x: 3 }, { host: 'c', ms: 0, x: 4 });
    const x = COLUMNS[4] as OutputColumn;
    expect((await read(world, [x])).rows).toEqual([[1n], [2n], [4n]]);
    const twice = [{ ...x, name: 'p' }, COLUMNS[0] as OutputColumn, { ...x, name: 'q' }];
    expect((await read(world, twice)).rows).toEqual([
      [1n, 'a', 1n],
      [2n, 'b', 2n],
      [4n, 'c', 4n],
    ]);
  });

  test('has only rows of the predicate, plain ones and those that compete', async () => {
    const world = await newWorld();
    await store(world, { host: 'a', ms: -50, x: 1 }, { host: 'a', ms: -40, x: 2 });
    await store(world, { host: 'a', ms: 0, x: 3 }, { host: 'b', ms: 10, x: 4 });
    await write(world, { host: 'a', ms: 5, x: 5 }, { host: 'b', ms: 0, x: 6 });
    const host = COLUMNS.slice(0, 1).concat(COLUMNS.slice(4, 5));
    const ofA = { dimensions: new Map([[0, ['a']]]), fromTime: at(-40) as Nanos };
    expect((await read(world, host, ofA)).rows).toEqual([
      ['a', 2n],
      ['a', 3n],
      ['a', 5n],
    ]);
    const slice = { fromTime: at(0) as Nanos, untilTime: at(5) as Nanos };
    expect((await read(world, host, slice)).rows).toEqual([
      ['a', 3n],
      ['b', 6n],
    ]);
  });

  test('without any source has its columns, and no rows', async () => {
    const world = await newWorld();
    const { rows, text } = await read(world);
    expect(rows).toEqual([]);
    expect(text.match(/tile_scan/g)).toHaveLength(1);
  });
});

test('hot rows as a relation have the magnetic store’s names, and all their tiles', async () => {
  const world = await newWorld();
  await write(world, { host: 'a', ms: 0, x: 1 });
  await roll(world);
  await write(world, { host: 'b', ms: 0, x: 2 });
  const everything = { fromTime: at(-1) as Nanos, untilTime: at(1) as Nanos };
  const snapshots = assertDefined(world.catalog.state.tiles.tile(TILE), 'tile 1').frozen.map(
    (one) => world.memory.snapshot(one, everything),
  );
  const held = [{ kind: 'time' }, { kind: 'measure-name' }] as const;
  const scan = hotScan(held, snapshots, 7);
  expect(scanRelation(scan, 'hot')).toBe('SELECT time, measure_name FROM hot');
  expect(scan).toMatchObject({
    scanId: 7,
    columns: [
      { name: 'time', source: { kind: 'time' } },
      { name: 'measure_name', source: { kind: 'measure_name' } },
    ],
    splits: [{ kind: 'tile', tile: { generation: 1 } }],
  });
  for (const snapshot of snapshots) snapshot.release();
});
