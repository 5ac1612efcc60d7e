/**
 * A model-based test of what operators do to servers and their backup, in random order. After each
 * step, every restore point that a server has reported as available must restore row for row, until
 * it is older than the retention. The newest one of each timeline must do so for ever.
 *
 * TESSERA_BACKUP_RUNS sets the number of runs.
 */
import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { forgetTimeline, openRepository, rekey } from '../../src/backup/api.ts';
import { candidatesFor, MACHINE, withBackup } from '../../src/server/open-backup.ts';
import {
  HOUR,
  MINUTE,
  ModelServer,
  RETENTION_MS,
  type State,
  type World,
} from '../backup/model-server.ts';
import {
  contentsAt,
  expectState,
  newWorld,
  restoredServer,
  unencryptedFiles,
} from '../backup/restored.ts';
import { testSetting } from '../harness/environment.ts';
import { testSeed } from '../support/test-seed.ts';

const RUNS = Number(testSetting('TESSERA_BACKUP_RUNS') ?? 1);
const STEPS = 70;
const SERVERS_MAX = 3;

/** A restore point that a server has reported as available. */
interface Promised {
  readonly timeline: string;
  /** The last of these states is the promised one. */
  readonly history: readonly State[];
}

class Operator {
  readonly trace: string[] = [];
  readonly #world: World;
  #servers: ModelServer[] = [];
  #promised: Promised[] = [];

  /** Each action with its weight. It does nothing in a situation to which it does not apply. */
  readonly #actions: Readonly<Record<string, readonly [number, () => Promise<unknown>]>> = {
    write: [8, async () => await this.#any(true)?.write(1 + this.#world.random.integer(5))],
    seal: [4, async () => await this.#any(true)?.seal()],
    offload: [4, async () => await this.#any(true)?.offload()],
    'expire offloaded rows': [1, async () => await this.#any(true)?.expire()],
    'delete rows': [1, async () => await this.#any(true)?.deleteOrUndelete()],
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
    'forget a timeline': [1, () => this.#forget()],
    'empty the target': [1, () => this.#emptyTarget()],
    'begin an outage': [1, async () => this.#setOutage('loses responses')],
    'end the outage': [4, async () => this.#setOutage('none')],
    'wait beyond the retention': [1, () => this.#wait(RETENTION_MS + HOUR)],
  };

  constructor(world: World) {
    this.#world = world;
  }

  async begin(): Promise<void> {
    this.#servers.push(new ModelServer(this.#world));
    await this.#servers[0]!.start();
    await this.#servers[0]!.write();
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
    await this.#check();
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
    const matching = this.#servers.filter((server) => server.isRunning === isRunning);
    return matching[this.#world.random.integer(Math.max(1, matching.length))];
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
      if (server.status.lagMs === 0) this.#promise(server, server.status);
    }
  }

  #promise({ history }: ModelServer, { timeline = '', contents }: ModelServer['status']): void {
    const fromMs = contents?.fromMs ?? Number.POSITIVE_INFINITY;
    for (const [at, state] of history.entries()) {
      const isNewest = at === history.length - 1;
      if (state.atMs < fromMs && !isNewest) continue;
      // A chain that starts later has the server's newest state from its own start on.
      const atMs = state.atMs < fromMs ? this.#world.nowMs : state.atMs;
      const isKnown = (one: Promised) =>
        one.timeline === timeline && one.history.at(-1)?.atMs === atMs;
      if (this.#promised.some(isKnown)) continue;
      this.#promised.push({ timeline, history: [...history.slice(0, at), { ...state, atMs }] });
    }
    this.#world.elapsedMs += 1;
  }

  async #stop(): Promise<void> {
    const server = this.#any(true);
    if (server === undefined) return;
    const isBackedUp = await server.stop();
    if (this.#world.outage === 'none') expect(isBackedUp).toBe(true);
    if (isBackedUp) this.#promise(server, { lagMs: 0, timeline: await server.timeline() });
  }

  async #runWithoutBackup(): Promise<void> {
    const server = this.#any(false);
    await server?.start({ backup: '' });
    await server?.write();
    await server?.stop();
  }

  async #loseDisk(): Promise<void> {
    const server = this.#servers[this.#world.random.integer(this.#servers.length)]!;
    if (this.#servers.length === 1 && this.#promised.length === 0) return;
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
    const available = this.#available();
    const chosen = available[this.#world.random.integer(Math.max(1, available.length))];
    if (chosen === undefined || this.#servers.length === SERVERS_MAX) return;
    const { timeline, history } = chosen;
    const server = await restoredServer(this.#world, history, {
      timeline,
      atMs: history.at(-1)?.atMs,
    });
    this.#servers.push(server);
    await server.start();
  }

  async #copyDirectory(): Promise<void> {
    const original = this.#any(true);
    if (original === undefined || this.#servers.length === SERVERS_MAX || !this.#isReachable)
      return;
    await this.#wait(0);
    const copy = new ModelServer(this.#world, original.history);
    const filter = (path: string) => !path.includes('/lock-');
    cpSync(original.dataDir, copy.dataDir, { recursive: true, filter });
    this.#servers.push(copy);
    await copy.start();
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
    const timeline = this.#promised[0]?.timeline;
    const hasOthers = this.#promised.some((one) => one.timeline !== timeline);
    if (timeline === undefined || !hasOthers || !this.#isReachable) return;
    const { passphrase, root: stagingDir } = this.#world;
    const options = { ...MACHINE, passphrase, stagingDir, writer: undefined };
    const { objects } = await openRepository(await this.#world.openTarget(), options);
    await forgetTimeline(objects, timeline, {
      ...MACHINE,
      metadataLog: 'metadata',
      clock: this.#world.clock,
    });
    this.#promised = this.#promised.filter((one) => one.timeline !== timeline);
    await this.#wait(0);
  }

  async #emptyTarget(): Promise<void> {
    if (!this.#isReachable) return;
    rmSync(this.#world.target, { recursive: true });
    mkdirSync(this.#world.target);
    this.#promised = [];
    await this.#wait(0);
  }

  #newestOfEach(): readonly Promised[] {
    const timeOf = ({ history }: Promised): number => history.at(-1)!.atMs;
    const sorted = this.#promised.toSorted((a, b) => timeOf(a) - timeOf(b));
    return [...new Map(sorted.map((one) => [one.timeline, one])).values()];
  }

  /** Returns the promises that are within the retention. */
  #available(): readonly Promised[] {
    const horizonMs = this.#world.nowMs - RETENTION_MS;
    return this.#promised.filter(({ history }) => history.at(-1)!.atMs >= horizonMs);
  }

  async #check(): Promise<void> {
    const world = this.#world;
    if (this.#promised.length === 0) return;
    if (world.passphrase !== undefined) expect(unencryptedFiles(world)).toEqual([]);
    await withBackup(world.place, async (backup) => {
      for (const { timeline, history } of this.#available()) {
        const state = history.at(-1)!;
        await expectState(world, state, { backup, timeline, atMs: state.atMs });
      }
      // A restore either asks, or has every row that any timeline has.
      const isAmbiguous = candidatesFor(backup, {}).length > 1;
      const chosen = isAmbiguous ? undefined : await contentsAt(world, backup, {});
      for (const { timeline, history } of this.#newestOfEach()) {
        const { rows } = history.at(-1)!;
        for (const found of [await contentsAt(world, backup, { timeline }), chosen ?? []].flat()) {
          const expected = rows.slice(found.first);
          expect(found.rows.slice(0, expected.length)).toEqual(expected);
        }
      }
    });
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
  } catch (cause) {
    throw new Error(`after: ${operator.trace.join('; ')}`, { cause });
  } finally {
    await operator.end();
  }
});
