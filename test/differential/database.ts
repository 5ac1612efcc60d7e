/**
 * The one driver of all differential tests: a database in this process, with the real write path,
 * sealer and query service. Its executors are query services with other thresholds and caches, so
 * that small tables take the paths of large ones.
 */

import { deserialize, serialize } from 'node:v8';
import { endpointMetrics } from '../../src/api/common/metrics.ts';
import { ProtocolEndpoints } from '../../src/api/common/protocol-endpoints.ts';
import type { GenerationId, LogIndex, ShardId } from '../../src/base/brand.ts';
import { ServiceError } from '../../src/base/errors.ts';
import type { FastPath } from '../../src/base/fast-paths.ts';
import { type Engine, openEngine } from '../../src/engine/api.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import type { Logger } from '../../src/host/logger.ts';
import { createRegistry } from '../../src/host/metrics/metrics.ts';
import { systemRandom } from '../../src/host/random.ts';
import { systemTimers } from '../../src/host/timers.ts';
import { type MagneticStore, magneticMetrics, RejectedReports } from '../../src/magnetic/api.ts';
import {
  inlineManifest,
  TileOffloader,
  TileScheduler,
  tileSettings,
} from '../../src/maintenance/api.ts';
import {
  decodableObject,
  measuresOf,
  THRESHOLDS,
  type Thresholds,
} from '../../src/operators/api.ts';
import type { MetricsRequest } from '../../src/promql/api.ts';
import {
  columnInfoJson,
  QueryEngine,
  queryMetrics,
  SmallQueries,
} from '../../src/query/execute/api.ts';
import { registerFunctions } from '../../src/query/functions/register-functions.ts';
import {
  type ClusterSnapshotDeps,
  FragmentRunner,
  fragmentRunnerMetrics,
  LastValueCache,
  ObjectCache,
  Overlaps,
  type RemoteReaders,
  remoteFragmentMetrics,
  SeriesLookups,
} from '../../src/scan/api.ts';
import type { ChangeDeps } from '../../src/statements/api.ts';
import { createQueryService, readMetrics } from '../../src/statements/api.ts';
import { InMemoryObjects } from '../../src/substrate/objects/api.ts';
import { viewObjects } from '../../src/views/api.ts';
import { refreshView, type ViewRefreshDeps } from '../../src/views/view-refresh.ts';
import { InPlaceSealer } from '../sim/in-place-sealer.ts';
import { accessOf } from '../support/components/access-of.ts';
import { newBulkLoads } from '../support/components/bulk-loads.ts';
import { InProcessWorkers, withManyRows } from '../support/components/in-process-workers.ts';
import { OWNER } from '../support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../support/components/new-ingest.ts';
import { newMagnetic, SMALL_RANGES } from '../support/components/new-magnetic.ts';
import { newTransactions } from '../support/components/new-transactions.ts';
import { NO_AUDIT_LOG } from '../support/components/no-audit-log.ts';
import { NO_QUERIES, NO_RULES } from '../support/components/no-queries.ts';
import { stageOften } from '../support/components/stage-often.ts';
import { SPILL_FOLDER } from '../support/servers/spill-folder.ts';
import { forcedThresholds } from './plans/forced-thresholds.ts';
import { type Result, resultOfPages } from './results.ts';

export const REFERENCE_HINT = '/*+ NO_FAST_PATHS */ ';

const MB = 1024 * 1024;
const LOWERED: Thresholds = {
  ...THRESHOLDS,
  summaryRowsMin: 1,
  fileRowsMin: 1,
  extractedRowsMax: 1000,
  fileShareMax: 1,
  parallelCellsMin: 200,
  manyTextsMin: 3,
  sharedRowsMin: 1,
  sharedSamplesMin: 1,
  mergedGroupRowsMin: 10_000,
  mergedBytesMin: 1,
  manySeriesMin: 1,
  lookupShareMax: 1,
  waitingSampleBytesMax: 0,
  dividedCellsMin: 1,
  dividedShareMin: 0,
};

/** Divides every scan among the query workers, however few rows it has. */
const DIVIDED: Thresholds = { ...THRESHOLDS, parallelCellsMin: 1, mergedCells: 0 };

interface ExecutorSettings {
  readonly thresholds: Thresholds;
  readonly cacheBytes: number;
  /** Whether each statement has other thresholds, which force plans at random. */
  readonly isForced?: true;
  /** Whether another member holds the hot rows, and other processes read the objects. */
  readonly isRemote?: true;
  /** Whether a request thread gets the statement first. */
  readonly hasThread?: true;
  /** Whether no object fits in the disk cache, so that all scans stream through it. */
  readonly isStreamed?: true;
  /**
   * Whether its disk cache has only the ranges that it has read, or is even emptied for each
   * statement.
   */
  readonly ranges?: 'kept' | 'dropped';
  /** Whether the engine has its usual memory although the thresholds are lowered. */
  readonly hasMemory?: true;
  /** Whether no object is decoded by series, which a scan would prefer to its cached columns. */
  readonly hasColumnsOnly?: true;
}

const EXECUTOR_SETTINGS = {
  default: { thresholds: THRESHOLDS, cacheBytes: 64 * MB },
  large: { thresholds: LOWERED, cacheBytes: 64 * MB },
  divided: { thresholds: DIVIDED, cacheBytes: 64 * MB },
  cold: { thresholds: LOWERED, cacheBytes: 1 },
  'cold-default': { thresholds: THRESHOLDS, cacheBytes: 1 },
  remote: { thresholds: LOWERED, cacheBytes: 64 * MB, isRemote: true },
  workers: { thresholds: LOWERED, cacheBytes: 1, isRemote: true, hasMemory: true },
  'workers-forced': {
    thresholds: THRESHOLDS,
    cacheBytes: 1,
    isRemote: true,
    hasMemory: true,
    isForced: true,
    ranges: 'dropped',
  },
  thread: { thresholds: THRESHOLDS, cacheBytes: 64 * MB, hasThread: true },
  streamed: { thresholds: LOWERED, cacheBytes: 1, isStreamed: true, hasMemory: true },
  files: { thresholds: LOWERED, cacheBytes: 1, hasMemory: true },
  columns: { thresholds: LOWERED, cacheBytes: 64 * MB, hasMemory: true, hasColumnsOnly: true },
  forced: { thresholds: THRESHOLDS, cacheBytes: 64 * MB, hasMemory: true, isForced: true },
  'cold-forced': { thresholds: THRESHOLDS, cacheBytes: 1, hasMemory: true, isForced: true },
  ranged: {
    thresholds: THRESHOLDS,
    cacheBytes: 64 * MB,
    hasMemory: true,
    isForced: true,
    ranges: 'kept',
  },
  'cold-ranged': {
    thresholds: THRESHOLDS,
    cacheBytes: 1,
    hasMemory: true,
    isForced: true,
    ranges: 'dropped',
  },
} satisfies Record<string, ExecutorSettings>;

type QueryService = ReturnType<typeof createQueryService>;

export type Executor = keyof typeof EXECUTOR_SETTINGS;
export const EXECUTORS = Object.keys(EXECUTOR_SETTINGS) as readonly Executor[];

function unexpected(what: unknown, message?: string): never {
  throw new Error(`unexpected log line: ${message} ${JSON.stringify(what)}`, { cause: what });
}

export const WORKER_DIED = new Error('the worker has died');

/** The client of a query that fails internally is only told to look into the log. */
let lastInternalError = '';

const logger = {
  debug() {},
  info() {},
  warn(fields: { readonly err?: unknown }, message: string) {
    if (fields.err !== WORKER_DIED) unexpected({ ...fields, err: String(fields.err) }, message);
  },
  error(fields: { readonly error?: string }) {
    lastInternalError = String(fields.error).slice(0, 500);
  },
} as unknown as Logger;

interface Store {
  readonly engine: Engine;
  readonly magnetic: MagneticStore;
  /** Reads the same objects through a disk cache that is smaller than each of them. */
  readonly uncached: MagneticStore;
  /** These read them by ranges. */
  readonly ranged: Readonly<Record<'kept' | 'dropped', MagneticStore>>;
}

async function openStore(memoryLimitBytes: number): Promise<Store> {
  // Nothing stays in the manifest cache, so every statement loads what it needs.
  const manifestLimits = { idleBytesMax: 0, heldBytesMax: 64 * MB };
  const shared = {
    objects: new InMemoryObjects(nodeDisk),
    manifestLimits,
    rangeLimits: SMALL_RANGES,
  };
  const magnetic = await newMagnetic(shared);
  const uncached = await newMagnetic({ ...shared, fileBytesMax: 1 });
  const ranged = { kept: await newMagnetic(shared), dropped: await newMagnetic(shared) };
  const engine = await openEngine({
    memoryLimitBytes,
    threads: 1,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [magnetic, uncached, ...Object.values(ranged)].flatMap(
      (each) => each.engineDirs,
    ),
  });
  registerFunctions(engine);
  return { engine, magnetic, uncached, ranged };
}

/** Runs `work` on a new database, which has the empty table `iot.sensors`. */
export async function withDatabase(work: (database: Database) => Promise<unknown>): Promise<void> {
  const database = await Database.open();
  try {
    await work(database);
  } finally {
    await database.close();
  }
}

export class Database {
  readonly world: IngestWorld;
  readonly #engine: Engine;
  readonly magnetic: MagneticStore;
  readonly #uncached: MagneticStore;
  readonly #ranged: Store['ranged'];
  readonly #maintenance: TileScheduler;
  /** With these, a test can build the transactions of a restarted server. */
  transactionDeps!: Parameters<typeof newTransactions>[0];
  readonly #changes = new Map<object, ChangeDeps>();
  readonly #overlaps: Overlaps;
  readonly #metrics = queryMetrics(createRegistry());
  readonly #executors = new Map<Executor, QueryService>();
  readonly #caches = new Map<Executor, ObjectCache>();
  readonly #thread: SmallQueries;
  readonly #forced = { ...THRESHOLDS };
  readonly #lastValueCaches = new Map<Executor, LastValueCache>();

  /** Updates of the last-value caches wait for this promise. */
  #updates = Promise.resolve();

  /** Runs while the next response of another process is in flight. */
  #meanwhile: (() => Promise<unknown>) | undefined;
  /** The other processes of the remote executors. */
  readonly fleet: Fleet = { readers: ['first', 'second'], reach: async () => {} };
  #cluster: ReturnType<typeof clusterOf> | undefined;

  static async open({ engineBytes = 1024 * MB } = {}): Promise<Database> {
    const store = await openStore(engineBytes);
    const { magnetic } = store;
    const world: IngestWorld = await newIngest({
      inlineManifest: (manifest) => inlineManifest({ catalog: world.catalog, magnetic }, manifest),
    });
    return new Database(world, store);
  }

  private constructor(world: IngestWorld, { engine, magnetic, uncached, ranged }: Store) {
    const { catalog, memory, ingest, clock } = world;
    stageOften(catalog);
    this.world = world;
    this.#engine = engine;
    this.magnetic = magnetic;
    this.#uncached = uncached;
    this.#ranged = ranged;
    catalog.onChange((change) => {
      const retired = 'tiles' in change ? [...change.tiles.retired] : [];
      this.#caches.get('ranged')?.forget(retired.map((key) => ranged.kept.path(key)));
    });
    this.#thread = new SmallQueries({ slabs: memory.slabs, clock, metrics: this.#metrics });
    this.#overlaps = new Overlaps({ catalog, memory, magnetic, disk: nodeDisk });
    this.#maintenance = new TileScheduler({
      catalog,
      ingest,
      memory,
      magnetic,
      clock,
      logger,
      timers: systemTimers,
      settings: tileSettings({ hotRowsMax: 2_000_000, shards: 1 }),
      sealer: new InPlaceSealer(engine, memory.slabs),
      reports: new RejectedReports({
        sink: { put: async () => {} },
        clock,
        logger,
        random: systemRandom,
        metrics: magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 })),
      }),
      reached: () => {},
    });
    for (const name of EXECUTORS) {
      this.#executors.set(name, this.#newExecutor(name));
    }
  }

  /** Seals the hot rows of a table. With `cut`, newer rows go into a new tile. */
  async seal(
    table: string,
    { cut, slots }: { readonly cut: boolean; readonly slots?: readonly string[] },
  ): Promise<void> {
    for (const tile of this.#tilesOf(table)) {
      if (tile.active === undefined) continue;
      await this.#maintenance.between((work) =>
        cut ? work.flushHotRows(tile.id) : work.seal(tile.id, { roll: true, slots }),
      );
    }
  }

  /** Starts a new generation in each tile, and leaves the earlier ones in the memory store. */
  async roll(table: string): Promise<void> {
    for (const { id: tile } of this.#tilesOf(table)) {
      await this.world.catalog.commit(({ next }) => {
        return {
          kind: 'generation-opened',
          tile,
          generation: next.tile as number as GenerationId,
        };
      });
    }
  }

  /** Starts a new tile above the newest row, and leaves all rows in the memory store. */
  async cut(table: string): Promise<void> {
    const { id } = this.#tilesOf(table).at(-1)!;
    await this.#maintenance.between((work) => work.run(id, { kind: 'cut', parts: 1 }));
  }

  #tilesOf(table: string) {
    const { catalog } = this.world;
    return catalog.state.tiles.resident(catalog.own.table({ database: 'iot', table }).id);
  }

  /** Rewrites or re-tiles the objects of each tile, which also applies their deletion lists. */
  async compact(table: string, slots?: readonly string[]): Promise<void> {
    for (const tile of this.#tilesOf(table)) {
      const keys = tile.objects.map(({ key }) => key);
      if (keys.length === 0) continue;
      const task = slots
        ? ({ kind: 'retile', keys, slots } as const)
        : ({ kind: 'compact', keys } as const);
      await this.#maintenance.between(async (work) => {
        await work.run(tile.id, task);
        // The sealer abandons every fifth job. A task whose objects are gone does nothing.
        await work.run(tile.id, task);
      });
    }
  }

  /** Moves the cold tiles of a table into manifests, and resolves with the number of those. */
  async offload(table: string): Promise<number> {
    const { catalog, clock } = this.world;
    const { id } = catalog.own.table({ database: 'iot', table });
    const magnetic = this.magnetic;
    const deps = { catalog, clock, magnetic, logger, timers: systemTimers };
    const others = () =>
      [...catalog.state.tiles.manifests.values()].filter((manifest) => manifest.table !== id);
    await new TileOffloader({ ...deps, residentTilesMax: 0, isOurs: () => true }).settle(
      async () => {},
    );
    for (const manifest of others()) await inlineManifest(deps, manifest);
    return catalog.state.tiles.manifests.size;
  }

  /** What the default executor changes tables with. */
  get changes(): ChangeDeps {
    return this.#changes.get(this.#executors.get('default')!)!;
  }

  get refreshDeps(): ViewRefreshDeps {
    const { catalog, memory } = this.world;
    const stores = { catalog, memory, magnetic: this.magnetic, scheduler: this.#maintenance };
    return { ...this.changes, viewObjects: viewObjects(stores), creatorOf: () => OWNER };
  }

  /** Stores all stale bins of a materialized view. */
  async refresh(view: string): Promise<void> {
    const { catalog } = this.world;
    const { id } = catalog.own.table({ database: 'iot', table: view });
    while ((await refreshView(id, new AbortController().signal, this.refreshDeps)) > 0);
    if (catalog.state.tiles.sizeOf(id).objects === 0) throw new Error('the view stores nothing');
  }

  /** Resolves when the overlap check has its summaries, and the last-value caches are updated. */
  async settle(): Promise<void> {
    await this.#overlaps.settled();
    for (const cache of this.#lastValueCaches.values()) await cache.settled();
  }

  /** Keeps the last-value caches as they are while `work` runs, and then lets them catch up. */
  async withoutUpdates(work: () => Promise<void>): Promise<void> {
    await this.settle();
    let resume = (): void => {};
    this.#updates = new Promise((resolve) => {
      resume = resolve;
    });
    try {
      await work();
    } finally {
      resume();
    }
    await this.settle();
  }

  /** Plans a query often enough for its columns or objects to be cached. */
  async warm(sql: string, executor: Executor): Promise<void> {
    for (let request = 0; request < 2; request++) await this.query(`EXPLAIN ${sql}`, executor);
    await this.objectCache(executor).settled();
  }

  /** Decodes the objects of a table into the caches of these executors. */
  async cacheObjects(name: string, executors: readonly Executor[] = ['default']): Promise<void> {
    const table = this.world.catalog.own.table({ database: 'iot', table: name });
    const deps = { table, columns: measuresOf(table), magnetic: this.magnetic };
    const objects = this.#tilesOf(name).flatMap((tile) => tile.objects);
    const decodable = objects.map((object) => decodableObject(object, deps));
    for (const executor of executors) {
      for (const each of decodable) await this.objectCache(executor).read(each, () => {});
    }
  }

  /**
   * Runs `change` while the next response to the executor `remote`, or to cluster(), is in flight.
   */
  duringNextFetch(change: () => Promise<unknown>): void {
    this.#meanwhile = change;
  }

  /** Returns what a member needs to fetch the hot rows, all of which another member holds. */
  cluster(): ClusterSnapshotDeps {
    const { catalog, memory, clock } = this.world;
    const stores = { catalog, memory, clock, magnetic: this.magnetic };
    return { ...stores, ...this.#cluster!, timers: systemTimers, logger };
  }

  service(executor: Executor): QueryService {
    return this.#executors.get(executor) as QueryService;
  }

  objectCache(executor: Executor): ObjectCache {
    return this.#caches.get(executor) as ObjectCache;
  }

  lastValueCache(executor: Executor): LastValueCache {
    return this.#lastValueCaches.get(executor) as LastValueCache;
  }

  async query(sql: string, executor: Executor = 'default'): Promise<Result> {
    const service = this.#executors.get(executor) as QueryService;
    if ('isForced' in EXECUTOR_SETTINGS[executor])
      Object.assign(this.#forced, forcedThresholds(sql));
    if (executor === 'cold-ranged') {
      for (const table of this.world.catalog.state.tables.keys())
        await this.#ranged.dropped.dropCopiesOf(table, []);
    }
    const result = await this.#inMainThread(sql, service);
    if (!('hasThread' in EXECUTOR_SETTINGS[executor])) return result;
    // A thread attempts only statements that it has seen before, and whose plan is cached by now.
    return (await this.#inThread(sql, service)) ?? (await this.#inThread(sql, service)) ?? result;
  }

  /** Resolves with the body of Prometheus's response. */
  async promql(request: MetricsRequest, executor: Executor): Promise<unknown> {
    const queries = this.#executors.get(executor) as QueryService;
    const signal = () => new AbortController().signal;
    const reader = {
      ...this.world,
      queries,
      caller: OWNER,
      signal,
      catalog: this.world.catalog.own,
    };
    return JSON.parse(Buffer.from(await readMetrics(request, reader)).toString());
  }

  /** Runs a statement, and also resolves with the fast paths that it has taken. */
  async trace(sql: string, executor: Executor = 'default') {
    const before = await this.fastPathCounts();
    const result = await this.query(sql, executor);
    const after = [...(await this.fastPathCounts())];
    return {
      result,
      fastPaths: after.flatMap(([path, count]) => (count === before.get(path) ? [] : path)),
    };
  }

  /** Resolves with the lines of the statement's plan. */
  async explain(sql: string, executor: Executor = 'default'): Promise<string> {
    const result = await this.query(`EXPLAIN ${sql}`, executor);
    if ('error' in result) throw new Error(`${sql}: ${result.error}`);
    return result.rows.join('\n');
  }

  async #inThread(sql: string, { lender }: QueryService): Promise<Result | undefined> {
    const page = await this.#thread.run(
      { sql, clientToken: undefined, maxRows: undefined, account: '' },
      {
        tableOf: async () => structuredClone(lender.tableOf(sql, OWNER)),
        lend: async (loan) => structuredClone(await lender.lend(structuredClone(loan), OWNER)),
        release: (queryId, kept) => lender.release(queryId, kept),
      },
    );
    return page && resultOfPages(columnInfoJson(page.columns), [Buffer.from(page.rows).toString()]);
  }

  async #inMainThread(sql: string, service: QueryService): Promise<Result> {
    const { signal } = new AbortController();
    const request = { sql, caller: OWNER, maxRows: undefined, clientToken: undefined };
    const pages: string[] = [];
    try {
      for (let nextToken: string | undefined; ;) {
        const page = await service.query({
          ...request,
          nextToken,
          insights: false,
          signal: () => signal,
        });
        pages.push(Buffer.from(page.rows).toString());
        page.release?.();
        nextToken = page.nextToken;
        if (nextToken === undefined) return resultOfPages(columnInfoJson(page.columns), pages);
      }
    } catch (error) {
      if (!(error instanceof ServiceError))
        return { error: String((error as Error).stack), isInternal: true };
      const isInternal = error.name === 'InternalServerException';
      return { error: isInternal ? lastInternalError : String(error), isInternal };
    }
  }

  /** Writes records, which have to be accepted, to a table of the database `iot`. */
  async write(TableName: string, Records: readonly object[], Version = 1): Promise<void> {
    const request = { DatabaseName: 'iot', TableName, CommonAttributes: { Version }, Records };
    const response = JSON.stringify(await this.world.post(JSON.stringify(request)));
    if (!response.includes('RecordsIngested')) throw new Error(response);
  }

  /** Writes lines of line protocol with times in milliseconds, which have to be accepted. */
  async writeLines(table: string, lines: readonly string[]): Promise<void> {
    const metrics = endpointMetrics(createRegistry());
    const protocols = new ProtocolEndpoints({ access: accessOf(), metrics });
    protocols.open({
      ...this.world,
      queries: NO_QUERIES,
      rules: NO_RULES,
      auditLog: NO_AUDIT_LOG,
      region: 'us-east-1',
    });
    const route = protocols.routes.find(({ path }) => path === '/write')!;
    const head = {
      query: new URLSearchParams({ db: 'iot', rp: table, precision: 'ms' }),
      headers: {},
    };
    const { signal } = new AbortController();
    const response = await route.handle(Buffer.from(lines.join('\n')), head, () => signal);
    if (response.status !== 204) throw new Error(JSON.stringify(response));
  }

  /** Runs a statement that has to succeed. */
  async execute(sql: string): Promise<void> {
    const result = await this.query(sql);
    if ('error' in result) throw new Error(`${sql}: ${result.error}`);
  }

  /** Returns how many statements have taken each fast path. */
  async fastPathCounts(): Promise<ReadonlyMap<FastPath, number>> {
    const { values } = await this.#metrics.fastPaths.get();
    return new Map(values.map(({ labels, value }) => [labels.path as FastPath, value]));
  }

  async close(): Promise<void> {
    for (const service of this.#executors.values()) service.stop();
    await Promise.all(
      [...this.#caches.values(), ...this.#lastValueCaches.values()].map((cache) => cache.stop()),
    );
    await this.#maintenance.stop();
    await this.#engine.close();
  }

  #newExecutor(name: Executor): QueryService {
    const {
      thresholds: fixed,
      isForced,
      cacheBytes,
      isRemote,
      isStreamed,
      ranges,
      hasMemory,
      hasColumnsOnly,
    }: ExecutorSettings = EXECUTOR_SETTINGS[name];
    const thresholds = isForced ? this.#forced : fixed;
    const { catalog, memory, clock } = this.world;
    const magnetic = ranges ? this.#ranged[ranges] : isStreamed ? this.#uncached : this.magnetic;
    const engine = thresholds === LOWERED ? withManyRows(this.#engine) : this.#engine;
    const workers = new InProcessWorkers(engine, memory, { workers: 3 });
    const stores = { catalog, memory, magnetic, clock, timers: systemTimers };
    const objectCache = new ObjectCache({
      ...stores,
      bytesMax: cacheBytes,
      ...(hasMemory && { textBytesMax: 8 * MB }),
      decode: (object, lent, pinObject) => workers.decode(object, lent, pinObject),
      pack: (request, pinObject) => workers.pack(request, pinObject),
      onFailed: unexpected,
    });
    if (hasColumnsOnly) objectCache.want = () => {};
    this.#caches.set(name, objectCache);
    const lastValueCache = new LastValueCache({
      ...stores,
      bytesMax: name === 'cold-default' || name === 'cold-ranged' ? 1 : 64 * MB,
      read: (request, signal, pinObject) => workers.read(request, signal, pinObject),
      giveWay: () => this.#updates,
      onFailed: unexpected,
    });
    this.#lastValueCaches.set(name, lastValueCache);
    const runner = new FragmentRunner({
      ...stores,
      objectCache,
      threads: workers.workers,
      thresholds: { ...THRESHOLDS, groupedCellsMin: 1 },
      read: (part, signal, pinObject) => workers.read(part, signal, pinObject),
      metrics: fragmentRunnerMetrics(createRegistry()),
      hot: { catalog, isHeld: () => true },
    });
    const readFragments: RemoteReaders['readHere'] = (request, signal) =>
      runner.run(request, signal);
    if (isRemote) {
      this.#cluster = clusterOf(this.fleet, async (request, signal) => {
        const response = await readFragments(request, signal);
        const change = this.#meanwhile;
        this.#meanwhile = undefined;
        await change?.();
        return response;
      });
    }
    const queryEngine = new QueryEngine({
      ...stores,
      objectCache,
      lastValueCache,
      seriesLookups: new SeriesLookups({
        ...stores,
        thresholds,
        blocks: magnetic.newBlockCache(cacheBytes),
        onFailed: unexpected,
      }),
      thresholds,
      // With this limit, a window over a few hundred rows needs several passes, and a scan of
      // files soon gives way to SQL.
      engineBytesMax: thresholds === LOWERED && !hasMemory ? 4096 : 64 * MB,
      readFragments,
      logger,
      overlapFinder: this.#overlaps,
      workerPool: workers,
      groupsBytesMax: 64 * MB,
      metrics: this.#metrics,
      ...(isRemote && { shared: this.#cluster! }),
    });
    const { ingest } = this.world;
    this.transactionDeps = {
      ...stores,
      engine: queryEngine,
      ingest,
      scheduler: this.#maintenance,
    };
    const transactions = newTransactions(this.transactionDeps);
    const settings = {
      region: 'us-east-1',
      keepDeletedMs: 86_400_000,
      excessBytes: () => 0,
      destinationsOf: () => [],
    };
    const bulkLoads = newBulkLoads({
      ...this.transactionDeps,
      memory: this.world.memory,
      ingest,
      sealer: new InPlaceSealer(this.#engine, this.world.memory.slabs),
    });
    const changes = { ...stores, ...settings, engine: queryEngine, transactions, bulkLoads };
    const service = createQueryService({ engine: queryEngine, changes });
    this.#changes.set(service, changes);
    return service;
  }
}

interface Fleet {
  readonly readers: string[];
  /** The size of their caches, if they are workers. */
  cacheBytes?: number | undefined;
  /** Precedes each request to a process, which fails if it rejects. */
  reach(name: string, signal: AbortSignal): Promise<void>;
  /** Runs once, while the next read barrier is passed. */
  duringBarrier?: (() => Promise<unknown>) | undefined;
}

/** A cluster in which this member holds no hot rows, and other processes read for it. */
function clusterOf(fleet: Fleet, read: RemoteReaders['readHere']) {
  const { readers } = fleet;
  const others: RemoteReaders = {
    readers,
    async pass() {
      const { duringBarrier } = fleet;
      fleet.duringBarrier = undefined;
      if (duringBarrier) await duringBarrier();
      return { due: new Map([[0 as ShardId, 0 as LogIndex]]) };
    },
    isHeld: () => false,
    holdersOf: () => ['first', 'second'],
    send: (name, request, signal) =>
      fleet.reach(name, signal).then(() => read(deserialize(serialize(request)), signal)),
    readHere: read,
  };
  const workerCacheBytes = () => fleet.cacheBytes;
  const sharing = {
    readers: () => readers,
    workerCacheBytes,
    cellsMax: 1,
    groupsBytesMax: 64 * MB,
  };
  return { others, sharing, metrics: remoteFragmentMetrics(createRegistry()) };
}
