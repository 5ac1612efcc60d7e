/**
 * Sends every kind of message between the main thread and the worker threads of the built program,
 * several times per thread. What can be transferred between threads depends on the Node version, so
 * this file runs on every supported version.
 */

import { EventEmitter } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Nanos, TileId } from '../../../src/base/brand.ts';
import { QUERY_PAGE_BYTES_MAX } from '../../../src/base/limits/query.ts';
import { ALL_TIMES } from '../../../src/base/types.ts';
import type { Timers } from '../../../src/host/timers.ts';
import { nextTurn } from '../../../src/host/timers.ts';
import { planSeal } from '../../../src/maintenance/objects/plan-seal.ts';
import {
  type FromSealThread,
  SealAbandoned,
  type SealJob,
  type ToSealThread,
} from '../../../src/maintenance/seal/seal-protocol.ts';
import { ThreadSealer } from '../../../src/maintenance/seal/sealer.ts';
import type { TileSnapshot } from '../../../src/memory/api.ts';
import { aggregateOf, type Fragment, NO_FILTER, type Scan } from '../../../src/operators/api.ts';
import { QueryWorker } from '../../../src/query/execute/run/query-worker.ts';
import type { Work } from '../../../src/query/execute/run/thread-run.ts';
import type { FromWorker, ToWorker } from '../../../src/query/execute/run/worker-protocol.ts';
import type { PhysicalPlan, Sql } from '../../../src/query/physical/physical-plan.ts';
import { generationsOf, WHOLE_PLANE } from '../../../src/tiles/api.ts';
import { newIngest } from '../../support/components/new-ingest.ts';
import { newMagnetic } from '../../support/components/new-magnetic.ts';
import { objectSplit } from '../../support/components/objects.ts';

/** How often each message is sent. Some bugs appear only the second time. */
const ROUNDS = 3;
const ALL_TIME = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };
const PAGE = { rowsMax: 10_000, bytesMax: QUERY_PAGE_BYTES_MAX };

/** How often each kind of message was sent or received, to check that none is missing. */
const counts = new Map<unknown, number>();
const count = (message: unknown): void => {
  const { kind } = message as { readonly kind: string };
  counts.set(kind, (counts.get(kind) ?? 0) + 1);
};

beforeEach(() => {
  counts.clear();
  const { postMessage } = Worker.prototype;
  const { emit } = EventEmitter.prototype;
  vi.spyOn(Worker.prototype, 'postMessage').mockImplementation(function (this: Worker, ...sent) {
    count(sent[0]);
    postMessage.apply(this, sent);
  });
  vi.spyOn(Worker.prototype, 'emit').mockImplementation(function (this: Worker, ...event) {
    if (event[0] === 'message') count(event[1]);
    return emit.apply(this, event as Parameters<typeof emit>);
  });
});
afterEach(() => {
  vi.restoreAllMocks();
});

/** Expects that every kind was sent. The compiler checks that the list of kinds is complete. */
function expectAll(kinds: Record<string, 'once' | 'often'>): void {
  for (const [kind, often] of Object.entries(kinds)) {
    expect(counts.get(kind) ?? 0, kind).toBeGreaterThanOrEqual(often === 'once' ? 1 : ROUNDS);
  }
}

const module = (name: string): URL =>
  pathToFileURL(join(import.meta.dirname, '..', '..', '..', 'dist', `${name}.js`));

const record = (at: number, nowMs = 0) => ({
  Dimensions: [{ Name: 'host', Value: `host-${at % 10}` }],
  MeasureName: 'load',
  MeasureValue: `${at}.5`,
  MeasureValueType: 'DOUBLE',
  Time: `${nowMs - at}`,
});

/** A table with rows in memory, and a directory for the threads' output. */
async function newWorld() {
  const [ingest, magnetic] = [await newIngest(), await newMagnetic()];
  const nowMs = ingest.clock.nowMs();
  await ingest.write(Array.from({ length: 100 }, (_, at) => record(at, nowMs)));
  const { id } = ingest.table();
  const generations = ingest.catalog.state.tiles.within(id).flatMap(generationsOf);
  const snapshots = generations.map((each) => ingest.memory.snapshot(each, ALL_TIME));
  const settings = {
    memoryBytesMax: 2 ** 28,
    allowedDirectories: magnetic.engineDirs,
    tempDir: `${magnetic.engineDirs[0]}/spill`,
    spillLimit: new Float64Array(new SharedArrayBuffer(8)).fill(2 ** 30).buffer,
  };
  return { ...ingest, magnetic, snapshots, generations, settings };
}

const sql = (text: Sql['text'], ...inputs: Scan[]): PhysicalPlan => ({
  root: { kind: 'sql', text, inputs },
  types: [{ kind: 'varchar' }],
});
const unloaded = (format: 'CSV' | 'PARQUET'): PhysicalPlan => {
  const unload = {
    bucket: 'b',
    prefix: '',
    format,
    isCompressed: true,
    partitionColumns: 0,
    delimiter: ',',
    escapedBy: '\\',
    hasHeader: true,
    fileBytesMax: 2 ** 20,
  };
  return { ...sql(`SELECT 'x' FROM range(3000)`), files: { unload, names: ['x'] } };
};

const tilesOf = (snapshots: readonly TileSnapshot[]) =>
  snapshots.map(({ descriptor: tile }, place) => ({ kind: 'tile', tile, place }) as const);
const sentRows = (snapshots: readonly TileSnapshot[]): Fragment => {
  const splits = tilesOf(snapshots).map((split) => ({ ...split, sent: [0] }));
  return { kind: 'scan', scanId: 1, splits, filter: NO_FILTER, columns: [] };
};
const grouped = (snapshots: readonly TileSnapshot[], sentBytesMax?: number) => {
  const keys = [{ kind: 'series', column: { kind: 'dimension', dimensionId: 0 } }] as const;
  const kernel = { ...NO_FILTER, keys, aggregates: [{ kind: 'count-rows' }] } as const;
  const mode = { kind: 'partial', sentBytesMax } as const;
  return aggregateOf(kernel, { scanId: 1, names: [], mode }, tilesOf(snapshots));
};

const TIME = { kind: 'time' } as const;
const UNFETCHABLE = {
  key: 'tiles/1/a',
  path: 'files/tiles-1-a',
  rows: 1,
  minTime: 0n as Nanos,
  maxTime: 0n as Nanos,
};

function failingPins() {
  const released: string[] = [];
  const pinObject = (path: string) => ({
    fetch: () => Promise.reject(new Error('503 SlowDown')),
    release: () => void released.push(path),
  });
  return { pinObject, released };
}

test('a query worker exchanges every kind of message', async () => {
  const { memory, settings, snapshots } = await newWorld();
  const pending = new Set<() => void>();
  const timers = {
    after(_: number, callback: () => void) {
      pending.add(callback);
      return () => void pending.delete(callback);
    },
  } as Timers;
  const worker = new QueryWorker({
    settings: {
      ...settings,
      summaryBytesMax: 2 ** 20,
      threads: 1,
      threadsMax: 1,
      memoryCeiling: new Float64Array(new SharedArrayBuffer(8)).fill(2 ** 40).buffer,
    },
    slabFeed: memory.createSlabFeed(),
    timers,
    module: module('query-thread'),
    onLate: () => {},
    onExit: (error) => expect(error).toBeUndefined(),
  });
  const pagesOf = async (work: Work) => {
    const pages = [];
    const run = worker.start(work, () => {});
    for (let isLast = false; !isLast;) {
      const page = await worker.page(run, PAGE);
      if (page === undefined) break;
      pages.push({ ...page, bytes: page.rows.length });
      isLast = page.last;
      page.free?.();
      page.free?.();
    }
    return pages;
  };
  for (let round = 0; round < ROUNDS; round++) {
    const large = await pagesOf(sql(`SELECT repeat('x', 1000) FROM range(3000)`));
    expect(large.map(({ bytes }) => bytes > 2 ** 19)).toEqual([true, true, true]);
    expect(await pagesOf(sql(`SELECT 'x' WHERE 1 = 0`))).toMatchObject([{ bytes: 0 }]);
    for (const format of ['CSV', 'PARQUET'] as const) {
      const [files, end] = await pagesOf(unloaded(format));
      expect(files).toMatchObject({ files: { finished: [{ rows: 3000 }], isComplete: true } });
      expect(end?.last).toBe(true);
    }
    const [rows] = await pagesOf(sentRows(snapshots));
    expect(rows?.read?.tiles[0]?.image?.slabs[0]?.length).toBeGreaterThan(100);
    const [groups] = await pagesOf(grouped(snapshots));
    expect(groups?.read?.blocks[0]?.length).toBeGreaterThan(10);
    expect(await pagesOf(grouped(snapshots, 0))).toEqual([]);
    await expect(pagesOf(sql(`SELECT error('no')`))).rejects.toThrow('no');
    const splits = [objectSplit(UNFETCHABLE.key, UNFETCHABLE, ALL_TIMES)];
    const columns = [{ name: 'time', source: TIME }];
    const stream: Scan = {
      kind: 'scan',
      scanId: 1,
      splits,
      filter: NO_FILTER,
      columns,
      streamedRows: 1,
    };
    const { pinObject, released } = failingPins();
    const streamed = worker.start(
      sql(['SELECT time::VARCHAR FROM ', 1], stream),
      () => {},
      pinObject,
    );
    await expect(worker.page(streamed, PAGE)).rejects.toThrow('503 SlowDown');
    await expect.poll(() => released).toEqual([UNFETCHABLE.path]);
    const endless = worker.start(sql('SELECT sum(a.range) FROM range(1e9::BIGINT) a'), () => {});
    const page = worker.page(endless, PAGE);
    worker.cancel(endless);
    for (const callback of [...pending]) callback();
    await expect(page).rejects.toMatchObject({ kind: 'cancelled' });
    await expect.poll(() => worker.runs).toBe(0);
  }
  await worker.stop();
  expectAll({
    run: 'often',
    page: 'often',
    cancel: 'often',
    memory: 'often',
    pins: 'often',
    ping: 'often',
    stop: 'once',
    ready: 'once',
    pong: 'often',
    failed: 'often',
    ended: 'often',
  } satisfies Record<(ToWorker | FromWorker)['kind'], 'once' | 'often'>);
});

test('the sealing thread exchanges every kind of message', async () => {
  const { memory, magnetic, settings, snapshots, generations, table } = await newWorld();
  // The store reports this share as used, so that the test can fill it at once.
  let usedShare = 0;
  memory.isFull = (share = 1) => usedShare >= share;
  const sealer = new ThreadSealer({ settings, memory, module: module('seal-thread') });
  const tile = {
    id: 1 as TileId,
    table: table().id,
    rectangle: WHOLE_PLANE,
    active: undefined,
    frozen: generations,
    objects: [],
  };
  const plan = planSeal({ table: table(), tile, snapshots });
  for (let round = 0; round < ROUNDS; round++) {
    const job = plan.job(magnetic, 1_000_000) as SealJob;
    const decoded = { table: table().id, bytesMax: 2 ** 24 };
    const { written } = await sealer.seal({ ...job, decoded });
    expect(written).toMatchObject([{ rows: 100 }]);
    await expect(sealer.seal({ ...job, staging: [] })).rejects.toThrow('a staging path');
    const { pinObject, released } = failingPins();
    const objects = [{ ...UNFETCHABLE, weight: 1 }];
    await expect(sealer.seal({ ...job, objects }, pinObject)).rejects.toThrow('503 SlowDown');
    expect(released).toEqual([UNFETCHABLE.path]);
    expect(await sealer.run('SELECT 7')).toBe(7);
    const series = { count: 0, bytes: new Uint8Array(), offsets: new Int32Array(1) };
    const nothing = { blocks: [], series, ranks: undefined, path: magnetic.newStagingPath() };
    expect(await sealer.spill(nothing)).toMatchObject({ blocks: [] });
  }
  const job = plan.job(magnetic, 1) as SealJob;
  const compaction = sealer.seal({ ...job, isDeferrable: true, objectRowsMax: 1 });
  await nextTurn();
  usedShare = 0.9;
  await expect(compaction).rejects.toBeInstanceOf(SealAbandoned);
  await sealer.stop();
  expectAll({
    run: 'often',
    seal: 'often',
    stop: 'once',
    ready: 'once',
    pin: 'often',
    pinned: 'often',
    unpin: 'often',
    sealed: 'often',
    spill: 'often',
    spilled: 'often',
    abandoned: 'once',
    done: 'often',
    failed: 'often',
  } satisfies Record<(ToSealThread | FromSealThread)['kind'], 'once' | 'often'>);
});
