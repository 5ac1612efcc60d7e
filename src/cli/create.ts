/** `tessera create plant.sensors`: creates a database and a table, unless they already exist. */
import { CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { findServer, printTarget, writeClient } from './client.ts';
import { ensureDatabase, unlessExists } from './ensure-database.ts';
import { exitWith } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import type { EndpointFlags } from './flags.ts';

export async function create(name: string, flags: EndpointFlags): Promise<void> {
  // Further dots belong to the table.
  const [, database = name, table] = /^([^.]+)\.(.+)$/s.exec(name) ?? [];
  const server = findServer(flags, 'WRITE');
  const client = writeClient(server);
  try {
    printTarget(server);
    const isNewDatabase = await ensureDatabase(client, database);
    if (table === undefined) return report(`database ${database}`, isNewDatabase);
    const command = new CreateTableCommand({
      DatabaseName: database,
      TableName: table,
      // Accepts rows of any age within the retention period, because most users start with a
      // backfill.
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    report(`table ${table} in database ${database}`, await unlessExists(client.send(command)));
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

function report(what: string, isNew: boolean): void {
  process.stdout.write(isNew ? `created ${what}\n` : `there is already a ${what}\n`);
}
