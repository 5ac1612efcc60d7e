/** Restores the backup of a simulated cell into a new one, as `tessera backup restore --into-cluster` does. */
import {
  CLUSTER_ID_KEY,
  findMoment,
  type Restored,
  restore,
  type StoredBackup,
  serverOf,
} from '../../../src/backup/api.ts';
import { catalogModel } from '../../../src/catalog/api.ts';
import { nodeDisk } from '../../../src/host/node-disk.ts';
import { beginAnew } from '../../../src/substrate/metadata/api.ts';
import type { CellGround } from './sim-ground.ts';
import { NatsClient } from './sim-nats.ts';
import { SimProcess } from './sim-process.ts';

const METADATA = 'metadata';

/** Fills a new cell, whose members are started afterwards, with the newest moment of the backup. */
export async function restoreInto(ground: CellGround): Promise<Restored> {
  const { time, objects, random, folder, backup } = ground;
  const stored: StoredBackup = {
    get: (key) => backup.get(key),
    copy: (key, path) => backup.getFile(key, path),
    list: (prefix) => backup.list(prefix),
    bytesOf: (prefix) => backup.bytesOf(prefix),
    close() {},
  };
  const moment = await findMoment(stored, Number.POSITIVE_INFINITY);
  if (moment === undefined) throw new Error('there is no backup');
  const process = new SimProcess(time);
  const client = new NatsClient({ ground, process, name: 'restore', kept: undefined });
  const drafts = `${folder}/restore`;
  await nodeDisk.makeFolder(drafts);
  const log = await client.openMetadata();
  return await restore({
    stored,
    moment,
    metadataLog: METADATA,
    disk: nodeDisk,
    random,
    into: {
      drafts,
      takeObject: (key, draft) => objects.putFileIfAbsent(key, draft),
      openLog: (name) => client.open(name, { writer: 'restore' }),
      takeFile: async () => {},
      writeCredentials: async () => {},
      async writeMetadata(state) {
        await objects.putIfAbsent(CLUSTER_ID_KEY, Buffer.from(serverOf(moment.point.chain)));
        const shape = { model: catalogModel, prefix: METADATA, objects };
        await beginAnew(log, shape, { ...state, owners: new Map() });
      },
    },
  });
}
