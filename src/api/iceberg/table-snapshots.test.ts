/** How long snapshots live, and what they leave on the disk. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { InPlaceSealer } from '../../../test/sim/in-place-sealer.ts';
import { type IngestWorld, newIngest } from '../../../test/support/new-ingest.ts';
import { newMagnetic } from '../../../test/support/new-magnetic.ts';
import { assertDefined } from '../../base/assert.ts';
import { SNAPSHOT_TTL_MS } from '../../base/limits/requests.ts';
import { type Engine, openEngine, readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { TableSnapshots } from './table-snapshots.ts';

const AGE_MS = 1000;

let magnetic: MagneticStore;
let engine: Engine;
let world: IngestWorld;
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
  world = await newIngest();
  const { memory, catalog, clock } = world;
  const sealer = new InPlaceSealer(engine, memory.slabs);
  isLate = false;
  snapshots = new TableSnapshots({
    catalog,
    memory,
    magnetic,
    clock,
    disk: nodeDisk,
    objectRowsMax: 1e6,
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
  });
});

afterEach(async () => {
  snapshots.close();
  await expect.poll(filesLeft).toBe(0);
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
  expect(await rowsOf()).toEqual([0]);
  await write(1);
  expect(await rowsOf()).toEqual([0]);
  nowMs += AGE_MS;
  expect(await rowsOf()).toEqual([0, 1]);
  await write(2);
  nowMs += SNAPSHOT_TTL_MS - AGE_MS;
  check();
  expect(await rowsOf()).toEqual([1, 2]);
  const files = await filesLeft();
  // Hot rows that have not changed are not written again.
  nowMs += AGE_MS;
  expect(await rowsOf()).toEqual([1, 2, 2]);
  expect(await filesLeft()).toBe(files + 2);
  nowMs += SNAPSHOT_TTL_MS;
  check();
  await expect.poll(filesLeft).toBe(0);
});

test('who would wait too long is told to ask again', async () => {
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
