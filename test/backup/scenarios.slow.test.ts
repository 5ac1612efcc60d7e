/** Single situations that a backup has to survive, with model servers and time under control. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cp, truncate } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { readLocalProgress, rekey } from '../../src/backup/api.ts';
import { assertDefined } from '../../src/base/assert.ts';
import type { LogIndex } from '../../src/base/brand.ts';
import { BACKUP_BACKLOG_BYTES_MAX } from '../../src/base/limits/backup.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { MACHINE, withBackup } from '../../src/server/backup/open-backup.ts';
import { testSeed } from '../support/test-seed.ts';
import { backedUp, change } from './backed-up.ts';
import { HOUR, MINUTE, ModelServer, RETENTION_MS, type World } from './model-server.ts';
import { expectState, filesOf, newWorld, restoredServer, unencryptedFiles } from './restored.ts';

const PASSPHRASE = 'sixteen characters or more';

describe('timelines', () => {
  test("a restore drill with a short retention leaves the original's history alone", async () => {
    const { world, server } = await backedUp();
    const early = server.state;
    for (let hour = 0; hour < 4; hour++) await change(world, server, HOUR);
    const drill = await restoredServer(world, server.history, {});
    await drill.start({ 'backup-keep': '1h' });
    await drill.stop();
    await expectState(world, early);
    await change(world, server, RETENTION_MS + HOUR);
    await change(world, server, HOUR);
    await expectState(world, server.state, {});
    await server.stop();
  });

  test('a server that replaces a lost one is the one that a restore means', async () => {
    const { world, server } = await backedUp();
    await server.kill();
    const next = new ModelServer(world, server.history);
    world.elapsedMs += MINUTE;
    await next.start({ 'restore-if-empty': true });
    await change(world, next);
    await expectState(world, next.state, {});
    await expectState(world, server.state);
    await next.stop();
  });

  test('a restore asks if a copy has changed while the idle original was running', async () => {
    const { world, server } = await backedUp();
    const drill = await restoredServer(world, server.history, {});
    await drill.start();
    await change(world, drill);
    await drill.stop();
    world.elapsedMs += MINUTE;
    await server.archive();
    await server.kill();
    await expect(expectState(world, server.state, {})).rejects.toThrow('--timeline');
    await expectState(world, server.state, { timeline: await server.timeline() });
    const empty = new ModelServer(world);
    await expect(empty.start({ 'restore-if-empty': true })).rejects.toThrow('--timeline');
  });

  test('a chain that starts after the clock was set back is still the newest', async () => {
    const { world, server } = await backedUp();
    await server.stop();
    await server.start({ backup: '' });
    await server.stop();
    world.epochMs -= HOUR;
    await server.start();
    await change(world, server);
    await expectState(world, server.state, {});
    await server.stop();
  });
});

describe('expiry', () => {
  test('keeps the objects that re-tiling has replaced for as long as the retention', async () => {
    const { world, server } = await backedUp();
    const before = server.state;
    await server.retile();
    const after = server.state;
    await change(world, server, HOUR);
    for (const state of [before, after]) await expectState(world, state);
    for (let hour = 0; hour < RETENTION_MS / HOUR + 2; hour++) await change(world, server, HOUR);
    expect(before.objects.flatMap((key) => filesOf(world, `objects/${key}`))).toEqual([]);
    await server.retile();
    await server.stop();
    const restored = await restoredServer(world, server.history, {});
    await restored.start();
    await restored.write();
    expect(restored.state.objects).toEqual(server.state.objects);
    await restored.stop();
  });

  test('deletes everything that only expired restore points need', async () => {
    const { world, server } = await backedUp();
    const [oldChain] = filesOf(world, 'points/').map((path) => path.split('/')[1]);
    await server.stop();
    await server.start({ backup: '' });
    await server.stop();
    await server.start();
    for (let hour = 0; hour < 20; hour++) await change(world, server, HOUR);
    const { fromMs } = assertDefined(server.status.contents, 'contents');
    expect(world.nowMs - fromMs).toBeLessThan(RETENTION_MS + HOUR + MINUTE);
    const kept = server.history.filter(({ atMs }) => atMs >= fromMs);
    const needed = new Set(kept.flatMap(({ objects }) => objects.map((key) => `objects/${key}`)));
    expect(new Set(filesOf(world, 'objects/'))).toEqual(needed);
    expect(filesOf(world).filter((path) => path.includes(`${oldChain}`))).toEqual([]);
    for (const state of kept) await expectState(world, state);
    await server.stop();
  });

  test('keeps an object that was sealed while a checkpoint was being made', async () => {
    const { world, server } = await backedUp();
    await change(world, server, HOUR);
    const { index } = server;
    const { sync } = index;
    index.sync = () => server.seal({ replaces: false });
    await change(world, server, HOUR);
    index.sync = sync;
    world.elapsedMs += RETENTION_MS;
    await server.write();
    await server.archive();
    await expectState(world, server.state);
    await server.stop();
  });
});

describe('status', () => {
  test('an emptied target counts as lag, and is filled again without a write', async () => {
    const { world, server } = await backedUp();
    rmSync(world.target, { recursive: true });
    world.elapsedMs += MINUTE;
    await server.archive();
    expect(server.status.error).toContain('emptied');
    expect(server.status.lagMs).toBeGreaterThan(0);
    await server.archive();
    expect(server.status).toMatchObject({ lagMs: 0, error: undefined });
    await expectState(world, server.state, {});
    await server.stop();
  });

  test('a target that is replaced by an older copy of itself is noticed', async () => {
    const { world, server } = await backedUp();
    await cp(world.target, `${world.root}/older`, { recursive: true });
    await change(world, server);
    rmSync(world.target, { recursive: true });
    await cp(`${world.root}/older`, world.target, { recursive: true });
    await change(world, server);
    await expectState(world, server.state, {});
    await server.stop();
  });

  test('the backup of another database is never written to', async () => {
    const { world, server } = await backedUp();
    const before = filesOf(world);
    const other = new ModelServer(world);
    await other.start({ backup: '' });
    await other.stop();
    await expect(other.start()).rejects.toThrow('belongs to another database');
    expect(filesOf(world)).toEqual(before);
    await server.stop();
  });

  test('an object that cannot be copied is reported until no tile has it', async () => {
    const { world, server } = await backedUp();
    const before = server.state.objects;
    await server.seal({ replaces: false });
    const key = server.state.objects.find((one) => !before.includes(one))!;
    await server.damageObject(key);
    await server.archive();
    expect(server.status.error).toContain('missing or damaged');
    expect(await server.stop()).toBe(false);
    await server.start();
    expect(server.status.lagMs).toBeGreaterThan(0);
    while (server.state.objects.includes(key)) await change(world, server);
    expect(await server.stop()).toBe(true);
  });

  test('a backup counts as verified only once it has had rows', async () => {
    const world = newWorld(testSeed);
    const server = new ModelServer(world);
    await server.start();
    expect(server.status.contents).toMatchObject({ verifiedMs: undefined });
    await change(world, server);
    await server.archive();
    expect(server.status.contents?.verifiedMs).toBeGreaterThanOrEqual(server.state.atMs);
    await server.stop();
  });
});

describe('recovery', () => {
  test('a backup that is too far behind starts over, and has a gap', async () => {
    const { world, server } = await backedUp();
    const before = server.state;
    world.outage = 'down';
    await server.write();
    const flush = {
      log: 'shard-0',
      first: 0 as LogIndex,
      durable: server.state.rows.length as LogIndex,
      entries: 1,
    };
    server.index.observer.flushed({ ...flush, syncMs: 1, bytes: BACKUP_BACKLOG_BYTES_MAX + 1 });
    await change(world, server);
    const lost = server.state;
    world.outage = 'none';
    await change(world, server);
    await expectState(world, { ...before, atMs: lost.atMs });
    await expectState(world, server.state, {});
    await server.stop();
  });

  test('damaged and missing files are replaced within a day', async () => {
    const { world, server } = await backedUp(PASSPHRASE);
    for (let count = 0; count < 30; count++) await server.seal({ replaces: false });
    await server.archive();
    const [missing, ...damaged] = server.state.objects.map(
      (key) => `${world.target}/objects/${key}`,
    );
    rmSync(missing!);
    for (const path of [...damaged, `${world.target}/repository.json`]) writeFileSync(path, 'torn');
    await expect(expectState(world, server.state)).rejects.toThrow('objects/tiles/');
    world.elapsedMs += 25 * HOUR;
    for (let round = 0; round < 2; round++) await server.archive();
    await expectState(world, server.state, {});
    await server.stop();
  });

  test('a write is in the backup although a power failure has lost its timestamp', async () => {
    const { world, server } = await backedUp();
    await server.write();
    await server.kill();
    const directory = `${server.dataDir}/backup`;
    const { after } = assertDefined(await readLocalProgress(nodeDisk, directory), 'progress');
    await truncate(`${directory}/${after.file}.moments`, after.offset);
    writeFileSync(`${directory}/machine`, 'an earlier boot');
    const acknowledged = server.state;
    world.elapsedMs += HOUR;
    await server.start();
    await change(world, server);
    await expectState(world, acknowledged);
    await server.stop();
  });
});

describe('encryption', () => {
  test('a file that is unencrypted, or has been given another name, is rejected', async () => {
    const { world, server } = await backedUp(PASSPHRASE);
    await server.seal({ replaces: false });
    await server.stop();
    const [one, other] = server.state.objects.map((key) => `objects/${key}`);
    writeFileSync(`${world.target}/${one}`, readFileSync(`${world.target}/${other}`));
    await expect(expectState(world, server.state)).rejects.toThrow(`${one} is damaged`);
    writeFileSync(`${world.target}/${one}`, readFileSync(`${server.dataDir}/${one}`));
    await expect(expectState(world, server.state)).rejects.toThrow(`${one} is not encrypted`);
  });

  test('each repository has its own salt and data key', async () => {
    const manifests = [];
    for (let count = 0; count < 2; count++) {
      const { world, server } = await backedUp(PASSPHRASE);
      await server.stop();
      const read = await withBackup(world.place, async ({ repository }) => repository);
      manifests.push([read.manifest?.encryption?.salt, read.keyring?.dataKey?.toString('hex')]);
    }
    expect(new Set(manifests.flat()).size).toBe(4);
  });

  test.each([
    [undefined, PASSPHRASE],
    [PASSPHRASE, 'another long passphrase'],
    [PASSPHRASE, undefined],
  ])('an interrupted rekey from %s to %s can be restored and repeated', async (old, next) => {
    const { world, server } = await backedUp(old);
    await server.stop();
    const { objects } = await world.openTarget();
    const options = { ...MACHINE, passphrase: old, newPassphrase: next, stagingDir: world.root };
    let files = 0;
    const onProgress = (): void => {
      if (++files === 2) throw new Error('interrupted');
    };
    const interrupted = rekey(objects, { ...options, reencrypts: true, onProgress });
    await expect(interrupted).rejects.toThrow('interrupted');
    world.passphrase = next ?? old;
    await expectState(world, server.state);
    await expect(server.start()).rejects.toThrow('rekey');
    expect(await rekey(objects, { ...options, reencrypts: false })).toMatchObject({ damaged: [] });
    world.passphrase = next;
    expect(unencryptedFiles(world)).toHaveLength(next ? 0 : filesOf(world).length - 2);
    await server.start();
    await change(world, server);
    await expectState(world, server.state);
    await server.stop();
  });

  test('an upload that overlaps with adding a passphrase leaves no plain file', async () => {
    const { world, server } = await backedUp();
    const { objects } = await world.openTarget();
    world.onUpload = async () => {
      world.onUpload = async () => {};
      const keys = { passphrase: undefined, newPassphrase: PASSPHRASE, reencrypts: false };
      await rekey(objects, { ...MACHINE, ...keys, stagingDir: world.root });
    };
    await server.write();
    await server.archive();
    expect(unencryptedFiles(world)).toEqual([]);
    expect(await server.stop()).toBe(false);
  });
});

describe('manifests', () => {
  /** Seals and offloads for a number of hours, with one checkpoint in each. */
  async function grow(world: World, server: ModelServer, hours: number): Promise<void> {
    for (let hour = 0; hour < hours; hour++) {
      await server.offload();
      await change(world, server, HOUR);
    }
  }

  test('expiry keeps what they name, and deletes what has left them', async () => {
    const { world, server } = await backedUp();
    await grow(world, server, 12);
    const before = server.state.objects;
    for (let count = 0; count < 3; count++) await server.expire();
    await grow(world, server, 1);
    const gone = before.filter((key) => !server.state.objects.includes(key));
    expect(gone.some((key) => key.startsWith('tiles/'))).toBe(true);
    await grow(world, server, RETENTION_MS / HOUR + 2);
    const copies = filesOf(world, 'objects/').map((path) => path.slice('objects/'.length));
    expect(copies.filter((key) => gone.includes(key))).toEqual([]);
    for (const state of server.history.filter(({ atMs }) => atMs > world.nowMs - RETENTION_MS)) {
      await expectState(world, state);
    }
    await server.stop();
  });

  test.each([undefined, PASSPHRASE])(
    'a new chain copies their objects (%s)',
    async (passphrase) => {
      const world = newWorld(testSeed);
      world.passphrase = passphrase;
      const server = new ModelServer(world);
      await server.start({ backup: '' });
      for (let count = 0; count < 6; count++) await server.seal().then(() => server.offload());
      await server.stop();
      await server.start();
      expect(filesOf(world, 'objects/manifests/')).not.toEqual([]);
      await expectState(world, server.state, {});
      await server.stop();
    },
  );

  test('verification replaces a damaged copy of one, and a lost copy of its object', async () => {
    const { world, server } = await backedUp();
    await grow(world, server, 4);
    const key = assertDefined(
      server.state.objects.find((one) => one.startsWith('manifests/')),
      'one',
    );
    const [object] = /tiles\/[^"]+/.exec(readFileSync(`${server.dataDir}/objects/${key}`, 'utf8'))!;
    writeFileSync(`${world.target}/objects/${key}`, 'damaged');
    rmSync(`${world.target}/objects/${object}`);
    await expect(expectState(world, server.state, {})).rejects.toThrow(key);
    world.elapsedMs += 25 * HOUR;
    await server.write();
    await server.archive();
    await expectState(world, server.state, {});
    await server.stop();
  });
});
