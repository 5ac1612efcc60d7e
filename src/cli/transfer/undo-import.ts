/**
 * `tessera import --undo ID`: deletes the rows that one import or batch load task has stored, and
 * restores those that it has replaced, in one atomic UNDO IMPORT statement.
 */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { DescribeBatchLoadTaskCommand } from '@aws-sdk/client-timestream-write';
import { LOAD_COLUMN_NAME, REPLACED_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { findServer, printTarget, queryClient, writeClient } from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { ImportFlags } from '../flags.ts';
import { usage } from './import-flags.ts';
import { forgetImport, progressFileOf } from './import-state.ts';
import { rowsText } from './progress.ts';
import { rowsOf } from './target-table.ts';

export async function undoImport(id: string, flags: ImportFlags): Promise<void> {
  const server = findServer(flags, 'QUERY');
  try {
    if (!/^\w+$/.test(id))
      throw usage(`--undo is '${id}'; an import prints its id when it finishes or is stopped`);
    printTarget(server);
    const { database, table } = await targetOf(id, flags);
    const name = `${database}.${table}`;
    const target = `${quoted(database)}.${quoted(table)}`;
    const { removed, restored } = await undo(queryClient(server), id, target);
    forgetImport(flags.progress ?? progressFileOf({ database, table }), id);
    if (removed + restored === 0) {
      throw new CommandError(EXIT.failed, `${name} has no rows of the import ${id}`);
    }
    const redo = `UNDELETE FROM ${target} WHERE ${LOAD_COLUMN_NAME} = '${id}'`;
    const next =
      restored > 0
        ? `, and ${rowsText(restored)} restored that the import had replaced.`
        : `. To restore them:\n  tessera query "${redo.replaceAll('"', '\\"')}"`;
    process.stderr.write(`${rowsText(removed)} removed from ${name}${next}\n`);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

/** How a server without UNDO IMPORT rejects the statement's first word. */
const UNKNOWN_STATEMENT = /^The query syntax is invalid at line 1:1\b/;

async function undo(
  client: TimestreamQueryClient,
  id: string,
  table: string,
): Promise<{ readonly removed: number; readonly restored: number }> {
  const counts = async (sql: string) => (await rowsOf(client, sql)).flat().map(Number);
  try {
    const [removed = 0, restored = 0] = await counts(`UNDO IMPORT '${id}' FROM ${table}`);
    return { removed, restored };
  } catch (error) {
    if (!UNKNOWN_STATEMENT.test((error as Error).message)) throw error;
  }
  // Older servers need two statements. If they are interrupted, the same command finishes the work.
  const [removed = 0] = await counts(`DELETE FROM ${table} WHERE ${LOAD_COLUMN_NAME} = '${id}'`);
  const [restored = 0] = await counts(
    `UNDELETE FROM ${table} WHERE ${REPLACED_COLUMN_NAME} = '${id}'`,
  );
  return { removed, restored };
}

/** A batch load task knows its table. */
async function targetOf(id: string, flags: ImportFlags): Promise<TableName> {
  const { database, table } = flags;
  if (database !== undefined && table !== undefined) return { database, table };
  const client = writeClient(findServer(flags, 'WRITE'));
  const command = new DescribeBatchLoadTaskCommand({ TaskId: id });
  const { BatchLoadTaskDescription: task } = await client.send(command).catch((error: Error) => {
    if (!/^(ResourceNotFound|Validation)Exception$/.test(error.name)) throw error;
    throw usage('specify the table of the import, as in --table plant.sensors');
  });
  return { database: task?.TargetDatabaseName ?? '', table: task?.TargetTableName ?? '' };
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
