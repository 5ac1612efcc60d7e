/** Keeps what a physical plan reads for as long as its snapshot, and tells the caches about it. */

import { assertDefined } from '../../../base/assert.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import { type CachedObject, columnsIn, isDecodable, measuresOf } from '../../../operators/api.ts';
import type { TableSnapshot } from '../../../scan/api.ts';
import type { Needs } from '../../physical/choose/statistics.ts';
import { ScanSplits } from '../../physical/scan-splits.ts';
import type { ScanDeps } from './scan-sources.ts';

export interface Claims {
  /** To be called before the plan runs, if its objects have to be copied or checked first. */
  readonly fetch: (() => Promise<void>) | undefined;
  /** Present if the plan pins some objects only while it reads them. */
  readonly pinObject: PinObject | undefined;
}

/** It must be called in the turn in which the plan was chosen, while the snapshot opens. */
export function claimNeeds(needs: Needs, snapshot: TableSnapshot, deps: ScanDeps): Claims {
  const { pinned, held, streamed } = needs;
  if (needs.readsColumns) snapshot.adopt(deps.memory.blocks.pin());
  requestFromCaches(needs, snapshot, deps);
  if (held.length > 0) snapshot.hold(held);
  return {
    fetch: pinned.length === 0 ? undefined : snapshot.pin(pinned).fetch,
    pinObject: streamed.length === 0 ? undefined : snapshot.hold(streamed).pinInTurn(streamed),
  };
}

/** Large columns are decoded only if a scan names them. */
export function requestFromCaches(
  { wantedColumns, wantedSeries }: Needs,
  snapshot: TableSnapshot,
  { objectCache, sharing, magnetic }: ScanDeps,
): void {
  if (objectCache === undefined) return;
  for (const requests of wantedColumns) objectCache.columns.want(requests);
  for (const { scanned, objects: wanted } of wantedSeries) {
    const objects = wanted.filter((object) =>
      isDecodable(object, scanned.measures, objectCache.textBytesMax),
    );
    // With more cells, other processes would share the reading.
    const cellsMax = sharing?.readers().length ? sharing.cellsMax : undefined;
    const byKey = new Map(objects.map((object) => [object.key, object]));
    const splits = new ScanSplits(scanned, snapshot.table(scanned.table.id), magnetic);
    objectCache.want(splits.objects(objects), cellsMax, ({ file, resident }) => {
      const object = assertDefined(byKey.get(file.key), 'a requested object');
      const isKept = ({ id, textBytes }: CachedObject['columns'][number]): boolean =>
        textBytes === undefined || resident.columns.some((column) => column.id === id);
      return { ...resident, columns: columnsIn(object, measuresOf(scanned.table)).filter(isKept) };
    });
  }
}
