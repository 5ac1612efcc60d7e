/** How long snapshots live, and what they leave on the disk. */

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { Database } from '../../../test/differential/database.ts';
import { InPlaceSealer } from '../../../test/sim/in-place-sealer.ts';
import type { IngestWorld } from '../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import { assertDefined } from '../../base/assert.ts';
import { ServiceError } from '../../base/errors.ts';
import { SNAPSHOT_TTL_MS } from '../../base/limits/requests.ts';
import { type Engine, openEngine, readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { TableSnapshot } from '../../scan/api.ts';
import { TableSnapshots, type TableSnapshotsOptions } from './table-snapshots.ts';

const AGE_MS = 1000;

let magnetic: MagneticStore;
let engine: Engine;
let database: Database;
let world: IngestWorld;
let options: TableSnapshotsOptions;
let snapshots: TableSnapshots;
let nowMs = 1e12;
/** Looks for snapshots whose time is over, as a timer would. */
let check = () => {};
let isLate = false;
let isBroken = false;

beforeAll(async () => {
  magnetic = await newMagnetic();
  engine = await openEngine({
    memoryLimitBytes: 2 ** 28,
    threads: 1,
    tempDirectory: `${magnetic.engineDirs[0]}-spill`,
    allowedDirectories: magnetic.engineDirs,
  });
});
afterAll(() => engine.close());

beforeEach(async () => {
  database = await Database.open();
  world = database.world;
  const { memory, catalog, clock } = world;
  const sealer = new InPlaceSealer(engine, memory.slabs);
  isLate = false;
  options = {
    catalog,
    memory,
    magnetic,
    clock,
    disk: nodeDisk,
    objectRowsMax: 1e6,
    viewRows: () => expect.unreachable('there is no view'),
    sealer: {
      seal: (order) => sealer.seal(order),
      async run(statement) {
        if (isBroken) throw new Error('broken');
        const [[rows] = []] = await readRows(engine, statement);
        return Number(rows);
      },
    },
    timers: {
      after(_, callback) {
        if (isLate) queueMicrotask(callback);
        return () => {};
      },
      every(_, callback) {
        check = callback;
        return () => {};
      },
      sleep: () => Promise.resolve(),
    },
    ageMsMax: AGE_MS,
    machineClock: { nowMs: () => nowMs },
    hasCapacity: () => true,
  };
  snapshots = new TableSnapshots(options);
});

afterEach(async () => {
  snapshots.close();
  await expect.poll(filesLeft).toBe(0);
  await database.close();
});

const write = (value: number) =>
  world.write([
    {
      Dimensions: [{ Name: 'host', Value: `host ${value}` }],
      MeasureName: 'load',
      MeasureValue: `${value}`,
      MeasureValueType: 'BIGINT',
      Time: `${world.clock.nowMs()}`,
    },
  ]);
const filesLeft = async () =>
  (await nodeDisk.list(assertDefined(magnetic.engineDirs[0], 'it'))).length;
const rowsOf = async () =>
  (await snapshots.of(world.table())).map(({ summary }) => Number(summary['total-records']));

test('a snapshot is given to all for a while, and leaves nothing when its time is over', async () => {
  await write(0);
  expect(await rowsOf()).toEqual([1]);
  await write(1);
  expect(await rowsOf()).toEqual([1]);
  nowMs += AGE_MS;
  expect(await rowsOf()).toEqual([1, 2]);
  await write(2);
  nowMs += SNAPSHOT_TTL_MS - AGE_MS;
  check();
  expect(await rowsOf()).toEqual([2, 3]);
  const files = await filesLeft();
  // Hot rows that have not changed are not written again.
  nowMs += AGE_MS;
  expect(await rowsOf()).toEqual([3, 3]);
  expect(await filesLeft()).toBe(files + 2);
  nowMs += SNAPSHOT_TTL_MS;
  check();
  await expect.poll(filesLeft).toBe(0);
});

test('a write that adds a column is not left to a later snapshot', async () => {
  expect(await rowsOf()).toEqual([0]);
  await write(1);
  expect(await rowsOf()).toEqual([0, 1]);
});

test('a request that would wait too long gets a retryable error', async () => {
  await write(1);
  isLate = true;
  await expect(rowsOf()).rejects.toMatchObject({ name: 'ServiceUnavailableException' });
  isLate = false;
  expect(await rowsOf()).toEqual([1]);
});

test('a snapshot that fails is not one without rows', async () => {
  await write(1);
  isBroken = true;
  await expect(rowsOf()).rejects.toThrow('broken');
  isBroken = false;
  expect(await rowsOf()).toEqual([1]);
});

test('a request does not share a build that began before a change of the table', async () => {
  await write(1);
  let resolve = () => {};
  const isRenamed = new Promise<void>((done) => {
    resolve = done;
  });
  const seal: typeof options.sealer.seal = (job) => isRenamed.then(() => options.sealer.seal(job));
  const sealer = { ...options.sealer, seal: vi.fn(seal) };
  snapshots = new TableSnapshots({ ...options, sealer });
  const first = snapshots.of(world.table());
  await expect.poll(() => sealer.seal.mock.calls.length).toBe(1);
  const change = { kind: 'rename-column', column: 'host', to: 'machine' } as const;
  await world.catalog.own.alterTable({ database: 'iot', table: 'sensors', change });
  const second = snapshots.of(world.table());
  resolve();
  const results = await Promise.all([first, second]);
  expect(results.map((each) => each.at(-1)?.schema.fields[0]?.name)).toEqual(['host', 'machine']);
});

test('metadata keeps its snapshots when the earlier ones expire, until its own does', async () => {
  await rowsOf();
  nowMs += AGE_MS;
  const listed = await snapshots.of(world.table());
  const [first = '', second = ''] = listed.map(({ metadataLocation }) => metadataLocation);
  nowMs += SNAPSHOT_TTL_MS - AGE_MS;
  check();
  expect([snapshots.listedAt(first), snapshots.listedAt(second)]).toEqual([undefined, listed]);
});

describe('with hot rows on another member', () => {
  /** `meanwhile` runs while the first response of the other member is in flight. */
  function joinCluster(meanwhile: () => Promise<unknown> = async () => {}): void {
    database.duringNextFetch(meanwhile);
    snapshots = new TableSnapshots({ ...options, shared: database.cluster() });
  }

  test('a snapshot has the dimensions that were added after its request arrived', async () => {
    await write(1);
    const requested = world.table();
    const Dimensions = [
      { Name: 'host', Value: 'host 1' },
      { Name: 'rack', Value: 'r1' },
    ];
    const record = { MeasureName: 'load', MeasureValue: '2', MeasureValueType: 'BIGINT' };
    joinCluster(() => world.write([{ ...record, Dimensions, Time: `${world.clock.nowMs()}` }]));
    const [snapshot] = await snapshots.of(requested);
    expect(snapshot?.summary['total-records']).toBe('2');
    const names = world.table().schema.columns.map(({ name }) => name);
    expect(snapshot?.schema.fields.map(({ name }) => name)).toEqual(names);
  });

  test('a table that is deleted meanwhile has no snapshot, not an empty one', async () => {
    await write(1);
    joinCluster(() => world.catalog.own.deleteTable({ database: 'iot', table: 'sensors' }));
    await expect(rowsOf()).rejects.toMatchObject({ name: 'ResourceNotFoundException' });
  });

  test('a rejected snapshot releases the rows that it has fetched', async () => {
    await write(1);
    joinCluster();
    vi.spyOn(TableSnapshot.prototype, 'hold').mockImplementationOnce(() => {
      throw new ServiceError('ServiceQuotaExceededException', 'The table has too many files.');
    });
    await expect(rowsOf()).rejects.toMatchObject({ name: 'ServiceQuotaExceededException' });
    expect(world.memory.usage().remoteBytes).toBe(0);
  });
});
