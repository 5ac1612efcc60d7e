/**
 * Converts between local wall-clock time and UTC.
 *
 * When DST ends, an hour repeats, and the caller selects the occurrence. Times in the hour that is
 * skipped when DST starts do not exist.
 */
export interface TimeZone {
  /** As in the IANA database, e.g. `Europe/Berlin`, or an offset, e.g. `+01:00`. */
  readonly name: string;
  /**
   * Takes and returns epoch seconds, or undefined for a nonexistent local time. An ambiguous time
   * resolves to the first occurrence unless `isSecond` is set.
   */
  toUtc(local: number, isSecond?: boolean): number | undefined;
  /** Converts UTC to local wall-clock time, both in seconds. */
  toLocal(utc: number): number;
  /** Whether this local time occurs twice. */
  isRepeated?(local: number): boolean;
}

export const UTC: TimeZone = {
  name: 'UTC',
  toUtc: (local) => local,
  toLocal: (utc) => utc,
};

/** In this century, all zones change their offset on a quarter-hour boundary. */
const STEP_SECONDS = 900;
/** An upper bound on any zone's UTC offset. */
const OFFSET_SECONDS_MAX = 15 * 3600;
/** The cache size: ten years of steps. */
const STEPS_KEPT_MAX = 400_000;

/** Returns undefined when there is no zone of that name. */
export function timeZone(name: string): TimeZone | undefined {
  if (/^(UTC|GMT|Z)$/i.test(name)) return UTC;
  try {
    return new NamedZone(name);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

interface Offsets {
  readonly first: number;
  /** The smaller offset, which applies after DST ends. */
  readonly second: number;
}

class NamedZone implements TimeZone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  readonly #known = new Map<number, Offsets | undefined>();
  /** Cached UTC offsets, keyed by quarter-hour step in UTC. */
  readonly #ahead = new Map<number, number>();

  constructor(name: string) {
    this.name = name;
    this.#format = new Intl.DateTimeFormat('en-US', {
      timeZone: name,
      hourCycle: 'h23',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    });
  }

  toUtc(local: number, isSecond = false): number | undefined {
    const offsets = this.#offsetsAt(local);
    return offsets && local - (isSecond ? offsets.second : offsets.first);
  }

  toLocal(utc: number): number {
    const step = Math.floor(utc / STEP_SECONDS);
    let ahead = this.#ahead.get(step);
    if (ahead === undefined) {
      ahead = this.#offset(step * STEP_SECONDS);
      if (this.#ahead.size >= STEPS_KEPT_MAX) this.#ahead.clear();
      this.#ahead.set(step, ahead);
    }
    return utc + ahead;
  }

  isRepeated(local: number): boolean {
    const offsets = this.#offsetsAt(local);
    return offsets !== undefined && offsets.first !== offsets.second;
  }

  #offsetsAt(local: number): Offsets | undefined {
    const step = Math.floor(local / STEP_SECONDS);
    if (!this.#known.has(step)) {
      if (this.#known.size >= STEPS_KEPT_MAX) this.#known.clear();
      this.#known.set(step, this.#findOffsets(step * STEP_SECONDS));
    }
    return this.#known.get(step);
  }

  /** For an ambiguous time, the larger offset gives the first occurrence. */
  #findOffsets(local: number): Offsets | undefined {
    const before = this.#offset(local - OFFSET_SECONDS_MAX);
    const after = this.#offset(local + OFFSET_SECONDS_MAX);
    const [first, second = first] = [Math.max(before, after), Math.min(before, after)].filter(
      (offset) => this.#offset(local - offset) === offset,
    );
    return first === undefined || second === undefined ? undefined : { first, second };
  }

  /** Returns the UTC offset in seconds at an instant. */
  #offset(utc: number): number {
    const parts = new Map(
      this.#format.formatToParts(utc * 1000).map(({ type, value }) => [type, Number(value)]),
    );
    const [year = 0, month = 1, day, hour, minute, second] = (
      ['year', 'month', 'day', 'hour', 'minute', 'second'] as const
    ).map((type) => parts.get(type));
    return Date.UTC(year, month - 1, day, hour, minute, second) / 1000 - utc;
  }
}
