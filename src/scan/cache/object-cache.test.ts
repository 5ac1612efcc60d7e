import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import {
  type IngestWorld,
  newIngest,
  readTile,
} from '../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import { writeObject } from '../../../test/support/components/objects.ts';
import { SPILL_FOLDER } from '../../../test/support/servers/spill-folder.ts';
import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import type { RowBounds } from '../../base/types.ts';
import { type Engine, openEngine } from '../../engine/api.ts';
import { systemTimers } from '../../host/timers.ts';
import { type MagneticStore, objectLayout } from '../../magnetic/api.ts';
import { type RemoteTile, TileReader, type TileSnapshot, WriteBatch } from '../../memory/api.ts';
import {
  type CachedObject,
  cachedBytes,
  type DecodableObject,
  decodableObject,
  seriesHashOf,
} from '../../operators/api.ts';
import { hotScan, scanRelation } from '../../query/physical/choose/table-relation.ts';
import { openRows } from '../execute/open-tiles.ts';
import { TileScanSource } from '../execute/tile-scan-source.ts';
import { decodeObject, extractRows } from '../read/decode-object.ts';
import { filesOf } from '../read/read-context.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';
import { ObjectCache, type ObjectCacheOptions } from './object-cache.ts';

const EVERYTHING = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };
const ROWS = 2532;

let magnetic: MagneticStore;
let engine: Engine;
let world: IngestWorld;
/** The objects that have been decoded, with their columns. */
let decoded: CachedObject[];
/** How many times a thread is said to be idle. */
let idleThreads = 0;

/**
 * Returns records of a series with more rows than a chunk, of series with one row, and of one
 * without a dimension. All columns have NULLs.
 */
function records(): object[] {
  const values = (i: number) =>
    [
      { Name: 'd', Type: 'DOUBLE', Value: ['1.5', '0', '-0', '-1e300', '1e-300'][i % 5] },
      { Name: 'b', Type: 'BIGINT', Value: String(2n ** 62n - BigInt(i)) },
      { Name: 'v', Type: 'VARCHAR', Value: `grün ${i % 7}` },
      { Name: 'o', Type: 'BOOLEAN', Value: String(i % 2 === 0) },
      { Name: 't', Type: 'TIMESTAMP', Value: String(START_MS - i) },
    ].filter((_, at) => (i + at) % 6 !== 0);
  const record = (i: number, host: string, region: string | undefined, measure = 'm') => ({
    Dimensions: [
      { Name: 'host', Value: host },
      ...(region === undefined ? [] : [{ Name: 'region', Value: region }]),
    ],
    MeasureName: measure,
    MeasureValueType: 'MULTI',
    MeasureValues: values(i),
    Time: String(START_MS - 3_600_000 + i * 1000),
  });
  return [
    ...Array.from({ length: 2500 }, (_, i) => record(i, 'long', 'eu')),
    ...Array.from({ length: 30 }, (_, i) => record(i, `host-${i}`, i % 3 === 0 ? undefined : 'us')),
    record(1, 'long', 'eu', 'n'),
    record(2, 'long', undefined),
  ];
}

beforeAll(async () => {
  magnetic = await newMagnetic();
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 2,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: magnetic.engineDirs,
  });
  world = await newIngest();
  const all = records();
  for (let from = 0; from < all.length; from += 100) {
    expect(await world.write(all.slice(from, from + 100))).not.toHaveProperty('error');
  }
});
afterAll(() => engine.close());
beforeEach(() => {
  decoded = [];
  idleThreads = 0;
});

/** Resolves with the rows of the objects, which are decoded unless they are cached. */
async function open(cache: ObjectCache, objects: readonly DecodableObject[], rows: RowBounds) {
  const snapshots: TileSnapshot[] = [];
  for (const each of objects) await cache.read(each, (tile) => snapshots.push(tile.snapshot(rows)));
  return snapshots;
}

function newResidents(
  bytesMax = 2 ** 26,
  spare?: ObjectCacheOptions['spare'],
  giveWay?: () => Promise<void>,
): ObjectCache {
  return new ObjectCache({
    memory: world.memory,
    magnetic,
    bytesMax,
    ...(spare && { spare }),
    ...(giveWay && { giveWay }),
    decode({ resident }, lent) {
      decoded.push(resident);
      return decodeObject(resident, { memory: { slabs: world.memory.slabs, lent } });
    },
    isIdle: () => idleThreads-- > 0,
    onFailed: (error) => expect.fail(String(error)),
  });
}

/**
 * Writes an object with all rows. Returns a function that describes it as a statement does that
 * wants certain columns.
 */
async function sealed(): Promise<(...names: string[]) => DecodableObject> {
  const { memory, catalog } = world;
  const table = world.table();
  const { schema } = table;
  const tile = assertDefined(catalog.state.tiles.within(table.id)[0], 'the tile');
  const snapshot = memory.snapshot(assertDefined(tile.active, 'its generation'), EVERYTHING);
  const columns = snapshot.columns();
  const layout = objectLayout(schema, { dimensions: schema.dimensions.keys(), columns });
  const held = layout.map(({ holds }) => holds);
  const scan = hotScan(held, [snapshot], 1);
  const reading = { slabs: memory.slabs, dictionaries: new TileDictionaries() };
  const tiles = await openRows(scan.splits, reading, { turn: async () => {} });
  const id = engine.addScan(new TileScanSource(scan, tiles));
  const staged = magnetic.newStagingPath();
  const relation = scanRelation(scan, engine.tableOf(id));
  const plan = { layout, relation, path: staged, sortFirst: { kind: 'measure' } as const };
  const contents = assertDefined(await writeObject(engine, plan), 'contents');
  engine.dropScan(id);
  snapshot.release();
  const file = { ...contents, ...(await magnetic.put(table.id, staged)) };
  const columnsOf = (names: readonly string[]): CachedObject['columns'] =>
    schema.columns.flatMap((column) =>
      column.kind === 'multi' && names.includes(column.name)
        ? [{ id: column.columnId, type: column.type }]
        : [],
    );
  return (...names) => decodableObject(file, { table, magnetic, columns: columnsOf(names) });
}

/** Returns the rows as strings. 0 and -0 print alike, as objects do not distinguish them. */
function texts(rows: readonly object[], without: readonly string[] = []): string[] {
  return rows
    .map((row) =>
      Object.entries(row)
        .filter(([name]) => !without.includes(name))
        .map(([name, value]) => `${name}=${value}`)
        .sort()
        .join(' '),
    )
    .sort();
}

function textsOf(snapshot: TileSnapshot | undefined): string[] {
  const { descriptor } = assertDefined(snapshot, 'a snapshot');
  return texts(readTile(new TileReader(world.memory.slabs, descriptor), world.table()));
}

async function bytesInCache(object: DecodableObject): Promise<number> {
  const objectCache = newResidents();
  releaseAll(await open(objectCache, [object], EVERYTHING));
  return objectCache.bytes;
}

function releaseAll(snapshots: readonly TileSnapshot[]): void {
  for (const snapshot of snapshots) snapshot.release();
}

describe('the rows that a write may conflict with', () => {
  it('are decoded without other series, and without borrowing slabs', async () => {
    const object = (await sealed())('d', 'b', 'v', 'o', 't');
    const id = assertDefined(world.table().schema.dimensionId('host'), 'the dimension');
    const series = { measureName: 'm', dimensions: [{ id, name: 'host', value: 'host-3' }] };
    const points = new Map([[seriesHashOf(series), [BigInt(START_MS - 3_597_000) * 1_000_000n]]]);
    const expected = texts(world.rows()).filter((row) => /host=host-3\b/.test(row));
    expect(expected).toHaveLength(1);
    const { reservedBytes } = world.memory.usage();
    const objectCache = newResidents();
    const compare = (tile: RemoteTile) => {
      const snapshot = tile.snapshot(EVERYTHING);
      expect(textsOf(snapshot)).toEqual(expected);
      snapshot.release();
    };
    await Promise.all(
      Array.from({ length: 16 }, () => objectCache.readPoints(object, points, compare, {})),
    );
    expect(world.memory.usage().reservedBytes).toBe(reservedBytes);
  });

  it('are read from a whole object only if it fits beside the others that are needed', async () => {
    const [one, other] = [(await sealed())('d'), (await sealed())('d')];
    const objectCache = newResidents(cachedBytes(one.resident) * 1.5);
    expect(objectCache.hasRoomFor(one, [one])).toBe(true);
    expect(objectCache.hasRoomFor(one, [one, other])).toBe(false);
    const sparse = { ...one, resident: { ...one.resident, series: ROWS } };
    expect(objectCache.hasRoomFor(sparse, [sparse])).toBe(false);

    const reading = objectCache.read(one, () => {});
    expect(objectCache.hasRoomFor(one, [one])).toBe(true);
    expect(objectCache.hasRoomFor(other, [other])).toBe(false);
    await reading;
    expect(objectCache.hasRoomFor(other, [other])).toBe(true);
  });
});

describe('an object that is opened', () => {
  it('has the rows of the hot tile that it was made of', async () => {
    const wanting = await sealed();
    const opened = await open(newResidents(), [wanting('d', 'b', 'v', 'o', 't')], EVERYTHING);
    expect(textsOf(opened[0])).toEqual(texts(world.rows()));
    expect(opened[0]?.statistics.rows).toBe(ROWS);
    releaseAll(opened);
  });

  it('is decoded anew when another column is wanted, and keeps those it had', async () => {
    const wanting = await sealed();
    const objectCache = newResidents();
    const first = await open(objectCache, [wanting('d')], EVERYTHING);
    const second = await open(objectCache, [wanting('v')], EVERYTHING);
    expect(textsOf(first[0])).toEqual(texts(world.rows(), ['b', 'v', 'o', 't']));
    expect(textsOf(second[0])).toEqual(texts(world.rows(), ['b', 'o', 't']));
    releaseAll([...first, ...second]);
  });

  it('is decoded once, and read by series and time', async () => {
    const object = (await sealed())('d');
    const from = BigInt(START_MS - 3_600_000 + 1_000_000) * 1_000_000n;
    const rows = {
      fromTime: from as Nanos,
      untilTime: (from + 10_000_000_000n) as Nanos,
      dimensions: new Map([[0, ['long']]]),
    };
    const objectCache = newResidents();
    const opened = await Promise.all([1, 2, 3].map(() => open(objectCache, [object], rows)));
    for (const [snapshot] of opened) expect(snapshot?.statistics.rows).toBe(10);
    expect(decoded).toHaveLength(1);
    releaseAll(opened.flat());
  });

  it('is read to the end when it has been evicted meanwhile, or never had room', async () => {
    const [one, other] = [await sealed(), await sealed()];
    const expected = texts(world.rows(), ['b', 'v', 'o', 't']);
    const objectCache = newResidents(120_000);
    const opened = [
      ...(await open(objectCache, [one('d'), other('d')], EVERYTHING)),
      ...(await open(newResidents(1), [one('d')], EVERYTHING)),
    ];
    for (const snapshot of opened) expect(textsOf(snapshot)).toEqual(expected);
    releaseAll(opened);
  });
});

it('judges rows that come again, for which the sign of a zero is no difference', async () => {
  const wanting = await sealed();
  const idOf = (name: string) => assertDefined(wanting(name).resident.columns[0], name).id;
  const dimensions = ['long', 'eu'].map((value, id) => ({ id, name: '', value }));
  const series = { dimensions, measureName: 'm' };
  const rowOf = ({ at = 2, d = -0, version = 1n }) => {
    const batch = new WriteBatch();
    const row = batch.addRow(0, 7);
    batch.time.i64[row] = BigInt(START_MS - 3_600_000 + at * 1000) * 1_000_000n;
    batch.version.i64[row] = version;
    batch.addBoolean(idOf('o'), true);
    batch.addDouble(idOf('d'), d);
    batch.addText(idOf('v'), 'grün 2');
    batch.addBigint(idOf('b'), 2n ** 62n - 2n);
    return { batch, row, series };
  };
  await newResidents().read(wanting('d', 'b', 'v', 'o', 't'), (tile) => {
    expect(tile.outcomeOf(rowOf({}))).toBe('repeat');
    expect(tile.outcomeOf(rowOf({ d: 0 }))).toBe('repeat');
    const lost = { recordIndex: 7, reason: 'same-version', existingVersion: 1n };
    expect(tile.outcomeOf(rowOf({ d: 1 }))).toMatchObject(lost);
    expect(tile.outcomeOf(rowOf({ d: 1, version: 2n }))).toBeUndefined();
    expect(tile.outcomeOf(rowOf({ at: 0.5 }))).toBeUndefined();
    const other = { ...rowOf({}), series: { ...series, measureName: 'none' } };
    expect(tile.outcomeOf(other)).toBeUndefined();
  });
});

describe('an object of which rows are extracted', () => {
  it('leaves no memory behind when it cannot be read', async () => {
    const whole = (await sealed())('d', 'b', 'v', 'o', 't').resident;
    const unreadable = {
      ...whole,
      columns: [...whole.columns, { id: 99, type: 'double' as const }],
    };
    const wanted = { place: 0, rows: EVERYTHING };
    const slabsAfter = async () => {
      const read = (await extractRows(filesOf({}, {}), { resident: whole, ...wanted }, {}))!;
      read.drop();
      return read.slabs.buffers.length;
    };
    const before = await slabsAfter();
    for (let query = 0; query < 150; query++) {
      const extracted = extractRows(filesOf({}, {}), { resident: unreadable, ...wanted }, {});
      await expect(extracted).rejects.toThrow('a column of the object');
    }
    expect(await slabsAfter()).toBe(before);
  });
});

describe('an object that is wanted', () => {
  it('is decoded when it has been wanted twice', async () => {
    const wanting = await sealed();
    const objectCache = newResidents();
    objectCache.want([wanting('d')]);
    await objectCache.settled();
    expect([decoded.length, objectCache.areRequestedOften([wanting('d')])]).toEqual([0, false]);
    objectCache.want([wanting('d')]);
    await objectCache.settled();
    expect([decoded.length, objectCache.areRequestedOften([wanting('d')])]).toEqual([1, true]);
    const snapshot = objectCache.find(wanting('d').resident)?.snapshot(EVERYTHING);
    expect(snapshot?.statistics.rows).toBe(ROWS);
    snapshot?.release();
    expect(objectCache.find(wanting('d', 'b').resident)).toBeUndefined();
  });

  it('is decoded with all its columns if they are few', async () => {
    const wanting = await sealed();
    const all = wanting('d', 'b', 'v', 'o', 't').resident;
    for (const [bytesMax, has] of [
      [2 ** 26, true],
      [cachedBytes(all) * 2, false],
    ] as const) {
      const objectCache = newResidents(bytesMax);
      for (let use = 0; use < 2; use++) objectCache.want([wanting('d')], undefined, () => all);
      await objectCache.settled();
      expect(objectCache.find(wanting('d').resident)).toBeDefined();
      expect(objectCache.find(all) !== undefined).toBe(has);
    }
  });

  it('is decoded with others at the same time while threads are idle', async () => {
    const all = await Promise.all(Array.from({ length: 4 }, () => sealed()));
    const objects = all.map((wanting) => wanting('d'));
    const objectCache = newResidents();
    idleThreads = 1;
    for (let use = 0; use < 2; use++) objectCache.want(objects);
    expect(decoded).toHaveLength(2);
    await objectCache.settled();
    expect(decoded).toHaveLength(4);
  });

  it('follows others that are there at once', async () => {
    const all = [await sealed(), await sealed(), await sealed()].map((wanting) => wanting('d'));
    const objectCache = newResidents();
    releaseAll(await open(objectCache, all.slice(1), EVERYTHING));
    objectCache.want(all);
    await objectCache.settled();
    expect(decoded).toHaveLength(3);
  });

  it('is decoded without its other columns if there is no room for all objects with them', async () => {
    const wanting = await Promise.all(Array.from({ length: 5 }, () => sealed()));
    const objects = wanting.map((each) => each('d'));
    const wholes = wanting.map((each) => each('d', 'b', 'v', 'o', 't').resident);
    const wholeOf = (object: DecodableObject) =>
      assertDefined(wholes[objects.indexOf(object)], 'it');
    const bytes = cachedBytes(assertDefined(wholes[0], 'an object'));
    const objectCache = newResidents(bytes * 4.5);
    for (let use = 0; use < 2; use++) objectCache.want(objects, undefined, wholeOf);
    await objectCache.settled();
    expect(decoded.map(({ columns }) => columns.length)).toEqual([1, 1, 1, 1, 1]);
  });

  it('is decoded only after running queries, which decode just their own columns', async () => {
    const wanting = await sealed();
    let endQueries = (): void => {};
    const ended = new Promise<void>((resolve) => {
      endQueries = resolve;
    });
    const objectCache = newResidents(undefined, undefined, () => ended);
    const whole = () => wanting('d', 'b', 'v', 'o', 't').resident;
    for (let use = 0; use < 2; use++) objectCache.want([wanting('d')], undefined, whole);
    releaseAll(await open(objectCache, [wanting('d')], EVERYTHING));
    expect(decoded.map(({ columns }) => columns.length)).toEqual([1]);
    endQueries();
    await objectCache.settled();
    expect(decoded.map(({ columns }) => columns.length)).toEqual([1, 5]);
  });

  it('is not when there is too much of it, or no room', async () => {
    const { file, resident } = (await sealed())('d');
    const objectCache = newResidents();
    const huge = { file, resident: { ...resident, rows: 20_000_000 } };
    for (let use = 0; use < 5; use++) {
      objectCache.want([huge]);
      objectCache.want([{ file, resident }], 100);
      newResidents(100).want([{ file, resident }]);
    }
    await objectCache.settled();
    expect(decoded).toEqual([]);
  });

  it('is not again when it has turned out to be larger than all may be', async () => {
    const object = (await sealed())('d');
    const objectCache = newResidents(cachedBytes(object.resident) + 1000);
    for (let use = 0; use < 5; use++) {
      objectCache.want([object]);
      await objectCache.settled();
    }
    expect(objectCache.find(object.resident)).toBeUndefined();
    expect(decoded).toHaveLength(1);
  });

  it('may take spare memory, and gives it back when others need it', async () => {
    const all = await Promise.all(Array.from({ length: 4 }, () => sealed()));
    const objects = all.map((wanting) => wanting('d'));
    const one = (await bytesInCache(objects[0]!)) * 1.1;
    let spare = one * 3;
    let trim = (): void => {};
    const timers = {
      ...systemTimers,
      every(_: number, callback: () => void) {
        trim = callback;
        return () => {};
      },
    };
    const objectCache = newResidents(one, { bytes: () => spare, timers });
    releaseAll(await open(objectCache, objects, EVERYTHING));
    const found = () => objects.map(({ resident }) => objectCache.find(resident) !== undefined);
    expect(found()).toEqual([true, true, true, true]);
    spare = one;
    trim();
    expect(found()).toEqual([false, false, true, true]);
    releaseAll(await open(objectCache, objects.slice(0, 1), EVERYTHING));
    expect(found()).toEqual([true, false, false, true]);
  });

  it('gives way under memory pressure, and still serves its readers', async () => {
    const objects = [(await sealed())('d'), (await sealed())('d')];
    const one = (await bytesInCache(objects[0]!)) * 1.1;
    const timers = { ...systemTimers, every: () => () => {} };
    const objectCache = newResidents(one, { bytes: () => one, timers });
    const found = () => objects.map(({ resident }) => objectCache.find(resident) !== undefined);
    releaseAll(await open(objectCache, objects, EVERYTHING));
    objectCache.setPressure('high');
    expect(found()).toEqual([false, true]);
    objectCache.setPressure('critical');
    releaseAll(await open(objectCache, objects, EVERYTHING));
    expect([found(), objectCache.bytes]).toEqual([[false, false], 0]);
    objectCache.setPressure('normal');
    releaseAll(await open(objectCache, objects, EVERYTHING));
    expect(found()).toEqual([true, true]);
  });

  it('is forgotten with its tile, also while it is decoded', async () => {
    const object = (await sealed())('d');
    const objectCache = newResidents();
    const { remoteBytes } = world.memory.usage();
    for (const isDecoded of [false, true]) {
      objectCache.want([object]);
      objectCache.want([object]);
      if (isDecoded) await objectCache.settled();
      objectCache.forget([object.resident.path]);
      await objectCache.settled();
      expect(objectCache.find(object.resident)).toBeUndefined();
      expect(world.memory.usage().remoteBytes).toBe(remoteBytes);
    }
  });
});
