/** Chooses where a scan keeps the ordinals of its strings. */

import type { Split } from '../../operators/api.ts';
import type { SharedDerivedTexts } from '../kernel/rows/text-functions.ts';
import { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import type { ReadingThread } from './read-context.ts';
/** The dictionaries of files do not outlive a scan, so their ordinals are not worth keeping. */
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
