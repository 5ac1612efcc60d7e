/**
 * Reads the state of a cluster at one point in time, for `tessera backup create`. The process is not
 * a member, and the members do not notice it. The ends of the shards' logs count only if the
 * metadata have not changed while they were read.
 */
import type { SourceState } from '../../backup/api.ts';
import { assertDefined } from '../../base/assert.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { catalogModel } from '../../catalog/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { readMetadata } from '../../substrate/metadata/api.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import {
  type LogBounds,
  type LogEntry,
  type LogFollower,
  LogTrimmed,
} from '../../substrate/wal/api.ts';
import { allShards } from '../../tiles/api.ts';
import { METADATA_LOG, shardLogName } from '../storage/data-directory.ts';
import { storageOfCluster } from './restored-cluster.ts';

export interface CopiedCluster {
  readonly objects: Objects;
  /** Throws LogTrimmed when the cluster changes too fast, so that it is worth another attempt. */
  capture(): Promise<SourceState>;
  close(): Promise<void>;
}

/** Throws UnusableDependency when there is no such cluster. */
export async function openCopiedCluster(options: {
  /** The settings of any member. */
  readonly config: Config;
  readonly scratch: string;
  readonly logger: Logger;
}): Promise<CopiedCluster> {
  const storage = await storageOfCluster(options);
  const { objects } = storage;
  const { logs, metadataZone } = assertDefined(storage.cluster, 'a cluster');
  // Opening the log of a cluster that is not there would create it.
  if ((await metadataZone()) === undefined) {
    await storage.release();
    const what = 'these NATS servers have no such cluster, or none of them leads its metadata';
    throw new UnusableDependency(`${what}; see --cell and --nats`);
  }
  const readers: { close(): Promise<void> }[] = [];
  const rangeOf = async (log: string) => {
    const follower = await logs.follow(log);
    readers.push(follower);
    const { first, durable } = await follower.bounds();
    return [log, { first, durable, entries: entriesIn(follower, { first, durable }) }] as const;
  };
  return {
    objects,
    async capture() {
      // A log that was truncated past its reader cannot catch up, so each attempt opens it again.
      const metadata = await storage.openMetadataLog();
      readers.push(metadata);
      const shape = { log: metadata, objects, model: catalogModel, prefix: METADATA_LOG };
      const { state, position } = await readMetadata(shape);
      const atMs = systemClock.nowMs();
      const shards = allShards(state);
      const ranges = await Promise.all(shards.map((shard) => rangeOf(shardLogName(shard))));
      // A record may say that rows have moved into an object.
      await metadata.catchUp();
      for await (const _ of metadata.read(position)) {
        throw new LogTrimmed('the metadata have changed in the meantime');
      }
      return {
        atMs,
        metadata: { state, position },
        metadataLog: METADATA_LOG,
        logs: new Map(ranges),
        credentials: undefined,
      };
    },
    async close() {
      for (const reader of readers) await reader.close();
      await storage.release();
    },
  };
}

/** Stops at the durable end, where the follower would wait for more entries. */
async function* entriesIn(
  follower: LogFollower,
  { first, durable }: LogBounds,
): AsyncGenerator<LogEntry> {
  if (first === durable) return;
  for await (const entry of follower.entries(first)) {
    yield entry;
    if (entry.index + 1 >= durable) return;
  }
}
