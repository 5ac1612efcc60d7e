/**
 * Opens the catalog's metadata. If some or all of it is lost and the operator accepts the loss, it
 * is rebuilt from the snapshots and the readable part of the log.
 *
 * Ids that lost records may have assigned to tables and tiles are never reused, so WAL rows and
 * objects cannot appear in the wrong table.
 */
import { type CatalogMetadata, type CatalogState, catalogModel } from '../../catalog/api.ts';
import {
  MetadataDamaged,
  openMetadata,
  restartFromSnapshot,
  retryWhileTruncated,
  salvageMetadata,
} from '../../substrate/metadata/api.ts';
import { LogCorruption, LogIncomplete } from '../../substrate/wal/api.ts';
import { fatal, type ServerDeps } from '../deps.ts';
import { METADATA_LOG } from './data-directory.ts';
import type { Storage } from './storage.ts';

/** Ids to skip: more than the records between two snapshots can have assigned. */
const IDS_SKIPPED = 1_000_000;

const shape = { model: catalogModel, prefix: METADATA_LOG };

export async function openCatalogMetadata(
  deps: ServerDeps,
  storage: Storage,
): Promise<CatalogMetadata> {
  const { config, logger } = deps;
  const { snapshotRecords } = storage;
  const openOnce = async (): Promise<CatalogMetadata> =>
    openMetadata({
      ...shape,
      log: await storage.openMetadataLog(),
      objects: storage.objects,
      timers: deps.platform.timers,
      ...(snapshotRecords !== undefined && { snapshotRecords }),
      snapshotAtEnd: storage.cluster === undefined,
      onSnapshotFailed: (err) => logger.error({ err }, 'metadata snapshot failed'),
      onSkipped: ({ reason: err, ...record }) =>
        logger.error({ err, ...record }, 'a metadata record does not apply and was skipped'),
      onLost: (cause) => fatal(deps, cause, 'the metadata cannot be followed any more; stopping'),
    });
  const open = () => retryWhileTruncated(deps.platform, openOnce);
  try {
    return await open();
  } catch (error) {
    if (!config.acceptLoss || !isLoss(error)) throw error;
    await renew(deps, storage, error);
    return await open();
  }
}

function isLoss(error: unknown): error is Error {
  return [LogCorruption, LogIncomplete, MetadataDamaged].some((kind) => error instanceof kind);
}

async function renew({ logger }: ServerDeps, storage: Storage, cause: Error): Promise<void> {
  const { lostMetadataLog, objects } = storage;
  if (lostMetadataLog === undefined) throw cause;
  const records = await lostMetadataLog.records();
  const rest = await salvageMetadata({ ...shape, records, objects });
  await lostMetadataLog.replace(rest.end);
  await restartFromSnapshot(
    await storage.openMetadataLog(),
    { ...shape, objects },
    skipIds(rest.state),
  );
  const { accounts, tables } = rest.state;
  const databases = [...accounts.values()].reduce((sum, part) => sum + part.databases.size, 0);
  logger.warn(
    {
      cause: cause.message,
      records: rest.position,
      databases,
      tables: tables.size,
    },
    'metadata are lost; continuing with what remains',
  );
}

function skipIds(state: CatalogState): CatalogState {
  const { database, table, tile } = state.next;
  return {
    ...state,
    next: {
      database: (database + IDS_SKIPPED) as typeof database,
      table: (table + IDS_SKIPPED) as typeof table,
      tile: (tile + IDS_SKIPPED) as typeof tile,
    },
  };
}
