/**
 * The clock used for retention: the system clock behind a clock-skew guard. A
 * warning is logged while the guard holds back the expiry of rows.
 *
 * The trusted time is persisted in the data directory for the next process. Without that file, it
 * starts from a time that a server's clock has shown before. The times of rows are never used,
 * because clients choose them, and they may lie far in the future.
 *
 *   clock.json   { "believedMs": 1767225600000, "clockMs": 1767225600000, "steadyMs": 0 }
 *
 * A manual clock is always trusted.
 */

import type { Nanos } from '../../base/brand.ts';
import {
  CLOCK_AHEAD_WAIT_MS_MAX,
  CLOCK_BEHIND_WAIT_MS_MAX,
  CLOCK_KEPT_EVERY_MS,
  CLOCK_LEAP_MS_MAX,
  CLOCK_STEP_MS_MAX,
  CLOCK_WARNING_EVERY_MS,
} from '../../base/limits/time.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import { type Disk, isMissing, readWhole, replaceWhole } from '../../host/files/disk.ts';
import type { Logger } from '../../host/logger.ts';

const FILE_NAME = 'clock.json';

export interface ExpiryClockOptions {
  readonly clock: Clock;
  /** Where the trusted time is persisted. If absent, it is not persisted. */
  readonly keptIn?: { readonly disk: Disk; readonly directory: string };
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export class ExpiryClock {
  readonly #options: ExpiryClockOptions;
  /** The time is undefined until open(), and no row expires before that. */
  #time: TrustedTime | undefined;
  #updatedMs = 0;
  #persistedMs = Number.NEGATIVE_INFINITY;
  #warnedMs = Number.NEGATIVE_INFINITY;
  #keptTiles = 0;

  constructor(options: ExpiryClockOptions) {
    this.#options = options;
  }

  /** Loads the persisted time, or else starts from `lastKnownMs`, or else from the clock. */
  async open(lastKnownMs?: () => Promise<number | undefined> | number | undefined): Promise<void> {
    const { clock } = this.#options;
    if (clock.isManual) return;
    const persisted = await this.#read();
    const knownMs = persisted?.believedMs ?? (await lastKnownMs?.());
    const clockMs = clock.nowMs();
    const believedMs = knownMs ?? clockMs;
    this.#updatedMs = clock.elapsedMs();
    const last = persisted ?? { believedMs, clockMs: believedMs, steadyMs: 0 };
    this.#time = advanceTrustedTime(last, { clockMs, passedMs: 0 });
  }

  /** Returns the time used for retention. */
  now(): Nanos {
    const { clock } = this.#options;
    if (clock.isManual) return nowNanos(clock);
    const time = this.#update();
    if (time === undefined) return 0n as Nanos;
    return (BigInt(Math.floor(Math.min(time.believedMs, time.clockMs))) * 1_000_000n) as Nanos;
  }

  /** Returns how far the clock is ahead of the trusted time; negative if it is behind. */
  aheadMs(): number {
    const time = this.#update();
    return time === undefined ? 0 : time.clockMs - time.believedMs;
  }

  /** The number of tiles that would have expired if the clock were trusted. */
  get keptTiles(): number {
    return this.#keptTiles;
  }

  /** Records how many tiles the guard is holding back, and warns about it periodically. */
  keep(tiles: number): void {
    const { clock, logger } = this.#options;
    const time = this.#update();
    const hadTiles = this.#keptTiles > 0;
    this.#keptTiles = tiles;
    if (time === undefined) return;
    if (tiles === 0) {
      if (hadTiles) logger.info({}, 'the clock is trusted again; retention has resumed');
      this.#warnedMs = Number.NEGATIVE_INFINITY;
      return;
    }
    if (clock.elapsedMs() - this.#warnedMs < CLOCK_WARNING_EVERY_MS) return;
    this.#warnedMs = clock.elapsedMs();
    const waitMs = waitMsOf(time);
    logger.warn(
      {
        clock: new Date(time.clockMs).toISOString(),
        believed: new Date(time.believedMs).toISOString(),
        tiles,
        waitMinutes: Math.ceil(waitMs / 60_000),
      },
      'the system clock is ahead of the last trusted time: rows that would now ' +
        `expire are kept for another ${formatWait(waitMs)}. If the clock is wrong, correct it ` +
        'before then; if the server or the machine was only down, no action is needed',
    );
  }

  /** Persists the trusted time, unless that was done recently. */
  async store(): Promise<void> {
    const { clock, keptIn, logger } = this.#options;
    const time = this.#update();
    const elapsedMs = clock.elapsedMs();
    if (keptIn === undefined || time === undefined) return;
    if (elapsedMs - this.#persistedMs < CLOCK_KEPT_EVERY_MS) return;
    this.#persistedMs = elapsedMs;
    const { disk, directory } = keptIn;
    const path = `${directory}/${FILE_NAME}`;
    try {
      await replaceWhole(disk, path, new TextEncoder().encode(`${JSON.stringify(time)}\n`));
    } catch (err) {
      // The next process then starts from an earlier time and retains rows for longer.
      logger.error({ err }, 'failed to persist the trusted time; retrying later');
    }
  }

  #update(): TrustedTime | undefined {
    if (this.#time === undefined) return undefined;
    const { clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    const passedMs = elapsedMs - this.#updatedMs;
    this.#updatedMs = elapsedMs;
    this.#time = advanceTrustedTime(this.#time, { clockMs: clock.nowMs(), passedMs });
    return this.#time;
  }

  async #read(): Promise<TrustedTime | undefined> {
    const { keptIn, logger } = this.#options;
    if (keptIn === undefined) return undefined;
    try {
      const bytes = await readWhole(keptIn.disk, `${keptIn.directory}/${FILE_NAME}`);
      return parseTime(new TextDecoder().decode(bytes));
    } catch (err) {
      if (!isMissing(err))
        logger.error({ err }, 'failed to read the persisted trusted time; ignoring it');
      return undefined;
    }
  }
}

/**
 * Returns the trusted time as a Clock, for other code that permanently deletes expired data. If no
 * time has been persisted, it starts from `lastKnownMs`, or else from the clock.
 */
export async function trustedClock(
  options: ExpiryClockOptions,
  lastKnownMs?: number,
): Promise<Clock> {
  const { clock } = options;
  const expiry = new ExpiryClock(options);
  await expiry.open(() => lastKnownMs);
  const nowMs = () => Number(expiry.now() / 1_000_000n);
  return {
    nowMs,
    skewMs: () => Math.max(0, clock.nowMs() - nowMs()),
    isTrusted: () => expiry.aheadMs() === 0,
    elapsedMs: () => clock.elapsedMs(),
  };
}

/** Returns undefined when the file is damaged. */
function parseTime(text: string): TrustedTime | undefined {
  try {
    const { believedMs, clockMs, steadyMs } = JSON.parse(text) as Partial<TrustedTime>;
    if (!isTime(believedMs) || !isTime(clockMs) || !isTime(steadyMs)) return undefined;
    return { believedMs, clockMs, steadyMs };
  } catch {
    return undefined;
  }
}

/** Whether this is a time that a Date can hold. */
function isTime(ms: unknown): ms is number {
  return typeof ms === 'number' && ms >= 0 && ms <= 8.64e15;
}

function formatWait(ms: number): string {
  const minutes = Math.ceil(ms / 60_000);
  return minutes < 120 ? `${minutes} minutes` : `${Math.ceil(minutes / 60)} hours`;
}

/**
 * The clock-skew guard: pure functions that estimate the time when the system clock may be wrong.
 * Expiry is irreversible, so retention uses the earlier of the trusted time and the clock.
 *
 *   clock     ──────────┐            ┌──────●────────    ● steady for long enough: trusted again
 *                       └ jumps ahead┘      ┊
 *   trusted   ─────────────────────────────┄┘            advances with the monotonic clock
 *
 * A jump can mean that the clock is wrong, that it was wrong until now, that the machine was
 * suspended, or that the server was down. These cases are indistinguishable, but a wrong clock is
 * usually corrected soon, and retaining rows a little longer is harmless.
 */
export interface TrustedTime {
  readonly believedMs: number;
  /** The system clock's reading when `believedMs` was the trusted time. */
  readonly clockMs: number;
  /** How long the clock has run steadily while untrusted. */
  readonly steadyMs: number;
}

/** Updates the trusted time with a new clock reading. `passedMs` is the elapsed monotonic time. */
export function advanceTrustedTime(
  last: TrustedTime,
  { clockMs, passedMs }: { readonly clockMs: number; readonly passedMs: number },
): TrustedTime {
  const expectedMs = last.believedMs + passedMs;
  const jumpMs = clockMs - (last.clockMs + passedMs);
  const wasUntrusted = last.believedMs !== last.clockMs;
  const isSteady = jumpMs >= -CLOCK_STEP_MS_MAX && jumpMs <= CLOCK_LEAP_MS_MAX;
  const steadyMs = wasUntrusted && isSteady ? last.steadyMs + passedMs : 0;
  const next = { believedMs: expectedMs, clockMs, steadyMs };
  return waitMsOf(next) > 0 ? next : { believedMs: clockMs, clockMs, steadyMs: 0 };
}

/** Returns how much longer the clock must run steadily to be trusted; 0 if it already is. */
export function waitMsOf({ believedMs, clockMs, steadyMs }: TrustedTime): number {
  const aheadMs = clockMs - believedMs;
  if (Math.abs(aheadMs) <= CLOCK_STEP_MS_MAX) return 0;
  const longestMs = aheadMs > 0 ? CLOCK_AHEAD_WAIT_MS_MAX : CLOCK_BEHIND_WAIT_MS_MAX;
  return Math.max(0, Math.min(Math.abs(aheadMs), longestMs) - steadyMs);
}
