/** The restore points that model servers have reported as available, and what must hold for them. */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { BackupDamaged } from '../../src/backup/errors.ts';
import {
  candidatesFor,
  incompleteSpans,
  type OpenBackup,
  withBackup,
} from '../../src/server/backup/open-backup.ts';
import type { ModelServer, State, World } from './model-server.ts';
import { contentsAt, expectState, filesOf, unencryptedFiles } from './restored.ts';

export interface Promised {
  readonly timeline: string;
  readonly state: State;
  /** The states that have led to it. */
  readonly earlier: readonly State[];
  /** From this time on it may expire. */
  readonly untilMs: number;
}

export class Promises {
  readonly #world: World;
  #all: Promised[] = [];
  /** The files of a backup never change, so a check holds for as long as the same ones exist. */
  #checked = '';

  constructor(world: World) {
    this.#world = world;
  }

  get timelines(): readonly string[] {
    return [...this.#newest.keys()];
  }

  /** Those that are within their retention. */
  get available(): readonly Promised[] {
    return this.#all.filter(({ untilMs }) => this.#world.nowMs <= untilMs);
  }

  /** Records that the timeline has the server's states from `fromMs` on, and its newest one. */
  add(
    { history, retentionMs }: Pick<ModelServer, 'history' | 'retentionMs'>,
    timeline: string,
    fromMs = Number.POSITIVE_INFINITY,
  ): void {
    const before = this.#newest.get(timeline)?.state.rows ?? [];
    const rows = history.at(-1)?.rows ?? [];
    expect(rows.slice(0, before.length), 'a timeline has lost rows').toEqual(before);
    for (const [at, state] of history.entries()) {
      if (state.atMs < fromMs && at < history.length - 1) continue;
      // A chain that starts later has the server's newest state from its own start on.
      const atMs = state.atMs < fromMs ? this.#world.nowMs : state.atMs;
      if (this.#all.some((one) => one.timeline === timeline && one.state.atMs === atMs)) continue;
      const earlier = history.slice(0, at);
      this.#all.push({ timeline, state: { ...state, atMs }, earlier, untilMs: atMs + retentionMs });
    }
    this.#world.elapsedMs += 1;
  }

  forget(...timelines: readonly string[]): void {
    this.#all = this.#all.filter(({ timeline }) => !timelines.includes(timeline));
  }

  async check(): Promise<void> {
    const world = this.#world;
    if (this.#all.length === 0) return;
    const situation = `${this.#all.length} ${world.passphrase} ${filesOf(world)}`;
    if (situation === this.#checked) return;
    this.#checked = situation;
    if (world.passphrase !== undefined) expect(unencryptedFiles(world)).toEqual([]);
    await withBackup(world.place, async (backup) => {
      expect(await incompleteSpans(backup)).toEqual([]);
      for (const { timeline, state } of new Set([...this.available, ...this.#listed(backup)])) {
        await expectState(world, state, { backup, timeline, atMs: state.atMs });
      }
      await this.#checkChainEnds(backup);
      await this.#checkNewest(backup);
    });
  }

  /** While an object is lost, a restore is either right, or fails at a time listed as incomplete. */
  async checkDamaged(): Promise<void> {
    await withBackup(this.#world.place, async (backup) => {
      const incomplete = await incompleteSpans(backup);
      for (const { timeline, state } of this.available) {
        const { atMs } = state;
        await expectState(this.#world, state, { backup, timeline, atMs }).catch((error) => {
          if (!(error instanceof BackupDamaged)) throw error;
          const isListed = incomplete.some((span) => span.fromMs <= atMs && atMs <= span.untilMs);
          expect(isListed, error.message).toBe(true);
        });
      }
    });
  }

  get #newest(): ReadonlyMap<string, Promised> {
    const sorted = this.#all.toSorted((a, b) => a.state.atMs - b.state.atMs);
    return new Map(sorted.map((one) => [one.timeline, one]));
  }

  /** Those that `tessera backup list` shows, however old they are. */
  #listed({ timelines }: OpenBackup): readonly Promised[] {
    return this.#all.filter(({ timeline, state: { atMs } }) => {
      const chains = timelines.find(({ id }) => id === timeline)?.chains ?? [];
      return chains.some(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs);
    });
  }

  /** This includes restore points that no server has reported, such as those before a crash. */
  async #checkChainEnds(backup: OpenBackup): Promise<void> {
    for (const { name, fromMs, untilMs } of backup.timelines.flatMap(({ chains }) => chains)) {
      for (const atMs of new Set([fromMs, untilMs])) {
        const { rows, first, objects } = await contentsAt(this.#world, backup, {
          chain: name,
          atMs,
        });
        const isSame = (state: State) =>
          isDeepStrictEqual([state.rows.slice(first), state.objects], [rows, objects]);
        expect(this.#world.states.some(isSame), `${name} at ${atMs}`).toBe(true);
      }
    }
  }

  /** A restore either asks, or has every row that any timeline has. */
  async #checkNewest(backup: OpenBackup): Promise<void> {
    const isAmbiguous = candidatesFor(backup, {}).length > 1;
    const chosen = isAmbiguous ? [] : [await contentsAt(this.#world, backup, {})];
    for (const { timeline, state } of this.#newest.values()) {
      for (const found of [await contentsAt(this.#world, backup, { timeline }), ...chosen]) {
        const expected = state.rows.slice(found.first);
        expect(found.rows.slice(0, expected.length), timeline).toEqual(expected);
      }
    }
  }
}
