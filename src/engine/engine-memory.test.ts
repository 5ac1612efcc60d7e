import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Engine, openEngine, readRows } from './api.ts';

let engine: Engine;

beforeEach(async () => {
  engine = await openEngine({
    memoryLimitBytes: 2 ** 28,
    threads: 1,
    tempDirectory: tmpdir(),
    allowedDirectories: [],
  });
});
afterEach(() => engine.close());

test('an engine reports the memory that it holds', async () => {
  await readRows(engine, 'CREATE TABLE numbers AS FROM range(1000000)');
  await vi.waitUntil(() => engine.usedBytes() >= 8_000_000, { timeout: 20_000 });
});

test('a statement that starts while the file cache is being cleared waits for that', async () => {
  engine.releaseMemory({ includesCache: true });
  const sql = `SELECT current_setting('enable_external_file_cache')`;
  expect(await readRows(engine, sql)).toEqual([[true]]);
});
