/**
 * Compares the first few plans of a golden file; plans.slow.test.ts compares all. They must be the
 * first, because each statement leaves the caches warmer for the next.
 */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database } from '../database.ts';
import { loadLayouts } from '../layouts.ts';
import { DATASET, goldenEntry, goldenFile } from './golden-plans.ts';
import { PLANNED_QUERIES } from './queries.ts';

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, DATASET);
}, 120_000);
afterAll(() => database.close());

test('the first statements have their golden plans', async () => {
  const [group, queries] = Object.entries(PLANNED_QUERIES)[0]!;
  const golden = (await readFile(goldenFile(group), 'utf8')).split(/(?<=\n)\n/);
  for (const [at, query] of queries.slice(0, 6).entries())
    expect(await goldenEntry(database, query)).toBe(golden[at]);
});
