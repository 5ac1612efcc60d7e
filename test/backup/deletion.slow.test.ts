/** When a backup deletes files, and when it must not. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { UploadLock, withSweepLock } from '../../src/backup/repository/locks.ts';
import { candidatesFor, MACHINE, withBackup } from '../../src/server/backup/open-backup.ts';
import { backedUp, change } from './backed-up.ts';
import { HOUR, RETENTION_MS } from './model-server.ts';
import { archivedRows, expectState, filesOf, forget } from './restored.ts';

const ORPHAN = 'objects/tiles/1/orphan.parquet';

async function withOrphan() {
  const { world, server } = await backedUp();
  writeFileSync(`${world.target}/${ORPHAN}`, 'unneeded');
  const survivesAnHour = async (): Promise<boolean> => {
    await change(world, server, HOUR);
    return filesOf(world).includes(ORPHAN);
  };
  return { world, server, survivesAnHour };
}

test('forgetting a snapshot keeps the objects that a timeline got after its checkpoint', async () => {
  const { world, server } = await backedUp();
  await change(world, server);
  const snapshot = await server.snapshot();
  await server.kill();
  expect(await forget(world, snapshot)).toBeUndefined();
  await expectState(world, server.state, {});
});

test('garbage is deleted after a grace period', async () => {
  const { server, survivesAnHour } = await withOrphan();
  expect([await survivesAnHour(), await survivesAnHour()]).toEqual([true, false]);
  await server.stop();
});

test('nothing is deleted while a checkpoint of another timeline cannot be read', async () => {
  const { world, server, survivesAnHour } = await withOrphan();
  const snapshot = await server.snapshot();
  const path = `${world.target}/${filesOf(world, 'points/').find((key) => key.includes(snapshot))}`;
  const whole = readFileSync(path);
  writeFileSync(path, 'damaged');
  for (let hour = 0; hour < 3; hour++) expect(await survivesAnHour()).toBe(true);
  writeFileSync(path, whole);
  expect([await survivesAnHour(), await survivesAnHour()]).toEqual([true, false]);
  await server.stop();
});

test('nothing is deleted beside an upload, until its lock is no longer renewed', async () => {
  const { world, server, survivesAnHour } = await withOrphan();
  mkdirSync(`${world.target}/locks`, { recursive: true });
  for (let hour = 0; hour < 3; hour++) {
    writeFileSync(`${world.target}/locks/upload-${hour}`, '');
    expect(await survivesAnHour()).toBe(true);
  }
  expect(await survivesAnHour()).toBe(false);
  await server.stop();
});

test('a writer that reuses stored objects stops a running sweep', async () => {
  const { world, server } = await backedUp();
  const { objects } = await world.openRepository();
  await withSweepLock(objects, MACHINE, async (isHeld) => {
    expect(await isHeld()).toBe(true);
    await server.snapshot();
    expect(await isHeld()).toBe(false);
  });
  await server.stop();
});

test('a writer that a sweep has taken for dead repeats its upload', async () => {
  const { world, server, survivesAnHour } = await withOrphan();
  await UploadLock.with((await world.openRepository()).objects, MACHINE, async (lock) => {
    await lock.acquire();
    while (await survivesAnHour()) await lock.confirm();
    await expect(lock.confirm()).rejects.toThrow('has to be repeated');
  });
  await server.stop();
});

test('an old image does not displace a newer snapshot of its forgotten timeline', async () => {
  const { world, server } = await backedUp();
  const image = server.image();
  await change(world, server);
  await server.snapshot();
  await server.stop();
  await forget(world, (await server.timeline())!);
  world.elapsedMs += HOUR;
  await image.start();
  expect(await withBackup(world.place, async (all) => candidatesFor(all, {}))).toHaveLength(2);
  await image.stop();
});

test('an old image forks, and never expires the newer data', async () => {
  const { world, server } = await backedUp();
  const image = server.image();
  await change(world, server);
  await server.stop();
  await image.start();
  for (const ms of [RETENTION_MS, HOUR, HOUR]) await change(world, image, ms);
  await expectState(world, server.state, { timeline: await server.timeline() });
  await image.stop();
});

test('a start with the clock ahead expires nothing', async () => {
  const { world, server } = await backedUp();
  const early = server.state;
  for (let hour = 0; hour < 2; hour++) await change(world, server, HOUR);
  await server.stop();
  world.skewMs = 30 * 24 * HOUR;
  await server.start();
  await server.stop();
  world.skewMs = 0;
  await expectState(world, early);
});

test('erased rows leave the backup of an idle server after the retention', async () => {
  const { world, server } = await backedUp();
  await server.erase(server.state.objects[0]!);
  expect(await archivedRows(world)).not.toEqual([]);
  for (const ms of [0, HOUR, RETENTION_MS, HOUR, HOUR]) {
    world.elapsedMs += ms;
    await server.archive();
  }
  expect([await archivedRows(world), filesOf(world, 'objects/')]).toEqual([[], []]);
  await server.stop();
});
