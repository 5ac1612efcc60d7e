/** Ranges of objects in a bucket are fetched once, verified, and kept within a limit. */
import { mkdir, open, readdir, readFile, rm } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  LAYOUT,
  openWorkbench,
  summaryOf,
  type Workbench,
  writeObject,
} from '../../../test/support/components/objects.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { systemClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { nextTurn, systemTimers } from '../../host/timers.ts';
import { InMemoryObjects } from '../../substrate/objects/api.ts';
import { fetchBy } from '../cache/object-pins.ts';
import { ObjectChecks, type StoredFile } from '../collection/object-checks.ts';
import { objectColumn } from '../format/object-layout.ts';
import { addTail } from '../format/object-tail.ts';
import { magneticMetrics } from '../metrics.ts';
import type { ObjectParts } from '../read/object-parts.ts';
import { ObjectReader } from '../read/object-reader.ts';
import { readSummary } from '../summary/read-summary.ts';
import { ObjectFiles } from './object-files.ts';
import { ReadCancelled, Requester } from './requester.ts';

const ROWS = 300_000;
const IDLE = { kind: 'measure', columnId: 4, type: 'double' } as const;
const COUNT = { kind: 'measure', columnId: 5, type: 'bigint' } as const;
const ONE_COLUMN = { fields: [objectColumn(IDLE).fieldId] };

let bench: Workbench;
/** A Parquet file with three row groups, a summary and a tail. */
let sample: { readonly path: string; readonly body: Buffer; readonly object: StoredFile };
let directories = 0;

beforeAll(async () => {
  bench = await openWorkbench();
  const path = `${bench.directory}/sample.parquet`;
  const relation = `SELECT 'eu' AS d0, 'h' || i % 3 AS d1, 'cpu' AS measure_name, i * 1000000000 AS "time",
    1::BIGINT AS ts_version, NULL::DOUBLE AS c0, (hash(i) % 100000) / 8 AS c4, (hash(i, 1) >> 24)::BIGINT AS c5,
    md5(i::VARCHAR) AS c6, true AS c7, i AS c8 FROM range(${ROWS}) AS t(i)`;
  const contents = (await writeObject(bench.engine, {
    layout: LAYOUT,
    relation,
    path,
    sortFirst: undefined,
  }))!;
  const summary = await summaryOf({ path, contents, layout: LAYOUT });
  const tail = await addTail(nodeDisk, path, { summary, blockBytesMin: 4096 });
  const body = await readFile(path);
  sample = {
    path,
    body,
    object: { key: 'tiles/1/sample', bytes: body.length, crc32: crc32(body), tail },
  };
});
afterAll(() => bench.close());

/** Records the reads. The test may change what each of them returns. */
class ScriptedObjects extends InMemoryObjects {
  readonly reads: { readonly key: string; readonly offset: number; readonly bytes: number }[] = [];
  onRead = async (found: Uint8Array | undefined, _offset: number) => found;

  override async getRange(key: string, offset: number, bytes: number) {
    this.reads.push({ key, offset, bytes });
    return await this.onRead(await super.getRange(key, offset, bytes), offset);
  }

  /** Returns the bytes that were read since the last call. */
  takeBytes(): number {
    return sumOf(this.reads.splice(0), ({ bytes }) => bytes);
  }
}

async function newCache() {
  const directory = `${bench.directory}/cache-${directories++}`;
  await mkdir(directory);
  const objects = new ScriptedObjects(nodeDisk);
  await objects.putIfAbsent(sample.object.key, new Uint8Array(sample.body));
  return {
    objects,
    directory,
    async open(bytesMax = 2 ** 30, disk = nodeDisk) {
      const metrics = magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 }));
      const deps = { disk, metrics, logger: { warn: () => {} }, clock: systemClock };
      const checks = await ObjectChecks.open({ ...deps, directory });
      // No read is repeated, however slow this machine is.
      const timers = { ...systemTimers, after: () => () => {} };
      return await ObjectFiles.open({ ...deps, timers, objects, directory, bytesMax, checks });
    },
    /** Stores an object without a tail, as earlier releases did. */
    async put(name: string, bytes: number): Promise<StoredFile> {
      const body = Buffer.alloc(bytes, name);
      await objects.putIfAbsent(`tiles/1/${name}`, body);
      return { key: `tiles/1/${name}`, bytes, crc32: crc32(body) };
    },
  };
}

function pin(files: ObjectFiles, objects: readonly StoredFile[], parts?: ObjectParts) {
  return files.pin(
    objects.map((object) => ({ object, parts })),
    { requester: new Requester('query') },
  );
}

async function readWhole(files: ObjectFiles, ...objects: readonly StoredFile[]): Promise<void> {
  const pinned = pin(files, objects, ONE_COLUMN);
  try {
    await pinned.fetch?.();
    for (const { key, bytes } of objects)
      expect(await readFile(files.path(key))).toEqual(Buffer.alloc(bytes, key.slice(8)));
  } finally {
    pinned.release();
  }
}

function fetchOf(files: ObjectFiles) {
  return fetchBy((_path, parts) => pin(files, [sample.object], parts));
}

/** Resolves with the checksum of the column's values, from the cache or else from the original. */
function columnSum(files?: ObjectFiles): Promise<number> {
  const read = async (reader: ObjectReader) => {
    let sum = 0;
    for (const group of reader.groups) {
      const values = await reader.read(group, IDLE);
      if (values.kind === 'double') sum = crc32(values.doubles.subarray(0, values.rows), sum);
    }
    return sum;
  };
  const path = files?.path(sample.object.key) ?? sample.path;
  return ObjectReader.with(path, read, { parts: ONE_COLUMN, fetch: files && fetchOf(files) });
}

function chunks() {
  return ObjectReader.with(sample.path, async ({ groups }) =>
    groups.map(({ from, columns }) => ({ from, ...columns.get(ONE_COLUMN.fields[0]!)! })),
  );
}

async function damage(path: string, position: number): Promise<void> {
  const file = await open(path, 'r+');
  await file.write(Buffer.of(sample.body[position]! ^ 1), 0, 1, position);
  await file.close();
}

describe('the parts of an object', () => {
  it('cost the tail, and then little more than their own bytes', async () => {
    const { objects, open } = await newCache();
    const files = await open();
    expect(await columnSum(files)).toBe(await columnSum());
    expect(objects.reads[0]!.offset).toBe(sample.object.tail!.offset);
    const needed = sumOf(await chunks(), ({ bytes }) => bytes);
    expect(needed).toBeLessThan(sample.body.length / 5);
    expect(objects.takeBytes()).toBeLessThan(needed * 1.1);
    expect(pin(files, [sample.object], ONE_COLUMN).fetch).toBeUndefined();
    expect(files.has(sample.object.key)).toBe(false);
  });

  it('may be a summary, or the chunks of some row groups', async () => {
    const { objects, open } = await newCache();
    const files = await open();
    const request = { ...ALL_TIMES, columns: [IDLE.columnId] };
    const summary = await readSummary(
      { path: files.path(sample.object.key), footerAt: sample.object.tail!.footerAt },
      request,
      {
        fetch: fetchOf(files),
      },
    );
    const original = await readSummary(sample, request);
    expect(summary!.measures.get(IDLE.columnId)!.sums).toEqual(
      original!.measures.get(IDLE.columnId)!.sums,
    );
    expect(objects.takeBytes()).toBeLessThan(sample.body.length / 100);
    const [, second] = await chunks();
    await pin(files, [sample.object], { ...ONE_COLUMN, groups: [second!.from] }).fetch!();
    const footerBytes = sample.body.length - sample.object.tail!.footerAt;
    expect(objects.takeBytes()).toBeLessThan(footerBytes + second!.bytes + 2 * 4096);
    expect(files.has(sample.object.key, ONE_COLUMN)).toBe(false);
  });

  it('are all that a reader can read', async () => {
    const read = (reader: ObjectReader) => reader.read(reader.groups[0]!, COUNT);
    await expect(ObjectReader.with(sample.path, read, { parts: ONE_COLUMN })).rejects.toThrow(
      'has not been fetched',
    );
  });

  it('are fetched once for concurrent readers, and not again for the whole file', async () => {
    const { objects, open } = await newCache();
    const files = await open();
    await Promise.all([columnSum(files), columnSum(files), columnSum(files)]);
    const starts = objects.reads.map(({ offset }) => offset);
    expect(new Set(starts).size).toBe(starts.length);
    await pin(files, [sample.object]).fetch!();
    expect((await readFile(files.path(sample.object.key))).equals(sample.body)).toBe(true);
    expect(objects.takeBytes()).toBeLessThan(sample.body.length * 1.1);
  });

  it('survive a restart, after which only a damaged block is fetched again', async () => {
    const { objects, open } = await newCache();
    await columnSum(await open());
    const files = await open();
    await damage(files.path(sample.object.key), (await chunks())[1]!.offset + 5000);
    objects.takeBytes();
    expect(await columnSum(files)).toBe(await columnSum());
    expect(objects.takeBytes()).toBe(4096);
  });

  it('are fetched again if their file is changed or removed while the process runs', async () => {
    const { open } = await newCache();
    const files = await open();
    const path = files.path(sample.object.key);
    const expected = await columnSum(files);
    await systemTimers.sleep(30);
    await damage(path, (await chunks())[0]!.offset + 100);
    expect(await columnSum(files)).toBe(expected);
    await rm(path);
    expect(await columnSum(files)).toBe(expected);
  });

  it('are fetched again if they arrive damaged, and fail if that persists', async () => {
    const { objects, open } = await newCache();
    const files = await open();
    const { offset: position } = (await chunks())[2]!;
    let faults = 3;
    objects.onRead = async (found, offset) => {
      if (offset <= position && position < offset + found!.length && faults-- > 0)
        found![position - offset]! ^= 1;
      return found;
    };
    await expect(columnSum(files)).rejects.toThrow('Stored rows are damaged');
    await pin(files, [sample.object], { fields: [objectColumn(COUNT).fieldId] }).fetch!();
    expect(await columnSum(files)).toBe(await columnSum());
  });

  it('are reported as damaged if the object is cut short, and as missing without it', async () => {
    const { objects, open } = await newCache();
    objects.onRead = async (found) => found!.subarray(0, -1);
    await expect(columnSum(await open())).rejects.toThrow('Stored rows are damaged');
    objects.onRead = async () => undefined;
    await expect(columnSum(await open())).rejects.toThrow('Stored rows are missing');
  });

  it('go on arriving for one reader if another one is cancelled', async () => {
    const { objects, open } = await newCache();
    const files = await open();
    let letGo = (): void => {};
    const held = new Promise<void>((resolve) => {
      letGo = resolve;
    });
    objects.onRead = (found) => held.then(() => found);
    const requester = new Requester('query');
    const cancelled = files.pin([{ object: sample.object, parts: ONE_COLUMN }], { requester })
      .fetch!();
    while (objects.reads.length === 0) await nextTurn();
    const other = columnSum(files);
    await systemTimers.sleep(20);
    requester.cancel();
    await expect(cancelled).rejects.toThrow(ReadCancelled);
    letGo();
    expect(await other).toBe(await columnSum());
  });
});

describe('the files of the cache', () => {
  it('are fetched whole if an object has no tail, once for concurrent readers', async () => {
    const { objects, open, put } = await newCache();
    const [a, b] = [await put('a', 10), await put('b', 10)];
    const files = await open();
    await Promise.all([readWhole(files, a), readWhole(files, a, b), readWhole(files, b)]);
    expect(objects.reads.map(({ key }) => key).sort()).toEqual([a.key, b.key]);
    expect(pin(files, [a, b]).fetch).toBeUndefined();
  });

  it('are evicted in LRU order, but not while pinned', async () => {
    const { directory, open, put } = await newCache();
    const [a, b, c, d] = await Promise.all(['a', 'b', 'c', 'd'].map((name) => put(name, 400)));
    const files = await open(1000);
    const pinned = pin(files, [a!]);
    await pinned.fetch?.();
    await readWhole(files, b!);
    await readWhole(files, c!);
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-c']);
    pinned.release();
    await readWhole(files, d!);
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-d']);
  });

  it('take only the space of their ranges', async () => {
    const { objects, open } = await newCache();
    await columnSum(await open(sample.body.length / 3));
    objects.takeBytes();
    await columnSum(await open(sample.body.length / 3));
    expect(objects.takeBytes()).toBe(0);
    await (await open(1000)).settled();
    await columnSum(await open());
    expect(objects.takeBytes()).toBeGreaterThan(0);
  });

  it('exceed the limit only while they are pinned, which fits() foretells', async () => {
    const { directory, open, put } = await newCache();
    const [a, b] = [await put('a', 600), await put('b', 1200)];
    const files = await open(1000);
    expect([[a, a], [b], [a, b]].map((some) => files.fits(some))).toEqual([true, false, false]);
    const pinned = pin(files, [a, b]);
    await pinned.fetch?.();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-b']);
    expect([files.fits([a]), files.fits([await put('c', 1)])]).toEqual([true, false]);
    pinned.release();
    await files.settled();
    expect(await readdir(directory)).toEqual([]);
  });

  it('are fetched again after a failure, which is reported to all waiters', async () => {
    const { objects, directory, open, put } = await newCache();
    const a = await put('a', 10);
    const files = await open();
    objects.onRead = () =>
      systemTimers.sleep(5).then(() => Promise.reject(new Error('the line is cut')));
    const reads = await Promise.allSettled([readWhole(files, a), readWhole(files, a)]);
    expect(reads.map((one) => one.status === 'rejected' && one.reason.message)).toEqual([
      'the line is cut',
      'the line is cut',
    ]);
    await files.settled();
    expect(await readdir(directory)).toEqual([]);
    objects.onRead = async (found) => found;
    await readWhole(files, a);
    expect(objects.reads).toHaveLength(2);
  });
});

describe('on a disk that other files need', () => {
  const BYTES = 16_384;

  it('evicts idle files down to a lower limit, and grows again up to its own', async () => {
    const cache = await newCache();
    const files = await cache.open(3 * BYTES);
    const objects = await Promise.all([...'abcd'].map((name) => cache.put(name, BYTES)));
    for (const object of objects) await readWhole(files, object);
    const pinned = pin(files, [objects[1]!]);
    expect(files.idleBytes).toBe(2 * BYTES);
    files.limitTo(0);
    expect(files.keys).toEqual([objects[1]!.key]);
    pinned.release();
    files.limitTo(10 * BYTES);
    for (const object of objects) await readWhole(files, object);
    expect(files.bytes).toBe(3 * BYTES);
  });

  it('makes room and downloads again if the disk is full', async () => {
    const cache = await newCache();
    const open: typeof nodeDisk.open = async (path, mode) => {
      if (mode !== 'create' || (await readdir(cache.directory)).length < 2)
        return await nodeDisk.open(path, mode);
      throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    };
    const files = await cache.open(2 ** 30, { ...nodeDisk, open });
    for (const name of 'abcde') await readWhole(files, await cache.put(name, BYTES));
  });
});
