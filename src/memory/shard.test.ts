/** Tests following, taking over and giving up a shard. test/sim does the same in random order. */
import { describe, expect, it, vi } from 'vitest';
import { ContestedLogs } from '../../test/support/faults/contested-logs.ts';
import {
  ALL_TIME,
  batchOf,
  type CellValue,
  columnTypes,
  HandLog,
  type ModelRow,
  nextTurn,
  readRows,
  rowText,
  SHARD,
  seriesNamed,
  TABLE,
  TILE,
} from '../../test/support/models/memory-model.ts';
import { seededRandom } from '../../test/support/seeded-random.ts';
import type { GenerationId, LogIndex, Nanos, ShardId } from '../base/brand.ts';
import { LOAD_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { type FollowedLogs, InMemoryLogs, StaleWriter } from '../substrate/wal/api.ts';
import {
  createMemoryStore,
  type MemoryStore,
  type MemoryStoreOptions,
  NotOwner,
  type TileSnapshot,
  type WriteOutcome,
} from './api.ts';

const OTHER = 8 as GenerationId;
const OTHER_SHARD = 1 as ShardId;
const never = new AbortController().signal;

function row(host: string, time: number, version = 1): ModelRow {
  return {
    series: seriesNamed(host),
    time: BigInt(time),
    version: BigInt(version),
    cells: new Map([[0, time * 10 + version]]),
  };
}

function newStore(options: Partial<MemoryStoreOptions> = {}): MemoryStore {
  const store = createMemoryStore({ memoryLimitBytes: 2 ** 30, ...options });
  store.openGeneration(TILE, TABLE, SHARD);
  return store;
}

function write(
  store: MemoryStore,
  rows: readonly ModelRow[],
  generation = TILE,
): Promise<WriteOutcome> {
  return store.write(generation, batchOf(store, rows, generation), columnTypes);
}

async function openLog(logs: FollowedLogs, writer: string) {
  return await logs.open('shard-0', { writer });
}

function texts(store: MemoryStore, generation = TILE): string[] {
  const snapshot = store.snapshot(generation, ALL_TIME);
  const rows = readRows(store.slabs, snapshot.descriptor);
  snapshot.release();
  return rows
    .map(({ series, time, version, cells }) => {
      const host = series.dimensions.find(({ id }) => id === 0)!.value;
      return `${host}@${time} v${version} ${cells.get(0)}`;
    })
    .sort();
}

describe('a replica', () => {
  it('has every acknowledged row once it has applied the WAL up to that entry', async () => {
    const logs = new InMemoryLogs();
    const owner = newStore();
    await owner.own(SHARD, await openLog(logs, 'a'));
    await write(owner, [row('a', 1), row('b', 1)]);
    const replica = newStore();
    replica.resolveSeries(TILE, seriesNamed('shifts the ids'));
    const follower = await logs.follow('shard-0');
    const replicated = replica.replicate(SHARD, follower);
    await write(owner, [row('a', 1, 2), row('b', 0)]);
    expect(owner.applied(SHARD)).toBe(2);
    expect(await replica.waitApplied(SHARD, owner.applied(SHARD), never)).toBe(true);
    expect(texts(replica)).toEqual(['a@1 v2 12', 'b@0 v1 1', 'b@1 v1 11']);
    expect(replica.usageOf(TILE)).toMatchObject({ rows: 3, firstEntry: 0 });
    await follower.close();
    await replicated;
  });

  it('accepts no writes', async () => {
    const replica = newStore();
    expect(replica.isOwned(SHARD)).toBe(false);
    await expect(write(replica, [row('a', 1)])).rejects.toMatchObject({
      name: 'NotOwner',
      shard: SHARD,
    });
  });

  it('can be awaited until the abort signal fires', async () => {
    const replica = newStore();
    const backoff = new AbortController();
    const waited = replica.waitApplied(SHARD, 1 as LogIndex, backoff.signal);
    backoff.abort();
    expect(await waited).toBe(false);
    expect(await replica.waitApplied(SHARD, 1 as LogIndex, backoff.signal)).toBe(false);
    expect(await replica.waitApplied(SHARD, 0 as LogIndex, backoff.signal)).toBe(true);
  });

  it('catches up with the catalog for a new generation, and once for a dropped one', async () => {
    const logs = new InMemoryLogs();
    const owner = newStore();
    await owner.own(SHARD, await openLog(logs, 'a'));
    const [gone, late] = [20 as GenerationId, 30 as GenerationId];
    for (const generation of [gone, late]) owner.openGeneration(generation, TABLE, SHARD);
    for (const time of [1, 2]) await write(owner, [row('a', time)], gone);
    await write(owner, [row('b', 1)], late);
    const catchUp = vi.fn(async () => {
      await nextTurn();
      if (catchUp.mock.calls.length === 2) replica.openGeneration(late, TABLE, SHARD);
    });
    const replica = newStore({ catchUp });
    const follower = await logs.follow('shard-0');
    void replica.replicate(SHARD, follower);
    await replica.waitApplied(SHARD, 3 as LogIndex, never);
    expect(catchUp).toHaveBeenCalledTimes(2);
    expect(texts(replica, late)).toEqual(['b@1 v1 11']);
    await follower.close();
  });

  it('resumes at the start of the WAL if the catalog has dropped the truncated generations', async () => {
    const logs = new InMemoryLogs();
    const owner = newStore();
    owner.openGeneration(OTHER, TABLE, SHARD);
    await owner.own(SHARD, await openLog(logs, 'a'));
    await write(owner, [row('a', 1)]);
    await write(owner, [row('b', 1)], OTHER);
    owner.drop(TILE);
    await owner.trimLogs();
    const replica = newStore({ catchUp: async () => replica.drop(TILE) });
    replica.openGeneration(OTHER, TABLE, SHARD);
    const follower = await logs.follow('shard-0');
    void replica.replicate(SHARD, follower);
    await replica.waitApplied(SHARD, 2 as LogIndex, never);
    expect(replica.hasGeneration(TILE)).toBe(false);
    expect(texts(replica, OTHER)).toEqual(['b@1 v1 11']);
    await follower.close();
  });

  it('applies earlier writes to a frozen generation', async () => {
    const logs = new InMemoryLogs();
    const owner = newStore();
    await owner.own(SHARD, await openLog(logs, 'a'));
    await write(owner, [row('a', 1)]);
    const replica = newStore();
    await replica.freeze(TILE);
    await replica.own(SHARD, await openLog(logs, 'b'));
    expect(texts(replica)).toEqual(['a@1 v1 11']);
  });
});

describe('a takeover', () => {
  it('fails with NotOwner if a newer owner has written in the meantime', async () => {
    const logs = new ContestedLogs(seededRandom(7));
    const [slow, fast] = [newStore(), newStore()];
    const opened = await openLog(logs, 'slow');
    await fast.own(SHARD, await openLog(logs, 'fast'));
    const follower = await logs.follow('shard-0');
    void slow.replicate(SHARD, follower);
    await write(fast, [row('a', 1)]);
    await slow.waitApplied(SHARD, 1 as LogIndex, never);
    await expect(slow.own(SHARD, opened)).rejects.toThrow(NotOwner);
    await follower.close();
  });

  it('during writes keeps the acknowledged rows, once, and rejects the others', async () => {
    const logs = new ContestedLogs(seededRandom(7));
    const lost = vi.fn();
    const [old, heir, witness] = [newStore({ onLost: lost }), newStore(), newStore()];
    await old.own(SHARD, await openLog(logs, 'old'));
    const followers = [await logs.follow('shard-0'), await logs.follow('shard-0')];
    void heir.replicate(SHARD, followers[0]!);
    void witness.replicate(SHARD, followers[1]!);

    const acknowledged: string[] = [];
    let refused = 0;
    const send = async (store: MemoryStore, time: number): Promise<void> => {
      try {
        await write(store, [row('a', time), row('b', time)]);
        acknowledged.push(`a@${time} v1 ${time * 10 + 1}`, `b@${time} v1 ${time * 10 + 1}`);
      } catch (error) {
        expect(error).toBeInstanceOf(NotOwner);
        refused += 1;
      }
    };
    const sent: Promise<void>[] = [];
    for (let time = 0; time < 60; time++) {
      sent.push(send(old, time));
      if (time % 3 === 0) await nextTurn();
    }
    await heir.own(SHARD, await openLog(logs, 'heir'));
    for (let time = 60; time < 80; time++) sent.push(send(time % 2 === 0 ? heir : old, time));
    await Promise.all(sent);
    expect(refused).toBeGreaterThan(10);
    expect(acknowledged.length).toBeGreaterThan(20);
    expect(lost.mock.calls).toEqual([[SHARD]]);

    await old.disown(SHARD);
    const follower = await logs.follow('shard-0');
    void old.replicate(SHARD, follower);
    for (const store of [old, witness]) {
      expect(await store.waitApplied(SHARD, heir.applied(SHARD), never)).toBe(true);
      expect(texts(store)).toEqual(texts(heir));
    }
    const found = texts(heir);
    expect(new Set(found).size).toBe(found.length);
    expect(found).toEqual(expect.arrayContaining(acknowledged));
    for (const one of [...followers, follower]) await one.close();
  });

  it('can alternate between stores, and leaves a WAL that a new store can replay', async () => {
    const logs = new InMemoryLogs();
    const stores = [newStore(), newStore()];
    stores[1]!.resolveSeries(TILE, seriesNamed('shifts the ids'));
    for (let time = 0; time < 6; time++) {
      const store = stores[time % 2]!;
      await store.own(SHARD, await openLog(logs, `${time}`));
      await write(store, [row('a', time), row(`${time}`, time)]);
      await store.disown(SHARD);
    }
    const newcomer = newStore();
    expect(await newcomer.own(SHARD, await openLog(logs, 'new'))).toMatchObject({ rows: 12 });
    await stores[0]!.own(SHARD, await openLog(logs, 'a'));
    expect(texts(stores[0]!)).toEqual(texts(newcomer));
    expect(texts(newcomer)).toHaveLength(12);
  });
});

describe('a store that releases a shard', () => {
  it('frees its memory, and can follow it again from the start, or own it', async () => {
    const logs = new InMemoryLogs();
    const [owner, store] = [newStore(), newStore()];
    await owner.own(SHARD, await openLog(logs, 'owner'));
    const usedEmpty = store.usage().usedBytes;
    const follow = async () => {
      const follower = await logs.follow('shard-0');
      const replicated = store.replicate(SHARD, follower);
      expect(await store.waitApplied(SHARD, owner.applied(SHARD), never)).toBe(true);
      await follower.close();
      await replicated;
    };
    for (let time = 0; time < 50; time++) await write(owner, [row('a', time), row('bb', time)]);
    await follow();
    expect(texts(store)).toEqual(texts(owner));
    store.forget(SHARD);
    expect(texts(store)).toEqual([]);
    expect(store.applied(SHARD)).toBe(0);
    expect(store.usage().usedBytes).toBe(usedEmpty);
    await write(owner, [row('a', 99)]);
    await follow();
    expect(texts(store)).toEqual(texts(owner));
    store.forget(SHARD);
    await store.own(SHARD, await openLog(logs, 'heir'));
    expect(texts(store)).toEqual(texts(owner));
  });
});

describe('an owner that gives up its shard', () => {
  it('discards the rows that the WAL rejected, and lets a pending freeze complete', async () => {
    const log = new HandLog();
    const store = newStore();
    await store.own(SHARD, log);
    const refused = expect(write(store, [row('a', 1)])).rejects.toThrow(NotOwner);
    const waiting = expect(write(store, [row('a', 1, 2)])).rejects.toThrow(NotOwner);
    const disowned = store.disown(SHARD);
    const frozen = store.freeze(TILE);
    await log.failAll(new StaleWriter('taken over'));
    await Promise.all([refused, waiting, disowned, frozen]);
    expect(texts(store)).toEqual([]);
    expect(store.isOwned(SHARD)).toBe(false);
  });

  it('ends a freeze that waits for rejected rows when the next owner has sealed them', async () => {
    const log = new HandLog();
    const store = newStore();
    await store.own(SHARD, log);
    const refused = expect(write(store, [row('a', 1)])).rejects.toThrow(NotOwner);
    const frozen = store.freeze(TILE).then(() => 'drained');
    await log.failAll(new StaleWriter('taken over'));
    store.drop(TILE);
    await Promise.all([refused, store.disown(SHARD)]);
    expect(await Promise.race([frozen, nextTurn()])).toBe('drained');
  });

  it('keeps entries of the next owner that precede those that the WAL rejected', async () => {
    const [log, logs] = [new HandLog(), new InMemoryLogs()];
    const [store, next] = [newStore(), newStore()];
    store.openGeneration(OTHER, TABLE, SHARD);
    await store.own(SHARD, log);
    const refused = [write(store, [row('a', 1)], OTHER), write(store, [row('a', 1)])];
    await Promise.allSettled([...refused, log.failAll(new StaleWriter('taken over'))]);
    await next.own(SHARD, await openLog(logs, 'next'));
    await write(next, [row('b', 1)]);
    await store.own(SHARD, await openLog(logs, 'first'));
    expect(store.usageOf(TILE)?.firstEntry).toBe(0);
  });

  it('still applies and acknowledges the entries that the WAL accepts', async () => {
    const log = new HandLog();
    const store = newStore();
    await store.own(SHARD, log);
    const written = write(store, [row('a', 1)]);
    const disowned = store.disown(SHARD);
    await log.settleAll();
    await disowned;
    expect(await written).toMatchObject({ accepted: 1 });
    expect(texts(store)).toEqual(['a@1 v1 11']);
    expect(store.applied(SHARD)).toBe(1);
  });
});

describe('shards of one store', () => {
  it('fail independently, and each truncates its own WAL', async () => {
    const [log, otherLog] = [new HandLog(), new HandLog()];
    const store = newStore();
    store.openGeneration(OTHER, TABLE, OTHER_SHARD);
    await store.own(SHARD, log);
    await store.own(OTHER_SHARD, otherLog);
    const failed = expect(write(store, [row('a', 1)])).rejects.toThrow('disk');
    await log.failAll(new Error('disk'));
    await failed;
    for (const time of [1, 2]) {
      const written = write(store, [row('b', time)], OTHER);
      await otherLog.settleAll();
      await written;
    }
    expect(store.usageOf(OTHER)).toMatchObject({ rows: 2, firstEntry: 0 });
    store.drop(OTHER);
    await store.trimLogs();
    expect([log.first, otherLog.first]).toEqual([0, 2]);
  });
});

describe('a generation that is logged again', () => {
  /** Rows of all types, one of them replaced, and enough text for a copy of several entries. */
  async function loggedAgain() {
    const logs = new InMemoryLogs();
    const log = await openLog(logs, 'a');
    const owner = newStore();
    await owner.own(SHARD, log);
    const cells = (at: number) =>
      new Map<number, CellValue>([
        [5, BigInt(-at)],
        [6, String(at).repeat(100_000)],
        [7, at % 2 === 0],
      ]);
    for (let at = 0; at < 6; at++)
      await write(owner, [row('a', at), { ...row('bb', at), cells: cells(at) }]);
    await write(owner, [row('a', 2, 5)]);
    const copyStart = log.next;
    await owner.freeze(TILE);
    await owner.logAgain(TILE);
    expect(log.next - copyStart).toBeGreaterThan(1);
    return { logs, log, owner, copyStart };
  }

  function rowsOf(store: MemoryStore): string[] {
    const snapshot = store.snapshot(TILE, ALL_TIME);
    const rows = readRows(store.slabs, snapshot.descriptor).map(rowText).sort();
    snapshot.release();
    return rows;
  }

  async function recovered(logs: FollowedLogs): Promise<MemoryStore> {
    const next = newStore();
    await next.freeze(TILE);
    await next.own(SHARD, await openLog(logs, 'b'));
    return next;
  }

  it('needs none of its earlier entries', async () => {
    const { log, owner, copyStart } = await loggedAgain();
    await owner.trimLogs();
    expect(log.first).toBe(copyStart);
    expect(owner.usageOf(TILE)).toMatchObject({ rows: 12, logBytes: 0 });
  });

  it.each([0, 1, 3, 6, 7])('is recovered after %i entries have been truncated', async (upTo) => {
    const { logs, log, owner } = await loggedAgain();
    await log.trim(upTo as LogIndex);
    expect(rowsOf(await recovered(logs))).toEqual(rowsOf(owner));
  });

  it('keeps the rows that upserts have replaced, once, in a replica and after a restart', async () => {
    const logs = new InMemoryLogs();
    const log = await openLog(logs, 'a');
    const owner = newStore();
    await owner.own(SHARD, log);
    await write(owner, [row('a', 1), row('a', 2), row('a', 3)]);
    for (const version of [2, 3]) {
      const batch = batchOf(owner, [row('a', 2, version)]);
      batch.loadText = batch.texts.add(`load ${version}`);
      batch.addHalves(LOAD_COLUMN_ID, batch.loadText, 0);
      batch.replacesInPlace = true;
      await owner.write(TILE, batch, (id) => (id === LOAD_COLUMN_ID ? 'varchar' : columnTypes(id)));
    }
    await owner.freeze(TILE);
    await owner.logAgain(TILE);
    const expectHistory = (store: MemoryStore) => {
      const versions = (snapshot: TileSnapshot) =>
        readRows(store.slabs, snapshot.descriptor).map(({ version }) => Number(version));
      const without = (...loads: string[]) =>
        versions(store.snapshot(TILE, ALL_TIME, 'all', loads));
      expect([without(), without('load 3'), without('load 2', 'load 3')]).toEqual([
        [1, 3, 1],
        [1, 2, 1],
        [1, 1, 1],
      ]);
      const upTo2 = { ...ALL_TIME, untilTime: 3n as Nanos };
      expect(versions(store.snapshot(TILE, upTo2, 'last', ['load 3']))).toEqual([2]);
      expect(store.snapshotsOfReplaced(TILE).map(versions)).toEqual([[1], [2]]);
    };
    expectHistory(owner);
    expectHistory(await recovered(logs));
    await (await openLog(logs, 'c')).trim(3 as LogIndex);
    expectHistory(await recovered(logs));
  });

  it('gets no rows of other series on a member that has missed a change of owner', async () => {
    const logs = new InMemoryLogs();
    const [first, second] = [newStore(), newStore()];
    await first.own(SHARD, await openLog(logs, 'a'));
    await write(first, [row('a', 1)]);
    await first.disown(SHARD);
    // The second owner has the id for `b` that the first has for `a`.
    second.resolveSeries(TILE, seriesNamed('b'));
    const log = await openLog(logs, 'b');
    await second.own(SHARD, log);
    for (const time of [2, 3]) await write(second, [row('b', time)]);
    for (const store of [first, second]) await store.freeze(TILE);
    await second.logAgain(TILE);
    await log.trim(2 as LogIndex);
    await first.own(SHARD, await openLog(logs, 'a'));
    expect(texts(first)).toEqual(['a@1 v1 11', 'b@2 v1 21', 'b@3 v1 31']);
  });

  it('keeps its earlier entries if the shard is lost during the copy', async () => {
    const { logs, owner, copyStart } = await loggedAgain();
    const copied = expect(owner.logAgain(TILE)).rejects.toThrow(NotOwner);
    await owner.disown(SHARD);
    await copied;
    expect(owner.usageOf(TILE)?.firstEntry).toBe(copyStart);
    expect(rowsOf(await recovered(logs))).toEqual(rowsOf(owner));
  });
});
