/**
 * Builds the files of one snapshot: Parquet files that together contain each row of a table exactly
 * once, as a query would see it now.
 *
 *     objects that overlap no hot rows ──► exported unchanged, built once and cached
 *     hot rows, and the objects they overlap ──► merged, as a seal would write them
 *     live bins of a materialized view ──► computed by a query, in place of their stored rows
 *
 * All times are converted to microseconds (magnetic/format/micro-times.ts). Rows of a file that are
 * past retention, outside the requested period (period.ts), on a deletion list or not committed go
 * into a position delete file.
 *
 * An exported file holds its object, but pins it only while it is built or read. A table may
 * therefore be larger than the disk cache.
 */

import type { Nanos, TableId, TileId } from '../../base/brand.ts';
import { done, runWaits } from '../../base/concurrency/waits.ts';
import { ServiceError } from '../../base/errors.ts';
import { SNAPSHOT_FILES_MAX } from '../../base/limits/requests.ts';
import { VIEW_SCANS_MAX } from '../../base/limits/views.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { intersectionOf, unionOf } from '../../base/numbers/intervals.ts';
import { floorMs, type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import { type Catalog, computedBins, missingTable, type TableEntry } from '../../catalog/api.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import { type Disk, writeWhole } from '../../host/files/disk.ts';
import { randomId } from '../../host/random-id.ts';
import {
  type JoinedFile,
  type MagneticStore,
  type ObjectHold,
  type ObjectPin,
  omittedRowsFacts,
  omittedRowsStatement,
  type ReadableObject,
  rowKeyParts,
  writeMicroTimes,
} from '../../magnetic/api.ts';
import { planSeal, type ThreadSealer } from '../../maintenance/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { measuresOf } from '../../operators/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import {
  type ClusterSnapshotDeps,
  type SnapshotReader,
  type TableRead,
  type TableSnapshot,
  type TileContents,
  takeSnapshot,
  withinRetention,
} from '../../scan/api.ts';
import { generationsOf, type TileObject } from '../../tiles/api.ts';
import { withViewRows } from '../../views/api.ts';
import { timesIn } from './iceberg-schema.ts';
import { type Period, WHOLE_TABLE } from './period.ts';

export interface TableFilesDeps {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'snapshot' | 'usageOf' | 'adoptImage' | 'slabs'>;
  /** Queries bins of a materialized view, and yields their rows in batches. */
  readonly viewRows: (view: TableEntry, bins: MsRange) => AsyncIterable<readonly ResultRow[]>;
  readonly magnetic: MagneticStore;
  readonly sealer: Pick<ThreadSealer, 'seal' | 'run'>;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly objectRowsMax: number;
  /** Absent for a single server, which has all hot rows locally. */
  readonly shared?: Omit<ClusterSnapshotDeps, 'magnetic'>;
  /** Returns false if the disk is too full for files that are not needed for durability. */
  readonly hasCapacity: () => boolean;
}

/** A file served to engines: a concatenation of local files. */
export interface TableFile extends JoinedFile {
  /** The URL at which engines read it. */
  readonly location: string;
  readonly paths: readonly string[];
  readonly rows: number;
  /** Present if the first path is that of an object, which must be pinned to be read. */
  readonly pin?: () => ObjectPin;
  /** Releases the file's underlying resources. */
  readonly drop: () => void;
}

/** The files at one point in time. `deleted` lists rows that are in a file but not in the table. */
export interface TakenFiles {
  /** The table's entry at that time, which has all columns of the files. */
  readonly table: TableEntry;
  readonly atMs: number;
  readonly data: readonly TableFile[];
  readonly deleted: readonly TableFile[];
}

/** The sources of a table at one point in time. `snapshot` holds them until it is released. */
interface TakenTable {
  readonly snapshot: TableSnapshot;
  readonly table: TableEntry;
  readonly atMs: number;
  /** The retention horizon, or the start of the period if that is later. */
  readonly oldest: Nanos;
  readonly tiles: readonly TakenTile[];
  /** The bins of a materialized view whose stored rows may be missing or outdated. */
  readonly live: readonly MsRange[];
}

interface TakenTile extends TileContents {
  /** A fingerprint that changes whenever the visible rows of the tile do. */
  readonly state: string;
  readonly held: ObjectHold;
}

interface Written extends ReadableObject {
  readonly minTime: bigint;
  readonly maxTime: bigint;
  /** Absent for a staging file. */
  readonly stored?: { readonly object: TileObject; readonly held: ObjectHold };
}

/** A file together with its producer. */
type MadeFile = readonly [TableFile, Written];

/** The result of exporting a tile's hot rows, and the objects that were merged with them. */
interface MergedTile {
  readonly state: string;
  readonly files: readonly MadeFile[];
  readonly replaced: readonly string[];
}

/** The bucket in which engines find the files. */
export const TABLES_BUCKET = 'tessera-iceberg-tables';
const NAME_LENGTH = 24;
/** A table is read by a single scan, whose id is arbitrary. */
const SCAN_ID = 0;
const ADVICE =
  'Read a shorter period of it, with a name such as table~2026-12 or table~2026-12-03.';

export function locationOf(table: TableId, { suffix }: Period): string {
  return `s3://${TABLES_BUCKET}/${table}${suffix.replace('~', '/')}`;
}

export class TableFiles {
  readonly #deps: TableFilesDeps;
  readonly #table: TableId;
  readonly #period: Period;
  /** Files exported from objects, by object key. */
  readonly #ofObjects = new Map<string, TableFile>();
  /** Files exported from hot rows, reused while nothing changes. */
  readonly #ofTiles = new Map<TileId, MergedTile>();
  /** All files, by their locations. */
  readonly #made = new Map<string, TableFile>();
  #remoteFetches = 0;

  constructor(deps: TableFilesDeps, table: TableId, period: Period) {
    this.#deps = deps;
    this.#table = table;
    this.#period = period;
  }

  async take({ name }: TableEntry): Promise<TakenFiles> {
    const { catalog, hasCapacity, magnetic, shared } = this.#deps;
    if (!hasCapacity()) {
      throw new ServiceError('ServiceUnavailableException', 'The disk is too full for a snapshot.');
    }
    const { fromTime: timeLo, untilTime: timeHi } = this.#period;
    const { manifests } = catalog.state.tiles.entries(this.#table, { timeLo, timeHi });
    const inside = manifests.filter(
      ({ rectangle }) => timeLo <= rectangle.timeLo && rectangle.timeHi <= timeHi,
    );
    checkFileCount(sumOf(inside, ({ totals }) => totals.tiles + totals.objects));
    const reader = () => done(this.#reader(name));
    const taken = await runWaits(
      takeSnapshot(this.#deps, shared && { ...shared, magnetic }, reader),
    );
    const { snapshot, table, atMs, oldest, tiles, live } = taken;
    const made: MadeFile[] = [];
    const deleted: TableFile[] = [];
    const omit = async ([file, written]: MadeFile, outdated: readonly MsRange[]) => {
      const within = intersectionOf(outdated, [msRangeOf(written.minTime, written.maxTime)]);
      const isWhole = written.minTime >= oldest && written.maxTime < timeHi;
      if (isWhole && within.length === 0 && !(written.base || written.visibility)) return;
      const omitted = await this.#pinned(written, () =>
        this.#omittedRows(file, written, { before: oldest, within }),
      );
      if (omitted.rows > 0) deleted.push(omitted);
    };
    try {
      for (const tile of tiles) {
        for await (const each of this.#filesOf(table, tile)) {
          made.push(each);
          await omit(each, live);
        }
        snapshot.releaseEarly(tile.hot);
      }
      const ids = new Set(tiles.map(({ tile }) => tile.id));
      for (const id of this.#ofTiles.keys()) if (!ids.has(id)) this.#ofTiles.delete(id);
      const computed = await this.#computed(table, live);
      for (const each of computed) await omit(each, []);
      return { table, atMs, data: [...made, ...computed].map(([file]) => file), deleted };
    } finally {
      snapshot.release();
    }
  }

  /** Undefined if the file does not exist or has been released. */
  find(location: string): TableFile | undefined {
    return this.#made.get(location);
  }

  /** Gives up all files but these. */
  keep(used: ReadonlySet<TableFile>): void {
    for (const [key, file] of this.#ofObjects) {
      if (!used.has(file)) this.#ofObjects.delete(key);
    }
    for (const [tile, { files }] of this.#ofTiles) {
      if (!files.every(([file]) => used.has(file))) this.#ofTiles.delete(tile);
    }
    for (const [location, file] of this.#made) {
      if (used.has(file)) continue;
      this.#made.delete(location);
      file.drop();
    }
  }

  /** Creates a file with contents other than rows. */
  async write(bytes: Uint8Array): Promise<TableFile> {
    const path = this.#deps.magnetic.newStagingPath();
    await writeWhole(this.#deps.disk, path, bytes);
    const about = { paths: [path], bytes: bytes.length, rows: 0, columns: new Map() };
    return this.#new(about, { extension: 'avro' });
  }

  /**
   * `drop` releases the file's resources; by default, everything in `paths`. Some engines infer a
   * file's format from its extension.
   */
  #new(
    about: Omit<TableFile, 'drop' | 'location'>,
    { drop = () => this.#discard(about.paths), extension = 'parquet' } = {},
  ): TableFile {
    const location = `${locationOf(this.#table, this.#period)}/${randomId(NAME_LENGTH)}.${extension}`;
    const file = { ...about, location, drop };
    this.#made.set(location, file);
    return file;
  }

  #discard(paths: readonly string[]): void {
    for (const path of paths) void this.#deps.magnetic.discard(path);
  }

  /**
   * Plans to read all rows of the period, and all columns of the table as the catalog has it now.
   */
  #reader(name: string): SnapshotReader<TakenTable> {
    const table = this.#deps.catalog.tableById(this.#table);
    if (table === undefined) throw missingTable(name);
    const { fromTime, untilTime } = this.#period;
    const read: TableRead = {
      scanId: SCAN_ID,
      table,
      request: { fromTime, untilTime },
      columns: measuresOf(table).map(({ id }) => id),
      kernel: undefined,
      needsAllColumns: true,
    };
    return { reads: [read], open: (snapshot) => this.#open(snapshot, read), tooManyRows };
  }

  #open(snapshot: TableSnapshot, read: TableRead): TakenTable {
    const { catalog, clock, memory } = this.#deps;
    const table = snapshot.table(this.#table);
    const oldest = withinRetention(read.request, table, nowNanos(clock)).fromTime;
    // Expired hot rows are exported too, so that a tile's files stay reusable as time passes.
    const contents = snapshot.contents(read).map(({ tile, hot }) => {
      const objects = tile.objects.filter(({ maxTime }) => maxTime >= oldest);
      return { tile: { ...tile, objects }, hot };
    });
    const objects = contents.flatMap(({ tile }) => tile.objects);
    checkFileCount(objects.length + contents.length);
    const held = snapshot.hold(objects);
    const tiles = contents.map(({ tile, hot }) => {
      // Changes to remote rows cannot be detected, so they count as new every time.
      const states = generationsOf(tile).map((generation) =>
        snapshot.isRemote(SCAN_ID, generation)
          ? `remote ${++this.#remoteFetches}`
          : memory.usageOf(generation)?.state,
      );
      const keys = tile.objects.map(({ key }) => key);
      const state = [...states, ...keys, ...snapshot.uncommittedIds(read)].join(' ');
      return { tile, state, hot, held };
    });
    const bins = computedBins(catalog.state, table);
    const untilMs = this.#period === WHOLE_TABLE ? Infinity : floorMs(this.#period.untilTime);
    const live = unionOf(intersectionOf(bins, [[floorMs(oldest), untilMs]]), VIEW_SCANS_MAX);
    return { snapshot, table, atMs: clock.nowMs(), oldest, tiles, live };
  }

  async *#filesOf(table: TableEntry, taken: TakenTile): AsyncGenerator<MadeFile, void> {
    const { tile, state } = taken;
    const earlier = this.#ofTiles.get(tile.id);
    const merged = earlier?.state === state ? earlier : await this.#merged(table, taken);
    this.#ofTiles.set(tile.id, merged);
    yield* merged.files;
    for (const object of tile.objects) {
      if (merged.replaced.includes(object.key)) continue;
      const { key, minTime, maxTime } = object;
      const stored = { object, held: taken.held };
      const written = { ...this.#deps.magnetic.readable(object), minTime, maxTime, stored };
      yield [this.#ofObjects.get(key) ?? (await this.#ofObject(table, written)), written];
    }
  }

  /** Runs `read` while the file is on this machine. */
  async #pinned<T>({ stored }: Written, read: () => Promise<T>): Promise<T> {
    const pin = stored?.held.pin([stored.object]);
    try {
      await pin?.fetch?.();
      return await read();
    } finally {
      pin?.release();
    }
  }

  /** Writes these bins of a materialized view. */
  async #computed(table: TableEntry, live: readonly MsRange[]): Promise<readonly MadeFile[]> {
    const { memory, viewRows } = this.#deps;
    const tile = { objects: [], frozen: [] };
    const made: MadeFile[] = [];
    for (const bins of live) {
      for await (const rows of viewRows(table, bins)) {
        const { files } = await withViewRows(memory, table, rows, (snapshot) =>
          this.#sealed({ table, tile, snapshots: [snapshot] }),
        );
        made.push(...files);
      }
    }
    return made;
  }

  /** Writes the tile's hot rows. */
  async #merged(table: TableEntry, { tile, state, hot, held }: TakenTile): Promise<MergedTile> {
    const snapshots = hot.filter(({ statistics }) => statistics.rows > 0);
    return { state, ...(await this.#sealed({ table, tile, snapshots }, held)) };
  }

  /** `held` is needed if the tile has objects. */
  async #sealed(
    sources: Parameters<typeof planSeal>[0],
    held?: ObjectHold,
  ): Promise<Omit<MergedTile, 'state'>> {
    const { magnetic, sealer, objectRowsMax } = this.#deps;
    const { table, snapshots } = sources;
    const plan =
      snapshots.length > 0 ? planSeal({ ...sources, slabs: this.#deps.memory.slabs }) : undefined;
    const job = plan?.job(magnetic, objectRowsMax);
    if (plan === undefined || job === undefined) return { files: [], replaced: [] };
    const unused = new Set(job.staging);
    const files: MadeFile[] = [];
    const reading = held?.read(
      plan.objects.map((object) => ({ object, parts: rowKeyParts(job.layout) })),
    );
    try {
      await reading?.fetch?.();
      const { written, replaced } = await sealer.seal(job, reading?.pinObject);
      for (const { staged: path, rows, minTime, maxTime } of written) {
        const about = { path, rows, minTime, maxTime };
        const drop = () => this.#discard([path]);
        unused.delete(path);
        files.push([await this.#withTimes(table, about, drop), about]);
      }
      return { files, replaced };
    } finally {
      reading?.release();
      this.#discard([...unused]);
    }
  }

  /** The file holds the object. */
  async #ofObject(table: TableEntry, written: Required<Pick<Written, 'stored'>> & Written) {
    const { object, held } = written.stored;
    const file = await this.#pinned(written, () => {
      const own = held.hold([object]);
      return this.#withTimes(table, { ...written, stored: { object, held: own } }, own.release);
    });
    this.#ofObjects.set(object.key, file);
    return file;
  }

  /** `drop` releases the file with the rows. */
  async #withTimes(table: TableEntry, written: Written, drop: () => void): Promise<TableFile> {
    const { magnetic, sealer, disk } = this.#deps;
    const { path, rows } = written.base ?? written;
    const times = magnetic.newStagingPath();
    const dropAll = () => {
      drop();
      this.#discard([times]);
    };
    try {
      const run = (statement: string) => sealer.run(statement);
      const requested = { columns: timesIn(table), path: times };
      const joined = await writeMicroTimes({ disk, run }, { path, rows }, requested);
      const { stored } = written;
      const pin = stored && { pin: () => stored.held.pin([stored.object.base ?? stored.object]) };
      return this.#new({ ...joined, ...pin, rows, paths: [path, times] }, { drop: dropAll });
    } catch (error) {
      dropAll();
      throw error;
    }
  }

  async #omittedRows(
    of: TableFile,
    written: Written,
    times: { readonly before: Nanos; readonly within: readonly MsRange[] },
  ): Promise<TableFile> {
    const { magnetic, sealer, disk } = this.#deps;
    const path = magnetic.newStagingPath();
    const { location } = of;
    const from = this.#period === WHOLE_TABLE ? undefined : this.#period.untilTime;
    const rows = await sealer.run(
      omittedRowsStatement(written, { ...times, from, location, path }),
    );
    const file = await disk.open(path, 'read');
    const bytes = await file.size().finally(() => file.close());
    return this.#new({ bytes, rows, columns: omittedRowsFacts(location, rows), paths: [path] });
  }
}

function checkFileCount(files: number): void {
  if (files <= SNAPSHOT_FILES_MAX) return;
  const text = `The table has more than ${SNAPSHOT_FILES_MAX} files, which is too many. ${ADVICE}`;
  throw new ServiceError('ServiceQuotaExceededException', text);
}

function tooManyRows(): ServiceError {
  const text = 'Other members have more recent rows of this table than they may send.';
  return new ServiceError('ServiceQuotaExceededException', text);
}
