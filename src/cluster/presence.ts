/**
 * A failure detector for the processes with a given role. Each sends a heartbeat every
 * MEMBER_HEARTBEAT_MS, and counts as down after MEMBER_SILENCE_MS without one, until the next
 * arrives.
 */
import { MEMBER_HEARTBEAT_MS, MEMBER_SILENCE_MS } from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { Bus, Heartbeat } from '../substrate/bus/api.ts';
import { clockDifferences } from './clock-differences.ts';

export interface PresenceOptions {
  readonly bus: Bus;
  readonly role: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the heartbeat of this process. Without it, this process only listens. */
  readonly self?: () => Omit<Heartbeat, 'role'>;
}

export interface Heard {
  readonly heartbeat: Heartbeat;
  readonly atMs: number;
  /** When the first heartbeat of a process with this name arrived. */
  readonly firstMs: number;
}

export class Presence {
  readonly #options: PresenceOptions;
  readonly #heard = new Map<string, Heard>();
  readonly #disposers: (() => void)[];
  #beatMs: number;
  /** The length of this process's recent pause. It decays with each heartbeat. */
  #pausedMs = 0;

  constructor(options: PresenceOptions) {
    this.#options = options;
    const { bus, role, timers, clock } = options;
    this.#beatMs = clock.elapsedMs();
    this.#disposers = [
      bus.watch(role, (heartbeat) => {
        const atMs = clock.elapsedMs();
        const firstMs = this.#heard.get(heartbeat.member)?.firstMs ?? atMs;
        this.#heard.set(heartbeat.member, { heartbeat, atMs, firstMs });
      }),
      timers.every(MEMBER_HEARTBEAT_MS, () => this.beat()),
    ];
  }

  /** The last heartbeat of each process, live or not, with its local arrival time. */
  get heard(): readonly Heard[] {
    return [...this.#heard.values()];
  }

  /** The last heartbeat of each process, live or not. */
  get known(): readonly Heartbeat[] {
    return [...this.#heard.values()].map(({ heartbeat }) => heartbeat);
  }

  /** The last heartbeat of each live process. */
  get present(): readonly Heartbeat[] {
    return this.#recent().map(({ heartbeat }) => heartbeat);
  }

  /** The last heartbeat of each process that has been silent for no longer than this. */
  heardWithin(silenceMs: number): readonly Heartbeat[] {
    return this.#recent(silenceMs).map(({ heartbeat }) => heartbeat);
  }

  /** Returns whether the process was known. It is known again from its next heartbeat on. */
  forget(name: string): boolean {
    return this.#heard.delete(name);
  }

  /** The last heartbeat of a process, unless it has been silent for longer than this. */
  find(name: string, silenceMs: number): Heartbeat | undefined {
    return this.#recent(silenceMs).find(({ heartbeat }) => heartbeat.member === name)?.heartbeat;
  }

  /** The clock offsets of the live processes that report their time; see clockDifferences(). */
  get clockDifferences(): ReadonlyMap<string, number> {
    const times = this.#recent().flatMap(({ heartbeat: { member, status }, atMs }) =>
      typeof status['time'] === 'number' ? [[member, status['time'] - atMs] as const] : [],
    );
    return clockDifferences(new Map(times));
  }

  #recent(silenceMs = MEMBER_SILENCE_MS): readonly Heard[] {
    // This process could not receive heartbeats while it was paused, so discount that time.
    const sinceMs = this.#options.clock.elapsedMs() - silenceMs - this.#pausedMs;
    return [...this.#heard.values()].filter(({ atMs }) => atMs >= sinceMs);
  }

  beat(): void {
    const { bus, role, self, clock } = this.#options;
    const sinceMs = clock.elapsedMs() - this.#beatMs;
    this.#beatMs += sinceMs;
    this.#pausedMs = Math.max(
      this.#pausedMs - MEMBER_HEARTBEAT_MS,
      sinceMs - 2 * MEMBER_HEARTBEAT_MS,
      0,
    );
    if (self !== undefined) bus.beat({ role, ...self() });
  }

  stop(): void {
    for (const end of this.#disposers.splice(0)) end();
  }
}
