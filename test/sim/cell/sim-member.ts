/**
 * One member of a simulated cell. It is built by the production composition root, from a real
 * configuration, on simulated storage and a simulated platform (sim-platform.ts). Nothing is wired
 * here, so whatever a server does behind its HTTP listener, a simulated member does too.
 */

import { Registry } from 'prom-client';
import { AuditLog } from '../../../src/access/api.ts';
import { Readiness } from '../../../src/api/admin/api.ts';
import { workerRoutes } from '../../../src/api/api.ts';
import { BackupWatermark } from '../../../src/backup/api.ts';
import { CellDirectory, CellSecrets, singleCell } from '../../../src/cells/api.ts';
import { newMemberToken } from '../../../src/cluster/api.ts';
import { type Config, type MemberRole, readConfig } from '../../../src/host/config/config.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import type { Logger } from '../../../src/host/logger.ts';
import type { ServerDeps } from '../../../src/server/deps.ts';
import {
  type Listener,
  type ListenerDeps,
  type Member,
  startMember,
} from '../../../src/server/member.ts';
import { newGuard, newProtocolEndpoints } from '../../../src/server/network/endpoints.ts';
import {
  bucketDirOf,
  magneticDirOf,
  spillDirOf,
} from '../../../src/server/storage/data-directory.ts';
import type { Storage } from '../../../src/server/storage/storage.ts';
import { openWorker } from '../../../src/server/worker.ts';
import { STATE_UNKNOWN } from '../../../src/substrate/nats/api.ts';
import { ACCOUNT } from '../../support/components/new-catalog.ts';
import { stageOften } from '../../support/components/stage-often.ts';
import { apiRoute } from './api-route.ts';
import { auditHolds, UNHELD_READ } from './hold-auditor.ts';
import { CELLS, type CellGround } from './sim-ground.ts';
import { NatsClient } from './sim-nats.ts';
import type { SimPlace } from './sim-network.ts';
import { type MemberContext, simPlatform } from './sim-platform.ts';
import { simRequestThread } from './sim-request-thread.ts';
import { StoreClient } from './sim-store.ts';

/** The number of shards with which a cell starts. */
export const SHARDS = 4;
/** Tiles are so small that a few hundred rows are enough for cuts, seals and compactions. */
const TILE_ROWS = 200;
const SNAPSHOT_RECORDS = 60;
/** The configuration requires addresses and keys, but the simulated ports never use them. */
const UNUSED_ADDRESS = '127.0.0.1:1';
const DUMMY_KEY = { accessKeyId: 'simulated', secretAccessKey: 'simulated' };
const CREDENTIALS = { keys: [DUMMY_KEY], file: undefined };
const TWO_CELLS = {
  cells: new Map(CELLS.map((name) => [name, { name }])),
  accounts: new Map(),
  defaultCell: CELLS[0],
  cachePeriodMinutes: 1,
};

export interface SimMember extends Member {
  readonly name: string;
}

/** Resolves when the member serves. */
export async function openMember(
  context: MemberContext,
  role: MemberRole = 'all',
): Promise<SimMember> {
  const { ground, name, process } = context;
  const place = ground.network.join(name, process);
  const parts: ServerDeps = {
    config: { ...configOf(context, role), cell: ground.cell },
    logger: loggerOf(ground, name),
    registry: new Registry(),
    readiness: new Readiness(),
    clock: process.longClock,
    certificates: { own: undefined, authorities: () => '' },
    platform: simPlatform(context, place),
  };
  const storage = await openStorage(context, place, parts.config.dataDir);
  const member = await startMember({
    parts,
    storage,
    credentials: CREDENTIALS,
    cells: ground.cell ? new CellDirectory(TWO_CELLS, ground.cell) : singleCell(),
    otherCells: ground.callCell && {
      secrets: new CellSecrets(CREDENTIALS),
      callCell: ({ name: cell }) => ground.callCell!(cell, process),
    },
    listen: async (deps) => listenAt(place, { name, parts, deps }),
  });
  auditHolds(member.stores.magnetic, (key) => parts.logger.error({ key }, UNHELD_READ));
  stageOften(member.stores.catalog);
  ground.bug?.afterStart?.({ member, parts, storage });
  return { ...member, name };
}

/** Resolves with its metrics when the worker has announced itself. */
export async function openSimWorker(context: MemberContext): Promise<Registry> {
  const { ground, name, process } = context;
  const place = ground.network.join(name, process);
  const [config, registry, handlers] = [configOf(context, 'worker'), new Registry(), {}];
  const platform = simPlatform(context, place);
  const token = newMemberToken(ground.random);
  const accepts = (given?: string) => given === token;
  place.open(workerRoutes(handlers, { name, accepts, isReady: () => true }));
  const storage = await openStorage(context, place, config.dataDir);
  const deps = { config, registry, platform, logger: loggerOf(ground, name) };
  await openWorker(deps, storage, { handlers, url: `http://${name}`, token });
  return registry;
}

function configOf({ ground, name, zone }: MemberContext, role: MemberRole | 'worker'): Config {
  const flags = {
    data: `${ground.directory}/${name}`,
    auth: 'none',
    'account-id': ACCOUNT,
    nats: UNUSED_ADDRESS,
    zone,
    role,
    member: name,
    shards: `${SHARDS}`,
    bucket: 'objects',
    's3-endpoint': `http://${UNUSED_ADDRESS}`,
    's3-access-key': DUMMY_KEY.accessKeyId,
    's3-secret-key': DUMMY_KEY.secretAccessKey,
    backup: 's3://backup/cell',
    'alert-destinations': `ops=http://${UNUSED_ADDRESS}`,
    'backup-keep': '30d',
    'memory-store-limit': '64M',
    'object-cache-limit': '1M',
    // The members of one zone stream all but the smallest scans through their disk cache.
    'disk-cache-limit': zone === 'a' ? '8K' : '1G',
    'query-workers': '1',
    'tile-rows': `${TILE_ROWS}`,
    // Injected bugs reach into the tile index, and expect all tiles there.
    ...(ground.bug === undefined && { 'resident-tiles': '0' }),
    // Half of the processes distribute even small queries over the members.
    'fragment-values': ground.random.integer(2) === 0 ? '1000' : '1000000',
    'fragment-groups-limit': '1M',
  };
  return readConfig({ flags, environment: {}, machineBytes: 2 ** 32, terminal: false });
}

async function openStorage(
  { ground, name, process }: MemberContext,
  bus: SimPlace,
  dataDir: string,
): Promise<Storage> {
  const { bug } = ground;
  const { clock, timers } = process;
  const natsState = () => STATE_UNKNOWN;
  const backupWatermark = new BackupWatermark({ bus, member: name, clock, timers, natsState });
  const watermark = bug?.trimsWithoutBackup ? undefined : backupWatermark;
  const client = new NatsClient({ ground, process, name, watermark });
  const logs = bug?.wrapLogs?.(client) ?? client;
  const magneticDir = magneticDirOf(dataDir);
  await nodeDisk.makeDirectory(magneticDir);
  return {
    async openMetadataLog() {
      const log = await client.openMetadata();
      return bug?.wrapMetadataLog?.(log) ?? log;
    },
    snapshotRecords: SNAPSHOT_RECORDS,
    logs,
    objects: new StoreClient({ ground, name, process, objects: ground.objects, place: 'store' }),
    magneticDir,
    bucketDir: bucketDirOf(dataDir),
    spillDir: spillDirOf(dataDir),
    cluster: {
      bus,
      logs,
      natsServers: () => new Map(),
      natsState,
      metadataZone: () => client.metadataZone(),
      store: {
        get isFailing() {
          return ground.network.isCut(name, 'store');
        },
        probe: () => process.hear(ground.network.reach(name, 'store')),
      },
      backupWatermark,
    },
    release: async () => {},
  };
}

function listenAt(
  place: SimPlace,
  member: { readonly name: string; readonly parts: ServerDeps; readonly deps: ListenerDeps },
): Listener {
  const { name, parts, deps } = member;
  const api: Parameters<typeof apiRoute>[0] = { callerOf: deps.callers.callerOf };
  const { callers, serves } = deps;
  const protocols = newProtocolEndpoints(parts, callers, serves, newGuard(parts, callers));
  const auditLog = new AuditLog({ clock: parts.platform.clock, logger: parts.logger });
  place.open([...deps.memberRoutes, apiRoute(api), ...protocols.routes]);
  return {
    url: `http://${name}`,
    auditLog,
    serve({
      operations,
      lender,
      stores: { catalog },
      writing: { ingest },
      queries,
      jobs: { rules },
    }) {
      const { clock, config } = parts;
      protocols.open({ catalog, ingest, queries, rules, clock, region: config.region, auditLog });
      api.operations = operations;
      api.thread = simRequestThread(parts, {
        ...deps,
        operations,
        ingest,
        lender,
        logger: parts.logger,
      });
    },
    drain: async () => {},
  };
}

function loggerOf({ log }: CellGround, member: string): Logger {
  const at =
    (level: string) =>
    (what: unknown, text?: string): void =>
      log(member, level, what, text);
  const levels = ['debug', 'info', 'warn', 'error', 'fatal'] as const;
  return Object.fromEntries(levels.map((level) => [level, at(level)])) as unknown as Logger;
}
