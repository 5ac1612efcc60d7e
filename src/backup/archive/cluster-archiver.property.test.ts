/**
 * Members of a cluster archive the same logs in turns, or for a while concurrently, and some crash.
 * Shards are added meanwhile. Every restore point must be a state that the cluster has had, and the
 * last one must be complete.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { shareCatalog } from '../../../test/support/components/new-catalog.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { assertDefined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { BACKUP_INTERVAL_MS, BACKUP_RESTORE_POINT_MS } from '../../base/limits/backup.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { nextTurn, type Timers } from '../../host/timers.ts';
import { guardOwnLog } from '../../substrate/metadata/api.ts';
import { InMemoryObjects, ReadOnlyDirectoryObjects } from '../../substrate/objects/api.ts';
import { InMemoryLogs, type Log, LogClosed, type LogEntry } from '../../substrate/wal/api.ts';
import {
  Archiver,
  ClusterIndex,
  ClusterProgress,
  candidatesAt,
  listTimelines,
  ObjectCopies,
  openTarget,
  restoreLogs,
  restorePointOf,
} from '../api.ts';
import { listChains } from '../repository/chains.ts';

const METADATA = 'metadata';
const SHARDS = ['shard-0', 'shard-1', 'shard-2'];
const STEPS = scaled(150, 50);
const MINUTE = 60_000;
/** The timers tell a delay by its length, so this differs from all others. */
const STOP_MS = 1001;
const random = seededRandom(testSeed);
const root = mkdtempSync(join(tmpdir(), 'tessera-shared-'));
const place = { kind: 'folder', directory: `${root}/target`, passphrase: undefined } as const;
const files = new ReadOnlyDirectoryObjects(nodeDisk, place.directory);
const close = async (): Promise<void> => {};
const noObjects = { fetch: async () => false, onCopied: () => {}, onLost: () => {} };
const UNCHANGING = {
  identity: { database: 'abc', timeline: 'abc', ancestors: [] },
  identityStore: { write: close },
  metadataLog: METADATA,
  retentionMs: 1e12,
  foregroundObjectsMax: 1000,
  stagingDir: root,
  passphrase: undefined,
  progress: undefined,
  files: undefined,
  hasData: () => true,
  trimLogs: close,
  readCredentials: () => Promise.resolve(undefined),
  metrics: { bytes: { inc: () => {}, total: () => 0 }, failures: { inc: () => {} } },
  logger: { info: () => {}, warn: () => {}, error: () => {} },
};

afterEach(() => rmSync(root, { recursive: true, force: true }));

class Cluster {
  nowMs = Date.parse('2026-01-01T00:00:00Z');
  /** How many rows there were at each time. */
  readonly counts: { readonly atMs: number; readonly rows: number }[] = [];
  readonly logs: Map<string, Log>;
  readonly #metadata: Awaited<ReturnType<typeof shareCatalog>>['metadata'];
  /** What each log may trim up to, as the members have heard it last. */
  #wanted: ReadonlyMap<string, number> = new Map();
  #rows = 0;

  private constructor(
    logs: Map<string, Log>,
    metadata: Awaited<ReturnType<typeof shareCatalog>>['metadata'],
  ) {
    this.logs = logs;
    this.#metadata = metadata;
  }

  static async start(): Promise<Cluster> {
    const all = new InMemoryLogs({});
    const open = async (name: string) => [name, await all.open(name, { writer: 'test' })] as const;
    const metadataLog = await all.open(METADATA, { writer: 'test' });
    const objects = new InMemoryObjects(nodeDisk);
    const { catalog, metadata } = await shareCatalog(guardOwnLog(metadataLog), objects);
    await catalog.own.createDatabase({ name: 'labs', region: 'us-east-1' });
    return new Cluster(new Map(await Promise.all(SHARDS.map(open))), metadata);
  }

  /** Lets some time pass, and appends rows to random logs. By default, there may be none. */
  async write(rows = random.integer(4)): Promise<void> {
    this.nowMs += 1 + random.integer(20 * MINUTE);
    for (let count = rows; count > 0; count--) {
      const log = assertDefined([...this.logs.values()][random.integer(this.logs.size)], 'a log');
      await log.append(Buffer.from(`${this.#rows++}`));
    }
    this.counts.push({ atMs: this.nowMs, rows: this.#rows });
  }

  async addShard(): Promise<void> {
    const name = `shard-${this.logs.size}`;
    this.logs.set(name, await new InMemoryLogs({}).open(name, { writer: 'test' }));
  }

  /** Deletes entries that are copied, as the owners of logs do. */
  async trim(): Promise<void> {
    for (const [name, log] of this.logs) {
      const upTo = Math.min(this.#wanted.get(name) ?? 0, log.next);
      if (upTo > log.first && random.integer(2) === 0) await log.trim(upTo as LogIndex);
    }
  }

  /** Starts a member that copies. The returned function lets it do one round. */
  startCopying() {
    let next: (() => void) | undefined;
    let look = (): void => {};
    let giveUp = (): void => {};
    const timers: Timers = {
      after: (delayMs, callback) => {
        if (delayMs === BACKUP_INTERVAL_MS) next = callback;
        if (delayMs === BACKUP_RESTORE_POINT_MS) look = callback;
        if (delayMs === STOP_MS) giveUp = callback;
        return () => {};
      },
      every: () => () => {},
      sleep: () => Promise.resolve(),
    };
    const clock = { nowMs: () => this.nowMs, elapsedMs: () => this.nowMs };
    // Members draw numbers whenever the disk answers, which must not change the steps of the test.
    const machine = { disk: nodeDisk, random: seededRandom(random.integer(1e9)), clock, timers };
    const { state, position } = this.#metadata;
    const readLog = (log: string, from: number): AsyncIterable<LogEntry> =>
      log === METADATA
        ? this.#metadata.records(from as LogIndex)
        : assertDefined(this.logs.get(log), log).read(from as LogIndex);
    const ends = async () =>
      new Map([
        ...[...this.logs].map(([log, { durable }]) => [log, durable] as const),
        [METADATA, position] as const,
      ]);
    // Nothing is ever sealed, so a server needs all rows.
    const firstOf = async (log: string) => (log === METADATA ? position : 0);
    const retain = (wanted: ReadonlyMap<string, number>) => {
      this.#wanted = wanted;
    };
    const logs = () => [METADATA, ...this.logs.keys()];
    const changeToken = () => `${this.#rows}`;
    const index = new ClusterIndex({ ...machine, logs, changeToken, ends, firstOf, retain });
    const entryAt = async (log: string, index: number) => {
      if (index < (this.logs.get(log)?.first ?? position)) return undefined;
      for await (const entry of readLog(log, index)) return entry;
      return undefined;
    };
    const archiver = new Archiver({
      ...machine,
      ...UNCHANGING,
      trustedClock: clock,
      index,
      logs,
      firstOf,
      readLog,
      progressStore: new ClusterProgress({ timeline: 'abc', ends, entryAt }),
      openTarget: () => openTarget(place, machine),
      captureMetadata: () => ({ state, position }),
      copies: new ObjectCopies({ ...machine, ...noObjects }),
    });
    archiver.start();
    const isIdle = () => expect.poll(() => next !== undefined, { interval: 1 }).toBe(true);
    return {
      look: () => look(),
      async copy() {
        await isIdle();
        const round = next;
        next = undefined;
        round?.();
        await isIdle();
      },
      stop: () => archiver.stop(STOP_MS),
      giveUp: () => giveUp(),
      error: () => archiver.status.error,
    };
  }
}

/** Returns the numbers of the rows that the newest restore point up to this time has. */
async function rowsAt(atMs: number): Promise<readonly number[]> {
  const [candidate] = candidatesAt(await listTimelines(files), atMs);
  const point = await restorePointOf(files, assertDefined(candidate, 'a restore point'), {
    metadataLog: METADATA,
    nowMs: Infinity,
  });
  const rows: number[] = [];
  const append = async (entry: Uint8Array) => rows.push(Number(Buffer.from(entry))) as LogIndex;
  await restoreLogs({ files, point, metadataLog: METADATA }, async (_, first) => {
    expect(first).toBe(0);
    return { append, close };
  });
  return rows.sort((a, b) => a - b);
}

it(`has only states that the cluster had (seed ${testSeed})`, async () => {
  const cluster = await Cluster.start();
  let copying = [cluster.startCopying()];
  await copying[0]!.copy();
  for (let step = 0; step < STEPS; step++) {
    if (step % 50 === 25) await cluster.addShard();
    await cluster.write();
    for (const member of copying) member.look();
    await cluster.trim();
    const chance = random.integer(20);
    // The first member that copies dies, or does not notice yet that another one does.
    if (chance === 0) copying = copying.slice(1);
    if (chance === 1) copying.push(cluster.startCopying());
    if (chance === 2) await copying.pop()?.stop();
    if (copying.length === 0) copying = [cluster.startCopying()];
    if (chance % 3 === 0) await Promise.all(copying.map((member) => member.copy()));
    else if (chance % 3 === 1) await copying[random.integer(copying.length)]!.copy();
  }
  for (let round = 0; round < 3; round++) {
    for (const member of copying) await member.copy();
    // A member skips a look while it is still busy with the one before.
    if (round === 0) for (const member of copying) member.look();
  }
  const last = cluster.counts.at(-1)!;
  expect(await rowsAt(last.atMs)).toHaveLength(last.rows);
  for (const { atMs, rows } of cluster.counts.filter((_, at) => at % 10 === 9)) {
    const found = await rowsAt(atMs);
    expect(found).toEqual(found.map((_, at) => at));
    expect(found.length).toBeLessThanOrEqual(rows);
  }
  expect((await listChains(files)).size).toBe(1);
});

it('loses nothing to a member whose next part another one has put and bundled', async () => {
  const cluster = await Cluster.start();
  const write = async (times: number): Promise<void> => {
    for (let count = 0; count < times; count++) await cluster.write();
  };
  const unaware = cluster.startCopying();
  await unaware.copy();
  const other = cluster.startCopying();
  for (let round = 0; round < 8; round++) {
    await write(6);
    other.look();
    await other.copy();
  }
  await write(6);
  unaware.look();
  await unaware.copy();
  for (let count = 0; count < 10; count++) await cluster.trim();
  other.look();
  await other.copy();
  const last = cluster.counts.at(-1)!;
  expect(await rowsAt(last.atMs)).toHaveLength(last.rows);
});

it("reports no failure of a round that has outlived its member's leadership", async () => {
  const cluster = await Cluster.start();
  const member = cluster.startCopying();
  await member.copy();
  await cluster.write(1);
  member.look();
  let fail: ((error: Error) => void) | undefined;
  const next = () =>
    new Promise<never>((_, reject) => {
      fail = reject;
    });
  for (const log of cluster.logs.values())
    vi.spyOn(log, 'read').mockReturnValue({ [Symbol.asyncIterator]: () => ({ next }) });
  const stopping = member.stop();
  await expect.poll(() => fail).toBeDefined();
  member.giveUp();
  expect(await stopping).toBe(false);
  fail!(new LogClosed('the reader is closed'));
  await nextTurn();
  expect(member.error()).toBeUndefined();
});
