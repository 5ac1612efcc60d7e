/**
 * Checks that the rules for rows do not depend on their path. Two worlds get the same writes, seals
 * and loads. One writes its loads as objects, and the other through the WAL and the memory store.
 * Their reports and their tables must be equal after every load.
 */
import { expect, test, vi } from 'vitest';
import type { Random } from '../../src/host/random.ts';
import { tileSettings } from '../../src/maintenance/api.ts';
import { scaled } from '../harness/scale.ts';
import { SMALL_LOADS } from '../support/components/bulk-loads.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { testSeed } from '../support/test-seed.ts';
import { treeFaults, untidiness } from './invariants.ts';
import { RecordSource } from './record-source.ts';
import { changeBy } from './sim-change.ts';
import { loadInto, type SimLoad } from './sim-load.ts';
import { STORE_BYTES_MAX } from './sim-memory.ts';
import { openQuery } from './sim-query.ts';
import type { SimRecord } from './sim-record.ts';
import { senderOf } from './sim-write.ts';
import { newGround, openWorld } from './world.ts';

const HOUR = 3_600_000_000_000n;
const ROUNDS = 5;
const NAME = { database: 'sim', table: 'rows' };
const RETENTION = { memoryHours: 4, magneticDays: 30 };
const KINDS = ['plain', 'partitioned', 'append-only'] as const;
const ORDERS = ['by time', 'by device', 'shuffled'] as const;

const runs = Array.from({ length: scaled(18, 3) }, (_, at) => ({
  seed: 100 * testSeed + at,
  kind: KINDS[at % KINDS.length]!,
}));

async function openSide(seed: number, kind: (typeof KINDS)[number], rowsMin: number) {
  const random = seededRandom(seed);
  const settings = {
    ...tileSettings({ hotRowsMax: 200, shards: 1, storeBytesMax: STORE_BYTES_MAX }),
    objectRowsMax: 40 + random.integer(200),
  };
  const ground = await newGround(random, settings);
  const world = await openWorld(ground);
  const { own } = world.catalog;
  const partitionKey = { kind: 'dimension', name: 'region', enforcement: 'OPTIONAL' } as const;
  await own.createDatabase({ name: 'sim', region: 'us-east-1' });
  await own.createTable({
    ...NAME,
    retention: RETENTION,
    magneticWrites: { enabled: true },
    ...(kind === 'partitioned' && { partitionKey }),
  });
  if (kind === 'append-only') await own.updateTable({ ...NAME, traits: { isAppendOnly: true } });
  // The rows of an object fit into the larger memory. With the smaller one, it ends a run.
  const runBytesMax = (seed % 2 === 0 ? 64 : 6) * 1024;
  const loads = world.newBulkLoads({ ...SMALL_LOADS, runBytesMax, rowsMin });
  const rows = (sql: string) => openQuery(ground, world, { sql, kernels: true }).rows();
  return { ground, world, loads, rows, tableId: own.table(NAME).id };
}

/** Readings of many devices at regular times, some of which are missing a value or are repeated. */
function fleet(random: Random, nowNanos: bigint): SimRecord[] {
  const devices = [1, 3, 40, 300][random.integer(4)]!;
  const times = Math.ceil((100 + random.integer(1500)) / devices);
  const start = ((nowNanos - BigInt(2 + random.integer(60)) * HOUR) / HOUR) * HOUR;
  const offset = random.integer(2);
  const records = Array.from({ length: devices * times }, (_, at): SimRecord => {
    const [device, tick] = [at % devices, Math.floor(at / devices)];
    const number = `${device + tick + (at % 11 === 0 ? offset : 0)}`;
    const state = { type: 'VARCHAR', sent: `s${tick % 3}`, read: `s${tick % 3}` } as const;
    return {
      dimensions: { host: `d${device}`, ...(device % 5 > 0 && { region: `r${device % 4}` }) },
      measureName: 'fleet',
      value: {
        serial: { type: 'BIGINT', sent: number, read: number },
        ...(tick % 4 > 0 && { v: state }),
      },
      time: start + BigInt(tick) * 4_000_000_000n,
      version: 1n,
    };
  });
  const order = ORDERS[random.integer(ORDERS.length)];
  const keys = records.map((_, at) => (order === 'shuffled' ? random.integer(1e9) : at % devices));
  if (order === 'by time') return records;
  return [...keys.keys()].sort((a, b) => keys[a]! - keys[b]!).map((at) => records[at]!);
}

/** With this seed, a batch on the write path waits while a later one has a row of the same key. */
const OVERTAKING = { seed: 76_833_213, kind: 'partitioned' } as const;

test.each([...runs, OVERTAKING])(
  'both paths agree on a table that is $kind (seed $seed)',
  async ({ seed, kind }) => {
    const sides = [await openSide(seed, kind, 8), await openSide(seed, kind, Infinity)] as const;
    const random = seededRandom(seed);
    const source = new RecordSource(random);
    const stored: SimRecord[] = [];
    const nowNanos = BigInt(sides[0].ground.clock.nowMs()) * 1_000_000n;
    const wishes = { nowNanos, ...RETENTION, stored, isDistinct: false, isNarrow: false };
    const onBoth = async <T>(act: (side: (typeof sides)[0]) => Promise<T>) =>
      [await act(sides[0]), await act(sides[1])] as const;
    const expectEqualTables = async (after: string) => {
      const [found, wanted] = await onBoth(({ rows }) => rows('SELECT *, "ts:load" FROM sim.rows'));
      expect(found, `after ${after}`).toEqual(wanted);
    };
    const expectEqualChange = async (sql: string) => {
      const [found, wanted] = await onBoth(({ ground, world }) => changeBy(ground, world, sql));
      expect(found, sql).toBe(wanted);
      await expectEqualTables(sql);
    };
    let [direct, last] = [0, undefined as SimLoad | undefined];
    for (let round = 0; round < ROUNDS; round++) {
      const written = source.batch(wishes).map((record) => ({ ...record, version: 1n }));
      // A write is compared with hot rows at once, but with sealed ones only later. These lose to
      // none.
      const fresh = written.filter((record) => !stored.some(({ time }) => time === record.time));
      if (fresh.length > 0) await onBoth(({ world }) => senderOf(world)('rows', fresh));
      stored.push(...fresh);
      if (random.integer(2) === 0) await onBoth(({ world }) => world.scheduler.settle());
      if (round > 1 && random.integer(3) === 0)
        await expectEqualChange(`DELETE FROM sim.rows WHERE host IN ('h1', 'd0')`);

      const records = random.integer(3) > 0 ? fleet(random, nowNanos) : [];
      for (let more = 1 + random.integer(6); more > 0; more--)
        records.splice(random.integer(records.length + 1), 0, ...source.batch(wishes));
      const size = 20 + random.integer(200);
      const batches = Array.from({ length: Math.ceil(records.length / size) }, (_, at) =>
        records.slice(at * size, (at + 1) * size),
      );
      const load: SimLoad =
        last && random.integer(4) === 0
          ? { ...last, origin: { ...last.origin!, isKnownOrigin: true } }
          : {
              table: 'rows',
              batches,
              version: BigInt(1 + random.integer(2)),
              settings: { load: `LOAD${round}` },
              origin: { origin: `file ${round}`, isKnownOrigin: false },
            };
      last = load;
      const [report, expected] = await onBoth(({ world, loads }) => loadInto(world, loads, load));
      expect({ ...report, direct: 0 }).toEqual(expected);
      direct += report!.direct;
      stored.push(...load.batches.flat().filter((_, at) => at % 7 === 0));
      await expectEqualTables(`round ${round}`);
      if (random.integer(5) > 0) continue;
      await expectEqualChange(`UNDO IMPORT '${load.settings!.load}' FROM sim.rows`);
      last = undefined;
    }

    await onBoth(async ({ ground, world, tableId }) => {
      ground.clock.advance(30 * 3_600_000);
      await world.scheduler.settle();
      const tiles = world.catalog.state.tiles.within(tableId);
      expect([...world.faults, ...treeFaults(tiles), ...(await untidiness(world))]).toEqual([]);
    });
    await expectEqualTables('compactions');
    expect(direct).toBeGreaterThan(0);
    await onBoth(({ world, ground }) => world.stop().then(ground.leave));
  },
);

test('objects are kept if it is unknown whether their record was committed', async () => {
  // An even seed has the larger memory. A batch that does not fit would take the write path.
  const { ground, world, loads, rows } = await openSide(2 * testSeed, 'plain', 8);
  const dayAgo = BigInt(ground.clock.nowMs()) * 1_000_000n - 24n * HOUR;
  const records = fleet(seededRandom(testSeed), dayAgo);
  const commit = world.catalog.commit.bind(world.catalog);
  let hasFailed = false;
  vi.spyOn(world.catalog, 'commit').mockImplementation(async (...args) => {
    const isCommitted = await commit(...args);
    if (
      hasFailed ||
      world.catalog.state.tiles
        .resident(world.catalog.own.table(NAME).id)
        .every(({ objects }) => objects.length === 0)
    )
      return isCommitted;
    hasFailed = true;
    throw new Error('the response was lost');
  });
  const retire = vi.spyOn(world.magnetic, 'retire');
  await loadInto(world, loads, { table: 'rows', batches: [records], version: 1n });
  const tiles = world.catalog.state.tiles.resident(world.catalog.own.table(NAME).id);
  const stored = new Set(tiles.flatMap(({ objects }) => objects.map(({ key }) => key)));
  expect(hasFailed).toBe(true);
  expect(retire.mock.calls.flatMap(([keys]) => keys).filter((key) => stored.has(key))).toEqual([]);
  expect(await rows('SELECT * FROM sim.rows')).toHaveLength(records.length);
  await world.stop().then(ground.leave);
});
