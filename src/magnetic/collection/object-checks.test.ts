/** Tests which objects are trusted after changes, by later processes and after a long time. */
import { mkdtemp, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { OBJECT_RECHECK_MS } from '../../base/limits/store.ts';
import { ManualClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { magneticMetrics } from '../metrics.ts';
import { ObjectChecks } from './object-checks.ts';
import { ObjectScrubber } from './object-scrubber.ts';

const OBJECT = { key: 'tiles/1/a', bytes: 4, crc32: crc32('rows') };
/** This is longer than a tick of the kernel's clock, which gives files their times. */
const TICK_MS = 40;
const clock = new ManualClock(0);
let directory = '';
let path = '';
let warnings: unknown[] = [];

beforeEach(async () => {
  directory = await mkdtemp(`${tmpdir()}/tessera-checks-`);
  path = `${directory}/a`;
  warnings = [];
  await writeFile(path, 'rows');
  await setTimeout(TICK_MS);
});
afterEach(() => rm(directory, { recursive: true }));

function open(): Promise<ObjectChecks> {
  const metrics = magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 }));
  const logger = { warn: (fields: unknown) => void warnings.push(fields) };
  return ObjectChecks.open({ directory, disk: nodeDisk, clock, metrics, logger });
}

it('a file is trusted once it was read, and until it changes, whatever its times say', async () => {
  const checks = await open();
  expect(checks.isTrusted(path)).toBe(false);
  expect(await checks.check(path, OBJECT)).toBe('whole');
  expect(checks.isTrusted(path)).toBe(true);
  await writeFile(path, 'rowz');
  await utimes(path, new Date(0), new Date(0));
  expect(checks.isTrusted(path)).toBe(false);
  expect(await checks.check(path, OBJECT)).toBe('damaged');
  await writeFile(path, 'rows');
  // Another change within the same tick would not be seen.
  expect(await checks.check(path, OBJECT)).toBe('whole');
  expect(checks.isTrusted(path)).toBe(false);
});

it('the next process trusts what this one did, unless its notes are damaged', async () => {
  const checks = await open();
  await checks.check(path, OBJECT);
  await checks.save();
  expect((await open()).isTrusted(`${directory}/./a`)).toBe(true);
  const notes = `${directory}/trusted.json`;
  await writeFile(notes, (await readFile(notes, 'utf8')).slice(0, -9));
  expect((await open()).isTrusted(path)).toBe(false);
  expect(warnings).toHaveLength(1);
});

it('the patrol finds what a disk has lost without a word', async () => {
  const checks = await open();
  await checks.check(path, OBJECT);
  const waiting: (() => void)[] = [];
  const timers = {
    after: (_: number, callback: () => void) => {
      waiting.push(callback);
      return () => {};
    },
  };
  const pathOf = () => path;
  async function* live() {
    yield [OBJECT];
  }
  const handlers = {
    isRetired: () => false,
    onError: (error: unknown) => expect.unreachable(`${error}`),
  };
  new ObjectScrubber({ checks, pathOf, live, ...handlers, clock, timers }).start();
  const step = async () => {
    waiting.shift()?.();
    while (waiting.length === 0) await setTimeout(1);
  };
  await writeFile(path, 'rowz');
  checks.trust(path);
  await step();
  await step();
  expect(warnings).toEqual([]);
  clock.advance(OBJECT_RECHECK_MS + 1);
  await step();
  await step();
  expect(warnings).toEqual([{ key: OBJECT.key, table: undefined, state: 'damaged' }]);
  expect(checks.isTrusted(path)).toBe(false);
});
