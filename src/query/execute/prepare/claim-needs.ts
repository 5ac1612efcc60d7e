/**
 * Secures the data that a physical plan reads. Choosing a plan has no side effects, so
 * open-statement.ts calls this file afterwards. It *pins* the plan's cached columns and objects
 * (Parquet files), which keeps them from being evicted or deleted until the statement's snapshot is
 * released. It also asks the caches to load what the plan did not find in them.
 *
 * The *root* of a plan is the part that runs in one local thread. Its *fragments* are the parts
 * that it sends to other threads or processes, which fetch their own files.
 */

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

/** What the caller needs in order to run a plan whose data has been secured. */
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

/**
 * Pins what the plan reads. It must be called while the snapshot is being opened, in the same turn
 * of the event loop in which the plan was chosen.
 */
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

/** Returns the file reads of the operator and its inputs, apart from those below exchanges. */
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
  for (const { scanned, objects: wanted, isOptional } of wantedSeries) {
    const objects = wanted.filter((object) =>
      isDecodable(object, scanned.measures, objectCache.textBytesMax),
    );
    // Beyond this number of values, other processes would share the scan, so it limits what is
    // worth caching here.
    const cellsMax = sharing?.readers().length ? sharing.cellsMax : undefined;
    const byKey = new Map(objects.map((object) => [object.key, object]));
    const splits = new ScanSplits(scanned, snapshot.table(scanned.table.id), magnetic);
    const decodable = splits.objects(objects);
    if (isOptional && !objectCache.hasFreeRoomFor(decodable)) continue;
    objectCache.want(decodable, cellsMax, ({ file, resident }) => {
      const object = assertDefined(byKey.get(file.key), 'a requested object');
      const isKept = ({ id, textBytes }: CachedObject['columns'][number]): boolean =>
        textBytes === undefined || resident.columns.some((column) => column.id === id);
      return { ...resident, columns: columnsIn(object, measuresOf(scanned.table)).filter(isKept) };
    });
  }
}
