/** Keeps what a physical plan reads for as long as its snapshot, and tells the caches about it. */

import { assertDefined } from '../../../base/assert.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import { type FileRead, Requester, type StoreTraffic } from '../../../magnetic/api.ts';
import {
  type CachedObject,
  columnsIn,
  fileReadsOf,
  isDecodable,
  measuresOf,
  seriesReadsOf,
} from '../../../operators/api.ts';
import type { TableSnapshot } from '../../../scan/api.ts';
import type { Needs } from '../../physical/choose/statistics.ts';
import type { Choice } from '../../physical/choose-plan.ts';
import { exchangesOf, inputsOf, isFragment, type Operator } from '../../physical/physical-plan.ts';
import { ScanSplits } from '../../physical/scan-splits.ts';
import type { ScanDeps } from './scan-sources.ts';

export interface Claims {
  /**
   * To be called before the plan runs, if some of its files have to be fetched or checked first.
   */
  readonly fetch: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** Present if the root has to pin each file when it reads it. */
  readonly pinObject: PinObject | undefined;
  /** What the root has read from the object store. */
  readonly traffic: StoreTraffic | undefined;
}

const NO_CLAIMS: Claims = { fetch: undefined, pinObject: undefined, traffic: undefined };

/** It must be called in the turn in which the plan was chosen, while the snapshot opens. */
export function claimNeeds(
  { physical, needs }: Pick<Choice, 'physical' | 'needs'>,
  snapshot: TableSnapshot,
  deps: ScanDeps,
): Claims {
  if (needs.readsColumns) snapshot.adopt(deps.memory.blocks.pin());
  requestFromCaches(needs, snapshot, deps);
  const fragments = exchangesOf(physical).flatMap((exchange) => exchange.fragments);
  if (fragments.length > 0)
    snapshot.hold(fragments.flatMap(fileReadsOf).map(({ object }) => object));
  const reads = readsOf(physical.root);
  if (reads.length + needs.pinned.length === 0) return NO_CLAIMS;
  const requester = new Requester('query');
  snapshot.adopt({ release: () => requester.cancel() });
  const pinned = snapshot.pin(needs.pinned, requester);
  const own = snapshot.read(reads, requester);
  const fetch = async (signal: AbortSignal): Promise<void> => {
    await requester.until(signal, () => Promise.all([pinned.fetch?.(), own.fetch?.()]));
  };
  const isHere = (pinned.fetch ?? own.fetch) === undefined;
  return {
    fetch: isHere ? undefined : fetch,
    pinObject: own.pinObject,
    traffic: requester.traffic,
  };
}

function readsOf(operator: Operator): readonly FileRead[] {
  if (isFragment(operator)) return fileReadsOf(operator);
  if (operator.kind === 'output') return fileReadsOf(operator.input);
  if (operator.kind !== 'promql') return inputsOf(operator).flatMap(readsOf);
  return operator.task.scans.flat().flatMap(({ input }) => seriesReadsOf(input));
}

/**
 * Tells the caches what the plan would have liked to find in them, so that they can load it for
 * later statements. Large columns are decoded only if a scan names them.
 */
export function requestFromCaches(
  { wantedColumns, wantedSeries, wantedLastValues }: Needs,
  snapshot: TableSnapshot,
  { objectCache, lastValueCache, sharing, magnetic }: ScanDeps,
): void {
  for (const { table, objects, measures } of wantedLastValues)
    lastValueCache?.want(table, objects, measures);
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
