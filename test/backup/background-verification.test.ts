/** A backup with very many objects is verified in the background. Here one object is that many. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { testSeed } from '../support/test-seed.ts';
import { HOUR, MINUTE, ModelServer } from './model-server.ts';
import { expectState, filesOf, newWorld } from './restored.ts';

async function backedUp() {
  const world = newWorld(testSeed);
  world.foregroundObjectsMax = 0;
  const server = new ModelServer(world);
  await server.start();
  await server.seal();
  await server.write();
  await server.archive();
  await server.archive();
  await expect.poll(() => server.status.contents?.verifiedMs).toBeDefined();
  world.elapsedMs += 25 * HOUR;
  return { world, server, verifiedMs: server.status.contents?.verifiedMs };
}

test('writes are archived while a verification waits, which then repairs the backup', async () => {
  const { world, server, verifiedMs } = await backedUp();
  rmSync(`${world.target}/objects/${server.state.objects[0]}`);
  let resume: (() => void) | undefined;
  world.onUpload = async (key) => {
    if (key.startsWith('proofs/')) await new Promise<void>((resolve) => (resume = resolve));
  };
  await expect.poll(() => server.archive().then(() => resume)).toBeDefined();
  world.elapsedMs += MINUTE;
  await server.write();
  await server.archive();
  expect(server.status).toMatchObject({ lagMs: 0, contents: { verifiedMs } });
  await expectState(world, server.state, {});
  resume?.();
  await expect.poll(() => server.status.contents?.verifiedMs).toBeGreaterThan(verifiedMs ?? 0);
  await server.stop();
});

test('damage that a verification finds makes a later round start over', async () => {
  const { world, server } = await backedUp();
  await server.write();
  const verifiedMs = () => server.archive().then(() => server.status.contents?.verifiedMs);
  await expect.poll(verifiedMs).toBeGreaterThan(world.nowMs - HOUR);
  const [oldest] = filesOf(world)
    .filter((path) => /^(parts|bundles)\//.test(path))
    .sort();
  rmSync(`${world.target}/${oldest}`);
  world.elapsedMs += 25 * HOUR;
  const chains = () => new Set(filesOf(world, 'points/').map((path) => path.split('/')[1])).size;
  await expect.poll(() => server.archive().then(chains), { timeout: 20_000 }).toBe(2);
  await expectState(world, server.state, {});
  await server.stop();
});
