/**
 * `tessera import --undo ID`: deletes the rows that one import or batch load task has stored, and
 * brings back those that it has replaced (base/load-column.ts). If it is interrupted between the two
 * statements, the same command finishes the work.
 */
import { paginateQuery } from '@aws-sdk/client-timestream-query';
import { DescribeBatchLoadTaskCommand } from '@aws-sdk/client-timestream-write';
import { LOAD_COLUMN_NAME, REPLACED_COLUMN_NAME } from '../../base/load-column.ts';
import { findServer, queryClient, tellTarget, writeClient } from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { ImportFlags } from '../flags.ts';
import { usage } from './import-flags.ts';
import { forgetImport, progressFileOf } from './import-state.ts';
import { rowsText } from './progress.ts';

export async function undoImport(id: string, flags: ImportFlags): Promise<void> {
  const server = findServer(flags, 'QUERY');
  try {
    if (!/^\w+$/.test(id))
      throw usage(`--undo is '${id}'; an import tells its id when it ends or is stopped`);
    tellTarget(server);
    const { database, table } = await targetOf(id, flags);
    const name = `${database}.${table}`;
    const from = `FROM ${quoted(database)}.${quoted(table)} WHERE`;
    const stored = `${from} ${LOAD_COLUMN_NAME} = '${id}'`;
    forgetImport(flags.progress ?? progressFileOf({ database, table }), id);
    const removed = await changedRows(server, `DELETE ${stored}`);
    const returned = await changedRows(
      server,
      `UNDELETE ${from} ${REPLACED_COLUMN_NAME} = '${id}'`,
    );
    if (removed + returned === 0) {
      throw new CommandError(EXIT.failed, `${name} has no rows of the import ${id}`);
    }
    const next =
      returned > 0
        ? `, and ${rowsText(returned)} brought back that the import had replaced.`
        : `. To have them back:\n  tessera query "UNDELETE ${stored.replaceAll('"', '\\"')}"`;
    process.stderr.write(`${rowsText(removed)} removed from ${name}${next}\n`);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

async function changedRows(
  server: ReturnType<typeof findServer>,
  QueryString: string,
): Promise<number> {
  let rows = 0;
  for await (const page of paginateQuery({ client: queryClient(server) }, { QueryString })) {
    rows += Number(page.Rows?.[0]?.Data?.[0]?.ScalarValue ?? 0);
  }
  return rows;
}

/** A batch load task knows its table. */
async function targetOf(id: string, flags: ImportFlags): Promise<TableName> {
  const { database, table } = flags;
  if (database !== undefined && table !== undefined) return { database, table };
  const client = writeClient(findServer(flags, 'WRITE'));
  const command = new DescribeBatchLoadTaskCommand({ TaskId: id });
  const { BatchLoadTaskDescription: task } = await client.send(command).catch((error: Error) => {
    if (!/^(ResourceNotFound|Validation)Exception$/.test(error.name)) throw error;
    throw usage('--table says where the rows of the import are, as in --table plant.sensors');
  });
  return { database: task?.TargetDatabaseName ?? '', table: task?.TargetTableName ?? '' };
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
