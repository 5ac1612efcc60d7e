/**
 * The garbage collector, which is the only code that deletes objects of the magnetic store. It
 * deletes an object only if nothing can refer to it:
 *
 *   a table            neither the newest metadata nor one of their manifests names it
 *   a running commit   a record has removed it, or its table's commits were fenced after it was seen
 *   the backup         has copied the metadata up to the time at which the object was set aside
 *   a reader           here it has no hold; readers elsewhere have had its grace period, or have
 *                      reported to an erasure that they are done
 *
 * During the grace period, objects are set aside. Local files are moved, so that other programs do
 * not read them as rows of the table; objects in a bucket stay where they are. Records store when
 * and why:
 *
 *   set-aside/tiles/<table id>/<name>.parquet      the object tiles/<table id>/<name>.parquet
 *   set-aside/<time>_<random>.json     { "v": 1, "since": "2026-12-20T10:06:42.000Z",
 *                                        "orphan": ["tiles/5/….parquet", …], "expired": […], … }
 *
 *   add() ─► moved ─► recorded within minutes ─► deleted when its time is over
 *                 └─► reinstate(), when a tile has it again, as restored metadata says
 *
 * A manifest of a deleted table is set aside in place of its objects, and is deleted after them.
 *
 * Objects that a crashed process had not moved or recorded are set aside at the next start.
 * Processes that share the objects each run a collector; deletion is idempotent. Without timers
 * there is no grace period, and objects are deleted as soon as they are added.
 */

import type { TableId } from '../../base/brand.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  OBJECT_DELETIONS_AT_ONCE_MAX,
  SET_ASIDE_FREE_BYTES_MIN,
  SET_ASIDE_FREE_SHARE_MIN,
  SPARE_OBJECT_KEPT_MS,
  UNIQUE_OBJECT_KEPT_MS,
  UNIQUE_OBJECT_KEPT_WHEN_FULL_MS,
} from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import { type Disk, isMissing, parentDirectory } from '../../host/files/disk.ts';
import { freeSpace } from '../../host/files/disk-space.ts';
import { fileStamp } from '../../host/files/file-stamp.ts';
import type { Logger } from '../../host/logger.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { filesNamedIn } from '../../tiles/api.ts';
import { isManifestKey, type ManifestLost, readUnverified } from '../cache/manifest-files.ts';
import {
  asideOf,
  getEvenIfSetAside,
  prefixesOf,
  SET_ASIDE,
  tableOfKey,
} from '../format/object-keys.ts';
import type { MagneticMetrics } from '../metrics.ts';
import { fingerprintsOf, type ObjectReferences, visitLive } from './live-objects.ts';

const NAME_BYTES = 6;
const PASS_MS = 60_000;
/**
 * How often a record is written. The next start reads all of them, so there should be hundreds, not
 * thousands.
 */
const RECORD_MS = 10 * PASS_MS;

/**
 * The reasons why an object is unreferenced, each with its grace period and the shorter one that
 * applies when the disk is full.
 */
const REASONS = {
  /**
   * The object was found by listing the store. Either a crash left it behind, the metadata that
   * referenced it are lost, or another process is about to commit it.
   */
  orphan: { keptMs: UNIQUE_OBJECT_KEPT_MS, whenFullMs: UNIQUE_OBJECT_KEPT_WHEN_FULL_MS },
  /** The object's rows have expired by the clock, which may have been wrong. */
  expired: { keptMs: UNIQUE_OBJECT_KEPT_MS, whenFullMs: UNIQUE_OBJECT_KEPT_WHEN_FULL_MS },
  /** The object's rows are in other objects. */
  replaced: { keptMs: SPARE_OBJECT_KEPT_MS, whenFullMs: 0 },
  /** A user has deleted its table. */
  dropped: { keptMs: SPARE_OBJECT_KEPT_MS, whenFullMs: 0 },
} as const;

export type SetAsideReason = keyof typeof REASONS;
const REASON_NAMES = Object.keys(REASONS) as SetAsideReason[];

// @format set-aside-record
type RecordJson = { readonly v: 1; readonly since: string } & {
  readonly [Reason in SetAsideReason]?: readonly string[];
};

interface Entry {
  readonly key: string;
  readonly reason: SetAsideReason;
  readonly sinceMs: number;
  /** The key of the record that lists the object. */
  record: string | undefined;
  readonly isBackedUp: () => boolean;
}

export interface GarbageCollectorOptions {
  readonly objects: Objects;
  /** Must provide trusted time, because deletion is irreversible. */
  readonly clock: Clock;
  readonly timers: Timers | undefined;
  readonly disk: Disk;
  readonly random: Random;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
}

export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  /**
   * All objects that are set aside, by key. The oldest come first, except for those of records that
   * were loaded later.
   */
  readonly #entries = new Map<string, Entry>();
  readonly #permits = new Semaphore(OBJECT_DELETIONS_AT_ONCE_MAX);
  readonly #work = new SerialQueue();
  references: ObjectReferences = { live: async () => ({ keys: new Set() }) };
  #recordedMs = Number.NEGATIVE_INFINITY;

  constructor(options: GarbageCollectorOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the deleted tables for whose objects a manifest has been set aside. */
  tablesInManifests(): readonly TableId[] {
    return [...this.#entries.values()].filter(standsForObjects).map(({ key }) => tableOfKey(key));
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  /** Sets the objects aside. Orphans that are set aside already keep their time. */
  add(keys: readonly string[], reason: SetAsideReason): void {
    const { clock, timers } = this.#options;
    if (keys.length === 0) return;
    // Trusted time may jump forward to the system clock, which must not shorten the grace period.
    const sinceMs = clock.nowMs() + Math.min(clock.skewMs?.() ?? 0, UNIQUE_OBJECT_KEPT_MS);
    const state = { reason, sinceMs, record: undefined, isBackedUp: this.#watchBackup() };
    const added = keys.map((key) => {
      // An apparent orphan may have been committed since. Its grace period then starts now.
      const earlier = this.#entries.get(key);
      const isKept = earlier !== undefined && (reason === 'orphan' || earlier.reason !== 'orphan');
      return isKept ? earlier : { key, ...state };
    });
    for (const entry of added) this.#entries.set(entry.key, entry);
    this.#count();
    this.#queue(async () => {
      if (timers === undefined) await this.#deleteAll(added, new Set());
      else await Promise.all(added.map(({ key }) => this.#move(key, asideOf(key))));
    });
  }

  /**
   * Loads the objects that any process has set aside, except those that are live again. Resolves
   * with those of the latter whose files have been moved.
   */
  async load(isLive: (key: string) => boolean): Promise<ReadonlySet<string>> {
    const { objects, clock } = this.#options;
    const records: string[] = [];
    const moved: string[] = [];
    for await (const aside of objects.list(SET_ASIDE)) {
      const key = aside.slice(SET_ASIDE.length);
      if (key.includes('/')) moved.push(key);
      else if (key.endsWith('.json')) records.push(aside);
    }
    const loaded = new Map<string, Entry>();
    await Promise.all(records.map((key) => this.#permits.run(() => this.#read(key, loaded))));
    const since = { reason: 'orphan', sinceMs: clock.nowMs(), record: undefined } as const;
    const isBackedUp = this.#watchBackup();
    for (const key of moved) if (!loaded.has(key)) loaded.set(key, { key, ...since, isBackedUp });
    for (const [key, entry] of loaded) {
      if (!isLive(key) && !this.has(key)) this.#entries.set(key, entry);
    }
    this.#count();
    return new Set(moved.filter(isLive));
  }

  /** Moves the file of an object that is live again back. Resolves with false if there is none. */
  reinstate(key: string): Promise<boolean> {
    return this.#move(asideOf(key), key);
  }

  /** Begins to delete objects when their grace period is over. */
  start(): void {
    const { timers } = this.#options;
    const run = (): Promise<void> => {
      this.#queue(() => this.#pass());
      return this.#work.drained();
    };
    if (timers !== undefined) new BackgroundTask({ timers, intervalMs: PASS_MS, run }).start();
    this.#queue(() => this.#pass());
  }

  /**
   * Finds all unreferenced objects of a table, whichever process left them, and starts their grace
   * period. Throws ManifestLost if they cannot be told from the objects of a lost manifest.
   */
  async findUnreferenced(table: TableId): Promise<readonly string[]> {
    const { objects, clock } = this.#options;
    const lost: ManifestLost[] = [];
    const walk = { get: getEvenIfSetAside(objects), onLost: (one: ManifestLost) => lost.push(one) };
    const references = await this.references.live(new Set([table]));
    const live = await fingerprintsOf(references, walk);
    const [inPlace, moved] = [new Set<string>(), new Set<string>()];
    for (const prefix of prefixesOf(table)) {
      for await (const key of objects.list(prefix)) if (!live.has(key)) inPlace.add(key);
      // Listing in this order misses no file that is moved meanwhile.
      for await (const aside of objects.list(asideOf(prefix))) {
        const key = aside.slice(SET_ASIDE.length);
        if (!live.has(key)) moved.add(key);
      }
    }
    if (lost.length > 0) {
      // If the lost manifests had exactly as many objects as are unaccounted for, none is an orphan.
      const unknown = [...inPlace].filter((key) => !this.has(key) && !moved.has(key));
      const manifests = references.manifests?.filter((one) =>
        lost.some(({ manifest }) => manifest === one),
      );
      if (unknown.length !== sumOf(manifests ?? [], ({ totals }) => totals?.objects ?? Number.NaN))
        throw lost[0];
      for (const key of unknown) inPlace.delete(key);
    }
    const keys = [...new Set([...inPlace, ...moved])];
    const reason = lost.length > 0 ? 'replaced' : 'orphan';
    const state = { sinceMs: clock.nowMs(), record: undefined, isBackedUp: this.#watchBackup() };
    // These are not moved, as they may still be committed.
    for (const key of keys) if (!this.has(key)) this.#entries.set(key, { key, reason, ...state });
    return keys;
  }

  /**
   * Resolves with a function that deletes the unreferenced objects of a table that are safe to
   * delete, without a grace period, and reports whether all are gone.
   */
  async beginErasure(table: TableId): Promise<() => Promise<boolean>> {
    const keys = await this.findUnreferenced(table);
    const left = () => keys.flatMap((key) => this.#entries.get(key) ?? []);
    return async () => {
      this.#queue(() => this.#collect(left()));
      await this.#work.drained();
      return left().length === 0;
    };
  }

  /** Resolves when all objects that were added are recorded, or deleted where nothing is kept. */
  async settled(): Promise<void> {
    if (this.#options.timers !== undefined) this.#queue(() => this.#record());
    await this.#work.drained();
  }

  #queue(work: () => Promise<void>): void {
    const { metrics, logger } = this.#options;
    this.#work.run(work).catch((err: unknown) => {
      metrics.deletionsFailed.inc();
      logger.warn({ err }, 'garbage collection of unreferenced objects failed');
    });
  }

  #count(): void {
    this.#options.metrics.objectsSetAside.set(this.#entries.size);
  }

  /**
   * Returns false when there is no such file. A power cut may undo the move; the next start then
   * repeats it.
   */
  async #move(from: string, to: string): Promise<boolean> {
    const { objects, disk } = this.#options;
    const [source, target] = [objects.localPath(from), objects.localPath(to)];
    if (source === undefined || target === undefined) return false;
    // The directory usually exists, so one attempt is enough.
    for (const hasDirectory of [false, true]) {
      try {
        await disk.rename(source, target);
        return true;
      } catch (error) {
        if (!isMissing(error)) throw error;
        if (!hasDirectory) await disk.makeDirectory(parentDirectory(target));
      }
    }
    return false;
  }

  async #read(record: string, loaded: Map<string, Entry>): Promise<void> {
    const { objects, logger } = this.#options;
    const body = await objects.get(record);
    // Another process may have removed the record just now.
    if (body === undefined) return;
    const entries = entriesOf(record, body);
    const isBackedUp = this.#watchBackup();
    for (const entry of entries ?? []) {
      // The object may have been live again in between.
      const other = loaded.get(entry.key)?.sinceMs ?? Number.NEGATIVE_INFINITY;
      if (entry.sinceMs > other) loaded.set(entry.key, { ...entry, isBackedUp });
    }
    if (entries === undefined)
      logger.warn({ record }, 'ignoring a damaged record of objects set aside');
  }

  async #pass(): Promise<void> {
    const { clock } = this.#options;
    if (clock.elapsedMs() - this.#recordedMs >= RECORD_MS) await this.#record();
    const due = [...this.#entries.values()].filter(
      (entry) => this.#ageMs(entry) >= REASONS[entry.reason].keptMs,
    );
    const chosen = due.length > 0 ? due : await this.#evictableOnFullDisk();
    await this.#collect(chosen);
  }

  /** Deletes the candidates that are provably unreferenced. */
  async #collect(candidates: readonly Entry[]): Promise<void> {
    const { live, fenceCommits = async () => true } = this.references;
    const backedUp = candidates.filter((entry) => entry.isBackedUp());
    /** The tables whose orphans may still be referenced. */
    const unproven = new Set<TableId>();
    const orphanTables = tablesOf(backedUp.filter(({ reason }) => reason === 'orphan'));
    for (const table of orphanTables) if (!(await fenceCommits(table))) unproven.add(table);
    const isProven = ({ key, reason }: Entry) =>
      reason !== 'orphan' || !unproven.has(tableOfKey(key));
    const entries = backedUp.filter(isProven);
    if (entries.length === 0) return;
    const { keys, manifests = [] } = await live(tablesOf(entries));
    // A record has removed every other candidate from a resident tile, so no manifest has it.
    const suspects = manifests.filter(({ key }) => {
      const table = tableOfKey(key);
      return orphanTables.has(table) && !unproven.has(table);
    });
    const referenced = new Set(keys);
    const onLost = ({ manifest }: ManifestLost) => void unproven.add(tableOfKey(manifest.key));
    const walk = { get: getEvenIfSetAside(this.#options.objects), onLost };
    await visitLive({ keys: new Set(), manifests: suspects }, walk, (key) => {
      if (this.has(key)) referenced.add(key);
    });
    // Reading the metadata may have shown that an orphan was committed and removed again.
    await this.#deleteAll(
      entries.filter((entry) => isProven(entry) && this.#entries.get(entry.key) === entry),
      referenced,
    );
  }

  #watchBackup(): () => boolean {
    return this.references.watchBackup?.() ?? (() => true);
  }

  #ageMs({ sinceMs }: Entry): number {
    return this.#options.clock.nowMs() - sinceMs;
  }

  /** Writes one record for all objects that have none. */
  async #record(): Promise<void> {
    const { objects, clock, random } = this.#options;
    this.#recordedMs = clock.elapsedMs();
    const entries = [...this.#entries.values()].filter(({ record }) => record === undefined);
    if (entries.length === 0) return;
    // Use the latest time, so that no object is deleted early. The times can be hours apart if
    // earlier records could not be written.
    const lastMs = entries.reduce((last, { sinceMs }) => Math.max(last, sinceMs), 0);
    const since = new Date(lastMs).toISOString();
    const lists = REASON_NAMES.map((reason) => [
      reason,
      entries.filter((entry) => entry.reason === reason).map(({ key }) => key),
    ]);
    const json = { v: 1, since, ...Object.fromEntries(lists.filter(([, keys]) => keys?.length)) };
    // Keys become names of files, which cannot have colons on some systems.
    const record = `${SET_ASIDE}${since.replaceAll(':', '-')}_${randomHex(random, NAME_BYTES)}.json`;
    await objects.putIfAbsent(record, new TextEncoder().encode(`${JSON.stringify(json)}\n`));
    for (const entry of entries) entry.record = record;
  }

  /** Selects objects to delete early on a nearly full disk: oldest first, until enough is free. */
  async #evictableOnFullDisk(): Promise<readonly Entry[]> {
    const { objects, logger } = this.#options;
    const directory = objects.localPath(SET_ASIDE.slice(0, -1));
    if (directory === undefined || this.#entries.size === 0) return [];
    const { freeBytes, totalBytes } = await freeSpace(parentDirectory(directory));
    const freeBytesMin = Math.min(SET_ASIDE_FREE_BYTES_MIN, totalBytes * SET_ASIDE_FREE_SHARE_MIN);
    const chosen: Entry[] = [];
    let bytes = freeBytes;
    for (const entry of this.#entries.values()) {
      if (bytes >= freeBytesMin) break;
      if (this.#ageMs(entry) < REASONS[entry.reason].whenFullMs) continue;
      bytes += fileStamp(objects.localPath(asideOf(entry.key)) ?? '')?.bytes ?? 0;
      chosen.push(entry);
    }
    if (chosen.length > 0) {
      const what = 'the disk is nearly full: deleting unreferenced objects early';
      logger.warn({ objects: chosen.length, freeBytes }, what);
    }
    return chosen;
  }

  /** Deletes the objects, except those that are live again. The next pass retries failures. */
  async #deleteAll(entries: readonly Entry[], live: ReadonlySet<string>): Promise<void> {
    const deletions = entries.map(async (entry) => {
      if (live.has(entry.key)) this.#entries.delete(entry.key);
      else await this.#permits.run(() => this.#delete(entry, live));
    });
    await Promise.all(deletions);
    this.#count();
    const used = new Set([...this.#entries.values()].map(({ record }) => record));
    const records = new Set(entries.map(({ record }) => record));
    for (const record of records) {
      if (record !== undefined && !used.has(record)) await this.#options.objects.delete(record);
    }
  }

  async #delete(entry: Entry, live: ReadonlySet<string>): Promise<void> {
    const { objects, metrics, logger } = this.#options;
    const { key } = entry;
    try {
      if (standsForObjects(entry) && !(await this.#deleteObjectsOf(key, live))) return;
      // The object may still be at its original path, if it was not moved or a power failure undid
      // the move.
      if (objects.localPath(key) !== undefined) await objects.delete(asideOf(key));
      await objects.delete(key);
      this.#entries.delete(key);
      metrics.objectsDeleted.inc();
    } catch (error) {
      metrics.deletionsFailed.inc();
      logger.warn({ err: error, key }, 'an object of the magnetic store was not deleted');
    }
  }

  /**
   * Deletes the objects in a manifest of a deleted table. Resolves with false if one is still being
   * read. Those of an unreadable manifest become orphans.
   */
  async #deleteObjectsOf(manifest: string, live: ReadonlySet<string>): Promise<boolean> {
    const { objects, metrics } = this.#options;
    const table = tableOfKey(manifest);
    // Restored metadata may have the table again.
    if (!this.references.isTableGone?.(table)) return true;
    const contents = await readUnverified(getEvenIfSetAside(objects), manifest);
    const keys = contents === undefined ? [] : [...filesNamedIn(contents)].map(({ key }) => key);
    if (keys.some((key) => live.has(key))) return false;
    for (const key of keys.filter((each) => tableOfKey(each) === table)) {
      await objects.delete(key);
      metrics.objectsDeleted.inc();
    }
    return true;
  }
}

function standsForObjects({ key, reason }: Entry): boolean {
  return reason === 'dropped' && isManifestKey(key);
}

function tablesOf(entries: readonly Entry[]): ReadonlySet<TableId> {
  return new Set(entries.map(({ key }) => tableOfKey(key)));
}

/** Parses a record. Returns undefined if it is corrupt; its objects are then set aside again. */
function entriesOf(
  record: string,
  body: Uint8Array,
): readonly Omit<Entry, 'isBackedUp'>[] | undefined {
  let json: RecordJson;
  try {
    json = JSON.parse(new TextDecoder().decode(body)) as RecordJson;
  } catch {
    return undefined;
  }
  const sinceMs = Date.parse(json.since);
  if (json.v !== 1 || Number.isNaN(sinceMs)) return undefined;
  return REASON_NAMES.flatMap((reason) =>
    (json[reason] ?? []).map((key) => ({ key, reason, sinceMs, record })),
  );
}
