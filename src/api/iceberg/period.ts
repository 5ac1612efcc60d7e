/**
 * A period of a table is an Iceberg table of its own, named `table~2026`, `table~2026-12`,
 * `table~2026-12-03` or `table~2026-12-03-14`, in UTC. Engines read a table that is too large for
 * one snapshot in this way. No name of a real table has a tilde.
 */
import type { Nanos } from '../../base/brand.ts';
import { ALL_TIMES } from '../../base/types.ts';

export interface Period {
  /** The suffix of the name, with its tilde. It is empty for the whole table. */
  readonly suffix: string;
  readonly fromTime: Nanos;
  readonly untilTime: Nanos;
}

export const WHOLE_TABLE: Period = { suffix: '', ...ALL_TIMES };

/** Years outside 1700 to 2199 are near or beyond the range of timestamps. */
const SUFFIX = /~((?:1[7-9]|2[01])\d\d(?:-\d\d){0,3})$/;

/** A name without a valid period stays as it is, so it names no table if it has a tilde. */
export function splitPeriod(name: string): { readonly table: string; readonly period: Period } {
  const [suffix, text] = SUFFIX.exec(name) ?? [];
  const whole = { table: name, period: WHOLE_TABLE };
  if (suffix === undefined || text === undefined) return whole;
  const fields = text.split('-').map(Number);
  const fromMs = startMsOf(fields);
  // Date.UTC() accepts the 31st of February.
  if (!new Date(fromMs).toISOString().replace('T', '-').startsWith(text)) return whole;
  const untilMs = startMsOf(fields.with(-1, fields.at(-1)! + 1));
  const period = { suffix, fromTime: nanosOf(fromMs), untilTime: nanosOf(untilMs) };
  return { table: name.slice(0, -suffix.length), period };
}

function startMsOf([year = 0, month = 1, day = 1, hour = 0]: readonly number[]): number {
  return Date.UTC(year, month - 1, day, hour);
}

function nanosOf(timeMs: number): Nanos {
  return (BigInt(timeMs) * 1_000_000n) as Nanos;
}
