import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Engine, openEngine, readRows } from './api.ts';

let directory: string;
let engine: Engine;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-engine-'));
  engine = await openEngine({
    memoryLimitBytes: 2 ** 28,
    threads: 1,
    tempDirectory: join(directory, 'spill'),
    allowedDirectories: [directory],
  });
});
afterEach(async () => {
  await engine.close();
  await rm(directory, { recursive: true });
});

test('an engine reports the memory that it holds', async () => {
  await readRows(engine, 'CREATE TABLE numbers AS FROM range(1000000)');
  await vi.waitUntil(() => engine.usedBytes() >= 8_000_000, { timeout: 20_000 });
});

test('an engine keeps nothing of the files that it has read', async () => {
  const file = `'${join(directory, 'numbers.parquet')}'`;
  await readRows(engine, `COPY (FROM range(100000)) TO ${file}`);
  const held = `SELECT sum(memory_usage_bytes)::DOUBLE,
    (SELECT count(*) FROM duckdb_external_file_cache()) FROM duckdb_memory()`;
  const before = await readRows(engine, held);
  await readRows(engine, `SELECT sum(range)::DOUBLE FROM read_parquet(${file})`);
  expect(await readRows(engine, held)).toEqual(before);
});
