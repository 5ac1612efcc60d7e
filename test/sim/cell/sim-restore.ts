/** Restores the backup of a simulated cell into a new one, as `tessera backup restore --into-cluster` does. */
import {
  candidatesAt,
  forkedIdentity,
  listTimelines,
  type RestoreSummary,
  restore,
  restorePointOf,
} from '../../../src/backup/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { commitToCluster } from '../../../src/server/backup/restored-cluster.ts';
import { METADATA_LOG } from '../../../src/server/storage/data-directory.ts';
import type { Log } from '../../../src/substrate/wal/api.ts';
import type { CellGround } from './sim-ground.ts';
import { NatsClient } from './sim-nats.ts';
import { SimProcess } from './sim-process.ts';

/** Finds the newest restore point. Throws unless exactly one timeline could be meant. */
export async function newestPoint({ backup: files }: CellGround) {
  const candidates = candidatesAt(await listTimelines(files), Number.POSITIVE_INFINITY);
  const [candidate] = candidates;
  if (candidate === undefined || candidates.length > 1) {
    throw new Error(`the backup has ${candidates.length} timelines to choose from`);
  }
  const point = await restorePointOf(files, candidate, {
    metadataLog: METADATA_LOG,
    nowMs: Infinity,
  });
  return { files, candidate, point, metadataLog: METADATA_LOG };
}

/** Fills a new cell, whose members are started afterwards, with the newest restore point. */
export async function restoreInto(ground: CellGround): Promise<RestoreSummary> {
  const { time, objects, random, directory } = ground;
  const source = await newestPoint(ground);
  const identity = forkedIdentity(source.candidate, source.point, random);
  const process = new SimProcess(time);
  const client = new NatsClient({ ground, process, name: 'restore', watermark: undefined });
  const stagingDir = `${directory}/restore`;
  await nodeDisk.makeDirectory(stagingDir);
  const metadata = await client.openMetadata();
  const logs = new Map<string, Log>();
  return await restore({
    ...source,
    disk: nodeDisk,
    random,
    into: {
      stagingDir,
      takeObject: (key, staged) => objects.putFileIfAbsent(key, staged),
      async openLog(name) {
        const log = await client.open(name, { writer: 'restore' });
        logs.set(name, log);
        return log;
      },
      takeFile: async () => {},
      commit: ({ state }) => commitToCluster({ objects, metadata, logs }, { state, identity }),
    },
  });
}
