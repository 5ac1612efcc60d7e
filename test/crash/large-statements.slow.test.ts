/**
 * Statements whose changes do not fit one metadata record are applied entirely or not at all,
 * wherever the server is killed. bench/large-statements.ts does the same with 20,000 objects.
 */
import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { someOf } from '../harness/scale.ts';
import { PREVIOUS_RELEASE, previousProgram } from '../support/servers/previous-release.ts';
import { rowsOf } from '../support/sql/rows.ts';
import {
  buildManyObjects,
  checkTable,
  largeStatements,
  type ManyObjects,
  runStatement,
  runUntilKilled,
  startOn,
  startOnCopy,
  untilRolledBack,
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

test('SQL gets objects one by one if it has too little memory for all their files', async () => {
  const many = await buildManyObjects(1050);
  const server = await startOn(many, {
    args: ['--query-memory-limit', '64M', '--query-workers', '4'],
  });
  onTestFinished(server.dispose);
  const sql =
    'SELECT max(length(device || CAST(time AS varchar)) - v), count(*) FROM plant.readings';
  expect(`${await rowsOf(server.query, `EXPLAIN ${sql}`)}`).toContain('fetched in turn');
  expect(await rowsOf(server.query, sql)).toEqual([['30', `${many.rows}`]]);
});

test.each(
  someOf(
    [
      ['DELETE', 'change: staged', 'not applied'],
      ['UPDATE', 'change: put', 'not applied'],
      ['UPDATE', 'change: recorded', 'applied'],
    ] as const,
    1,
  ),
)('%s, killed at "%s", is %s', async (name, point, outcome) => {
  expect(await runUntilKilled(table, statement(name), point)).toBe(outcome);
});

test('the rollback of a failing upsert ends although it is killed again and again', async () => {
  const again = ['change: put', 'rollback: part'] as const;
  expect(await runUntilKilled(table, statement('failing upsert'), 'change: written', again)).toBe(
    'not applied',
  );
});

test(
  `the rows that a failed upsert of ${PREVIOUS_RELEASE.version} has locked are freed by an upgrade`,
  needs('history'),
  async () => {
    const program = previousProgram();
    const old = await buildManyObjects(128, 8, program);
    onTestFinished(() => rm(old.dataDir, { recursive: true, force: true }));
    const upsert = statement('failing upsert');
    let server = await startOn(old, { program });
    onTestFinished(() => server.kill());
    await runStatement(server, upsert);
    await expect(rowsOf(server.query, statement('DELETE').sql)).rejects.toThrow(/not finished/);
    await server.kill();

    server = await startOn(old);
    await untilRolledBack(server);
    await checkTable(server, upsert.after);
  },
);
