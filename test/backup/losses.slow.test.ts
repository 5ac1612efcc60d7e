/** What a server reports, and what a restore gives, when a backup has lost files. */
import { rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { incompleteSpans, withBackup } from '../../src/server/backup/open-backup.ts';
import { runCommand } from '../support/servers/tessera.ts';
import { backedUp, change } from './backed-up.ts';
import { HOUR, MINUTE } from './model-server.ts';
import { contentsAt, expectState, filesOf } from './restored.ts';

test('a server copies a lost object again within a minute', async () => {
  const { world, server } = await backedUp();
  rmSync(`${world.target}/objects/${server.state.objects[0]}`);
  expect(await withBackup(world.place, incompleteSpans)).not.toEqual([]);
  world.elapsedMs += MINUTE;
  await server.archive();
  expect(await withBackup(world.place, incompleteSpans)).toEqual([]);
  expect(world.warnings).toEqual(['repaired objects in the backup']);
  await expectState(world, server.state, {});
  await server.stop();
});

test('an object that is sealed during a round is not reported as repaired', async () => {
  const { world, server } = await backedUp();
  await server.write();
  let isSealed = false;
  world.onUpload = async (key) => {
    if (isSealed || !key.startsWith('parts/')) return;
    isSealed = true;
    await server.seal();
  };
  world.elapsedMs += MINUTE;
  await server.archive();
  await server.archive();
  expect([isSealed, world.warnings]).toEqual([true, []]);
  await expectState(world, server.state, {});
  await server.stop();
});

test('a backup that lacks an object which the server cannot replace is not healthy', async () => {
  const { world, server } = await backedUp();
  const key = server.state.objects[0]!;
  rmSync(`${world.target}/objects/${key}`);
  await server.damageObject(key);
  world.elapsedMs += MINUTE;
  await server.archive();
  expect(server.status.error).toBeDefined();
  await server.kill();
  const { stdout } = await runCommand(['backup', 'list', world.target]);
  expect(stdout).toMatch(new RegExp(`^incomplete: .*${key} is missing$`, 'm'));
});

test.each(['tiles/', 'manifests/'])(
  'a restore goes without a file of %s only on request',
  async (kind) => {
    const { world, server } = await backedUp();
    while (!server.state.objects[0]?.startsWith('manifests/')) await server.offload();
    await change(world, server);
    await server.stop();
    const key = server.state.objects.findLast((one) => one.startsWith(kind));
    rmSync(`${world.target}/objects/${key}`);
    await withBackup(world.place, async (backup) => {
      await expect(contentsAt(world, backup, {})).rejects.toThrow(key);
      const { losses, rows, first } = await contentsAt(world, backup, { acceptsLoss: true });
      expect(losses).toMatchObject([
        {
          what: expect.stringContaining('plant.rows: 1 rows'),
          reason: expect.stringContaining(key!),
        },
      ]);
      expect(rows).toEqual(server.state.rows.slice(first));
    });
  },
);

test('a restore falls back to the previous checkpoint, and loses nothing', async () => {
  const { world, server } = await backedUp();
  await change(world, server, HOUR);
  await change(world, server);
  await server.stop();
  writeFileSync(`${world.target}/${filesOf(world, 'points/').toSorted().at(-1)}`, 'damaged');
  await expectState(world, server.state, {});
});

test.each([
  ['restore', '--into', 'copy'],
  ['create', '--data', 'data'],
])('backup %s refuses a flag that would have no effect', async (command, ...flags) => {
  const { world, server } = await backedUp();
  await server.stop();
  const result = await runCommand(['backup', command, world.target, ...flags, '--port', '9000']);
  expect(result).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--port has no effect'),
  });
});
