/**
 * One member of a simulated cell: the parts of a server, connected as src/server does it, over
 * simulated time, network, logs and object store. Everything in between is the product's own code.
 */

import {
  type Catalog,
  type CatalogRecord,
  type CatalogState,
  catalogModel,
  createCatalog,
  storedObjects,
} from '../../../src/catalog/api.ts';
import { singleCell } from '../../../src/cells/api.ts';
import type { Logger } from '../../../src/host/logger.ts';
import { createRegistry } from '../../../src/host/metrics.ts';
import { nodeDisk } from '../../../src/host/node-disk.ts';
import { MagneticStore, magneticMetrics } from '../../../src/magnetic/api.ts';
import type { ReadParts } from '../../../src/nodes/api.ts';
import { createQueryService, queryMetrics } from '../../../src/query/execute/api.ts';
import {
  PartRunner,
  partRunnerMetrics,
  ResidentObjects,
  Rivals,
  sentPartsMetrics,
} from '../../../src/scan/api.ts';
import { type Rows, shareRows } from '../../../src/server/rows.ts';
import { type Metadata, openMetadata } from '../../../src/substrate/metadata/api.ts';
import { STATE_UNKNOWN } from '../../../src/substrate/nats/api.ts';
import type { Objects } from '../../../src/substrate/objects/api.ts';
import { believedClock } from '../../../src/tasks/api.ts';
import { type MemberDoors, makeOperations, memberRoutes } from '../../../src/wire/api.ts';
import type { OperationParts } from '../../../src/wire/operation.ts';
import { InProcessWorkers } from '../../support/in-process-workers.ts';
import { ACCOUNT, OWNER } from '../../support/new-catalog.ts';
import { NO_TRAIL } from '../../support/no-trail.ts';
import { apiRoute } from './api-route.ts';
import { openBackup, type SimBackup } from './sim-backup.ts';
import { diskOf } from './sim-disk.ts';
import type { CellGround } from './sim-ground.ts';
import { NatsClient } from './sim-nats.ts';
import type { SimProcess } from './sim-process.ts';
import { StoreClient } from './sim-store.ts';
import { startWork } from './sim-work.ts';
import { slippedKept, slippedLogs, slippedMetadata, slippedRows } from './slips.ts';

const MB = 1024 * 1024;

export interface SimMember {
  readonly name: string;
  readonly process: SimProcess;
  readonly catalog: Catalog;
  readonly rows: Rows;
  readonly backup: SimBackup;
}

export interface MemberIdentity {
  readonly name: string;
  readonly zone: string;
  readonly process: SimProcess;
}

/** What the parts of a member have in common. */
export interface MemberAround extends MemberIdentity {
  readonly ground: CellGround;
  readonly objects: Objects;
  readonly logger: Logger;
  readonly folder: string;
}

/** Resolves when the member can serve. */
export async function openMember(ground: CellGround, self: MemberIdentity): Promise<SimMember> {
  const { time, network, nats, random, engine, slip } = ground;
  const { name, zone, process } = self;
  const { timers, clock } = process;
  const logger = loggerOf(ground, name);
  const registry = createRegistry();
  const place = network.join(name, process);
  const objects = new StoreClient({ ground, objects: ground.objects, place: 'store', ...self });
  const folder = `${ground.folder}/${name}`;
  const around: MemberAround = { ...self, ground, objects, logger, folder };
  const backup = openBackup(around, place);
  const kept = slippedKept(backup.kept, slip);
  const client = new NatsClient({ nats, network, time, process, name, kept, full: ground.full });
  const logs = slippedLogs(client, slip);
  const metadata = await openCatalog(around, client);
  const catalog = createCatalog({ metadata, clock, accountId: ACCOUNT });
  const magnetic = await openMagnetic(around, catalog);
  const doors: MemberDoors = { callerOf: async () => OWNER };
  const cluster = {
    ...{ bus: place, logs, natsServers: () => new Map(), natsState: () => STATE_UNKNOWN },
    ...{ metadataZone: async () => ground.leaderZone, keptForBackup: backup.kept },
  };
  const sharing = await shareRows(cluster, {
    ...{ catalog, memoryLimitBytes: 64 * MB, registry, logger, clock, timers },
    ...{ shards: ground.shards, self: { name, zone, url: `http://${name}` }, post: place.post },
    takeHere: (decoded, own) => doors.ingest!.writeShards(decoded, own),
    readHere: (request, signal) => doors.readParts!(request, signal),
  });
  const rows = slippedRows(sharing, slip);
  const { memory } = rows;
  const room = new InProcessWorkers(engine, memory, {
    workers: 1,
    during: (work) => time.during(work),
    onKilled: (close) => process.onEnd(close),
  });
  const residents = new ResidentObjects({
    ...{ memory, magnetic, bytesMax: MB },
    decode: (object, lent) => room.decode(object, lent),
    onFailed: (err) => logger.warn({ err }, 'an object could not be decoded'),
  });
  catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    residents.forget([...change.tiles.retired].map((key) => magnetic.path(key)));
  });
  const rivals = new Rivals({ catalog, memory, magnetic, disk: nodeDisk });
  const runner = new PartRunner({
    ...{ memory, magnetic, residents, timers, threads: room.workers },
    read: (part, signal) => room.read(part, signal),
    metrics: partRunnerMetrics(registry),
    hot: { catalog, isHeld: (shard) => rows.others!.isHeld(shard) },
  });
  const readParts: ReadParts = (request, signal) => runner.run(request, signal);
  const queries = createQueryService({
    ...{ catalog, memory, magnetic, residents, rivals, readParts, room, clock, timers, logger },
    ...{ metrics: queryMetrics(registry), members: rows.members, idPrefix: rows.idPrefix },
    changeRows: (change, signal) => work.changeRows(change, signal),
    shared: {
      others: rows.others!,
      sharing: {
        readers: () => rows.others!.readers,
        cellsMax: random.integer(2) === 0 ? 1000 : 1e6,
        groupsBytesMax: MB,
      },
      metrics: sentPartsMetrics(registry),
    },
  });
  const work = startWork(around, { catalog, rows, magnetic, residents, rivals, queries, registry });
  // Requests of other members are answered before this one has all rows.
  Object.assign(doors, { readParts, ingest: work.ingest });
  place.open([...memberRoutes(doors, ''), apiRoute(doors)]);
  await rows.recover({});
  work.begin();
  backup.start(cluster, { metadata, rows });
  const parts = { trail: NO_TRAIL, catalog, queries, clock, cells: singleCell(), ...rows, ...work };
  doors.operations = makeOperations(parts as unknown as OperationParts);
  return { name, process, catalog, rows, backup };
}

function openCatalog(
  { ground, objects, logger }: MemberAround,
  client: NatsClient,
): Promise<Metadata<CatalogState, CatalogRecord>> {
  return client.openMetadata().then((log) =>
    openMetadata({
      log: slippedMetadata(log, ground.slip),
      objects,
      model: catalogModel,
      prefix: 'metadata',
      snapshotRecords: 60,
      onSnapshotFailed: (err) => logger.warn({ err }, 'metadata snapshot failed'),
      onLost: (err) => logger.fatal({ err }, 'the metadata cannot be followed any more'),
    }),
  );
}

async function openMagnetic(
  { ground, name, process, objects, logger, folder }: MemberAround,
  catalog: Catalog,
): Promise<MagneticStore> {
  const { timers, longClock } = process;
  await nodeDisk.makeFolder(folder);
  const disk = diskOf({ ground, name });
  const magnetic = await MagneticStore.open({
    ...{ objects, folder, fileBytesMax: 2 ** 30, disk, timers, logger, random: ground.random },
    clock: await believedClock({ clock: longClock, keptIn: { disk, folder }, logger }),
    metrics: magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 })),
  });
  const { lost } = await magnetic.collectGarbage(
    async () => new Set(storedObjects(catalog.state).map(({ key }) => key)),
  );
  if (lost.length > 0) logger.fatal({ lost }, 'objects of tiles are missing');
  catalog.onChange((change) => {
    if ('tiles' in change) magnetic.retire(change.tiles.retired);
  });
  return magnetic;
}

function loggerOf({ log }: CellGround, member: string): Logger {
  const at =
    (level: string) =>
    (what: unknown, text?: string): void =>
      log(member, level, what, text);
  const levels = ['debug', 'info', 'warn', 'error', 'fatal'] as const;
  return Object.fromEntries(levels.map((level) => [level, at(level)])) as unknown as Logger;
}
