/** Backups of a mutation that is staged in several records, and committed or discarded later. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { incompleteSpans, withBackup } from '../../src/server/backup/open-backup.ts';
import { backedUp, change } from './backed-up.ts';
import { HOUR, MINUTE, type ModelServer, RETENTION_MS, type World } from './model-server.ts';
import { expectState, filesOf, restoredServer } from './restored.ts';

const stagedCopies = (world: World) => filesOf(world).filter((path) => path.includes('/staged-'));

async function expectHealthy(world: World, server: ModelServer): Promise<void> {
  expect(server.status).toMatchObject({ lagMs: 0, error: undefined });
  expect(await withBackup(world.place, incompleteSpans)).toEqual([]);
}

test.each([
  ['within one span', MINUTE],
  ['with checkpoints in between', HOUR],
])('every point before, during and after staging is restorable, %s', async (_, pauseMs) => {
  const { world, server } = await backedUp();
  const from = server.history.length - 1;
  for (const step of ['stage', 'stage', 'commitStaged'] as const) {
    await server[step]();
    await change(world, server, pauseMs);
  }
  expect(server.state.objects.filter((key) => key.includes('staged'))).toHaveLength(2);
  for (const state of server.history.slice(from)) await expectState(world, state);
  await expectHealthy(world, server);
  await server.stop();
});

test('the copies outlast the segments that have staged them', async () => {
  const { world, server } = await backedUp();
  await server.stage();
  for (let hour = 0; hour < RETENTION_MS / HOUR + 4; hour++) await change(world, server, HOUR);
  await server.commitStaged();
  await server.archive();
  await expectState(world, server.state, {});
  await server.stop();
});

test('a chain that starts after the staging has the objects of the commit', async () => {
  const { world, server } = await backedUp();
  await server.stop();
  await server.start({ backup: '' });
  await server.stage();
  await server.stop();
  await server.start();
  await server.commitStaged();
  await server.archive();
  await expectState(world, server.state, {});
  await expectHealthy(world, server);
  await server.stop();
});

test('a snapshot during the staging is complete', async () => {
  const { world, server } = await backedUp();
  await server.stage();
  const timeline = await server.snapshot();
  await expectState(world, server.state, { timeline });
  expect(await withBackup(world.place, incompleteSpans)).toEqual([]);
  await server.stop();
});

test('discarded objects are no loss when they are deleted, and their copies expire', async () => {
  const { world, server } = await backedUp();
  await server.stage();
  const during = server.state;
  await change(world, server, HOUR);
  const keys = await server.discardStaged();
  // The garbage collector deletes nothing before the backup has the record that discards it.
  await server.archive();
  for (const key of keys) rmSync(`${server.dataDir}/objects/${key}`);
  expect(stagedCopies(world)).toHaveLength(1);
  await expectState(world, during);
  for (let hour = 0; hour < RETENTION_MS / HOUR + 4; hour++) {
    await change(world, server, HOUR);
    await expectHealthy(world, server);
  }
  expect(stagedCopies(world)).toEqual([]);
  await server.stop();
});

test('a restored server has neither the staged changes nor a need for their objects', async () => {
  const { world, server } = await backedUp();
  await server.stage();
  await server.stop();
  const restored = await restoredServer(world, server.history, {});
  await restored.start();
  expect(restored.stagedCount).toBe(0);
  await change(world, restored);
  await expectHealthy(world, restored);
  await restored.stop();
});
