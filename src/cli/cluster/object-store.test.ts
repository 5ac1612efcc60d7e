/** Tests the object store of a cluster on one machine, as Tessera uses it. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, describe, expect, it } from 'vitest';
import { describeObjects, listed, text } from '../../../test/support/contracts/objects-contract.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { readWhole } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { openS3Objects, type S3Objects } from '../../substrate/objects/api.ts';
import { openObjectStore } from './object-store.ts';

const cleanups: (() => void | Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-store-'));
  cleanups.push(() => rm(directory, { recursive: true }));
  return directory;
}

async function openObjects(directory: string): Promise<S3Objects> {
  const store = await openObjectStore({
    directory: join(directory, 'store'),
    region: 'us-east-1',
    bucket: 'tessera',
    logger: pino({ level: 'silent' }),
  });
  cleanups.push(() => store.stop());
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' };
  const objects = await openS3Objects({
    access: { endpoint: store.endpoint, region: 'us-east-1', credentials },
    bucket: 'tessera',
    prefix: 'cell',
    disk: nodeDisk,
    random: systemRandom,
    timers: systemTimers,
  });
  cleanups.push(() => objects.close());
  return objects;
}

describeObjects('in the store of a cluster on one machine', async () => {
  const directory = await newDirectory();
  return { objects: await openObjects(directory), disk: nodeDisk, directory };
});

describe('the store of a cluster on one machine', () => {
  it('keeps objects across a restart', async () => {
    const directory = await newDirectory();
    await (await openObjects(directory)).putIfAbsent('a', text('1'));
    for (const cleanup of cleanups.splice(1).reverse()) await cleanup();
    const objects = await openObjects(directory);
    expect(await objects.get('a')).toEqual(text('1'));
    expect(await objects.putIfAbsent('a', text('2'))).toBe('present');
  });

  it('accepts multipart uploads', async () => {
    const directory = await newDirectory();
    const objects = await openObjects(directory);
    const body = Buffer.concat([seededRandom(3).bytes(1_000_003), Buffer.alloc(8_000_000, 'x')]);
    await writeFile(join(directory, 'large'), body);
    expect(await objects.putFileIfAbsent('large', join(directory, 'large'))).toBe('stored');
    expect(await objects.getFile('large', join(directory, 'got'))).toBe(true);
    expect(body.equals(await readWhole(nodeDisk, join(directory, 'got')))).toBe(true);
  });

  it('paginates listings', async () => {
    const directory = await newDirectory();
    const objects = await openObjects(directory);
    const keys = Array.from({ length: 1001 }, (_, at) => `many/${String(at).padStart(4, '0')}`);
    const stored = join(directory, 'store', 'buckets', 'tessera', 'cell');
    mkdirSync(join(stored, 'many'));
    for (const key of keys) writeFileSync(join(stored, `${key}%`), '');
    expect(await listed(objects, 'many/')).toEqual(keys);
  });

  it('reads objects stored by version 0.2', async () => {
    const directory = await newDirectory();
    const old = join(directory, 'store', 'objects');
    mkdirSync(join(old, '.drafts'), { recursive: true });
    mkdirSync(join(old, 'tessera', 'cell', 'tiles'), { recursive: true });
    writeFileSync(join(old, 'tessera', 'cell', '=.probe'), '');
    writeFileSync(join(old, 'tessera', 'cell', 'tiles', 'a.parquet'), 'rows');
    writeFileSync(join(old, 'tessera', 'cell', 'tiles', 'plain'), 'text');
    const objects = await openObjects(directory);
    expect(await objects.get('tiles/a.parquet')).toEqual(text('rows'));
    expect(await objects.get('tiles/plain')).toEqual(text('text'));
    expect(await listed(objects, '')).toEqual(['tiles/a.parquet', 'tiles/plain']);
    expect(existsSync(old)).toBe(false);
  });
});
