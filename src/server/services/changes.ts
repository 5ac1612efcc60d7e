/** Builds the transactions, and what else statements need in order to change tables. */

import { AuditLog } from '../../access/api.ts';
import type { CreatorOf } from '../../base/caller.ts';
import { BATCH_LOAD_MEMORY_SHARE } from '../../base/limits/batch-load.ts';
import { destinationsFor } from '../../host/config/notification-config.ts';
import { auditLogger } from '../../host/logger.ts';
import type { QueryEngine } from '../../query/execute/api.ts';
import type { ChangeDeps } from '../../statements/api.ts';
import { shardOf } from '../../tiles/api.ts';
import { Transactions } from '../../transactions/api.ts';
import type { ServerDeps } from '../deps.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { Stores } from '../storage/stores.ts';
import type { Writing } from './writing.ts';
import { crashingAt } from './writing.ts';

export function newChanges(
  context: ServerDeps,
  stores: Stores,
  { ingest, tileScheduler, bulkLoads }: Writing,
  { engine, creatorOf }: { readonly engine: QueryEngine; readonly creatorOf: CreatorOf },
): ChangeDeps {
  const { clock, config, platform, logger, registry } = context;
  const { catalog, rows } = stores;
  const { memory } = rows;
  const common = {
    catalog,
    clock,
    engine,
    timers: platform.timers,
    keepDeletedMs: config.keepDeletedMs,
  };
  const transactions = new Transactions({
    ...stores,
    ...common,
    memory,
    ingest,
    creatorOf,
    logger,
    registry,
    random: platform.random,
    scheduler: tileScheduler,
    keepsDeleted: config.keepDeletedMs > 0,
    auditLog: new AuditLog({ clock: platform.clock, logger: auditLogger(logger) }),
    reached: crashingAt(context),
    member: rows.name,
    runningMembers: rows.peers && (() => runningMembers(rows)),
    recoversOthers: () => isFirst(memory),
    isOwned: (tile) => memory.isOwned(shardOf(tile, catalog.state)),
    catalogBarrier: async () => await rows.catalogBarrier?.pass(),
  });
  const excessBytes = (): number => memory.excessBytes(BATCH_LOAD_MEMORY_SHARE);
  const destinationsOf = (accountId: string) =>
    destinationsFor(config.notifications.destinations, accountId).map(({ name }) => name);
  return { ...common, transactions, bulkLoads, excessBytes, destinationsOf, region: config.region };
}
