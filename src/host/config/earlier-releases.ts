/** The releases that `--compatible-with` accepts. */
export type EarlierRelease = '0.4.0' | '0.5.0' | '0.6.0';

/** What an operator does without while a rollback to the release stays possible. */
export const HELD_BACK: Readonly<Record<EarlierRelease, string>> = {
  '0.4.0': 'tables are not re-tiled, and sources of materialized views do not expire',
  '0.5.0': 'rows that cannot be sealed keep the WAL from being truncated',
  '0.6.0': 'a mutation can change about 2,000 objects at most, and alerts cannot be created',
};
