/** Runs the statement model against a server of its own. */
import { rm } from 'node:fs/promises';
import { makeDataDir } from '../support/servers/tessera.ts';
import { Context } from './context.ts';
import { runSteps } from './generator.ts';
import { Server } from './server.ts';

/** Resolves with the kinds of statements that were sent. A failure prints them all. */
export async function runModel(seed: number, extraSteps?: Parameters<typeof runSteps>[1]) {
  const dataDir = await makeDataDir();
  const server = new Server(dataDir);
  await server.start();
  try {
    await runSteps(new Context(server, seed), extraSteps);
    return server.kinds;
  } catch (error) {
    console.error(`TESSERA_TEST_SEED=${seed} failed after:\n${server.history.join('\n')}`);
    throw error;
  } finally {
    await server.end('kill');
    await rm(dataDir, { recursive: true, force: true });
  }
}
