import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Timers } from '../timers.ts';
import { followFiles } from './followed-file.ts';
import { nodeDisk } from './node-disk.ts';

let directory: string;
let path: string;
let other: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-followed-'));
  path = join(directory, 'file');
  other = join(directory, 'other');
  writeFileSync(path, 'first');
  writeFileSync(other, '-');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** The replacement is atomic, because the file may be read at any time. */
function replace(text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

/** Replaces the file by swapping a symbolic link, as Kubernetes does. */
function swap(text: string): void {
  writeFileSync(join(directory, text), text);
  symlinkSync(join(directory, text), `${path}.new`);
  renameSync(`${path}.new`, path);
}

test('reports each change once, and a missing file once', async () => {
  const seen: string[] = [];
  let due: (() => void) | undefined;
  const timers = {
    after: (_: number, callback: () => void) => {
      due = callback;
      return () => seen.push('ended');
    },
  } as unknown as Timers;
  const end = followFiles({
    disk: nodeDisk,
    timers,
    paths: [path, other],
    texts: ['first', '-'],
    changed: (texts) => seen.push(texts.join('')),
    failed: (error) => seen.push((error as NodeJS.ErrnoException).code ?? ''),
  });
  /**
   * Waits until the files have been checked several times. Each check ends before the next one
   * begins.
   */
  const after = async (change: () => void, count: number) => {
    change();
    const poll = () => {
      const callback = due;
      due = undefined;
      callback?.();
      return seen;
    };
    await expect.poll(poll).toHaveLength(count);
  };
  await after(() => replace('second'), 1);
  await after(() => rmSync(path), 2);
  await after(() => replace('second'), 3);
  await after(() => swap('third'), 4);
  await after(() => {
    replace('fourth');
    writeFileSync(other, '+');
  }, 5);
  end();
  expect(seen).toEqual(['second-', 'ENOENT', 'second-', 'third-', 'fourth+', 'ended']);
});
