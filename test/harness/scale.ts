/**
 * Scales long tests by their iterations. TESSERA_TEST_SCALE is the share of the full counts
 * that a run has time for: `.ci/run` lowers it, and everything else uses the full counts.
 */
import { testSeed } from '../support/test-seed.ts';
import { testSetting } from './environment.ts';

export const testScale = Number(testSetting('TESSERA_TEST_SCALE') ?? 1);

/** Returns this run's share of a count, but no less than a test needs to be meaningful. */
export function scaled(full: number, least = 1): number {
  return Math.max(Math.min(least, full), Math.ceil(full * testScale));
}

/**
 * Returns this run's share of a list of costly cases, but no fewer than `least`. They are spread
 * evenly over the list, and the seed shifts them, so that other seeds select the other cases.
 */
export function someOf<T>(cases: readonly T[], least: number): readonly T[] {
  const count = scaled(cases.length, least);
  return cases.filter((_, at) => ((at + testSeed - 1) * count) % cases.length < count);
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
