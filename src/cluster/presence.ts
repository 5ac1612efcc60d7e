/**
 * Knows which processes with a certain role are there. Each sends a heartbeat every MEMBER_BEAT_MS.
 * After a silence of MEMBER_SILENCE_MS it counts as gone, until it is heard again.
 */
import { MEMBER_BEAT_MS, MEMBER_SILENCE_MS } from '../base/limits/cluster.ts';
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
}

export class Presence {
  readonly #options: PresenceOptions;
  readonly #heard = new Map<string, Heard>();
  readonly #ending: (() => void)[];
  #beatMs: number;
  /** How long this process has paused lately. The value shrinks with each heartbeat. */
  #deafMs = 0;

  constructor(options: PresenceOptions) {
    this.#options = options;
    const { bus, role, timers, clock } = options;
    this.#beatMs = clock.elapsedMs();
    this.#ending = [
      bus.watch(role, (heartbeat) => {
        this.#heard.set(heartbeat.member, { heartbeat, atMs: clock.elapsedMs() });
      }),
      timers.every(MEMBER_BEAT_MS, () => this.beat()),
    ];
  }

  /** The last heartbeat of each process with its time by the clock, also of those that are gone. */
  get heard(): readonly Heard[] {
    return [...this.#heard.values()];
  }

  /** The last heartbeat of each process, including those that are gone. */
  get known(): readonly Heartbeat[] {
    return [...this.#heard.values()].map(({ heartbeat }) => heartbeat);
  }

  /** The last heartbeat of each process that is there. */
  get present(): readonly Heartbeat[] {
    return this.#recent().map(({ heartbeat }) => heartbeat);
  }

  /** What clockDifferences() finds about the processes that are there and tell their time. */
  get clockDifferences(): ReadonlyMap<string, number> {
    const times = this.#recent().flatMap(({ heartbeat: { member, status }, atMs }) =>
      typeof status['time'] === 'number' ? [[member, status['time'] - atMs] as const] : [],
    );
    return clockDifferences(new Map(times));
  }

  #recent(): readonly Heard[] {
    // While this process paused it could not hear the others, so that time does not count.
    const sinceMs = this.#options.clock.elapsedMs() - MEMBER_SILENCE_MS - this.#deafMs;
    return [...this.#heard.values()].filter(({ atMs }) => atMs >= sinceMs);
  }

  beat(): void {
    const { bus, role, self, clock } = this.#options;
    const sinceMs = clock.elapsedMs() - this.#beatMs;
    this.#beatMs += sinceMs;
    this.#deafMs = Math.max(this.#deafMs - MEMBER_BEAT_MS, sinceMs - 2 * MEMBER_BEAT_MS, 0);
    if (self !== undefined) bus.beat({ role, ...self() });
  }

  stop(): void {
    for (const end of this.#ending.splice(0)) end();
  }
}
