/**
 * `tessera backup restore --table` and `--database`: restores tables into a running server.
 *
 *   restore point ─► rows of the WAL sealed ─► all objects uploaded ─► the tables become visible
 */
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { createTableRequest } from '../../api/api.ts';
import { type UploadedTable, uploadTable } from '../../backup/api.ts';
import { isMarkerTable } from '../../base/rows/metric-names.ts';
import type { CatalogState, TableEntry, TableName } from '../../catalog/api.ts';
import { isoTime, MACHINE, type OpenBackup, selectPoint } from '../../server/backup/open-backup.ts';
import { type SealedTables, sealTables } from '../../server/backup/sealed-tables.ts';
import { storedIn } from '../../tiles/api.ts';
import { callOperation } from '../call-operation.ts';
import { findServer, printTarget, type ServerAddress, writeClient } from '../client.ts';
import { ensureDatabase } from '../ensure-database.ts';
import { CommandError, EXIT } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { RestoreFlags } from '../flags.ts';
import { Progress, rowsText } from '../transfer/progress.ts';
import { findTable } from '../transfer/target-table.ts';
import { writeOut } from '../write-out.ts';
import { withTemporaryDirectory } from './open.ts';
import { describePoint, requestOf } from './restore-point.ts';
import { withViewsAsTables } from './restored-views.ts';
import { newNameOf, selectTables } from './table-names.ts';

interface Upload {
  readonly sealed: SealedTables;
  readonly flags: RestoreFlags;
  readonly server: ServerAddress;
  readonly client: TimestreamWriteClient;
  readonly stagingDir: string;
}

/** Attempts for each request. A restore may take hours, and should survive a failover. */
const ATTEMPTS_MAX = 10;

export async function restoreTables(backup: OpenBackup, flags: RestoreFlags): Promise<void> {
  const server = findServer(flags, 'WRITE');
  const selected = await selectPoint(backup, requestOf(flags));
  const time = isoTime(selected.point.atMs);
  printTarget(server);
  const client = writeClient(server, { maxAttempts: ATTEMPTS_MAX });
  await withTemporaryDirectory(async (stagingDir) => {
    const notes: string[] = [];
    const select = async (state: CatalogState) => {
      const { tables, notes: onViews } = withViewsAsTables(state, selectTables(state, flags, time));
      notes.push(...onViews);
      for (const table of tables) await rejectExisting({ client, server }, newNameOf(table, flags));
      return tables;
    };
    const sealed = await sealTables(selected, select, `${stagingDir}/data`);
    await uploadAll({ sealed, flags, server, client, stagingDir });
    for (const table of sealed.tables) {
      const objects = sealed.tiles.within(table.id).flatMap((tile) => tile.objects);
      const rows = rowsText(objects.reduce((sum, object) => sum + object.rows, 0));
      await writeOut(`${fullName(newNameOf(table, flags))} has ${rows}, as of ${time}\n`);
    }
    for (const note of notes) await writeOut(`${note}\n`);
    await writeOut(describePoint(backup, selected, sealed.losses));
  });
}

/** The tables become visible only when all of them have been uploaded. */
async function uploadAll(upload: Upload): Promise<void> {
  const { sealed, flags, server, client, stagingDir } = upload;
  const objects = sealed.tables.flatMap(({ id }) => sealed.tiles.within(id).flatMap(storedIn));
  const totalBytes = objects.reduce((sum, { bytes }) => sum + bytes, 0);
  const progress = new Progress('restoring', totalBytes);
  const call = (operation: string, body: Uint8Array) =>
    callOperation(client, operation, body).catch((error) => Promise.reject(explain(error, server)));
  const pending: UploadedTable[] = [];
  try {
    for (const table of sealed.tables) {
      const name = newNameOf(table, flags);
      if (pending.length === 0) await createDatabase(upload, table, name.database);
      const uploaded = await uploadTable({
        ...MACHINE,
        ...sealed,
        table,
        call,
        stagingDir,
        createRequest: createTableRequest(table, name),
        onProgress: (bytes) => progress.add({ bytes }),
      });
      pending.push(uploaded);
    }
    for (; pending[0] !== undefined; pending.shift()) await pending[0].complete();
  } finally {
    progress.end();
    for (const uploaded of pending) await uploaded.abort();
  }
}

/** Creates the database as the backup has it, unless it exists. */
async function createDatabase(
  { sealed, client, server }: Upload,
  { account, database }: TableEntry,
  DatabaseName: string,
): Promise<void> {
  const source = sealed.state.accounts.get(account)?.databases.get(database);
  const Tags = [...(source?.tags ?? [])].map(([Key, Value]) => ({ Key, Value }));
  const properties = { Tags, KmsKeyId: source?.kmsKeyArn };
  await ensureDatabase(client, DatabaseName, properties).catch((error: Error) => {
    throw explain(error, server);
  });
}

async function rejectExisting(
  { client, server }: Pick<Upload, 'client' | 'server'>,
  name: TableName,
): Promise<void> {
  if (isMarkerTable(name.table)) return;
  const existing = await findTable(client, name).catch((error: Error) => {
    throw explain(error, server);
  });
  if (existing === undefined) return;
  throw new CommandError(
    EXIT.failed,
    `there is a table ${fullName(name)}; delete it first, or choose another name with --as`,
  );
}

function explain(error: Error, server: ServerAddress): CommandError {
  if (error.name !== 'UnknownOperationException') return explainFailure(error, server);
  const message = `${server.url} cannot restore tables: it runs an older release, or only discovery`;
  return new CommandError(EXIT.failed, message);
}

function fullName({ database, table }: TableName): string {
  return `${database}.${table}`;
}
