/** The time range of a generated table, and the order in which its rows arrive. */

export interface Timeline {
  readonly rows: number;
  readonly fromMs: number;
  readonly untilMs: number;
  /** Fraction of the time range, at its end, that holds the recent rows. */
  readonly hotShare: number;
  /** Fraction of the rows that arrive late, after all others. */
  readonly lateShare: number;
}

/** Old rows are loaded first, then recent rows, then late rows from the whole time range. */
export type Phase = 'old' | 'recent' | 'late';

/** This fraction of the late rows are duplicates, as from clients that retry their writes. */
const DUPLICATE_SHARE = 0.1;

/** `lateness` is a uniform random number divided by `lateShare`, so it is below 1 for late rows. */
export function isSentIn(phase: Phase, isRecent: boolean, lateness: number): boolean {
  const isLate = lateness < 1;
  if (phase === 'late') return isLate;
  return isRecent === (phase === 'recent') && (!isLate || lateness < DUPLICATE_SHARE);
}
