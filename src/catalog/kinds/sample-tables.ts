/** Tells which tables can hold the samples of metrics, which PromQL reads as they are stored. */
import type { TableEntry } from '../tables/entries.ts';

/** The rows of a view have to be computed, and those of a lookup table have no time. */
export function canHoldSamples({ view, schema }: TableEntry): boolean {
  return view === undefined && schema.kind.hasTime;
}
