/** Builds a member's part in the moves of accounts between cells. */
import {
  type CallCell,
  type Cell,
  type CellApi,
  type CellDirectory,
  cellService,
  hasOpenWrites,
  startMoveUpkeep,
  type WritesQuestion,
} from '../../cells/api.ts';
import type { ServerDeps } from '../deps.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';

export interface Moves {
  readonly service: CellApi;
  /** Resolves when the other cells have been asked about their accounts for the first time. */
  readonly compared: Promise<unknown>;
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
    isWriting: (question: WritesQuestion) =>
      cluster
        ? hasOpenWrites(cluster.bus, runningMembers(rows), question)
        : cells.openWrites.lasts(question, timers),
    catalogBarrier: async () => await rows.catalogBarrier?.pass(),
    isOurs: () => isFirst(rows.memory),
  };
  const clients = () => {
    const others = [...cells.all.values()].filter(({ name }) => name !== cells.localCell);
    return new Map(others.flatMap((cell) => (callCell ? [[cell.name, callCell(cell)]] : [])));
  };
  const compared = cells.others.watch(clients, timers);
  const stops = [
    startMoveUpkeep(deps),
    () => compared.then((stop) => stop()),
    cluster && cells.openWrites.serve(cluster.bus, rows.name, timers),
  ];
  const stop = () => Promise.all(stops.map((each) => each?.()));
  return { service: cellService(deps), compared, stop };
}
