/**
 * Speeds up conditions such as `trace_id = '…'` on tiles in memory. A tile stores each string as an
 * integer *code* of its dictionary. The planner looks up the constants here, because only the main
 * thread has the hash tables of the dictionaries. A tile that lacks a required string is then not
 * read at all, and in the others the filter compares codes instead of strings
 * (kernel/rows/text-test.ts).
 */
import type { TileSnapshot } from '../../memory/api.ts';
import { equalityOf, type RowFilter } from '../../operators/api.ts';

/** The main thread makes at most this many lookups for one scan, which take a few milliseconds. */
const LOOKUPS_MAX = 16_384;

/**
 * Returns the snapshots that may have rows that pass all filters, with the codes of the constants
 * added as `knownCodes` (-1 for a string that the tile lacks). The rows must need no deduplication:
 * leaving out a tile could otherwise expose an older version of one of its rows.
 */
export function withKnownCodes(
  snapshots: readonly TileSnapshot[],
  filters: readonly RowFilter[] = [],
): readonly TileSnapshot[] {
  const texts = filters.flatMap(constantsIn);
  // A lone surrogate has no UTF-8 encoding, and would find the replacement character.
  const isUsable = texts.length > 0 && texts.every((text) => text.isWellFormed());
  if (!isUsable || texts.length * snapshots.length > LOOKUPS_MAX) return snapshots;
  // Each entry lists the strings of one `=` or `IN`. A tile must have at least one of each list.
  const required = filters.flatMap((filter) => {
    const equality = plainEqualityOf(filter);
    return equality === undefined || equality.isNegated ? [] : [equality.texts];
  });
  return snapshots.flatMap((snapshot) => {
    const knownCodes = new Map<string, number>();
    for (const text of texts) {
      const code = snapshot.codeOf(text);
      if (code === undefined) return snapshot;
      knownCodes.set(text, code);
    }
    if (required.some((options) => options.every((text) => knownCodes.get(text) === -1))) return [];
    const { descriptor } = snapshot;
    const dictionary = { ...descriptor.dictionary, knownCodes };
    return { ...snapshot, descriptor: { ...descriptor, dictionary } };
  });
}

function constantsIn(filter: RowFilter): readonly string[] {
  if (filter.kind === 'and' || filter.kind === 'or') return filter.operands.flatMap(constantsIn);
  if (filter.kind === 'not') return constantsIn(filter.operand);
  return plainEqualityOf(filter)?.texts ?? [];
}

function plainEqualityOf(filter: RowFilter): ReturnType<typeof equalityOf> {
  const isPlain = filter.kind === 'text' && filter.functions === undefined;
  return isPlain ? equalityOf(filter.condition) : undefined;
}
