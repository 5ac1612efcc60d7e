/**
 * Differential testing of kernels against SQL. Both run a statement over real rows on a real
 * engine, and the test fails if the requested execution path was not used.
 */

import { expect } from 'vitest';
import { larger, smaller } from '../../src/base/arithmetic.ts';
import { assertDefined } from '../../src/base/assert.ts';
import type { GenerationId, Nanos } from '../../src/base/brand.ts';
import { SUMMARIES_KEPT_BYTES_MAX } from '../../src/base/limits/query.ts';
import { type Engine, readRows } from '../../src/engine/api.ts';
import { createRegistry } from '../../src/host/metrics.ts';
import { nodeDisk } from '../../src/host/node-disk.ts';
import { systemTimers } from '../../src/host/timers.ts';
import {
  type MagneticStore,
  ObjectColumns,
  objectLayout,
  objectsRelation,
  positionsStatement,
  SummaryCache,
  summariseObject,
} from '../../src/magnetic/api.ts';
import { decodingSink } from '../../src/maintenance/seal/sealed-image.ts';
import type { SnapshotDescriptor, SnapshotRequest } from '../../src/memory/api.ts';
import {
  prepareShared,
  prepareStatement,
} from '../../src/query/execute/prepare/prepare-statement.ts';
import { ScannedTable } from '../../src/query/execute/prepare/scanned-table.ts';
import { searchFragments } from '../../src/query/execute/run/scan-placement.ts';
import { type Statement, withRead } from '../../src/query/execute/run/statement.ts';
import { ThreadRun } from '../../src/query/execute/run/thread-run.ts';
import {
  type ClusterSnapshotDeps,
  decodableObject,
  type Fragment,
  type FragmentResult,
  FragmentRunner,
  type FragmentSource,
  fragmentRunnerMetrics,
  type GroupsFragment,
  hotScan,
  measuresOf,
  ObjectCache,
  Overlaps,
  openRows,
  type ReadingThread,
  type RemoteReaders,
  type RowsFragment,
  readFragment,
  remoteFragmentMetrics,
  SIZE_THRESHOLDS,
  type SizeThresholds,
  scanRelation,
  splitFragment,
  TileDictionaries,
  TileScanSource,
} from '../../src/scan/api.ts';
import { decodeObject } from '../../src/scan/decode-object.ts';
import { thinned, tileObjectToJson } from '../../src/tiles/api.ts';
import { withManyRows } from '../support/in-process-workers.ts';
import { OWNER, START_MS } from '../support/new-catalog.ts';
import type { IngestWorld } from '../support/new-ingest.ts';
import { writeObject } from '../support/objects.ts';
import { type Query, textOf } from '../support/random-statements.ts';
import { difference, type Result, resultOfPages, type Value } from './results.ts';
import { openStore, otherMembers } from './store.ts';

interface Way {
  readonly kernels: boolean;
  /** Also the rows of a second tile, as if the table had two. */
  readonly beside?: boolean;
  /** The seconds at which hot rows are split into fragments, which a kernel groups separately. */
  readonly cuts?: readonly number[];
  /** The number of threads that the rows are split across, however few rows there are. */
  readonly threads?: number;
  /** Whether objects stay uncached, so that SQL must read their rows from disk. */
  readonly isCold?: boolean;
  /** The memory that the planner assumes for the engine, so that windows take several passes. */
  readonly engineBytesMax?: number;
  readonly thresholds?: SizeThresholds;
}

const EVERYTHING = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n - 1n) as Nanos };

export class BothWays {
  readonly #engine: Engine;
  readonly #summaries = new SummaryCache(nodeDisk, SUMMARIES_KEPT_BYTES_MAX);
  readonly #magnetic: MagneticStore;
  readonly #objectCache = new WeakMap<IngestWorld, ObjectCache>();

  private constructor(engine: Engine, magnetic: MagneticStore) {
    this.#engine = engine;
    this.#magnetic = magnetic;
  }

  static async open(memoryLimitBytes = 256 * 1024 * 1024): Promise<BothWays> {
    const { engine, magnetic } = await openStore({ memoryLimitBytes, threads: 2 });
    return new BothWays(engine, magnetic);
  }

  async close(): Promise<void> {
    await this.#engine.close();
  }

  /** Runs `work` while an open statement raises the engine's memory limit to about 512 MB. */
  async withAmpleMemory(work: () => Promise<void>): Promise<void> {
    const stream = await this.#engine.run('SELECT 1', { threadBytes: 2 ** 29 });
    await work();
    await stream.close();
  }

  /** Switches writes to a new generation of the only tile, and returns the previous one. */
  async roll({ catalog, table }: IngestWorld): Promise<GenerationId> {
    const tile = assertDefined(catalog.state.tiles.within(table().id)[0], 'the tile');
    await catalog.changeTiles(({ next }) => ({
      v: 1,
      kind: 'generation-opened',
      tile: tile.id,
      generation: next.tile as number as GenerationId,
    }));
    return assertDefined(tile.active, 'a generation');
  }

  /** Seals the writable generation of the only tile into an object. */
  async seal(world: IngestWorld): Promise<void> {
    const { catalog, memory } = world;
    const generation = await this.roll(world);
    const { id, schema } = world.table();
    const snapshot = memory.snapshot(generation, EVERYTHING);
    const columns = snapshot.columns();
    const layout = objectLayout(schema, { dimensions: schema.dimensions.keys(), columns });
    const held = layout.map(({ holds }) => holds);
    const scan = hotScan(held, [snapshot], 1);
    const tiles = await openRows(scan.sources, this.#thread(world), { turn: async () => {} });
    const source = new TileScanSource(scan, tiles);
    const relation = scanRelation(scan, this.#engine.tableOf(this.#engine.addScan(source)));
    const path = this.#magnetic.newStagingPath();
    const plan = { layout, relation, path, sortFirst: { kind: 'measure' } as const };
    const contents = assertDefined(await writeObject(this.#engine, plan), 'rows');
    snapshot.release();
    const { sink, summary } = await ObjectColumns.with(nodeDisk, path, async (columns) => {
      const decoded = { table: id, layout, contents, bytesMax: Number.POSITIVE_INFINITY };
      const sink = assertDefined(decodingSink(columns, decoded), 'a sink');
      return { sink, summary: await summariseObject(columns, { contents, layout, sink }) };
    });
    const file = await this.#magnetic.put(id, path, summary);
    // Objects without a summary are decoded when they are asked for.
    if (summary !== undefined) {
      await this.#residentsOf(world).take(this.#magnetic.path(file.key), sink.decoded());
    }
    const added = [tileObjectToJson({ ...contents, ...file })];
    const { id: tile } = assertDefined(catalog.state.tiles.within(id)[0], 'the tile');
    const change = { v: 1, kind: 'tile-sealed', tile, removed: [], added } as const;
    await catalog.changeTiles(() => ({ ...change, generations: [generation] }));
  }

  /** Gives each object of the only tile a deletion list. The condition is about `d0` and `time`. */
  async thin({ catalog, table }: IngestWorld, condition: string): Promise<void> {
    const { id: tile, objects } = assertDefined(
      catalog.state.tiles.within(table().id)[0],
      'the tile',
    );
    const columns = [{ kind: 'dimension', dimensionId: 0 }, { kind: 'time' }] as const;
    for (const object of objects) {
      const read = { objects: [this.#magnetic.readable(object)], columns };
      const relation = objectsRelation({ ...read, hasPositions: true });
      const path = this.#magnetic.newStagingPath();
      const select = `SELECT position FROM (${relation}) WHERE ${condition}`;
      const [[rows] = []] = await readRows(this.#engine, positionsStatement(select, { path }));
      const list = await this.#magnetic.put(table().id, path);
      const added = [tileObjectToJson(thinned(object, list, object.rows - Number(rows)))];
      const change = { v: 1, kind: 'tile-sealed', tile, generations: [], added } as const;
      await catalog.changeTiles(() => ({ ...change, removed: [object.key] }));
    }
  }

  async answer(world: IngestWorld, sql: string, way: Way): Promise<Result> {
    const { memory } = world;
    const { kernels, isCold = false, engineBytesMax = Number.POSITIVE_INFINITY } = way;
    if (kernels && !isCold) await this.#decodeAll(world);
    const { objectCache, ...deps } = this.#parts(world);
    const thresholds = way.thresholds ?? SIZE_THRESHOLDS;
    const options = { ...deps, engineBytesMax, thresholds, ...(!isCold && { objectCache }) };
    const prepared = prepareStatement(kernels ? sql : `/*+ NO_FAST_PATHS */ ${sql}`, options);
    if (prepared.kind !== 'query') throw new Error(`${sql} is no query`);
    const { statement } = prepared;
    if (way.engineBytesMax !== undefined)
      expect(String(statement.kind === 'sql' && statement.sql)).toContain('RECURSIVE');
    const hasKernel = statement.kind !== 'sql' || statement.scans.some((scan) => 'kernel' in scan);
    if (!isCold) expect([sql, hasKernel]).toEqual([sql, kernels]);
    // Overlapping rows are not left to SQL where it reads the other rows.
    if (kernels && !isCold && statement.kind === 'sql' && !sql.includes('FULL')) {
      expect(String(statement.sql)).not.toContain('FULL JOIN');
    }
    const { plan, lookup, nowNanos } = prepared.planned;
    const { request } = new ScannedTable(plan.scans[0]!, lookup, nowNanos);
    const snapshot = way.beside ? memory.snapshot(secondTile(world), request) : undefined;
    const [own, ...others] = way.cuts ? cutTiles(world, way.cuts, request) : [];
    // SQL reads large inputs differently from small ones, so half of the statements expect many
    // rows.
    const engine = sql.length % 2 === 0 ? withManyRows(this.#engine) : this.#engine;
    const thread = { ...this.#thread(world), engine };
    const all =
      statement.kind === 'rows' && way.threads && statement.result.limit === undefined
        ? { ...statement, scan: await searched(thread, statement.scan, way.threads) }
        : statement;
    const read = await mapScans(all, async (whole) => {
      const scan = way.threads ? await dividedScan(thread, whole, way.threads) : whole;
      return {
        ...scan,
        sources: [
          ...(own ? tilesOf([own]) : scan.sources),
          ...(snapshot ? tilesOf([snapshot]) : []),
        ],
        ...(own && 'kernel' in scan && { groups: await groupsOf(thread, scan, tilesOf(others)) }),
      };
    });
    const answer = await answerOf(thread, read);
    for (const held of [snapshot, own, ...others]) held?.release();
    prepared.release();
    return answer;
  }

  /** The result with an empty object cache, using summaries where they apply. */
  async summedAnswer(world: IngestWorld, sql: string): Promise<Result> {
    const objectCache = this.#newResidents(world);
    const overlapFinder = await this.#overlapsOf(world);
    const deps = {
      ...this.#parts(world),
      objectCache,
      overlapFinder,
      readsFragments: true,
    };
    const prepared = prepareStatement(sql, deps);
    if (prepared.kind !== 'query') throw new Error(`${sql} is no query`);
    const thread = this.#thread(world);
    const signal = new AbortController().signal;
    const runner = this.#runner(world, objectCache);
    const all = new Map<number, readonly FragmentResult[]>();
    for (const part of [...prepared.parts, ...prepared.localFragments]) {
      const read = await runner.run({ due: new Map(), parts: [part] }, signal);
      if (read.kind !== 'read') throw new Error(read.kind);
      all.set(part.scanId, [...(all.get(part.scanId) ?? []), ...read.parts]);
    }
    const answer = await answerOf(thread, withRead(prepared.statement, all));
    prepared.release();
    await objectCache.stop();
    return answer;
  }

  /**
   * The result on a member that holds no hot rows. `meanwhile` runs while the first response from
   * the member that holds them is in flight.
   */
  async remoteAnswer(world: IngestWorld, sql: string, meanwhile: () => Promise<unknown>) {
    const prepared = await prepareShared(sql, this.#parts(world), this.cluster(world, meanwhile));
    if (prepared.kind !== 'query') throw new Error(`${sql} is no query`);
    const answer = await answerOf(this.#thread(world), prepared.statement);
    prepared.release();
    return answer;
  }

  /** A cluster in which another member holds all hot rows. `meanwhile` is as in remoteAnswer(). */
  cluster(world: IngestWorld, meanwhile: () => Promise<unknown>): ClusterSnapshotDeps {
    const parts = this.#parts(world);
    const runner = this.#runner(world, parts.objectCache);
    const happenings = [meanwhile];
    const send: RemoteReaders['readHere'] = async (request, signal) => {
      const answer = await runner.run(request, signal);
      await happenings.pop()?.();
      return answer;
    };
    return {
      catalog: world.catalog,
      memory: world.memory,
      clock: world.clock,
      magnetic: this.#magnetic,
      others: otherMembers(send, []),
      timers: systemTimers,
      logger: { warn: (what: unknown) => expect.fail(JSON.stringify(what)) },
      metrics: remoteFragmentMetrics(createRegistry()),
    };
  }

  #runner(world: IngestWorld, objectCache: ObjectCache): FragmentRunner {
    const { memory, catalog } = world;
    const thread = this.#thread(world);
    return new FragmentRunner({
      memory,
      magnetic: this.#magnetic,
      objectCache,
      threads: 2,
      timers: systemTimers,
      read: (part, signal) => readFragment(part, thread, { turn: async () => {}, signal }),
      metrics: fragmentRunnerMetrics(createRegistry()),
      hot: { catalog, isHeld: () => true },
    });
  }

  #thread({ memory }: IngestWorld): ReadingThread {
    return {
      engine: this.#engine,
      slabs: memory.slabs,
      dictionaries: new TileDictionaries(),
      summaries: this.#summaries,
    };
  }

  /** The EXPLAIN output, line by line. */
  async explain(world: IngestWorld, sql: string, isSummed = false): Promise<readonly string[]> {
    await this.#decodeAll(world);
    const asked = {
      ...this.#parts(world),
      ...(isSummed && { readsFragments: true }),
    };
    const prepared = prepareStatement(`EXPLAIN ${sql}`, asked);
    if (prepared.kind !== 'fixed') throw new Error('EXPLAIN runs nothing');
    return prepared.result.rows.map(([line]) => String(line));
  }

  /** The EXPLAIN output with an empty object cache. */
  async explainCold(world: IngestWorld, sql: string, isSummed = false): Promise<readonly string[]> {
    const { objectCache: _, ...parts } = this.#parts(world);
    const objectCache = this.#newResidents(world);
    const overlapFinder = await this.#overlapsOf(world);
    const asked = {
      ...parts,
      overlapFinder,
      ...(isSummed && { objectCache, readsFragments: true }),
    };
    const prepared = prepareStatement(`EXPLAIN ${sql}`, asked);
    await objectCache.stop();
    if (prepared.kind !== 'fixed') throw new Error('EXPLAIN runs nothing');
    return prepared.result.rows.map(([line]) => String(line));
  }

  #parts(world: IngestWorld) {
    const { catalog, memory, clock } = world;
    return {
      catalog: catalog.own,
      caller: OWNER,
      memory,
      clock,
      magnetic: this.#magnetic,
      objectCache: this.#residentsOf(world),
    };
  }

  async #overlapsOf({ catalog, memory }: IngestWorld): Promise<Overlaps> {
    const overlapFinder = new Overlaps({
      catalog,
      memory,
      magnetic: this.#magnetic,
      disk: nodeDisk,
    });
    await overlapFinder.settled();
    return overlapFinder;
  }

  #newResidents({ memory }: IngestWorld): ObjectCache {
    return new ObjectCache({
      memory,
      magnetic: this.#magnetic,
      bytesMax: 2 ** 26,
      decode: ({ resident }) => decodeObject(this.#engine, resident),
      onFailed: (error) => expect.fail(String(error)),
    });
  }

  #residentsOf(world: IngestWorld): ObjectCache {
    let objectCache = this.#objectCache.get(world);
    if (objectCache === undefined) {
      objectCache = this.#newResidents(world);
      this.#objectCache.set(world, objectCache);
    }
    return objectCache;
  }

  /** Kernels read only data that is in memory. */
  async #decodeAll(world: IngestWorld): Promise<void> {
    const { catalog } = world;
    for (const table of catalog.state.tables.values()) {
      const columns = measuresOf(table);
      const objects = catalog.state.tiles.within(table.id).flatMap((tile) => tile.objects);
      const deps = { table, columns, magnetic: this.#magnetic };
      const own = objects.map((object) => decodableObject(object, deps));
      for (const snapshot of await this.#residentsOf(world).open(own, EVERYTHING)) {
        snapshot.release();
      }
    }
  }

  /** Fails unless both ways agree. */
  async expectSame(world: IngestWorld, query: Query, beside = false): Promise<void> {
    const sql = textOf(query);
    expectSame(sql, query, [
      await this.answer(world, sql, { kernels: true, beside }),
      await this.answer(world, sql, { kernels: false, beside }),
    ]);
  }

  /** Fails unless merging the groups of the fragments gives the groups of all rows. */
  async expectSameOfParts(
    world: IngestWorld,
    query: Query,
    cuts: readonly number[],
  ): Promise<void> {
    const sql = textOf(query);
    expectSame(sql, query, [
      await this.answer(world, sql, { kernels: true, cuts }),
      await this.answer(world, sql, { kernels: true }),
    ]);
  }

  /** Fails unless many small fragments, read by several threads, give the groups of all rows. */
  async expectSameOfThreads(world: IngestWorld, query: Query, threads: number): Promise<void> {
    const sql = textOf(query);
    expectSame(sql, query, [
      await this.answer(world, sql, { kernels: true, threads }),
      await this.answer(world, sql, { kernels: true }),
    ]);
  }

  /** Expects the same rows of any statement, in any order. */
  async expectSameRows(
    world: IngestWorld,
    sql: string,
    divided: Pick<Way, 'cuts' | 'threads'> = {},
  ): Promise<Result> {
    const own = await this.answer(world, sql, { kernels: true, ...divided });
    const other = await this.answer(world, sql, { kernels: false });
    expectAgreement(sql, [own, other], () =>
      /(min|max)\(d\)/.test(sql) ? 'unsigned zero' : 'exact',
    );
    return own;
  }

  /** In the same order, too. */
  async expectSameOrder(world: IngestWorld, sql: string): Promise<void> {
    const own = await this.answer(world, sql, { kernels: true });
    const other = await this.answer(world, sql, { kernels: false });
    expect({ sql, ...own }).toEqual({ sql, ...other });
  }
}

/** The requested hot rows of the only table, split by time. */
function cutTiles(
  { catalog, memory, table }: IngestWorld,
  cuts: readonly number[],
  wanted: SnapshotRequest,
) {
  const tile = assertDefined(catalog.state.tiles.within(table().id)[0], 'the tile');
  const times = cuts
    .toSorted((a, b) => a - b)
    .map((second) => (BigInt(START_MS - 4_000_000 + second * 1000) * 1_000_000n) as Nanos);
  const inside = times.map(
    (time) => smaller(larger(time, wanted.fromTime), wanted.untilTime) as Nanos,
  );
  const edges = [wanted.fromTime, ...inside, wanted.untilTime];
  return edges.slice(1).map((untilTime, at) => {
    const fromTime = assertDefined(edges[at], 'an edge');
    return memory.snapshot(assertDefined(tile.active, 'a generation'), {
      ...wanted,
      fromTime,
      untilTime,
    });
  });
}

function tilesOf(snapshots: readonly { readonly descriptor: SnapshotDescriptor }[]) {
  return snapshots.map(({ descriptor: tile }, place) => ({ kind: 'tile', tile, place }) as const);
}

/** Returns the statement with its scans mapped, except for a scan of raw rows. */
async function mapScans(
  statement: Statement,
  map: <P extends Fragment>(part: P) => Promise<P>,
): Promise<Statement> {
  switch (statement.kind) {
    case 'sql':
      return { ...statement, scans: await Promise.all(statement.scans.map((scan) => map(scan))) };
    case 'groups':
      return { ...statement, scan: await map(statement.scan) };
    case 'rows':
    case 'metrics':
      return statement;
  }
}

async function answerOf(thread: ReadingThread, statement: Statement): Promise<Result> {
  const run = new ThreadRun(thread, statement);
  const page = await run.page({ rowsMax: 1e6, bytesMax: 2 ** 26 });
  await run.close();
  if (page.kind === 'failed') return { error: page.text, isInternal: false };
  // Without their types, doubles stay strings, so the sign of a zero counts too.
  return resultOfPages('[]', [Buffer.from(page.page.rows).toString()]);
}

/** The scan with the tiles that remain after threads have searched them for its rows. */
async function searched(
  thread: ReadingThread,
  scan: RowsFragment,
  threads: number,
): Promise<RowsFragment> {
  const parts = searchFragments(scan, threads, 1);
  if (parts.length === 0) return scan;
  const deps = { turn: async () => {}, signal: new AbortController().signal };
  const read = await Promise.all(parts.map((part) => readFragment(part, thread, deps)));
  const tiles = read.flatMap((part) =>
    assertDefined(part, 'rows').tiles.flatMap(({ found }) => (found ? { descriptor: found } : [])),
  );
  return { ...scan, sources: tilesOf(tiles) };
}

/** The scan with the groups of its fragments instead of its tiles. */
async function dividedScan<P extends Fragment>(
  thread: ReadingThread,
  scan: P,
  threads: number,
): Promise<P> {
  if (!('kernel' in scan)) return (await searched(thread, scan, threads)) as P;
  const parts = splitFragment<Fragment>(scan, threads, 1);
  const signal = new AbortController().signal;
  const deps = { turn: async () => {}, signal };
  const read = await Promise.all(parts.map((part) => readFragment(part, thread, deps)));
  const groups = read.flatMap((rows) => assertDefined(rows, 'groups').groups);
  return { ...scan, sources: [], groups: [...(scan.groups ?? []), ...groups] };
}

/** The groups of each tile, as another thread or process makes them. */
async function groupsOf(
  thread: ReadingThread,
  part: GroupsFragment,
  tiles: readonly FragmentSource[],
): Promise<readonly Uint8Array[]> {
  const signal = new AbortController().signal;
  const deps = { turn: async () => {}, signal };
  const read = await Promise.all(
    tiles.map((tile) => readFragment({ ...part, sources: [tile] }, thread, deps)),
  );
  return read.flatMap((rows) => assertDefined(rows, 'groups').groups);
}

function secondTile({ catalog }: IngestWorld) {
  const { id } = catalog.own.table({ database: 'iot', table: 'others' });
  return assertDefined(catalog.state.tiles.within(id)[0]?.active, 'a generation');
}

/**
 * How closely the values of a column have to agree. The order in which the engine's threads finish
 * decides the last digits of a moment, and whether an extreme is 0 or -0.
 */
type Precision = 'exact' | 'unsigned zero' | 'approximate';

export function expectSame(sql: string, query: Query, results: readonly [Result, Result]): void {
  expectAgreement(sql, results, (column) => {
    const aggregate = query.aggregates[column - query.keys.length] ?? '';
    if (/^(stddev|var|corr|covar|regr)/.test(aggregate)) return 'approximate';
    return /^(min|max|approx_percentile)\(d/.test(aggregate) ? 'unsigned zero' : 'exact';
  });
}

function expectAgreement(
  sql: string,
  results: readonly [Result, Result],
  precisionOf: (column: number) => Precision,
): void {
  const [actual, expected] = results.map((result): Result => {
    // If several rows overflow, any of them may be the one that is reported.
    if ('error' in result)
      return { ...result, error: result.error.replace(/(overflow): .*/, '$1') };
    return {
      rows: result.rows.map((row) => row.map((cell, at) => relaxed(cell, precisionOf(at)))),
    };
  }) as [Result, Result];
  if ('error' in expected) return void expect(actual, sql).toEqual(expected);
  const approximate = expected.rows[0]?.map((_, at) => precisionOf(at) === 'approximate') ?? [];
  const how = { isOrdered: false, approximate, tolerance: 1e-9 };
  expect(difference(expected, actual, how), sql).toBeUndefined();
}

function relaxed(value: Value, precision: Precision): Value {
  if (value === null || precision === 'exact') return value;
  if (typeof value === 'object') return value.map((each) => relaxed(each, precision));
  if (precision === 'approximate') return Number(value);
  return value === '-0.0' ? '0.0' : value;
}
