/** The starting point of scenarios: a model server with some data. */
import { testSeed } from '../support/test-seed.ts';
import { MINUTE, ModelServer, type World } from './model-server.ts';
import { newWorld } from './restored.ts';

/** Returns a running server whose rows and objects are in the backup. */
export async function backedUp(passphrase?: string) {
  const world = newWorld(testSeed);
  world.passphrase = passphrase;
  const server = new ModelServer(world);
  await server.start();
  await change(world, server);
  return { world, server };
}

export async function change(world: World, server: ModelServer, afterMs = MINUTE): Promise<void> {
  world.elapsedMs += afterMs;
  await server.write(20);
  await server.seal();
  await server.write();
  await server.archive();
}
