/**
 * `tessera export --database D --table T --to DIR`, or with a query: writes rows to files, several
 * time slices concurrently.
 *
 *   plant-export/
 *   ├── tessera-export.json     columns, table settings and progress
 *   ├── 0001.csv  0002.csv …    one time slice each
 *   └── markers/                the same for the marker table of metrics, if there is one
 *
 * An interrupted export resumes with the incomplete slices. It keeps their original bounds, so
 * newer rows are not included.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { markersOf } from '../../base/rows/metric-names.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { TableKind } from '../../catalog/api.ts';
import { distinctNames } from '../../codecs/text/api.ts';
import type { Mapping } from '../../import/api.ts';
import {
  findServer,
  queryClient,
  REAL_SERVICE,
  type ServerAddress,
  writeClient,
} from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { exitWith } from '../exit.ts';
import { explainFailure, isConnectionError } from '../explain-failure.ts';
import type { ExportFlags, ExportKind } from '../flags.ts';
import { warnOfFormulas } from '../formula-warning.ts';
import { exportFile } from './export-file.ts';
import {
  type ExportedFile,
  type ExportManifest,
  manifestPath,
  readManifest,
  saveManifest,
  type TableSettings,
} from './export-manifest.ts';
import { findSlices, timeLiteral } from './export-slices.ts';
import { CONNECTIONS_MAX, timeOf, usage, wholeNumber } from './import-flags.ts';
import { durationText, numberText, Progress, rowsText } from './progress.ts';
import { exactMapping, readSettings } from './table-description.ts';
import { markersDirectory } from './table-metrics.ts';
import { tableShape, type ViewShape, viewShape } from './target-table.ts';

const EXTENSIONS: Readonly<Record<ExportKind, string>> = {
  arrow: 'arrows',
  csv: 'csv',
  json: 'jsonl',
  lines: 'lp',
  parquet: 'parquet',
};
const ATTEMPTS_MAX = 5;
const WAIT_MS = 2000;
/** Errors after which a slice is read again from its beginning. */
const TRANSIENT = /^(?:Throttling|InternalServer|ServiceUnavailable|Timeout)/;

interface ExportJob {
  readonly client: TimestreamQueryClient;
  readonly server: ServerAddress;
  readonly directory: string;
  readonly kind: ExportKind;
  readonly isCompressed: boolean;
}

export async function exportRows(sql: string | undefined, flags: ExportFlags): Promise<void> {
  const server = findServer(flags, 'QUERY');
  try {
    warnOfFormulas(await writeFiles(sql, flags, server));
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

interface TableExport extends ExportFlags {
  /** The retention of the table whose markers are exported. Older ones belong to its views. */
  readonly within?: TableSettings['retention'];
}

/**
 * Returns the number of written cells that a spreadsheet would evaluate. Throws errors of the SDK,
 * and CommandError.
 */
async function writeFiles(
  sql: string | undefined,
  flags: TableExport,
  server: ServerAddress,
): Promise<number> {
  const connections = wholeNumber('--connections', flags.connections, CONNECTIONS_MAX);
  const kind = flags.format;
  const isCompressed = flags.gzip === true;
  if (isCompressed && kind === 'parquet') throw usage('Parquet is compressed without --gzip');
  const job = { client: queryClient(server), server, directory: flags.to, kind, isCompressed };
  mkdirSync(job.directory, { recursive: true });
  const manifest = await startOrResume(job, sql, flags);
  if (lacksMarkers(job.directory, manifest)) {
    // Line protocol cannot hold values that are not finite.
    const own = { to: markersDirectory(flags.to), format: kind === 'lines' ? 'csv' : kind };
    const within = manifest.table?.retention;
    await writeFiles(undefined, { ...flags, ...markersOf(nameOf(flags)), ...own, within }, server);
  }
  return await exportSlices(manifest, { ...job, connections });
}

function isComplete(manifest: ExportManifest | undefined): boolean {
  return manifest?.files.every(({ rows }) => rows !== undefined) === true;
}

function lacksMarkers(directory: string, { table }: ExportManifest): boolean {
  return !!table?.metrics?.HasMarkers && !isComplete(readManifest(markersDirectory(directory)));
}

async function startOrResume(
  job: ExportJob,
  sql: string | undefined,
  flags: TableExport,
): Promise<ExportManifest> {
  const view = sql === undefined ? await viewShape(job.client, nameOf(flags)) : undefined;
  const query = sql ?? `SELECT * FROM ${tableSource(flags, view)}`;
  const begun = readManifest(job.directory);
  const { kind, isCompressed } = job;
  const isSame =
    begun?.query === query && begun.kind === kind && begun.isCompressed === isCompressed;
  // An export that failed before its first file, e.g. on a query error, can be overwritten.
  const isEmpty =
    begun?.files.every(({ rows }) => rows === undefined) &&
    readManifest(markersDirectory(job.directory)) === undefined;
  if (begun === undefined || (isEmpty && !isSame)) {
    const manifest = await (sql === undefined && view === undefined
      ? tableManifest(job, flags, query)
      : queryManifest(job, query));
    saveManifest(job.directory, manifest);
    return manifest;
  }
  if (isSame && (!isComplete(begun) || lacksMarkers(job.directory, begun))) {
    process.stderr.write('Resuming with the incomplete files.\n');
    return begun;
  }
  const has = isSame ? 'this export, complete' : 'another export';
  throw usage(
    `${job.directory} has ${has}; choose a new directory, or remove ${manifestPath(job.directory)}`,
  );
}

function nameOf({ database, table }: ExportFlags): TableName {
  if (database !== undefined && table !== undefined) return { database, table };
  throw usage('specify what to export: a query, or --database and --table');
}

/** The table or view with the conditions of the flags, as it follows FROM. */
function tableSource(flags: ExportFlags, view?: ViewShape): string {
  const { database, table } = nameOf(flags);
  const { from, until } = flags;
  if (view !== undefined && view.time === undefined && (from ?? until) !== undefined) {
    throw usage(`${database}.${table} is a view; export a query instead of --from and --until`);
  }
  const time = view?.time === undefined ? 'time' : quotedName(view.time);
  const conditions = [
    ...(from === undefined ? [] : [`${time} >= ${timeLiteral(timeOf('--from', from))}`]),
    ...(until === undefined ? [] : [`${time} < ${timeLiteral(timeOf('--until', until))}`]),
  ];
  const where = conditions.length === 0 ? '' : ` WHERE ${conditions.join(' AND ')}`;
  return `${quotedName(database)}.${quotedName(table)}${where}`;
}

function retainedSource({ within, ...flags }: TableExport): string {
  if (within === undefined) return tableSource(flags);
  const hours =
    within.MemoryStoreRetentionPeriodInHours! + 24 * within.MagneticStoreRetentionPeriodInDays!;
  return `(SELECT time FROM ${tableSource(flags)}) WHERE time >= ago(${hours}h)`;
}

async function tableManifest(
  job: ExportJob,
  flags: TableExport,
  query: string,
): Promise<ExportManifest> {
  const name = nameOf(flags);
  const { columns } = await tableShape(job.client, name);
  const write = writeClient(findServer(flags, 'WRITE'));
  const isAmazon = job.server.url === REAL_SERVICE;
  const settings = await readSettings({ query: job.client, write, isAmazon }, name);
  const { timeColumn, hasTime } = TableKind.fromJson(settings);
  const slices = hasTime ? await findSlices(job.client, retainedSource(flags)) : [];
  const files = slices.map(({ from, until, rows }, at) => ({
    name: fileName(job, at),
    from: String(from),
    until: String(until),
    expected: rows,
  }));
  const mapping = exactMapping(name, columns, timeColumn);
  const { kind, isCompressed } = job;
  const table = { ...name, ...settings };
  return {
    version: 1,
    query,
    kind,
    isCompressed,
    mapping,
    table,
    files: hasTime ? files : [{ name: fileName(job, 0) }],
  };
}

/** The result of a query or a view is one file, as nothing says how to divide it. */
function queryManifest({ kind, isCompressed, ...job }: ExportJob, query: string): ExportManifest {
  if (kind === 'lines') throw usage('line protocol needs a table; choose another --format');
  const name = fileName({ ...job, kind, isCompressed }, 0);
  return { version: 1, query, kind, isCompressed, files: [{ name }] };
}

function fileName({ kind, isCompressed }: ExportJob, at: number): string {
  const number = String(at + 1).padStart(4, '0');
  return `${number}.${EXTENSIONS[kind]}${isCompressed ? '.gz' : ''}`;
}

async function exportSlices(
  begun: ExportManifest,
  job: ExportJob & { readonly connections: number },
): Promise<number> {
  let manifest = begun;
  let formulaCells = 0;
  const total = begun.files.reduce((sum, { expected = 0 }) => sum + expected, 0);
  const progress = new Progress('exporting', total);
  const rowsBefore = exportedRows(begun);
  const waiting = begun.files.filter(({ rows }) => rows === undefined);
  progress.begin({ bytes: rowsBefore });
  const connection = async () => {
    for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) {
      const { name } = file;
      const { rows, names, formulas = 0 } = await exportSlice(file, { begun, job, progress });
      formulaCells += formulas;
      const files = manifest.files.map((each) => (each.name === name ? { ...each, rows } : each));
      manifest = { ...manifest, columns: distinctNames(names), files };
      saveManifest(job.directory, manifest);
    }
  };
  try {
    await Promise.all(Array.from({ length: job.connections }, connection));
  } finally {
    progress.end();
  }
  const rows = exportedRows(manifest);
  const { seconds } = progress;
  process.stderr.write(
    `${rowsText(rows)} in ${job.directory}: ${durationText(seconds)}, ` +
      `${numberText((rows - rowsBefore) / seconds)} rows/s\n`,
  );
  return formulaCells;
}

function exportedRows({ files }: ExportManifest): number {
  return files.reduce((sum, { rows = 0 }) => sum + rows, 0);
}

/** All files have the same columns, also if the table gets another one in the meantime. */
function columnList({ time, dimensions, measures }: Mapping): string {
  const names = [
    ...Object.keys(dimensions),
    ...(time ? ['measure_name', time.column] : []),
    ...Object.keys(measures),
  ];
  return names.map(quotedName).join(', ');
}

/** The rows of such a table are sorted, so that an import restores their order of arrival. */
function appendsRows({ table, mapping }: ExportManifest): boolean {
  const hasDimensions = Object.keys(mapping?.dimensions ?? {}).length > 0;
  return TableKind.fromJson(table).appendsRow({ hasDimensions });
}

async function exportSlice(
  { name, from, until }: ExportedFile,
  run: { readonly begun: ExportManifest; readonly job: ExportJob; readonly progress: Progress },
) {
  const { begun, job, progress } = run;
  const { query, mapping } = begun;
  const sql = mapping === undefined ? query : query.replace('*', () => columnList(mapping));
  const span =
    from === undefined || until === undefined
      ? ''
      : `${query.includes(' WHERE ') ? ' AND' : ' WHERE'} time >= ${timeLiteral(BigInt(from))} ` +
        `AND time < ${timeLiteral(BigInt(until))}`;
  const order = from !== undefined && appendsRows(begun) ? ' ORDER BY time' : '';
  for (let attempt = 1; ; attempt++) {
    let seen = 0;
    const onRows = (rows: number) => {
      seen += rows;
      progress.add({ rows, bytes: rows });
    };
    try {
      const path = join(job.directory, name);
      return await exportFile({ ...job, sql: sql + span + order, path, mapping, onRows });
    } catch (error) {
      const isTransient = isConnectionError(error) || TRANSIENT.test((error as Error).name);
      if (!isTransient || attempt === ATTEMPTS_MAX) throw error;
      progress.add({ rows: -seen, bytes: -seen });
      await sleep(WAIT_MS * attempt);
    }
  }
}
