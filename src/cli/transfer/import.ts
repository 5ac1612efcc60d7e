/**
 * `tessera import FILES… --database D --table T`: imports files into a table.
 *
 *   detect formats ─► scan the files ─► infer the mapping ─► show it ─► write in batches
 *                     └────────────── plan-import.ts ──────────────┘    run-import.ts
 *
 * An interrupted import resumes where it stopped (import-state.ts).
 */

import { resolve } from 'node:path';
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { TableKind } from '../../catalog/api.ts';
import { isLoopback } from '../../host/config/config.ts';
import { randomId } from '../../host/random-id.ts';
import { giveWayAsProcess } from '../../host/threads/thread-priority.ts';
import { type IgnoredInput, type Mapping, withFormerNames } from '../../import/api.ts';
import { type SourceFile, type SourceHints, withFileNames } from '../../import/send/api.ts';
import {
  findServer,
  printTarget,
  queryClient,
  type ServerAddress,
  writeClient,
} from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { ImportFlags } from '../flags.ts';
import { openInputs } from './bucket-inputs.ts';
import { printIgnored } from './describe-layout.ts';
import type { DryRunTarget } from './dry-run-target.ts';
import { importTable, recognize } from './earlier-imports.ts';
import { findExported, type ImportableManifest, withWholeExports } from './export-manifest.ts';
import { exportedFile } from './exported-file.ts';
import { CONNECTIONS_MAX, overlapChoice, sourceHints, usage, wholeNumber } from './import-flags.ts';
import { importMetrics } from './import-metrics.ts';
import {
  type ImportJob,
  type ImportState,
  NOTHING_DONE,
  progressFileOf,
  readImportState,
} from './import-state.ts';
import type { InputFiles } from './input-files.ts';
import { retypeLeftovers, withLeftovers } from './leftover-columns.ts';
import { openDirectory, openFile, withInput } from './named-files.ts';
import { explicitMapping, planOf } from './plan-import.ts';
import { runImport } from './run-import.ts';
import {
  adjustTable,
  checkNames,
  findTable,
  makeTable,
  rowsOf,
  type TableShape,
  tableHistory,
  tableShape,
  viewShape,
} from './target-table.ts';
import { openUnloaded } from './unloaded-directory.ts';
import { printLines } from './verdict.ts';

const LOAD_ID_LENGTH = 12;
/** An import of fewer bytes is over before it could disturb anything. */
const LONG_IMPORT_BYTES = 64 * 1024 * 1024;

export async function importFiles(paths: readonly string[], flags: ImportFlags): Promise<void> {
  const server = findServer(flags, 'WRITE');
  try {
    if (!flags.dryRun) printTarget(server);
    process.exitCode = await withInput(paths, (files) => storeFiles(files, flags, server));
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

/** Returns the exit code. Throws errors of the SDK, and CommandError. */
export async function storeFiles(
  named: readonly string[],
  flags: ImportFlags,
  server: ServerAddress,
): Promise<number> {
  const connections = wholeNumber('--connections', flags.connections, CONNECTIONS_MAX);
  if (flags.futureWindow !== undefined) futureHoursOf(flags.futureWindow);
  const { inputs, paths } = await openInputs(withWholeExports(named), flags, server);
  const { paths: found, manifest } = findExported(inputs, paths);
  const target = targetOf(flags, manifest);
  const { opened, described } = await openAll(inputs, found, flags, manifest);
  giveWayTo(
    server,
    sumOf(opened, ({ bytes }) => bytes),
  );
  const client = writeClient(server);
  const clients = { write: client, query: queryClient(findServer(flags, 'QUERY')) };
  const table = server.url === 'aws' ? undefined : importTable(target, clients);
  const overlap = overlapChoice(flags);
  if (flags.dryRun) {
    // It loads the write path of the server, which an import does not need.
    const { dryRun } = await import('./dry-run.ts');
    const found = await dryRunTarget(flags, target, manifest);
    const plan = await planOf(opened, {
      inputs,
      flags,
      target,
      manifest: described,
      shape: found.shape,
    });
    const recognized = found.shape && table && (await recognize(inputs, plan, { table, overlap }));
    return await dryRun(inputs, { ...plan, deliveries: recognized?.files }, found);
  }
  const own = `${target.database}.${target.table}`;
  const { progress: progressFile = progressFileOf(target) } = flags;
  const { rejected: rejectedFile = `${own}.rejected.csv` } = flags;
  keepSources(opened, { '--progress': progressFile, '--rejected': rejectedFile });
  const existing = await findTable(client, target);
  if (existing === undefined && !flags.create && manifest?.table === undefined) {
    throw new CommandError(
      EXIT.failed,
      `there is no table ${target.table} in ${target.database}; --create creates both.`,
    );
  }
  if (existing === undefined) checkNames(target);
  const jobOf = (createdAt: Date | undefined): ImportJob => ({
    table: own,
    createdAt: createdAt?.toISOString() ?? '',
    files: opened.map(({ path, bytes, modifiedMs }) => ({ path, bytes, modifiedMs })),
    // The default of a flag must not differ from its absence in an older progress file.
    flags: {
      ...flags,
      unpivot: flags.unpivot === false ? false : undefined,
      connections: undefined,
      data: undefined,
      endpoint: undefined,
      s3Endpoint: undefined,
    },
    mapping: explicitMapping(flags, described),
  });
  const run = (sql: string) => rowsOf(clients.query, sql);
  // An import that replaces others is one transaction, so nothing of it is left to resume.
  const mayResume = existing !== undefined && flags.replaceImport === undefined;
  const kept = mayResume ? readImportState(progressFile, jobOf(existing.CreationTime)) : undefined;
  const state = kept ?? (await begin());
  const options = {
    inputs,
    client,
    target,
    table,
    overlap,
    connections,
    progressFile,
    rejectedFile,
    version: versionOf(flags),
    settings: manifest?.table,
  };
  return Math.max(await importMetrics(paths, state, options), await runImport(state, options));

  async function begin(): Promise<ImportState> {
    const shape = existing && (await shapeOf(flags, target));
    if ((flags.appendOnly || shape?.kind.keepsEqualRows) && versionOf(flags) !== undefined)
      throw usage('an append-only table replaces no rows; omit --replace and --record-version');
    const plan = await planOf(opened, { inputs, flags, target, manifest: described, shape });
    // The real service knows no order of columns.
    const mapping = server.url === 'aws' ? undefined : plan.mapping;
    if (shape && mapping) await retypeLeftovers(clients.query, target, shape, mapping);
    const settings = manifest?.table;
    const made = { settings, mapping, options: flags, run };
    if (shape) await adjustTable(target, shape, made);
    const created = existing ?? (await create(client, target, made));
    return {
      version: 1,
      job: jobOf(created?.CreationTime),
      ...plan,
      ...NOTHING_DONE,
      isNewTable: existing === undefined,
      ...(server.url !== 'aws' && { load: randomId(LOAD_ID_LENGTH) }),
    };
  }
}

async function openAll(
  inputs: InputFiles,
  paths: readonly string[],
  flags: ImportFlags,
  manifest: ImportableManifest | undefined,
) {
  const hints = sourceHints(flags);
  let mapping: Mapping | undefined;
  const opened: SourceFile[] = [];
  const ignored: IgnoredInput[] = [];
  for (const path of paths) {
    if (manifest !== undefined) opened.push(await exportedFile(inputs, path, manifest));
    else if (inputs.kindOf(path) === 'directory') {
      const unloaded = await openUnloaded(inputs, path, ignored);
      opened.push(...(unloaded?.files ?? (await filesOfDirectory(inputs, path, hints, ignored))));
      printLines(unloaded?.warnings ?? []);
      if (paths.length === 1 && !mapsColumns(flags)) mapping = unloaded?.mapping;
    } else opened.push(...(await openFile(inputs, path, hints, ignored)));
    printIgnored(ignored.splice(0));
  }
  const { fileDimension } = flags;
  return {
    opened: fileDimension === undefined ? opened : withFileNames(opened, fileDimension),
    described: manifest ?? (mapping && { mapping }),
  };
}

/** Whether the user has said anything about the columns, which a ready mapping would ignore. */
function mapsColumns(flags: ImportFlags): boolean {
  const { time, timezone, key, dimensions, fileDimension, measures, measureName } = flags;
  const others = [flags.skip, flags.missing, flags.notMissing, flags.saveMapping];
  return [time, timezone, key, dimensions, fileDimension, measures, measureName, ...others].some(
    (value) => value !== undefined,
  );
}

/** Prevents overwriting an input file, such as the corrected rejected rows of an earlier run. */
function keepSources(sources: readonly SourceFile[], written: Readonly<Record<string, string>>) {
  const paths = new Set(sources.map(({ path }) => resolve(path)));
  for (const [flag, path] of Object.entries(written)) {
    if (!paths.has(resolve(path))) continue;
    throw usage(`${path} is an input file and would be overwritten; choose another ${flag} file`);
  }
}

async function create(
  client: TimestreamWriteClient,
  target: TableName,
  made: Parameters<typeof makeTable>[2],
) {
  await makeTable(client, target, made);
  return await findTable(client, target);
}

function targetOf(flags: ImportFlags, manifest: ImportableManifest | undefined): TableName {
  const { database = manifest?.table?.database, table = manifest?.table?.table } = flags;
  if (database !== undefined && table !== undefined) return { database, table };
  throw usage(
    'specify the target table, as in --database plant --table sensors; ' +
      '--create creates them if they do not exist',
  );
}

/** `--replace` uses the current time as the version, which beats all rows written without one. */
function versionOf({ recordVersion, replace }: ImportFlags): number | undefined {
  if (recordVersion === undefined) return replace ? Date.now() : undefined;
  if (replace) throw usage('--replace chooses the version itself; omit --record-version');
  return wholeNumber('--record-version', recordVersion, Number.MAX_SAFE_INTEGER);
}

function futureHoursOf(period: string): number {
  const [, count, unit] = /^([1-9]\d{0,6})([hd])$/.exec(period) ?? [];
  if (count !== undefined) return Number(count) * (unit === 'd' ? 24 : 1);
  throw usage(`--future-window is '${period}'; expected hours or days, such as 36h or 7d`);
}

/** A dry run needs no server, and says what it could not check without one. */
async function dryRunTarget(
  flags: ImportFlags,
  target: TableName,
  manifest: ImportableManifest | undefined,
): Promise<DryRunTarget> {
  const client = queryClient(findServer(flags, 'QUERY'));
  const unknown = (what: string) => (error: Error) => {
    if (error instanceof CommandError) throw error;
    if (!/does not exist/.test(error.message))
      process.stderr.write(`The ${what} cannot be read, so those of a new table are assumed.\n`);
    return undefined;
  };
  const shape = await shapeOf(flags, target).catch(unknown("table's columns and rows"));
  if (shape === undefined) checkNames(target);
  const existing =
    shape &&
    (await findTable(writeClient(findServer(flags, 'WRITE')), target).catch(
      unknown("table's settings"),
    ));
  const now =
    shape && (await rowsOf(client, 'SELECT to_milliseconds(now())').catch(() => undefined));
  return {
    ...target,
    client,
    shape,
    settings: existing ?? {
      RetentionProperties: manifest?.table?.retention,
      Schema: manifest?.table?.schema,
    },
    kind: (shape?.kind ?? TableKind.fromJson(manifest?.table)).with({
      ...(flags.key !== undefined && { isLookup: true }),
      ...(flags.appendOnly && { isAppendOnly: true }),
      ...(flags.futureWindow !== undefined && { futureHours: futureHoursOf(flags.futureWindow) }),
    }),
    version: versionOf(flags) ?? 1,
    nowMs: Number(now?.[0]?.[0] ?? Date.now()),
  };
}

async function shapeOf(flags: ImportFlags, target: TableName): Promise<TableShape> {
  const client = queryClient(findServer(flags, 'QUERY'));
  if (await viewShape(client, target)) {
    throw usage(`${target.database}.${target.table} is a view; import into its source instead`);
  }
  const shape = await tableShape(client, target);
  const server = findServer(flags, 'WRITE');
  if (server.url === 'aws') return shape;
  // A dry run also works for a user who may only query.
  const history = await tableHistory(writeClient(server), target).catch((error) => {
    if (!flags.dryRun) throw error;
    return undefined;
  });
  const named = {
    ...shape,
    kind: TableKind.fromDescription(history),
    columns: withFormerNames(shape.columns, history?.FormerColumnNames),
  };
  return history?.HasUndoneImport ? await withLeftovers(client, target, named) : named;
}

async function filesOfDirectory(
  inputs: InputFiles,
  directory: string,
  hints: SourceHints,
  ignored: IgnoredInput[],
): Promise<readonly SourceFile[]> {
  const opened = await openDirectory(inputs, directory, hints, ignored);
  if (opened.length > 0) return opened;
  printIgnored(ignored);
  throw usage(`${directory} has no files with rows, such as .csv, .json or .parquet`);
}

/** A long import would take the processors from the live requests of a server on this machine. */
function giveWayTo({ url }: ServerAddress, bytes: number): void {
  const host = URL.canParse(url) ? new URL(url).hostname.replace(/^\[|]$/g, '') : '';
  if (bytes >= LONG_IMPORT_BYTES && isLoopback(host)) giveWayAsProcess();
}
