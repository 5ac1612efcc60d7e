/**
 * Adds shards to a running cluster:
 *
 *   create their WALs ──► record the new number ──► members take them over ──► response
 *
 * Queries and writes wait for every recorded shard to have an owner. Creating a WAL takes much
 * longer than taking it over, so that comes first. An attempt that fails leaves only empty WALs,
 * which the next one uses.
 */
import type { ShardId } from '../base/brand.ts';
import { validation } from '../base/errors.ts';
import { SHARDS_MAX } from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import { type FollowedLogs, StaleWriter } from '../substrate/wal/api.ts';
import { allShards } from '../tiles/api.ts';
import type { Members } from './members.ts';

export interface ShardCountOptions {
  readonly catalog: Catalog;
  readonly members: Members;
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  /** Resolves when every shard has an owner. */
  readonly untilOwned: () => Promise<unknown>;
}

/** Is idempotent. Throws ValidationException if the cluster cannot have this number of shards. */
export async function raiseShardCount(total: number, options: ShardCountOptions): Promise<void> {
  const { catalog, untilOwned } = options;
  await catalog.catchUp();
  check(total, options);
  for (const shard of allShards({ shards: total })) await createLog(shard, options);
  // That may have taken long enough for an older member to start.
  check(total, options);
  await catalog.addShards(total);
  await untilOwned();
}

function check(total: number, { catalog }: ShardCountOptions): void {
  const { shards } = catalog.state;
  if (total < shards) {
    throw validation(`The cluster has ${shards} shards, and their number cannot be lowered.`);
  }
  if (total > SHARDS_MAX) throw validation(`A cluster can have at most ${SHARDS_MAX} shards.`);
  if (total > shards) catalog.compatibility.require('added-shards');
}

async function createLog(shard: ShardId, options: ShardCountOptions): Promise<void> {
  const { catalog, members, logs, logName } = options;
  // Opening the WAL of an existing shard would interrupt its owner.
  const isWanted = (): boolean => shard >= catalog.state.shards;
  if (!isWanted()) return;
  try {
    const log = await logs.open(logName(shard), { writer: members.self.name, isWanted });
    await log.close();
  } catch (error) {
    // A concurrent request has created the WAL.
    if (!(error instanceof StaleWriter)) throw error;
  }
}
