/**
 * Scales randomized tests by their iterations. TESSERA_TEST_SCALE is the share of the full counts
 * that a run has time for: `.ci/run` lowers it, and everything else uses the full counts.
 */
import { testSetting } from './environment.ts';

export const testScale = Number(testSetting('TESSERA_TEST_SCALE') ?? 1);

/** Returns this run's share of a count, but no less than a test needs to be meaningful. */
export function scaled(full: number, least = 1): number {
  return Math.max(Math.min(least, full), Math.ceil(full * testScale));
}

/**
 * Returns a function that selects the cases for the next round of a test. A full run has all cases
 * in every round. One that is scaled down has them take turns, so each occurs in any `rounds`
 * consecutive rounds.
 */
export function inTurns<T>(cases: readonly T[], rounds: number): () => readonly T[] {
  const length = Math.min(cases.length, scaled(cases.length, Math.ceil(cases.length / rounds)));
  let turn = 0;
  return () => Array.from({ length }, () => cases[turn++ % cases.length]!);
}
