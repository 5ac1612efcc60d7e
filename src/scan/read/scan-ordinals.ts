/**
 * Chooses whether a scan reuses the string numbering of earlier statements.
 *
 * Each tile and column has its own dictionary, so the same string has different codes in different
 * sources. Aggregates and searches map those codes to *ordinals*, small integers that are the same
 * for all sources. A thread can cache that mapping for each table.
 */

import type { Split } from '../../operators/api.ts';
import type { SharedDerivedTexts } from '../kernel/rows/text-functions.ts';
import { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import type { ReadingThread } from './read-context.ts';
/**
 * Uses the thread's cache if the scan reads a tile or an object whose columns are cached. The
 * dictionaries of files do not outlive a scan, so their ordinals are not worth keeping.
 */
export function ordinalsFor(
  sources: readonly Split[],
  { ordinals }: ReadingThread,
  derived?: SharedDerivedTexts,
): ScanOrdinals {
  const [table] = sources.flatMap((source) => {
    if (source.kind === 'object') return source.isCached ? source.resident.table : [];
    return source.kind === 'tile' ? source.tile.table : [];
  });
  const cache = table === undefined ? undefined : ordinals;
  return new ScanOrdinals(derived, cache && ((name) => cache.of(`${table} ${name}`)));
}
