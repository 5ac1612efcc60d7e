/**
 * The clock by which rows expire is the machine's, as far as it is believed (trusted-time.ts). The
 * operator is told while rows are kept because it is not.
 *
 * A file in the data folder keeps the believed time for the next process. Where there is none yet,
 * it is at least as late as the newest times that are stored.
 *
 *   clock.json   { "believedMs": 1767225600000, "clockMs": 1767225600000, "steadyMs": 0 }
 *
 * A clock that is moved by hand is always right.
 */
import type { Nanos } from '../base/brand.ts';
import { CLOCK_KEPT_EVERY_MS, CLOCK_WARNING_EVERY_MS } from '../base/limits/time.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import { type Disk, isMissing, readWhole, replaceWhole } from '../host/disk.ts';
import type { Logger } from '../host/logger.ts';
import { lookAgain, type TrustedTime, waitMsOf } from './trusted-time.ts';

const FILE_NAME = 'clock.json';

export interface ExpiryClockOptions {
  readonly clock: Clock;
  /** Where the believed time is kept for the next start; if absent, it is not kept. */
  readonly keptIn?: { readonly disk: Disk; readonly folder: string };
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export class ExpiryClock {
  readonly #options: ExpiryClockOptions;
  /** The time is undefined until open(), and no row expires before that. */
  #time: TrustedTime | undefined;
  #lookedMs = 0;
  #keptMs = Number.NEGATIVE_INFINITY;
  #warnedMs = Number.NEGATIVE_INFINITY;
  #keptTiles = 0;

  constructor(options: ExpiryClockOptions) {
    this.#options = options;
  }

  /**
   * Reads the time that the last process has kept. If there is none, the newest time of a stored
   * row is the last one known.
   */
  async open(newestStoredMs: () => number | undefined): Promise<void> {
    const { clock } = this.#options;
    if (clock.isManual) return;
    const kept = await this.#read();
    const clockMs = clock.nowMs();
    const believedMs = kept?.believedMs ?? newestStoredMs() ?? clockMs;
    this.#lookedMs = clock.elapsedMs();
    const last = kept ?? { believedMs, clockMs: believedMs, steadyMs: 0 };
    this.#time = lookAgain(last, { clockMs, passedMs: 0 });
  }

  /** Returns the time by which rows expire. */
  now(): Nanos {
    const { clock } = this.#options;
    if (clock.isManual) return nowNanos(clock);
    const time = this.#look();
    if (time === undefined) return 0n as Nanos;
    return (BigInt(Math.floor(Math.min(time.believedMs, time.clockMs))) * 1_000_000n) as Nanos;
  }

  /**
   * Returns how far the clock is ahead of the believed time; the result is negative when it is
   * behind.
   */
  aheadMs(): number {
    const time = this.#look();
    return time === undefined ? 0 : time.clockMs - time.believedMs;
  }

  /** The number of tiles that would have expired if the clock were believed. */
  get keptTiles(): number {
    return this.#keptTiles;
  }

  /**
   * Takes the number of tiles that are kept because the clock is doubted, and logs it now and then.
   */
  keep(tiles: number): void {
    const { clock, logger } = this.#options;
    const time = this.#look();
    const hadTiles = this.#keptTiles > 0;
    this.#keptTiles = tiles;
    if (time === undefined) return;
    if (tiles === 0) {
      if (hadTiles) logger.info({}, 'the clock is believed again, and rows expire by it');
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
      'the clock is ahead of the time that has passed since it was last believed: rows that would ' +
        `expire by it are kept for another ${durationText(waitMs)}. If it is wrong, set it right ` +
        'before then; if the server or the machine was only off, nothing needs to be done',
    );
  }

  /** Writes down the believed time, if that was not done lately. */
  async store(): Promise<void> {
    const { clock, keptIn, logger } = this.#options;
    const time = this.#look();
    const elapsedMs = clock.elapsedMs();
    if (keptIn === undefined || time === undefined) return;
    if (elapsedMs - this.#keptMs < CLOCK_KEPT_EVERY_MS) return;
    this.#keptMs = elapsedMs;
    const { disk, folder } = keptIn;
    const path = `${folder}/${FILE_NAME}`;
    try {
      await replaceWhole(disk, path, new TextEncoder().encode(`${JSON.stringify(time)}\n`));
    } catch (err) {
      // The next start then takes an earlier time for the last one, and keeps rows for longer.
      logger.error({ err }, 'the time could not be written down for the next start');
    }
  }

  #look(): TrustedTime | undefined {
    if (this.#time === undefined) return undefined;
    const { clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    const passedMs = elapsedMs - this.#lookedMs;
    this.#lookedMs = elapsedMs;
    this.#time = lookAgain(this.#time, { clockMs: clock.nowMs(), passedMs });
    return this.#time;
  }

  async #read(): Promise<TrustedTime | undefined> {
    const { keptIn, logger } = this.#options;
    if (keptIn === undefined) return undefined;
    try {
      const bytes = await readWhole(keptIn.disk, `${keptIn.folder}/${FILE_NAME}`);
      return parseTime(new TextDecoder().decode(bytes));
    } catch (err) {
      if (!isMissing(err)) logger.error({ err }, 'the time of the last run cannot be read');
      return undefined;
    }
  }
}

/**
 * Returns the believed time as a clock, for other code that deletes data for good when its time is
 * over.
 */
export async function trustedClock(options: ExpiryClockOptions): Promise<Clock> {
  const { clock } = options;
  const expiry = new ExpiryClock(options);
  await expiry.open(() => undefined);
  const nowMs = () => Number(expiry.now() / 1_000_000n);
  return {
    nowMs,
    skewMs: () => Math.max(0, clock.nowMs() - nowMs()),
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

function durationText(ms: number): string {
  const minutes = Math.ceil(ms / 60_000);
  return minutes < 120 ? `${minutes} minutes` : `${Math.ceil(minutes / 60)} hours`;
}
