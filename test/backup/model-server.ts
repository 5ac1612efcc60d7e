/**
 * A server reduced to what its backup depends on: the real data directory, logs, catalog, start-up
 * checks and archiver. Rows are strings, objects are random bytes, and the test decides when time
 * passes and when the archiver runs.
 */
import { cpSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { expect, vi } from 'vitest';
import {
  type BackupStatus,
  chainsWrittenBy,
  copyFromAny,
  directoryIdentity,
  ObjectCopies,
  openRepository,
  openTarget,
  storeSnapshot,
} from '../../src/backup/api.ts';
import { assertDefined } from '../../src/base/assert.ts';
import type { LogIndex } from '../../src/base/brand.ts';
import { runSteps } from '../../src/base/concurrency/steps.ts';
import { BACKUP_INTERVAL_MS, BACKUP_STOP_RETRY_MS } from '../../src/base/limits/backup.ts';
import {
  offloadOperation,
  readSetOf,
  stagedObjects,
  storedObjects,
} from '../../src/catalog/api.ts';
import { type Clock, systemClock } from '../../src/host/clock.ts';
import type { BackupLocation } from '../../src/host/config/backup-config.ts';
import { readConfig } from '../../src/host/config/config.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { createLogger } from '../../src/host/logger.ts';
import type { Random } from '../../src/host/random.ts';
import type { Timers } from '../../src/host/timers.ts';
import { ServerBackup } from '../../src/server/backup/backup.ts';
import { prepareDataDirectory } from '../../src/server/backup/backup-at-start.ts';
import { MACHINE } from '../../src/server/backup/open-backup.ts';
import { directoryStorage } from '../../src/server/storage/storage.ts';
import {
  type Manifest,
  type ManifestContents,
  manifestContentsOf,
  manifestTotalsOf,
  manifestTreeOf,
  offloadableSpans,
  SETTLED,
  type SeriesFacts,
  type Tile,
  type TileObject,
  tileObjectToJson,
} from '../../src/tiles/api.ts';
import { shareCatalog } from '../support/components/new-catalog.ts';

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const RETENTION_MS = 6 * HOUR;

const logger = createLogger({ level: 'silent', format: 'json' });
/** The number of failed attempts after which a stopping server's time is up. */
const STOP_ATTEMPTS = 3;

/** Marks the keys of objects that re-tiling has written. */
export const RETILED = 'retiled';

/** The id of the staged changes, which also marks the keys of their objects. */
const STAGED = 'staged';

function seriesFactsOf(key: string): SeriesFacts {
  return { count: 1, slot: SETTLED, sample: [], ranges: [[0, key, key]] };
}

/** What all servers of a test share. */
export class World {
  readonly root: string;
  readonly random: Random;
  readonly clock: Clock = { nowMs: () => this.nowMs, elapsedMs: () => this.elapsedMs };
  elapsedMs = 0;
  /** Added to the elapsed time, this gives the time of day. */
  epochMs = Date.now();
  /** How far the clock is ahead of the time that servers have persisted. */
  skewMs = 0;
  /** The states that any server has had. */
  readonly states: State[] = [{ atMs: 0, rows: [], first: 0, objects: [] }];
  /** The warnings that the backup of any server has logged. */
  readonly warnings: string[] = [];
  passphrase: string | undefined;
  /** A target that "loses responses" may store a file although the request fails. */
  outage: 'none' | 'down' | 'loses responses' = 'none';
  /** Called before each upload. */
  onUpload: (key: string) => Promise<void> = async () => {};
  foregroundObjectsMax: number | undefined;
  #count = 0;

  constructor(root: string, random: Random) {
    this.root = root;
    this.random = random;
    vi.spyOn(systemClock, 'nowMs').mockImplementation(() => this.nowMs);
  }

  get nowMs(): number {
    return this.epochMs + this.elapsedMs + this.skewMs;
  }

  get target(): string {
    return `${this.root}/target`;
  }

  get place(): BackupLocation {
    return { kind: 'folder', directory: this.target, passphrase: this.passphrase };
  }

  unique(prefix: string): string {
    return `${prefix}-${++this.#count}`;
  }

  async openRepository() {
    const options = { passphrase: this.passphrase, stagingDir: this.root, writer: undefined };
    return await openRepository(await this.openTarget(), { ...MACHINE, ...options });
  }

  async openTarget() {
    const target = await openTarget(this.place, MACHINE);
    const put = target.objects.putIfAbsent.bind(target.objects);
    target.objects.putIfAbsent = async (key, body) => {
      await this.onUpload(key);
      if (this.outage === 'none') return await put(key, body);
      if (this.outage === 'loses responses' && this.random.integer(2) === 0) await put(key, body);
      throw new Error('the target is unreachable');
    };
    return target;
  }
}

/** What a server had at one time. */
export interface State {
  readonly atMs: number;
  /** All rows that were ever written, of which the log needs those from `first` on. */
  readonly rows: readonly string[];
  readonly first: number;
  readonly objects: readonly string[];
}

export class ModelServer {
  readonly dataDir: string;
  /** The states that it has had, oldest first. */
  history: readonly State[];
  retentionMs = RETENTION_MS;
  readonly #world: World;
  #open: Awaited<ReturnType<ModelServer['open']>> | undefined;
  #nextRound: (() => void) | undefined;
  #onIdle = (): void => {};
  #onTimeout = (): void => {};
  #attempts = 0;

  readonly #timers: Timers = {
    after: (delayMs, callback) => {
      if (delayMs === BACKUP_INTERVAL_MS) {
        this.#nextRound = callback;
        this.#onIdle();
      } else {
        this.#onTimeout = callback;
      }
      return () => {};
    },
    every: () => () => {},
    sleep: async (delayMs) => {
      if (delayMs !== BACKUP_STOP_RETRY_MS || ++this.#attempts < STOP_ATTEMPTS) return;
      this.#onTimeout();
      await new Promise(() => {});
    },
  };

  constructor(world: World, history: readonly State[] = []) {
    this.#world = world;
    this.history = history;
    this.dataDir = `${world.root}/${world.unique('data')}`;
  }

  get isRunning(): boolean {
    return this.#open !== undefined;
  }

  get status(): BackupStatus {
    return this.#running.backup.status;
  }

  get index() {
    return assertDefined(this.#running.storage.backup, 'a backup').index;
  }

  get state(): State {
    return this.history.at(-1) ?? { atMs: 0, rows: [], first: 0, objects: [] };
  }

  async timeline(): Promise<string | undefined> {
    return (await directoryIdentity(nodeDisk, this.dataDir).read())?.timeline;
  }

  /** Resolves after the first round of archiving. Throws what a start would. */
  async start(flags: Readonly<Record<string, string | boolean>> = {}): Promise<void> {
    this.#open = await this.open(flags);
    if (flags['backup'] !== '') await this.#idle();
  }

  async open(changed: Readonly<Record<string, string | boolean>>) {
    const world = this.#world;
    const { dataDir } = this;
    const flags = {
      data: dataDir,
      backup: world.target,
      'backup-keep': `${this.retentionMs / HOUR}h`,
      'backup-key': world.passphrase ?? '',
      ...changed,
    };
    const config = readConfig({ flags, environment: {}, machineBytes: 2 ** 32, terminal: false });
    await prepareDataDirectory(config, dataDir, logger);
    const hasBackup = config.backup !== undefined;
    const options = { dataDir, logger, hasBackup, acceptLoss: false, onLockLost() {} };
    const storage = await directoryStorage({ ...options, observer: {} });
    const { catalog, metadata } = await shareCatalog(
      await storage.openMetadataLog(),
      storage.objects,
    );
    const rows = await storage.logs.open('shard-0', { writer: 'test' });
    if (catalog.state.tables.size === 0) {
      await catalog.own.createDatabase({ name: 'plant', region: 'us-east-1' });
      await catalog.own.createTable({ database: 'plant', table: 'rows' });
    }
    const believedMs = world.nowMs - world.skewMs;
    const trusted = { believedMs, clockMs: believedMs, steadyMs: 0 };
    await writeFile(`${dataDir}/clock.json`, JSON.stringify(trusted));
    const openBackupTarget = () => world.openTarget();
    const platform = { ...MACHINE, clock: world.clock, timers: this.#timers, openBackupTarget };
    const warn = (...parts: unknown[]) => void world.warnings.push(String(parts.at(-1)));
    const context = { config, logger: Object.assign(logger.child({}), { warn }), platform };
    const backup = new ServerBackup(context as never, storage);
    const memory = { trimLogs: () => rows.trim(this.state.first as LogIndex) };
    const metrics = { bytes: { inc() {}, total: () => 0 }, failures: { inc() {} } };
    await backup.start({
      metadata,
      rows: { memory },
      metrics,
      disk: { isLow: false },
      foregroundObjectsMax: world.foregroundObjectsMax,
    } as never);
    return { storage, catalog, metadata, rows, backup };
  }

  /** Lets the archiver run one round. */
  async archive(): Promise<void> {
    const round = this.#nextRound;
    this.#nextRound = undefined;
    round?.();
    if (round !== undefined) await this.#idle();
  }

  /** Resolves with whether the server reports that the backup has all of its writes. */
  async stop(): Promise<boolean> {
    this.#attempts = 0;
    const isBackedUp = await this.#running.backup.stop();
    await this.kill();
    return isBackedUp;
  }

  async kill(): Promise<void> {
    const { rows, metadata, storage } = this.#running;
    this.#open = undefined;
    this.#nextRound = undefined;
    await rows.close();
    await metadata.close();
    await storage.release();
  }

  async write(count = 1): Promise<void> {
    const rows = [...this.state.rows];
    this.#world.elapsedMs += 1;
    for (let at = 0; at < count; at++) {
      rows.push(this.#world.unique('row'));
      await this.#running.rows.append(Buffer.from(rows.at(-1)!));
    }
    this.#record({ rows });
  }

  /** Rows leave the log, and the tile gets an object, possibly instead of others. */
  async seal({ replaces = true } = {}): Promise<void> {
    const { random } = this.#world;
    const { catalog, rows } = this.#running;
    const { id, objects } = this.#tile;
    this.#world.elapsedMs += 1;
    const added = [tileObjectToJson(await this.#putObject('object'))];
    const removed = objects.filter(() => replaces && random.integer(3) === 0).map((one) => one.key);
    const change = { tile: id, generations: [], removed, added };
    await catalog.commit(() => ({ kind: 'tile-sealed', ...change }));
    const first = Math.max(this.state.first, this.state.rows.length - random.integer(10));
    await rows.trim(first as LogIndex);
    this.#record({ first });
  }

  /** Replaces all objects of the tile by several with ranges of series keys, in one commit. */
  async retile(): Promise<void> {
    if (this.#tile.objects.length === 0) await this.seal();
    const { id, objects } = this.#tile;
    this.#world.elapsedMs += 1;
    const added = [];
    for (let part = 0; part < 3; part++) {
      const object = await this.#putObject(RETILED);
      added.push(
        tileObjectToJson({
          ...object,
          series: seriesFactsOf(object.key),
          index: [0, object.bytes, object.crc32],
        }),
      );
    }
    const change = { tile: id, generations: [], removed: objects.map(({ key }) => key), added };
    await this.#running.catalog.commit(() => ({ kind: 'tile-sealed', ...change }));
    this.#record({});
  }

  async #putObject(prefix: string): Promise<TileObject> {
    const { table, rectangle } = this.#tile;
    const key = `tiles/${table}/${this.#world.unique(prefix)}.parquet`;
    const body = Buffer.from(`PAR1 ${key}`);
    await this.#running.storage.objects.putIfAbsent(key, body);
    const time = rectangle.timeLo;
    const contents = { dimensions: [], columns: [], measureNames: [], dimensionValues: new Map() };
    const file = { key, rows: 1, bytes: body.length, crc32: crc32(body) };
    return { ...file, ...contents, minTime: time, maxTime: time };
  }

  /** Deletes all rows of an object, or restores them. The object itself stays the same. */
  async deleteOrUndelete(): Promise<void> {
    const { id, objects, deleted = [] } = this.#tile;
    const restored = this.#world.random.integer(2) === 0 ? deleted[0]?.object : undefined;
    const chosen = restored ?? objects[0];
    if (chosen === undefined) return;
    this.#world.elapsedMs += 1;
    const atMs = this.#world.nowMs;
    const json = tileObjectToJson(chosen);
    const change = restored ? { added: [json] } : { added: [], deleted: [[atMs, json] as const] };
    const tiles = [{ tile: id, removed: [chosen.key], ...change }];
    await this.#running.catalog.commit(() => {
      return { kind: 'mutation-committed', rows: 1, atMs, tiles };
    });
    this.#record({});
  }

  /** The number of objects that a mutation has staged. */
  get stagedCount(): number {
    const { state } = this.#running.catalog;
    const staged = state.staged.get(STAGED);
    return staged === undefined ? 0 : stagedObjects(state, staged).length;
  }

  /** Stages one more object for the newest tile, in one more record. */
  async stage(): Promise<void> {
    const { catalog } = this.#running;
    const { id: tile, table } = this.#tile;
    this.#world.elapsedMs += 1;
    const added = [tileObjectToJson(await this.#putObject(STAGED))];
    const offset = catalog.state.staged.get(STAGED)?.tiles.get(tile)?.added.length;
    const tiles = [{ tile, removed: [], added, ...(offset && { offset }) }];
    const header = { id: STAGED, table, member: 'test', atMs: this.#world.nowMs };
    expect(await catalog.commit(() => ({ kind: 'changes-staged', ...header, tiles }))).toBe(true);
    this.#record({});
  }

  /** Does nothing if nothing is staged. */
  async commitStaged(): Promise<void> {
    this.#world.elapsedMs += 1;
    const commit = { rows: 1, atMs: this.#world.nowMs, tiles: [], staged: STAGED };
    if (await this.#running.catalog.commit(() => ({ kind: 'mutation-committed', ...commit })))
      this.#record({});
  }

  /** Resolves with the keys of the objects that are garbage now. */
  async discardStaged(): Promise<readonly string[]> {
    const { catalog } = this.#running;
    const staged = catalog.state.staged.get(STAGED);
    if (staged === undefined) return [];
    const keys = stagedObjects(catalog.state, staged).map(({ key }) => key);
    await catalog.commit(() => ({
      kind: 'transaction-ended',
      id: STAGED,
      atMs: this.#world.nowMs,
    }));
    return keys;
  }

  /** Permanently deletes all rows of the log, and an object of the newest tile. */
  async erase(key: string): Promise<void> {
    const { catalog, rows } = this.#running;
    const { id: tile, table } = this.#tile;
    this.#world.elapsedMs += 1;
    const change = { kind: 'mutation-committed', rows: 1, atMs: this.#world.nowMs } as const;
    const tiles = [{ tile, removed: [key], added: [] }];
    await catalog.commit(() => ({ ...change, effect: { kind: 'erasure', table }, tiles }));
    await rows.divide?.();
    await rows.trim(rows.next);
    const erasure = { table, request: catalog.state.erasures[0]!.requested };
    await catalog.commit(() => ({
      kind: 'erasure-progressed',
      progress: erasure,
      atMs: change.atMs,
    }));
    this.#record({ first: rows.next });
  }

  /** Does what `tessera backup create` does, and resolves with the new timeline. */
  async snapshot(): Promise<string> {
    const { metadata, rows } = this.#running;
    const { state, position } = metadata;
    const log = { first: rows.first, durable: rows.durable, entries: rows.read(rows.first) };
    const fetch = (key: string, path: string) =>
      copyFromAny(nodeDisk, [`${this.dataDir}/objects/${key}`], path);
    return await storeSnapshot(await this.#world.openRepository(), {
      random: MACHINE.random,
      timers: { ...this.#timers, sleep: async () => {} },
      source: {
        atMs: this.#world.nowMs,
        metadata: { state, position },
        metadataLog: 'metadata',
        logs: new Map([['shard-0', log]]),
        credentials: undefined,
      },
      identity: await directoryIdentity(nodeDisk, this.dataDir).read(),
      writtenChains: () => chainsWrittenBy(nodeDisk, `${this.dataDir}/backup`),
      copies: new ObjectCopies({ ...MACHINE, fetch, onCopied() {}, onLost: expect.unreachable }),
      copyFiles: async () => {},
    });
  }

  /** Returns a stopped server with a copy of the data directory. */
  image(): ModelServer {
    const copy = new ModelServer(this.#world, this.history);
    copy.retentionMs = this.retentionMs;
    const filter = (path: string) => !path.includes('/lock-');
    cpSync(this.dataDir, copy.dataDir, { recursive: true, filter });
    return copy;
  }

  /** Starts a new tile, and moves the older ones into a manifest, with or without earlier ones. */
  async offload(): Promise<void> {
    await this.discardStaged();
    const { catalog, storage } = this.#running;
    const { id: tile, table, rectangle: newest, active } = this.#tile;
    this.#world.elapsedMs += 1;
    if (active !== undefined) {
      const change = { tile, generations: [active], removed: [], added: [] };
      await catalog.commit(() => ({ kind: 'tile-sealed', ...change }));
    }
    const at = `${newest.timeLo + 1n}`;
    await catalog.commit(({ next }) => {
      return { kind: 'tile-cut', tile, at, spaceCuts: [], above: [next.tile] };
    });
    const { state } = catalog;
    const tilesMax = 2 + this.#world.random.integer(4);
    const isCold = ({ active }: Tile) => active === undefined;
    const rules = { isCold, tilesMax, charsMax: 10_000 };
    const [span] = runSteps(offloadableSpans(state.tiles.trees.get(table)!, rules));
    if (span !== undefined) {
      const { rectangle } = span;
      const contents = manifestContentsOf(state.tiles.spanAt(table, rectangle)!, this.#load);
      const body = Buffer.from(JSON.stringify(contents));
      const key = `manifests/${table}/${this.#world.unique('manifest')}.json`;
      await storage.objects.putIfAbsent(key, body);
      const totals = manifestTotalsOf(state.tiles.reading(this.#load).within(table, rectangle));
      const manifest = { key, bytes: body.length, crc32: crc32(body), table, rectangle, totals };
      const read = readSetOf(state, { table, tiles: span.tiles.map(({ id }) => id) });
      expect(await catalog.commit(() => offloadOperation(manifest, read, span.manifests))).toBe(
        true,
      );
    }
    this.#record({});
  }

  /** Inlines a manifest, and removes the objects of one of its tiles. */
  async expire(): Promise<void> {
    const { catalog } = this.#running;
    const manifests = [...catalog.state.tiles.manifests.values()];
    const manifest = manifests[this.#world.random.integer(Math.max(1, manifests.length))];
    if (manifest === undefined) return;
    const { key, table, rectangle } = manifest;
    const contents = this.#contentsOf(manifest);
    this.#world.elapsedMs += 1;
    await catalog.commit(() => ({ kind: 'manifest-inlined', key, contents }));
    const tile = catalog.state.tiles.within(table, rectangle).find(({ objects }) => objects[0]);
    if (tile !== undefined) {
      const change = { generations: [], removed: tile.objects.map((one) => one.key), added: [] };
      await catalog.commit(() => ({ kind: 'tile-sealed', tile: tile.id, ...change }));
    }
    this.#record({});
  }

  #contentsOf({ key }: Manifest): ManifestContents {
    return JSON.parse(readFileSync(`${this.dataDir}/objects/${key}`, 'utf8'));
  }

  readonly #load = (manifest: Manifest) => manifestTreeOf(this.#contentsOf(manifest), manifest);

  async damageObject(key: string): Promise<void> {
    await nodeDisk.remove(`${this.dataDir}/objects/${key}`);
    await writeFile(`${this.dataDir}/objects/${key}`, 'damaged');
  }

  #record(changes: Partial<State>): void {
    const tiles = this.#running.catalog.state.tiles.reading(this.#load);
    const stored = storedObjects({ tiles });
    // The server may have been restored since it re-tiled them.
    for (const { key, series, index, bytes, crc32 } of stored) {
      if (!key.includes(RETILED)) continue;
      expect([series, index], key).toEqual([seriesFactsOf(key), [0, bytes, crc32]]);
    }
    const objects = [...stored.map(({ key }) => key), ...tiles.manifests.keys()];
    const state = { ...this.state, ...changes, atMs: this.#world.nowMs, objects: objects.sort() };
    this.history = [...this.history, state];
    this.#world.states.push(state);
    this.#world.elapsedMs += 1;
  }

  get #running() {
    return assertDefined(this.#open, 'a running server');
  }

  get #tile() {
    const { tables, tiles } = this.#running.catalog.state;
    return assertDefined(tiles.resident([...tables.keys()][0]!).at(-1), 'a tile');
  }

  async #idle(): Promise<void> {
    if (this.#nextRound !== undefined) return;
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
  }
}
