/**
 * In any sequence of statements, clock jumps and crashes, each statement does what a model of plain
 * SQL predicts, or is refused or interrupted and changes nothing. The model is in
 * test/statement-model.
 */
import { rm } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { Context } from '../statement-model/context.ts';
import { runSteps, STATEMENTS } from '../statement-model/generator.ts';
import { Server } from '../statement-model/server.ts';
import { makeDataDir } from '../support/tessera.ts';
import { testSeed } from '../support/test-seed.ts';

test.each([testSeed])('statements agree with a model of SQL, with seed %i', async (seed) => {
  const dataDir = await makeDataDir();
  const server = new Server(dataDir);
  await server.start();
  try {
    await runSteps(new Context(server, seed));
    // REFRESH MATERIALIZED VIEW counts as a query.
    expect(server.kinds).toEqual(new Set([...Object.keys(STATEMENTS), 'query-statement']));
  } catch (error) {
    console.error(`TESSERA_TEST_SEED=${seed} failed after:\n${server.history.join('\n')}`);
    throw error;
  } finally {
    await server.end('kill');
    await rm(dataDir, { recursive: true, force: true });
  }
});
