/**
 * Makes the parts of a server that read rows: query workers, decoded objects, the reader
 * of parts and the query service.
 */

import { queriesAtMembers } from '../api/api.ts';
import type { ShardId } from '../base/brand.ts';
import type { Caller } from '../base/caller.ts';
import { queryConcurrencyOf } from '../catalog/api.ts';
import type { ReadFragments } from '../cluster/api.ts';
import {
  type BackupReport,
  type ChangeRows,
  type ChangeTable,
  createQueryService,
  type QueryService,
  queryMetrics,
} from '../query/execute/api.ts';
import {
  type ObjectCache,
  Overlaps,
  type RemoteFragmentMetrics,
  remoteFragmentMetrics,
} from '../scan/api.ts';
import type { ServerDeps } from './deps.ts';
import type { DiskUsage, QueryWorkers } from './platform.ts';
import { fragmentReader, openObjectCache, openWorkerPool } from './query-workers.ts';
import type { Storage } from './storage.ts';
import type { Stores } from './stores.ts';

/** The query workers and decoded objects that all queries of a process use. */
export interface Reading {
  readonly room: QueryWorkers;
  readonly objectCache: ObjectCache;
  readonly rivals: Overlaps;
  /** Reads parts of queries, those of other members included. */
  readonly readFragments: ReadFragments;
  /** Counts what other processes read for this one; absent for a server alone. */
  readonly sent: RemoteFragmentMetrics | undefined;
}

export function openReading(
  parts: ServerDeps,
  { catalog, magnetic, rows: { memory, others } }: Stores,
  { spillDir }: Storage,
  disk: DiskUsage,
): Reading {
  const deps = { ...parts, magnetic, memory, spillDir, disk };
  const room = openWorkerPool(deps);
  const objectCache = openObjectCache(deps, room);
  catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    objectCache.forget([...change.tiles.retired].map((key) => magnetic.path(key)));
  });
  const hot = others && { catalog, isHeld: (shard: ShardId) => others.isHeld(shard) };
  const threadsOf = (accountId: string): number =>
    queryConcurrencyOf(catalog.forAccount(accountId).state.settings);
  const readers = { room, objectCache, memory, magnetic, threadsOf, ...(hot && { hot }) };
  const rivals = new Overlaps({ catalog, memory, magnetic, disk: parts.platform.disk });
  const sent = others && remoteFragmentMetrics(parts.registry);
  return { room, objectCache, rivals, sent, readFragments: fragmentReader(parts, readers) };
}

/** Parts of the server that are made after the query service. */
interface LaterParts {
  readonly backup: { reportsFor(caller: Caller): readonly BackupReport[] };
  readonly writing: { readonly changeRows: ChangeRows; readonly changeTable: ChangeTable };
}

export function newQueries(
  { config, logger, clock, registry, platform }: ServerDeps,
  { catalog, rows, magnetic, buckets }: Stores,
  {
    room,
    objectCache,
    rivals,
    readFragments,
    sent,
    later,
  }: Reading & {
    readonly later: () => LaterParts;
  },
): QueryService {
  const { memory, others, idPrefix, members } = rows;
  const queries = createQueryService({
    rivals,
    catalog,
    memory,
    magnetic,
    buckets,
    objectCache,
    readFragments,
    groupsBytesMax: config.fragmentGroupsBytesMax,
    room,
    clock,
    timers: platform.timers,
    logger,
    metrics: queryMetrics(registry),
    members,
    backups: (caller) => later().backup.reportsFor(caller),
    idPrefix,
    changeRows: (change, signal) => later().writing.changeRows(change, signal),
    changeTable: (request, by) => later().writing.changeTable(request, by),
    ...(others &&
      sent && {
        shared: {
          others,
          sharing: {
            readers: () => others.readers,
            cellsMax: config.fragmentCells,
            groupsBytesMax: config.fragmentGroupsBytesMax,
          },
          metrics: sent,
        },
      }),
  });
  return queriesAtMembers(queries, rows.peers, config.region);
}
