/** Writes one request to tiles of two processes, which share a catalog and the logs. */
import { describe, expect, test } from 'vitest';
import { START_MS, shareCatalog } from '../../test/support/components/new-catalog.ts';
import { CONTEXT, requestOf } from '../../test/support/components/new-ingest.ts';
import { newSharedLog } from '../../test/support/components/shared-log.ts';
import { withLatestCatalog } from '../api/timestream/latest-catalog.ts';
import { writeRecords } from '../api/timestream/operations/write-records.ts';
import type { ShardId, TileId } from '../base/brand.ts';
import { SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import { createMemoryStore, followCatalog, type MemoryStore } from '../memory/api.ts';
import { InMemoryLogs } from '../substrate/wal/api.ts';
import { generationsOf } from '../tiles/api.ts';
import { Ingest, type OtherOwners } from './api.ts';

const SHARDS = 2;
/** Tile 1 is the first tile of the table. */
const [EVEN, ODD] = [0 as ShardId, 1 as ShardId];
const HOSTS = Array.from({ length: 10 }, (_, at) => `h${at}`);
const ingested = (count: number) => ({
  RecordsIngested: { MemoryStore: count, MagneticStore: 0, Total: count },
});

function record(host: string, ms: number, value = 1) {
  return {
    Dimensions: [{ Name: 'host', Value: host }],
    MeasureName: 'load',
    MeasureValue: String(value),
    MeasureValueType: 'BIGINT',
    Time: String(START_MS + ms),
  };
}

/**
 * Creates two processes. `a` owns the even shard and `b` the odd one; `b` learns of changes that
 * `a` makes in the catalog only when it asks. Its clock is ahead by `aheadMs`, and the first
 * `unanswered` attempts to forward rows find no owner.
 */
async function newPair({ aheadMs = 0, unanswered = 0 } = {}) {
  const openLog = newSharedLog();
  const { catalog, clock } = await shareCatalog(await openLog());
  await catalog.fixShards(SHARDS);
  const { catalog: catalogB } = await shareCatalog({ ...(await openLog()), async *follow() {} });
  const logs = new InMemoryLogs();
  const a = createMemoryStore({ memoryLimitBytes: 2 ** 28 });
  const b = createMemoryStore({ memoryLimitBytes: 2 ** 28 });
  followCatalog(a, catalog);
  followCatalog(b, catalogB);
  const own = async (memory: MemoryStore, shard: ShardId) => {
    await memory.own(shard, await logs.open(`shard-${shard}`, { writer: 'test' }));
  };
  await own(a, EVEN);
  await own(b, ODD);
  const forwarded: (readonly ShardId[])[] = [];
  const to = (ingest: () => Ingest): OtherOwners => ({
    checkFence() {},
    async write(decoded, { table, records }) {
      const shards = [...records.keys()];
      if (forwarded.push(shards) <= unanswered) return [];
      const outcomes = await ingest().writeShards(decoded, { table, shards: new Set(shards) });
      return [{ records: [...outcomes.keys()], outcomes }];
    },
  });
  const ingestA: Ingest = new Ingest({ clock, catalog, memory: a, others: to(() => ingestB) });
  const ingestB: Ingest = new Ingest({
    catalog: catalogB,
    memory: b,
    clock: {
      nowMs: () => clock.nowMs() + aheadMs,
      elapsedMs: () => clock.elapsedMs(),
    },
    others: to(() => ingestA),
  });
  await catalog.own.createDatabase({ name: 'iot', region: 'us-east-1' });
  await catalog.own.createTable({ database: 'iot', table: 'sensors' });
  const write = async (ingest: Ingest, records: readonly object[]): Promise<unknown> => {
    const body = Buffer.from(JSON.stringify(requestOf(records)));
    const write = withLatestCatalog(
      writeRecords({ ingest }),
      ingest === ingestA ? catalog : catalogB,
    );
    return JSON.parse(String(await write(body, CONTEXT)));
  };
  const rowsIn = (memory: MemoryStore) =>
    catalog.state.tiles
      .within(catalog.own.table({ database: 'iot', table: 'sensors' }).id)
      .flatMap(generationsOf)
      .reduce((sum, generation) => sum + (memory.usageOf(generation)?.rows ?? 0), 0);
  return { catalog, catalogB, a, b, own, ingestA, ingestB, write, rowsIn, forwarded };
}

/**
 * Cuts tile 1 at START_MS. Later times go into tile 2 of the even shard, whose owner makes the
 * change.
 */
async function cut({ catalog, catalogB }: Awaited<ReturnType<typeof newPair>>): Promise<void> {
  await catalogB.catchUp();
  await catalogB.commit(({ next }) => ({
    kind: 'tile-cut',
    tile: 1 as TileId,
    at: String(BigInt(START_MS) * 1_000_000n),
    spaceCuts: [],
    above: [next.tile],
  }));
  await catalog.catchUp();
}

describe('rows of tiles that another process owns', () => {
  test('wait for an owner during the longest election of NATS', async () => {
    const pair = await newPair({ unanswered: 9000 / SHARD_WATCH_MS });
    await cut(pair);
    expect(await pair.write(pair.ingestA, [record('a', -1)])).toEqual(ingested(1));
  });

  test('are stored only by the owner, whichever process receives the request', async () => {
    const pair = await newPair();
    const { a, b, ingestA, ingestB, write, rowsIn, forwarded } = pair;
    await cut(pair);
    const records = HOSTS.flatMap((host, at) => [record(host, -1 - at), record(host, at)]);
    expect(await write(ingestA, records)).toEqual(ingested(20));
    expect([rowsIn(a), rowsIn(b)]).toEqual([10, 10]);
    expect(await write(ingestB, records)).toEqual(ingested(20));
    expect([rowsIn(a), rowsIn(b)]).toEqual([10, 10]);
    expect(forwarded).toEqual([[ODD], [EVEN]]);
  });

  test('are accepted by an owner whose catalog does not have their table yet', async () => {
    const { catalog, ingestA, b, catalogB, write } = await newPair();
    expect(await write(ingestA, [record('x', 1)])).toEqual(ingested(1));
    await catalog.own.deleteTable({ database: 'iot', table: 'sensors' });
    // The other table gets tile 2, so the new one gets tile 3, which is in the odd shard.
    await catalog.own.createTable({ database: 'iot', table: 'other' });
    await catalog.own.createTable({ database: 'iot', table: 'sensors' });
    expect(await write(ingestA, [record('x', 1), record('y', 1)])).toEqual(ingested(2));
    const [tile] = catalogB.state.tiles.within(
      catalog.own.table({ database: 'iot', table: 'sensors' }).id,
    );
    expect(b.usageOf(generationsOf(tile!)[0]!)).toMatchObject({ rows: 2 });
  });

  test('are rejected by their owner, and all rejections are in one response', async () => {
    const pair = await newPair();
    await cut(pair);
    const { ingestA, write } = pair;
    await write(ingestA, [record('x', -5), record('x', 5)]);
    const again = [record('x', -5, 2), record('y', 5), record('x', 5, 2), record('y', -5)];
    await expect(write(ingestA, again)).rejects.toMatchObject({
      name: 'RejectedRecordsException',
      detail: { RejectedRecords: [{ RecordIndex: 0 }, { RecordIndex: 2 }] },
    });
  });

  test('are validated against the clock of the process that received the request', async () => {
    const pair = await newPair({ aheadMs: -24 * 3_600_000 });
    await cut(pair);
    expect(await pair.write(pair.ingestA, [record('x', -5), record('x', 5)])).toEqual(ingested(2));
  });

  test('reach a new owner before the old one has noticed the change', async () => {
    const pair = await newPair();
    const { a, b, own, ingestB, write, rowsIn, forwarded } = pair;
    await own(a, ODD);
    expect(b.isOwned(ODD)).toBe(true);
    expect(await write(ingestB, [record('x', -5)])).toEqual(ingested(1));
    expect(forwarded).toEqual([[ODD]]);
    expect([rowsIn(a), rowsIn(b)]).toEqual([1, 0]);
  });

  test('are throttled when no process accepts them', async () => {
    const pair = await newPair();
    await pair.b.disown(ODD);
    await expect(pair.write(pair.ingestB, [record('x', 1)])).rejects.toMatchObject({
      name: 'ThrottlingException',
    });
  });
});
