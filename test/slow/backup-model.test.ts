/**
 * A model-based test of what operators do to servers and their backup, in random order. After each
 * step, every restore point that is listed, or that a server has reported within its retention,
 * must restore row for row. The newest one of each timeline must do so for ever.
 *
 * TESSERA_BACKUP_RUNS sets the number of runs, and TESSERA_BACKUP_STEPS their length.
 */

import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { rekey } from '../../src/backup/api.ts';
import { MACHINE } from '../../src/server/backup/open-backup.ts';
import {
  HOUR,
  MINUTE,
  ModelServer,
  RETENTION_MS,
  RETILED,
  type World,
} from '../backup/model-server.ts';
import { Promises } from '../backup/promises.ts';
import { archivedRows, filesOf, forget, newWorld, restoredServer } from '../backup/restored.ts';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';

const RUNS = Number(testSetting('TESSERA_BACKUP_RUNS') ?? 1);
const STEPS = Number(testSetting('TESSERA_BACKUP_STEPS') ?? scaled(70, 15));
const SERVERS_MAX = 3;

class Operator {
  readonly trace: string[] = [];
  readonly #world: World;
  #servers: ModelServer[] = [];
  readonly #promises: Promises;
  #images: ModelServer[] = [];

  /** Each action with its weight. It does nothing in a situation to which it does not apply. */
  readonly #actions: Readonly<Record<string, readonly [number, () => Promise<unknown>]>> = {
    write: [8, async () => await this.#any(true)?.write(1 + this.#world.random.integer(5))],
    seal: [4, async () => await this.#any(true)?.seal()],
    're-tile': [3, async () => await this.#any(true)?.retile()],
    offload: [4, async () => await this.#any(true)?.offload()],
    'expire offloaded rows': [1, async () => await this.#any(true)?.expire()],
    'delete rows': [1, async () => await this.#any(true)?.deleteOrUndelete()],
    'stage an object': [3, async () => await this.#any(true)?.stage()],
    'commit what is staged': [2, async () => await this.#any(true)?.commitStaged()],
    'discard what is staged': [1, async () => await this.#any(true)?.discardStaged()],
    start: [4, async () => await this.#any(false)?.start()],
    stop: [2, () => this.#stop()],
    kill: [1, async () => await this.#any(true)?.kill()],
    'run without a backup': [1, () => this.#runWithoutBackup()],
    'lose the disk': [1, () => this.#loseDisk()],
    'start empty': [1, () => this.#startEmpty()],
    'restore, and run the copy': [2, () => this.#restore()],
    'copy the directory, and run the copy': [1, () => this.#copyDirectory()],
    'start with a wrong passphrase': [1, () => this.#startWithWrongPassphrase()],
    rekey: [1, () => this.#rekey()],
    'take a snapshot': [2, () => this.#snapshot()],
    'take a disk image': [2, async () => this.#takeImage()],
    'start from an old image': [2, () => this.#startOldImage()],
    'start with the clock ahead': [1, () => this.#startAhead()],
    'lose a file, and put it back': [2, () => this.#loseFile()],
    'erase rows, and let them expire': [1, () => this.#erase()],
    'forget a timeline': [2, () => this.#forget()],
    'empty the target': [1, () => this.#emptyTarget()],
    'begin an outage': [1, async () => this.#setOutage('loses responses')],
    'end the outage': [4, async () => this.#setOutage('none')],
    'wait beyond the retention': [1, () => this.#wait(RETENTION_MS + HOUR)],
  };

  constructor(world: World) {
    this.#world = world;
    this.#promises = new Promises(world);
  }

  async begin(): Promise<void> {
    this.#servers.push(new ModelServer(this.#world));
    await this.#servers[0]!.start();
    await this.#servers[0]!.write();
    await this.#servers[0]!.retile();
    this.#takeImage();
    await this.#wait(MINUTE);
  }

  async step(): Promise<void> {
    const { random } = this.#world;
    const names = Object.entries(this.#actions).flatMap(([name, [weight]]) =>
      Array(weight).fill(name),
    );
    const name = names[random.integer(names.length)];
    this.trace.push(name);
    await this.#actions[name]![1]();
    if (random.integer(3) > 0) await this.#wait(random.integer(40 * MINUTE));
    await this.#promises.check();
  }

  async end(): Promise<void> {
    for (const server of this.#running) await server.kill();
  }

  get #running(): readonly ModelServer[] {
    return this.#servers.filter((server) => server.isRunning);
  }

  get #isReachable(): boolean {
    return this.#world.outage === 'none' && existsSync(`${this.#world.target}/points`);
  }

  #any(isRunning: boolean): ModelServer | undefined {
    return this.#oneOf(this.#servers.filter((server) => server.isRunning === isRunning));
  }

  #oneOf<T>(items: readonly T[]): T | undefined {
    return items[this.#world.random.integer(Math.max(1, items.length))];
  }

  #setOutage(outage: World['outage']): void {
    this.#world.outage = outage;
  }

  /** Lets time pass, in which each running server archives. Without an outage it must catch up. */
  async #wait(ms: number): Promise<void> {
    this.#world.elapsedMs += MINUTE + ms;
    for (const server of this.#running) {
      for (let round = 0; round < 3 && (round === 0 || server.status.lagMs > 0); round++) {
        await server.archive();
      }
      if (this.#world.outage === 'none') expect(server.status).toMatchObject({ lagMs: 0 });
      const { lagMs, timeline = '', contents } = server.status;
      if (lagMs === 0) this.#promises.add(server, timeline, contents?.fromMs);
    }
  }

  async #stop(): Promise<void> {
    const server = this.#any(true);
    if (server === undefined) return;
    const isBackedUp = await server.stop();
    if (this.#world.outage === 'none') expect(isBackedUp).toBe(true);
    if (isBackedUp) this.#promises.add(server, (await server.timeline())!);
  }

  async #runWithoutBackup(): Promise<void> {
    const server = this.#any(false);
    await server?.start({ backup: '' });
    await server?.write();
    await server?.stop();
  }

  async #loseDisk(): Promise<void> {
    const server = this.#servers[this.#world.random.integer(this.#servers.length)]!;
    if (this.#servers.length === 1 && this.#promises.available.length === 0) return;
    if (server.isRunning) await server.kill();
    this.#servers = this.#servers.filter((other) => other !== server);
    if (this.#servers.length === 0) await this.#restore();
  }

  async #startEmpty(): Promise<void> {
    if (!this.#isReachable) return;
    const server = new ModelServer(this.#world);
    await expect(server.start()).rejects.toThrow('restore it with tessera backup restore');
    expect(existsSync(server.dataDir)).toBe(false);
  }

  async #restore(): Promise<void> {
    const chosen = this.#oneOf(this.#promises.available);
    if (chosen === undefined || this.#servers.length === SERVERS_MAX) return;
    const { timeline, earlier, state } = chosen;
    const request = { timeline, atMs: state.atMs };
    const server = await restoredServer(this.#world, [...earlier, state], request);
    server.retentionMs = this.#oneOf([HOUR, 3 * HOUR, RETENTION_MS])!;
    this.#servers.push(server);
    await server.start();
  }

  async #copyDirectory(): Promise<void> {
    const original = this.#any(true);
    if (original === undefined || this.#servers.length === SERVERS_MAX || !this.#isReachable)
      return;
    await this.#wait(0);
    const copy = original.image();
    this.#servers.push(copy);
    await copy.start();
  }

  async #snapshot(): Promise<void> {
    const server = this.#any(true);
    if (server === undefined || !this.#isReachable) return;
    const forEver = { history: server.history, retentionMs: Number.POSITIVE_INFINITY };
    this.#promises.add(forEver, await server.snapshot());
  }

  #takeImage(): void {
    const server = this.#oneOf(this.#servers);
    if (server !== undefined) this.#images.push(server.image());
  }

  /** The image replaces the directory of some server. */
  async #startOldImage(): Promise<void> {
    const image = this.#images.shift();
    if (image === undefined || !this.#isReachable) return;
    const replaced = this.#oneOf(this.#servers);
    if (replaced?.isRunning) await replaced.kill();
    this.#servers = [...this.#servers.filter((other) => other !== replaced), image];
    await image.start();
  }

  /** The server may write with the wrong clock, and is then restarted with the right one. */
  async #startAhead(): Promise<void> {
    const [world, server] = [this.#world, this.#any(true)];
    if (server === undefined || !this.#isReachable) return;
    await server.write();
    await this.#wait(0);
    await server.stop();
    const { history } = server;
    world.skewMs = 30 * 24 * HOUR;
    await server.start();
    if (world.random.integer(2) === 0) await server.write();
    for (let hour = world.random.integer(3); hour > 0; hour--) {
      world.elapsedMs += HOUR;
      await server.archive();
    }
    await server.stop();
    world.skewMs = 0;
    server.history = [...history, { ...server.state, atMs: world.nowMs }];
    await server.start();
  }

  /** Servers keep running meanwhile, for less than the grace period. */
  async #loseFile(): Promise<void> {
    const world = this.#world;
    if (!this.#isReachable) return;
    const kind = this.#oneOf(['objects/', 'objects/manifests/', 'points/', 'parts/', 'bundles/'])!;
    const file = this.#oneOf(filesOf(world, kind).toSorted());
    if (file === undefined) return;
    this.trace.push(`(${file})`);
    const [path, aside] = [`${world.target}/${file}`, `${world.root}/aside`];
    cpSync(path, aside);
    rmSync(path);
    if (kind.startsWith('objects/')) await this.#promises.checkDamaged();
    world.elapsedMs += 30 * MINUTE;
    for (const server of this.#running) await server.archive();
    cpSync(aside, path, { force: false });
    await this.#wait(0);
  }

  async #erase(): Promise<void> {
    const [world, server] = [this.#world, this.#any(true)];
    if (server === undefined || !this.#isReachable) return;
    const before = server.state;
    await server.write();
    await server.seal({ replaces: false });
    await this.#wait(0);
    const row = server.state.rows.at(-1)!;
    const object = server.state.objects.find((key) => !before.objects.includes(key))!;
    expect(filesOf(world, `objects/${object}`)).toHaveLength(1);
    await server.erase(object);
    if (world.random.integer(2) === 0) await server.write();
    for (const ms of [0, HOUR, server.retentionMs, HOUR, HOUR]) await this.#wait(ms);
    expect(await archivedRows(world), 'an erased row has stayed').not.toContain(row);
    expect(filesOf(world, `objects/${object}`), 'an erased object has stayed').toEqual([]);
  }

  async #startWithWrongPassphrase(): Promise<void> {
    const server = this.#any(false);
    if (server === undefined || !this.#isReachable) return;
    const { passphrase, random } = this.#world;
    const wrong = passphrase && random.integer(2) === 0 ? '' : 'not the passphrase of this backup';
    await expect(server.start({ 'backup-key': wrong })).rejects.toThrow('TESSERA_BACKUP_KEY');
  }

  /** Servers keep running meanwhile, and are restarted when the command says so. */
  async #rekey(): Promise<void> {
    const world = this.#world;
    if (!this.#isReachable) return;
    const isRemoval = world.passphrase !== undefined && world.random.integer(3) === 0;
    const newPassphrase = isRemoval ? undefined : world.unique('a long enough passphrase');
    const options = { newPassphrase, reencrypts: world.random.integer(4) === 0 };
    const { objects } = await world.openTarget();
    const deps = { ...MACHINE, passphrase: world.passphrase, stagingDir: world.root };
    const { isConverted, damaged } = await rekey(objects, { ...deps, ...options });
    expect(damaged).toEqual([]);
    world.passphrase = newPassphrase;
    for (const server of this.#running) {
      await server.write();
      await server.archive();
      if (isConverted) expect(server.status.error).toBeDefined();
    }
    if (!isConverted) await this.#wait(0);
    for (const server of this.#running) {
      expect(await server.stop()).toBe(!isConverted);
      await server.start();
    }
  }

  /** A server that is still running on the timeline has to start over. */
  async #forget(): Promise<void> {
    const { timelines } = this.#promises;
    if (timelines.length < 2 || !this.#isReachable) return;
    const timeline = this.#oneOf(timelines)!;
    await forget(this.#world, timeline);
    this.#promises.forget(timeline);
    // A running server would repair what was deleted wrongly.
    await this.#promises.check();
    await this.#wait(0);
  }

  async #emptyTarget(): Promise<void> {
    if (!this.#isReachable) return;
    rmSync(this.#world.target, { recursive: true });
    mkdirSync(this.#world.target);
    this.#promises.forget(...this.#promises.timelines);
    await this.#wait(0);
  }
}

const seeds = Array.from({ length: RUNS }, (_, run) => RUNS * testSeed + run);

test.each(seeds)('no sequence of operations ruins a backup (seed %i)', async (seed) => {
  const world = newWorld(seed);
  world.passphrase = seed % 2 === 0 ? undefined : 'the first passphrase';
  const operator = new Operator(world);
  try {
    await operator.begin();
    for (let step = 0; step < STEPS; step++) await operator.step();
    expect(world.states.flatMap(({ objects }) => objects).join()).toContain(RETILED);
  } catch (cause) {
    throw new Error(`after: ${operator.trace.join('; ')}`, { cause });
  } finally {
    await operator.end();
  }
});
