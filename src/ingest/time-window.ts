/**
 * Decides which times a table accepts, and for which store:
 *
 *      start              memoryStart                 now        end
 *        │ slack │ magnetic    │ memory retention      │ future   │
 *        ├───────┴─────────────┼───────────────────────┴──────────┤
 *        │    magnetic store   │           memory store           │    magnetic writes on
 *        │      rejected  │slack          memory store           │    magnetic writes off
 *
 * The retentions are the table's current ones, and add up. The window is half-open. The slack makes
 * it 40 minutes wider than the retention, which is the width in the error messages of Timestream.
 * With magnetic writes on, times in the slack before memoryStart count for the magnetic store. For
 * batch loads they are always on. Rows in the slack before the magnetic retention have expired
 * already, so INSERT, which Timestream lacks, rejects them.
 */

import { PAST_SLACK_MS } from '../base/limits/write.ts';
import { compareInt64 } from '../base/numbers/int64.ts';
import type { Rules, TableEntry } from '../catalog/api.ts';
import { OUTSIDE_ANY_WINDOW, outsideWindow, type Rejection } from './reasons.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
const NANOS_PER_MS = 1_000_000;
/** Timestamps end in 2262, and bins need some room above a row. */
const LATEST_MS = Date.UTC(2250, 0);
const TWO_32 = 2 ** 32;

interface Halves {
  readonly lo: number;
  readonly hi: number;
}

export type Placement = 'memory' | 'magnetic' | 'outside';

export class TimeWindow {
  readonly #startMs: number;
  readonly #endMs: number;
  readonly #hasMagneticWrites: boolean;
  readonly #isLoad: boolean;
  readonly #rules: Rules;
  readonly #start: Halves;
  readonly #memoryStart: Halves;
  readonly #end: Halves;

  constructor(
    table: TableEntry,
    now: number,
    { isLoad = false, isInsert = false, rules = 'timestream' as Rules } = {},
  ) {
    const nowMs = Math.floor(now);
    const { retention, magneticWrites } = table;
    const memoryStartMs = nowMs - retention.memoryHours * HOUR_MS;
    const hasMagneticWrites = magneticWrites.enabled || isLoad;
    const magneticMs = hasMagneticWrites ? retention.magneticDays * DAY_MS : 0;
    this.#isLoad = isLoad;
    this.#hasMagneticWrites = hasMagneticWrites;
    const slackMs = isInsert && hasMagneticWrites ? 0 : PAST_SLACK_MS;
    this.#startMs = memoryStartMs - magneticMs - slackMs;
    this.#endMs = Math.min(nowMs + table.schema.kind.aheadMsMax, LATEST_MS);
    this.#rules = rules;
    this.#start = halvesOf(this.#startMs);
    this.#memoryStart = hasMagneticWrites ? halvesOf(memoryStartMs) : this.#start;
    this.#end = halvesOf(this.#endMs);
  }

  /** The store for a time in nanoseconds, which is given as halves. */
  classify(lo: number, hi: number): Placement {
    if (compareInt64(lo, hi, this.#end.lo, this.#end.hi) >= 0) return 'outside';
    if (compareInt64(lo, hi, this.#memoryStart.lo, this.#memoryStart.hi) >= 0) return 'memory';
    return compareInt64(lo, hi, this.#start.lo, this.#start.hi) >= 0 ? 'magnetic' : 'outside';
  }

  /**
   * The message names the store whose window is meant, which depends on the table's magnetic
   * writes.
   */
  rejection(time: bigint): Rejection {
    if (this.#isLoad) return OUTSIDE_ANY_WINDOW;
    const what = this.#hasMagneticWrites ? 'data ingestion window' : 'memory store';
    const rejection = outsideWindow(this.#startMs, this.#endMs, what);
    const isPast = time / BigInt(NANOS_PER_MS) < this.#endMs;
    if (isPast || this.#rules === 'timestream') return rejection;
    const advice = 'The table property future_window allows later times.';
    return { ...rejection, reason: `${rejection.reason} ${advice}` };
  }
}

/** Converts to nanoseconds in two steps, each of which is exact in doubles. */
function halvesOf(ms: number): Halves {
  const high = Math.floor(ms / TWO_32);
  const lowNanos = (ms - high * TWO_32) * NANOS_PER_MS;
  return { lo: lowNanos | 0, hi: (high * NANOS_PER_MS + Math.floor(lowNanos / TWO_32)) | 0 };
}
