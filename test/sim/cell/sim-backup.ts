/**
 * The backup of a simulated cell, as its members write it, and a cell that is made of it, as
 * `tessera backup restore --into-cluster` does.
 */

import {
  CLUSTER_ID_KEY,
  findMoment,
  KeptForBackup,
  ObjectCopies,
  type Restored,
  restore,
  type StoredBackup,
  serverOf,
} from '../../../src/backup/api.ts';
import { SPARE_OBJECT_KEPT_MS } from '../../../src/base/limits/store.ts';
import { catalogModel } from '../../../src/catalog/api.ts';
import { nodeDisk } from '../../../src/host/node-disk.ts';
import { metadataCopy } from '../../../src/server/backup.ts';
import { ClusterBackup } from '../../../src/server/cluster-backup.ts';
import type { Rows } from '../../../src/server/rows.ts';
import type { ClusterSubstrate } from '../../../src/server/storage.ts';
import type { Stores } from '../../../src/server/stores.ts';
import { beginAnew } from '../../../src/substrate/metadata/api.ts';
import { STATE_UNKNOWN } from '../../../src/substrate/nats/api.ts';
import type { CellGround } from './sim-ground.ts';
import type { MemberAround } from './sim-member.ts';
import { NatsClient } from './sim-nats.ts';
import type { SimPlace } from './sim-network.ts';
import { SimProcess } from './sim-process.ts';
import { StoreClient } from './sim-store.ts';
import { slippedWritten } from './slips.ts';

const METADATA = 'metadata';
const KEPT_MS = 30 * 24 * 3_600_000;

export interface SimBackup {
  /** What the logs keep for the backup. */
  readonly kept: KeptForBackup;
  start(
    cluster: ClusterSubstrate,
    stores: { readonly metadata: Stores['metadata']; readonly rows: Rows },
  ): void;
}

export function openBackup(around: MemberAround, bus: SimPlace): SimBackup {
  const { ground, name: member, process, objects, logger, folder } = around;
  const { clock, timers } = process;
  const { random } = ground;
  const kept = new KeptForBackup({ bus, member, clock, timers, room: () => STATE_UNKNOWN });
  const drafts = `${folder}/backup`;
  const target = new StoreClient({ ...around, objects: ground.backup, place: 'backup' });
  let copied = 0;
  const count = (bytes: number): void => {
    copied += bytes;
  };
  const metrics = { bytes: { inc: count, total: () => copied }, failures: { inc() {} } };
  return {
    kept,
    start(cluster, { metadata, rows }) {
      new ClusterBackup({
        ...{ cluster, objects, metadata, random },
        rows: slippedWritten(rows, ground.slip),
        common: {
          ...{ files: undefined, clock, timers, keptMs: KEPT_MS, metrics, logger },
          async openTarget() {
            await nodeDisk.makeFolder(drafts);
            return { objects: target, drafts, close() {} };
          },
          trimLogs: () => rows.memory.trimLogs(),
          copyMetadata: () => metadataCopy(metadata),
          readCredentials: async () => undefined,
          copies: new ObjectCopies({
            ...{ disk: nodeDisk, random, onCopied: count },
            fetch: (key, path) => objects.getFile(key, path),
            onLost(key, what) {
              // Objects that no tile has any more are kept for a day, however late the backup is.
              const isOld = ground.time.dayMs - ground.putMs.get(key)! > SPARE_OBJECT_KEPT_MS;
              logger[isOld ? 'error' : 'fatal']({ key }, `an object ${what}`);
            },
          }),
        },
      });
    },
  };
}

/** Fills a new cell, whose members are started afterwards, with the newest moment of the backup. */
export async function restoreInto(ground: CellGround): Promise<Restored> {
  const { time, network, nats, objects, random, folder, backup } = ground;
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
  const client = new NatsClient({
    nats,
    network,
    time,
    process,
    name: 'restore',
    kept: undefined,
    full: ground.full,
  });
  const drafts = `${folder}/restore`;
  await nodeDisk.makeFolder(drafts);
  const log = await client.openMetadata();
  return await restore({
    ...{ stored, moment, metadataLog: METADATA, disk: nodeDisk, random },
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
