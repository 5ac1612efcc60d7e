/** Builds a member's part in the moves of accounts between cells. */
import {
  type CallCell,
  type Cell,
  type CellApi,
  type CellDirectory,
  cellService,
  hasOpenWrites,
  startMoveUpkeep,
  watchOtherCells,
} from '../../cells/api.ts';
import type { ServerDeps } from '../deps.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';

export interface Moves {
  readonly service: CellApi;
  stop(): Promise<unknown>;
}

interface MovesOptions {
  readonly cells: CellDirectory;
  readonly accountOf: (key: string) => string;
  readonly callCell: ((cell: Cell) => CallCell) | undefined;
}

export function startMoves(
  { config, platform, logger }: ServerDeps,
  { objects, cluster }: Storage,
  stores: Stores,
  { cells, accountOf, callCell }: MovesOptions,
): Moves {
  const { rows } = stores;
  const { disk, clock, timers } = platform;
  const deps = {
    ...stores,
    objects,
    cells,
    accountOf,
    callCell,
    disk,
    clock,
    timers,
    logger,
    store: config.store && (config.store.endpoint ?? 'Amazon S3'),
    usage: () => ({
      members: runningMembers(rows).length,
      memoryShare: rows.memory.usage().usedBytes / config.memoryStoreBytesMax,
    }),
    isWriting: async (accountId: string) =>
      cluster
        ? hasOpenWrites(cluster.bus, runningMembers(rows), accountId)
        : cells.openWrites.has(accountId),
    catalogBarrier: async () => await rows.catalogBarrier?.pass(),
    isOurs: () => isFirst(rows.memory),
  };
  const stops = [
    startMoveUpkeep(deps),
    callCell && watchOtherCells({ cells, callCell, timers }),
    cluster && cells.openWrites.serve(cluster.bus, rows.name),
  ];
  return { service: cellService(deps), stop: () => Promise.all(stops.map((stop) => stop?.())) };
}
