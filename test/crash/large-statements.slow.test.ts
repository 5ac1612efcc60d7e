/**
 * Statements whose changes do not fit one metadata record are applied entirely or not at all,
 * wherever the server is killed. bench/large-statements.ts does the same with 20,000 objects.
 */
import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  buildManyObjects,
  checkTable,
  largeStatements,
  type ManyObjects,
  runStatement,
  runUntilKilled,
  startOnCopy,
} from '../support/workloads/many-objects.ts';

let table: ManyObjects;
beforeAll(async () => {
  table = await buildManyObjects(128, 8);
});
afterAll(() => rm(table.dataDir, { recursive: true, force: true }));

function statement(name: string) {
  return largeStatements(table).find((each) => each.name === name)!;
}

test('a DELETE ends while compaction replaces the objects', async () => {
  const server = await startOnCopy(table, ['--tile-rows', '2000000']);
  onTestFinished(server.dispose);
  await runStatement(server, statement('DELETE'));
  await checkTable(server, statement('DELETE').after);
});

test.each([
  ['DELETE', 'change: staged', 'not applied'],
  ['UPDATE', 'change: put', 'not applied'],
  ['UPDATE', 'change: recorded', 'applied'],
  ['failing upsert', 'rollback: part', 'not applied'],
] as const)('%s, killed at "%s", is %s', async (name, point, outcome) => {
  expect(await runUntilKilled(table, statement(name), point)).toBe(outcome);
});
