/** Files of users' buckets that come, change and go: each kept time has them as they were. */
import { mkdtempSync, rmSync } from 'node:fs';
import { mkdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { assertDefined } from '../../base/assert.ts';
import { systemClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemTimers } from '../../host/timers.ts';
import { openTarget } from '../repository/target.ts';
import { FileCopies, filesAt, removeListings } from './file-copies.ts';

const random = seededRandom(testSeed);
const root = mkdtempSync(join(tmpdir(), 'tessera-files-'));
const directory = `${root}/buckets`;
const timeline = 'abc';
const MINUTE = 60_000;
const STEPS = 30;

afterEach(() => rmSync(root, { recursive: true, force: true }));

it(`has the files of each kept time, and nothing else (seed ${testSeed})`, async () => {
  let nowMs = Date.parse('2026-01-01T00:00:00Z');
  const machine = { disk: nodeDisk, random, timers: systemTimers };
  const place = { kind: 'folder', directory: `${root}/target`, passphrase: undefined } as const;
  const target = { ...(await openTarget(place, machine)), stagingDir: root };
  const clock = { nowMs: () => nowMs, elapsedMs: () => nowMs };
  const deps = { logger: { warn: () => {} }, onCopied: () => {} };
  const open = () => new FileCopies({ ...machine, ...deps, clock, directory });
  let copies = open();
  const files = new Map<string, string>();
  const states: { readonly atMs: number; readonly files: ReadonlyMap<string, string> }[] = [];
  for (let step = 0; step < STEPS; step++) {
    nowMs += MINUTE;
    for (let count = random.integer(4); count > 0; count--) {
      const path = `${['one', 'two'][random.integer(2)]}/a/${random.integer(5)}`;
      if (files.delete(path)) await rm(`${directory}/${path}`);
      if (random.integer(3) === 0) continue;
      const text = `${step} ${random.integer(1e9)}`;
      await mkdir(dirname(`${directory}/${path}`), { recursive: true });
      await writeFile(`${directory}/${path}`, text);
      await utimes(`${directory}/${path}`, nowMs / 1000, nowMs / 1000);
      files.set(path, text);
    }
    if (random.integer(5) === 0) copies = open();
    await copies.copy(target, timeline);
    states.push({ atMs: nowMs, files: new Map(files) });
  }
  const keptFrom = states[STEPS / 2]!.atMs;
  await removeListings(target.objects, timeline, { horizonMs: keptFrom, latestMs: Infinity });
  const used = new Set<string>();
  for (const state of states.slice(STEPS / 2)) {
    const found = await filesAt(target.objects, timeline, state.atMs);
    const texts = found.map(async ({ path, copy }) => {
      used.add(`objects/${copy}`);
      const bytes = assertDefined(await target.objects.get(`objects/${copy}`), copy);
      return [path, Buffer.from(bytes).toString()] as const;
    });
    expect(new Map(await Promise.all(texts))).toEqual(state.files);
  }
  const stored: string[] = [];
  for await (const key of target.objects.list('objects/')) stored.push(key);
  expect(stored).toEqual([...used].sort());
  expect(await readFile(`${directory}/${[...files.keys()][0]}`, 'utf8')).toBe(
    [...files.values()][0],
  );
});

it('says which files it leaves out, for as long as there are too many', async () => {
  const machine = { disk: nodeDisk, random, timers: systemTimers, clock: systemClock };
  const place = { kind: 'folder', directory: `${root}/target`, passphrase: undefined } as const;
  await mkdir(`${directory}/one`, { recursive: true });
  const target = { ...(await openTarget(place, machine)), stagingDir: root };
  const deps = { logger: { warn: () => {} }, onCopied: () => {} };
  const copies = new FileCopies({ ...machine, ...deps, directory, filesMax: 2 });
  for (const name of 'abc') await writeFile(`${directory}/one/${name}`, name);
  await copies.copy(target, timeline);
  expect(copies.omission).toMatch(/more than 2 files.* from one\/c on/);
  await rm(`${directory}/one/a`);
  await copies.copy(target, timeline);
  expect(copies.omission).toBeUndefined();
});
