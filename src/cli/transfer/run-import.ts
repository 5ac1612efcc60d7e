/**
 * Runs an import from its saved position to the end and prints a summary. Ctrl+C stops it at a
 * position from which the next run resumes.
 */

import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { isMarkerTable } from '../../base/rows/metric-names.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { randomId } from '../../host/random-id.ts';
import {
  type DoneRows,
  type ImportTable,
  type OverlapChoice,
  type RejectedRow,
  sendImport,
  skippedRows,
} from '../../import/send/api.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT } from '../exit.ts';
import { recognize } from './earlier-imports.ts';
import type { TableSettings } from './export-manifest.ts';
import {
  type ImportState,
  NOTHING_DONE,
  progressFileOf,
  removeImportState,
  saveImportState,
} from './import-state.ts';
import type { InputFiles } from './input-files.ts';
import { openSender } from './open-sender.ts';
import { ParseThreads } from './parse-threads.ts';
import { durationText, numberText, Progress, rowsText } from './progress.ts';
import { printErrors, RejectedRows } from './rejected-rows.ts';
import { finishTable } from './target-table.ts';

const STREAM_NAME_LENGTH = 16;
const SAVE_EVERY_MS = 1000;
const ERRORS_PRINTED_MAX = 5;
const LATE = /time range .* of the memory store/;
/** What the server says of rows that lose to one of the same series and time. */
const LOST = /record already exists|record version .* is lower/;
const TYPE_CONFLICT = /^(Measure|Multi-measure attribute) name (.+) already exists with type/;

export interface RunOptions {
  readonly inputs: InputFiles;
  readonly client: TimestreamWriteClient;
  readonly target: TableName;
  /** Absent for Amazon Timestream. */
  readonly table: ImportTable | undefined;
  readonly overlap: OverlapChoice;
  readonly connections: number;
  readonly progressFile: string;
  readonly rejectedFile: string;
  readonly version: number | undefined;
  readonly settings: TableSettings | undefined;
}

/** Returns the exit code. */
export async function runImport(saved: ImportState, options: RunOptions): Promise<number> {
  const { client, target, table, overlap, progressFile, rejectedFile, connections } = options;
  const recognized = table && (await recognize(options.inputs, saved, { table, overlap }));
  const skipped = skippedRows(recognized?.files ?? []);
  // The records of the table say more exactly than the progress file where to resume.
  const isRecorded = skipped > 0 || recognized?.files.some(({ record }) => record);
  const begun = isRecorded ? { ...saved, ...NOTHING_DONE } : saved;
  const { files, mapping, place: from } = begun;
  const progress = new Progress(
    'importing',
    files.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  if (from.file > 0 || from.rows > 0) {
    process.stderr.write(`Resuming after ${rowsText(doneIn(begun))}.\n`);
    progress.begin({ bytes: sizeBefore(begun) });
  }
  const done = new ProgressTracker(begun, options, progress);
  const { signal, release } = stopSignal();
  const onBytes = (bytes: number) => progress.add({ bytes });
  const parsers = new ParseThreads();
  try {
    const source = { files, mapping, recognized, from, onBytes, parsers };
    const to = { ...target, version: options.version, load: begun.load };
    const { sender, streams } = openSender(client, to, () => done.forgetLoad());
    await sendImport(options.inputs, source, {
      connections,
      signal,
      onDone: (rows) => done.add(rows),
      sender,
      streams: table && streams,
      name: randomId(STREAM_NAME_LENGTH),
    });
  } catch (error) {
    printUndoHint(done.state, options);
    process.stderr.write('tessera: stopped; run the same command to resume.\n');
    throw error;
  } finally {
    release();
    done.save();
    progress.end();
    await parsers.close();
  }
  const { rejected } = done.state;
  if (signal.aborted) {
    printUndoHint(done.state, options);
    const message = `stopped after ${rowsText(doneIn(done.state))}; run the same command to resume.`;
    throw new CommandError(EXIT.interrupted, message);
  }
  if (options.settings !== undefined && begun.isNewTable) {
    await finishTable(client, target, options.settings);
  }
  removeImportState(progressFile);
  printUndoHint(done.state, { target });
  summarise(done.state, { seconds: progress.seconds, begun, target, skipped });
  printErrors(done.errors, rejected, rejectedFile);
  if (done.errors.some(({ reason }) => LATE.test(reason))) printLateRowsHint(target);
  explainTypeConflict(done.errors, target);
  if (mapping?.time?.isGuessed && done.errors.some(({ reason }) => /\btime/.test(reason)))
    process.stderr.write(listHint(mapping.time.column));
  if (done.errors.some(({ reason }) => LOST.test(reason))) {
    const hasLines = files.some(({ kind }) => kind === 'lines');
    const isList = mapping !== undefined && mapping.time === undefined;
    process.stderr.write(hasLines ? LOST_POINTS : isList ? LOST_KEYS : LOST_ROWS);
    // Otherwise the rows conflict with others of this import, which no version resolves.
    if (!begun.isNewTable && options.version === undefined) process.stderr.write(REPLACE_HINT);
  }
  return rejected === 0 ? EXIT.ok : EXIT.failed;
}

/** Counts the rows that are done, and notes them in the progress file every second. */
class ProgressTracker {
  state: ImportState;
  /** The first rows that were rejected. */
  readonly errors: RejectedRow[] = [];
  readonly #file: string;
  readonly #rejected: RejectedRows;
  readonly #progress: Progress;
  #savedMs = 0;

  constructor(begun: ImportState, options: RunOptions, progress: Progress) {
    this.state = begun;
    this.#file = options.progressFile;
    this.#rejected = new RejectedRows(options.rejectedFile, begun.rejectedBytes);
    this.#progress = progress;
    this.save();
  }

  add({ place, stored, repeated, rejected, empty }: DoneRows): void {
    this.#rejected.add(rejected);
    this.errors.push(...rejected.slice(0, ERRORS_PRINTED_MAX - this.errors.length));
    this.state = {
      ...this.state,
      place,
      stored: this.state.stored + stored,
      repeated: (this.state.repeated ?? 0) + repeated,
      rejected: this.state.rejected + rejected.length,
      empty: (this.state.empty ?? 0) + empty,
      rejectedBytes: this.#rejected.bytes,
    };
    this.#progress.add({ rows: stored + repeated + rejected.length + empty });
    if (performance.now() - this.#savedMs > SAVE_EVERY_MS) this.save();
  }

  /** WriteRecords does not carry the id of the import, so its rows cannot be undone. */
  forgetLoad(): void {
    const { load, ...state } = this.state;
    if (load === undefined) return;
    process.stderr.write('This server lacks LoadColumns, so --undo will not find these rows.\n');
    if (state.stored === 0) this.state = state;
  }

  save(): void {
    saveImportState(this.#file, this.state);
    this.#savedMs = performance.now();
  }
}

function sizeBefore({ files, place }: ImportState): number {
  return files.slice(0, place.file).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Until it is released, Ctrl+C aborts the signal instead of ending the process. */
function stopSignal(): { readonly signal: AbortSignal; readonly release: () => void } {
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  const names = ['SIGINT', 'SIGTERM'] as const;
  for (const name of names) process.once(name, stop);
  const release = () => {
    for (const name of names) process.off(name, stop);
  };
  return { signal: stopped.signal, release };
}

function doneIn({ stored, repeated = 0, rejected, empty = 0 }: ImportState): number {
  return stored + repeated + rejected + empty;
}

/** Prints the undo command. For an unfinished import, it also removes the progress file. */
function printUndoHint(
  { load, stored }: ImportState,
  { target, progressFile }: { readonly target: TableName; readonly progressFile?: string },
): void {
  // Markers are undone with their samples.
  if (load === undefined || stored === 0 || isMarkerTable(target.table)) return;
  const isUsual = progressFile === undefined || progressFile === progressFileOf(target);
  const progress = isUsual ? '' : ` --progress '${progressFile}'`;
  const undo = `tessera import --undo ${load} --table ${target.database}.${target.table}`;
  process.stderr.write(`To undo: ${undo}${progress}\n`);
}

/**
 * Prints the number of new rows, consistent with `SELECT count(*)`. A resumed run resends some of
 * its own rows, so it does not distinguish new rows from duplicates.
 */
function summarise(
  state: ImportState,
  run: {
    readonly seconds: number;
    readonly begun: ImportState;
    readonly target: TableName;
    /** The rows that were not sent, because earlier imports have stored them. */
    readonly skipped: number;
  },
): void {
  const { seconds, begun, target, skipped } = run;
  const { stored, repeated = 0, rejected, empty = 0 } = state;
  const all = doneIn(state);
  const table = `${target.database}.${target.table}`;
  const isNewKnown = repeated > 0 && doneIn(begun) === 0;
  const rows = isNewKnown
    ? `${numberText(stored)} new ${stored === 1 ? 'row' : 'rows'} in ${table}, ` +
      `${numberText(repeated)} already stored`
    : `${rowsText(stored + repeated)} in ${table}`;
  const rate = numberText((all - doneIn(begun)) / seconds);
  const of = rejected === 0 ? '' : `Of ${numberText(all)}, `;
  const left = empty === 0 ? '' : `, ${rowsText(empty)} without values`;
  const earlier = skipped === 0 ? '' : `, ${numberText(skipped)} imported before`;
  process.stderr.write(`${of}${rows}${left}${earlier}: ${durationText(seconds)}, ${rate} rows/s\n`);
  if (
    begun.isNewTable &&
    doneIn(begun) === 0 &&
    repeated > 0 &&
    rejected === 0 &&
    begun.mapping?.time
  )
    process.stderr.write(EQUAL_ROWS);
}

/** A name keeps its type when its rows are deleted or undone, so this says how to free it. */
function explainTypeConflict(
  errors: readonly { readonly reason: string }[],
  { database, table }: TableName,
): void {
  const [, kind, name] = errors.map(({ reason }) => TYPE_CONFLICT.exec(reason)).find(Boolean) ?? [];
  if (name === undefined) return;
  const alter = `ALTER TABLE ${quotedName(database)}.${quotedName(table)}`;
  const advice =
    kind === 'Measure'
      ? `delete its rows and drop the measure:\n  ${alter} DROP MEASURE`
      : `drop the column, which discards its values:\n  ${alter} DROP COLUMN`;
  process.stderr.write(
    `A name keeps its type even after its rows are deleted. To change the type of ${name},\n` +
      `${advice} ${quotedName(name)}\n`,
  );
}

const LOST_ROWS =
  'A series has one row per timestamp, and some rows conflict with others. If they belong to\n' +
  'different series, undo this import, and tell them apart with --dimensions or --file-dimension.\n' +
  'If they are separate events, undo this import and repeat it with --append-only.\n';

const LOST_KEYS =
  'A lookup table has one row per key, and some rows conflict with others. To tell them apart,\n' +
  'import them into a new table, with more columns in --key.\n';

function listHint(column: string): string {
  return (
    `${column} was taken for the time of the rows. If they are a list, import them into a new\n` +
    'table with --key and the columns that identify a row, which creates it with lookup = true.\n'
  );
}

const EQUAL_ROWS =
  'Equal rows are stored once. To keep them all, undo this import and repeat it with --append-only.\n';

const REPLACE_HINT =
  'If they correct rows that were stored before, use --replace to overwrite those as a whole.\n';

const LOST_POINTS =
  'Each point is one row, and conflicting rows already exist. If the fields of a point are on lines that\n' +
  "are far apart, or in several files, send them to the server's line protocol endpoint, which\n" +
  'merges them.\n';

function printLateRowsHint({ database, table }: TableName): void {
  process.stderr.write(
    `The table rejects older rows until its magnetic store writes are enabled:\n` +
      `  aws timestream-write update-table --database-name ${database} --table-name ${table} \\\n` +
      `    --magnetic-store-write-properties EnableMagneticStoreWrites=true\n` +
      'Then import the files again; existing rows are not changed.\n',
  );
}
