/** Feeds a kernel with the vectors of objects. */

import type { FragmentSource, ObjectSource } from '../fragment/fragment.ts';
import type { ReadContext, ReadingThread } from '../fragment/open-tiles.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';
import { SharedDerivedTexts } from '../kernel/rows/text-functions.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../kernel/vector-run.ts';
import { scanObject } from './object-scan.ts';

/** Yields blocks of partial groups, each of which is valid until the next one is requested. */
export async function* objectGroups(
  kernel: ScanKernel,
  objects: readonly ObjectSource[],
  thread: ReadingThread,
  reading: ReadContext,
): AsyncGenerator<PartialGroups, void> {
  const derived = new SharedDerivedTexts();
  const newRun = () => new VectorRun(kernel, ordinalsFor(objects, thread, derived));
  let run: VectorRun | undefined;
  for (const object of objects) {
    run ??= newRun();
    for await (const group of scanObject(kernel, object, {
      thread,
      reading,
      ordinals: run.ordinals,
    })) {
      run ??= newRun();
      group.feed(run);
      if (!run.isComplete) continue;
      yield run.partial();
      run = undefined;
    }
  }
  if (run !== undefined) yield run.partial();
}

/** The dictionaries of files do not outlive a scan, so their ordinals are not worth keeping. */
export function ordinalsFor(
  sources: readonly FragmentSource[],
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
