/**
 * `tessera import timestream`: copies databases and tables from an Amazon Timestream account, or
 * from another Timestream-compatible server.
 *
 *   each table     export to a directory ─► import it ─► compare both sides ─► delete the files
 *   then           tags, scheduled queries
 *
 * The copy can be interrupted and resumed. A table that was already verified is not read again.
 * Each `--from` has its own progress, because it asks for other rows.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  paginateListDatabases,
  paginateListTables,
  type TimestreamWriteClient,
} from '@aws-sdk/client-timestream-write';
import { replaceFile } from '../../host/files/replace-file.ts';
import {
  findServer,
  printTarget,
  queryClient,
  REAL_SERVICE,
  variableNaming,
  writeClient,
} from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { ensureDatabase } from '../ensure-database.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { TimestreamFlags } from '../flags.ts';
import { aligned, printable } from '../inspect/text.ts';
import { type Comparison, compareTables } from './compare-tables.ts';
import { copyScheduledQueries, copyTags, type Names } from './copy-settings.ts';
import { writeFiles } from './export.ts';
import { readManifest } from './export-manifest.ts';
import { storeFiles } from './import.ts';
import { numberText } from './progress.ts';
import { viewShape } from './target-table.ts';

const FILE_MODE = 0o644;

export async function importTimestream(flags: TimestreamFlags): Promise<void> {
  const from = { endpoint: flags.source, data: flags.data };
  let server = findServer(from, 'WRITE');
  try {
    const variable = server.url === REAL_SERVICE && variableNaming(findServer(flags, 'WRITE'));
    if (variable) {
      const cause = `${variable} sends the requests for AWS to the server that is to get the rows`;
      throw new CommandError(EXIT.usage, `${cause}; use a shell without \`tessera env\``);
    }
    const source = writeClient(server);
    const { databases, tables: all } = await namesOf(source, flags.only);
    const tables = await withoutViews(queryClient(findServer(from, 'QUERY')), all);
    process.stderr.write(`${tables.length} tables are copied from ${server.url}.\n`);
    server = findServer(flags, 'WRITE');
    printTarget(server);
    const target = writeClient(server);
    const compared: (readonly [TableName, Comparison])[] = [];
    for (const name of databases) await ensureDatabase(target, name);
    for (const name of tables) compared.push([name, await copyTable(name, flags)]);
    const tags = await copyTags(source, target, { databases, tables });
    const queries = await copyScheduledQueries(
      queryClient(findServer(from, 'QUERY')),
      queryClient(findServer(flags, 'QUERY')),
    );
    report(compared);
    process.stderr.write(`${tags} tags and ${queries} scheduled queries are copied.\n`);
    const isEqual = compared.every(([, { differences }]) => differences.length === 0);
    process.exitCode = isEqual ? EXIT.ok : EXIT.failed;
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

/** All databases with their tables, or those that `only` names, as `database` or `database.table`. */
async function namesOf(client: TimestreamWriteClient, only: string | undefined): Promise<Names> {
  const requested = only?.split(',').map((name) => name.trim());
  const databases: string[] = [];
  const tables: TableName[] = [];
  for await (const page of paginateListDatabases({ client }, {})) {
    for (const { DatabaseName: database = '' } of page.Databases ?? []) {
      const isWhole = requested === undefined || requested.includes(database);
      const before = tables.length;
      for await (const { Tables } of paginateListTables({ client }, { DatabaseName: database })) {
        for (const { TableName: table = '' } of Tables ?? []) {
          if (isWhole || requested.includes(`${database}.${table}`))
            tables.push({ database, table });
        }
      }
      if (isWhole || tables.length > before) databases.push(database);
    }
  }
  if (databases.length > 0) return { databases, tables };
  const what = only === undefined ? 'no database' : `no database or table ${only}`;
  throw new CommandError(EXIT.failed, `there is ${what}.`);
}

/** A copy of a view's rows would not follow its source, so each view is reported instead. */
async function withoutViews(
  client: TimestreamQueryClient,
  names: readonly TableName[],
): Promise<readonly TableName[]> {
  const tables: TableName[] = [];
  for (const name of names) {
    if ((await viewShape(client, name)) === undefined) tables.push(name);
    else {
      const advice = 'SHOW CREATE VIEW returns its definition';
      process.stderr.write(
        `${name.database}.${name.table} is a view, and is not copied; ${advice}.\n`,
      );
    }
  }
  return tables;
}

async function copyTable(name: TableName, flags: TimestreamFlags): Promise<Comparison> {
  const { database, table } = name;
  const since = flags.from === undefined ? '' : `from ${encodeURIComponent(flags.from)}`;
  const directory = join(flags.work, since, `${database}.${table}`);
  const result = join(directory, 'compared.json');
  if (existsSync(result)) return JSON.parse(readFileSync(result, 'utf8')) as Comparison;
  process.stderr.write(`${database}.${table}\n`);
  const { connections, data } = flags;
  const source = { endpoint: flags.source, data };
  const begun = readManifest(directory);
  if (begun === undefined || begun.files.some(({ rows }) => rows === undefined)) {
    const { from } = flags;
    const limits = { connections, ...(from !== undefined && { from }) };
    const output = {
      ...name,
      ...source,
      ...limits,
      to: directory,
      format: 'csv',
      gzip: true,
    } as const;
    await writeFiles(undefined, output, findServer(source, 'QUERY'));
  }
  const input = {
    ...flags,
    ...name,
    connections: String(2 * Number(connections)),
    progress: join(directory, 'import.json'),
    rejected: join(directory, 'rejected.csv'),
  };
  await storeFiles([directory], input, findServer(flags, 'WRITE'));
  const manifest = readManifest(directory)!;
  const comparison = await compareTables(name, manifest, {
    source: queryClient(findServer(source, 'QUERY')),
    target: queryClient(findServer(flags, 'QUERY')),
  });
  if (comparison.differences.length > 0) return comparison;
  replaceFile(result, JSON.stringify(comparison), FILE_MODE);
  for (const file of manifest.files) rmSync(join(directory, file.name), { force: true });
  return comparison;
}

function report(compared: readonly (readonly [TableName, Comparison])[]): void {
  const rows = compared.map(([{ database, table }, { source, target, differences }]) => [
    `${database}.${table}`,
    numberText(source),
    numberText(target),
    differences.length === 0 ? 'equal' : `differs in ${differences.join(', ')}`,
  ]);
  const lines = aligned([['table', 'rows there', 'rows here', 'sums'], ...rows]);
  process.stderr.write(`${lines.map(printable).join('\n')}\n`);
}
