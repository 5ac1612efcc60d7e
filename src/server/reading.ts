/**
 * Makes the parts of a server that read rows: query workers, decoded objects, the reader
 * of parts and the query service.
 */
import type { ShardId } from '../base/brand.ts';
import type { Caller } from '../base/caller.ts';
import { queryPlacesOf } from '../catalog/api.ts';
import type { ReadParts } from '../nodes/api.ts';
import {
  type BackupReport,
  type ChangeRows,
  type ChangeTable,
  createQueryService,
  type QueryService,
  queryMetrics,
} from '../query/execute/api.ts';
import {
  type ResidentObjects,
  Rivals,
  type SentPartsMetrics,
  sentPartsMetrics,
} from '../scan/api.ts';
import { queriesAtMembers } from '../wire/api.ts';
import type { Parts } from './parts.ts';
import type { DiskUsage, QueryWorkers } from './platform.ts';
import { openResidents, openRoom, partReader } from './room.ts';
import type { Storage } from './storage.ts';
import type { Stores } from './stores.ts';

/** The query workers and decoded objects that all queries of a process use. */
export interface Reading {
  readonly room: QueryWorkers;
  readonly residents: ResidentObjects;
  readonly rivals: Rivals;
  /** Reads parts of queries, those of other members included. */
  readonly readParts: ReadParts;
  /** Counts what other processes read for this one; absent for a server alone. */
  readonly sent: SentPartsMetrics | undefined;
}

export function openReading(
  parts: Parts,
  { catalog, magnetic, rows: { memory, others } }: Stores,
  { spillFolder }: Storage,
  disk: DiskUsage,
): Reading {
  const around = { ...parts, magnetic, memory, spillFolder, disk };
  const room = openRoom(around);
  const residents = openResidents(around, room);
  catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    residents.forget([...change.tiles.retired].map((key) => magnetic.path(key)));
  });
  const hot = others && { catalog, isHeld: (shard: ShardId) => others.isHeld(shard) };
  const threadsOf = (accountId: string): number =>
    queryPlacesOf(catalog.forAccount(accountId).state.settings);
  const readers = { room, residents, memory, magnetic, threadsOf, ...(hot && { hot }) };
  const rivals = new Rivals({ catalog, memory, magnetic, disk: parts.platform.disk });
  const sent = others && sentPartsMetrics(parts.registry);
  return { room, residents, rivals, sent, readParts: partReader(parts, readers) };
}

/** Parts of the server that are made after the query service. */
interface LaterParts {
  readonly backup: { reportsFor(caller: Caller): readonly BackupReport[] };
  readonly writing: { readonly changeRows: ChangeRows; readonly changeTable: ChangeTable };
}

export function newQueries(
  { config, logger, clock, registry, platform }: Parts,
  { catalog, rows, magnetic, buckets }: Stores,
  {
    room,
    residents,
    rivals,
    readParts,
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
    residents,
    readParts,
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
