/**
 * Decides, before anything is written, which rows of an import's files are sent to a table that
 * appends rows (docs/decisions/0068-imports-are-recorded.md):
 *
 *     the file                                          what happens
 *     continues an earlier import                       the rows that were stored are skipped
 *     shares rows with one, but does not continue it    the import stops, unless a flag decides
 *     shares nothing                                    all rows are sent
 *
 * Tables whose rows all have keys need none of this, because they recognize each row by its key.
 *
 * In this directory, an *input* is a file that the user has passed. A string named `file` is the id
 * that the table has for an imported file, and `load` is the id of one run of an import. The hidden
 * column `ts:source` of each row begins with the id of its file.
 */
import { IMPORT_FILES_AT_ONCE_MAX } from '../../base/limits/batch-load.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { covers } from '../../base/numbers/intervals.ts';
import { type ImportRecord, replacedFiles } from '../../base/rows/import-records.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import { FileError, type FileStore } from '../read/file-store.ts';
import { type Delivery, firstBatch, importBatches } from '../send/batches.ts';
import { compareFile, RecordedHashes } from './compare-file.ts';
import { chooseMatches, type Match, RecordedFiles } from './continuations.ts';
import { type ImportTable, listImports, type NewRecord } from './import-table.ts';
import {
  type FileHead,
  fileOf,
  headOf,
  parseSource,
  sourceOf,
  takeOrigin,
} from './named-origins.ts';
import { importIdOf, type Overlap, OverlappingFiles } from './overlapping-files.ts';
import { StoredRows } from './stored-rows.ts';
import { fileIn, UnrecordedFiles, type UnrecordedInput } from './unrecorded-files.ts';

/** What the user has said about files that share rows with earlier imports. */
export interface OverlapChoice {
  /** The ids of the imported files whose rows are replaced. */
  readonly replace?: readonly string[] | undefined;
  /** Whether such files are added as new ones. */
  readonly asNew?: boolean | undefined;
}

export interface RecognitionOptions extends OverlapChoice {
  readonly files: readonly SourceFile[];
  readonly mapping: Mapping | undefined;
  readonly table: ImportTable;
  /** The id of the import. */
  readonly load: string;
  readonly onBytes?: ((bytes: number) => void) | undefined;
}

export interface RecognizedFile extends Delivery {
  /** Absent if there is nothing to send, or if the server keeps no records. */
  readonly record?: NewRecord | undefined;
  /** The id of the imported file that it continues, as users see it. */
  readonly continues?: string | undefined;
  /** Whether that import has stored an unfinished last line, which the file has completed since. */
  readonly completesLine?: boolean;
}

interface Input extends UnrecordedInput {
  readonly source: SourceFile;
  readonly name: string;
}

const NAME_CHARS_MAX = 120;

/** Resolves with undefined if the table appends no rows. Throws OverlappingFiles and FileError. */
export async function recognizeFiles(
  store: FileStore,
  options: RecognitionOptions,
): Promise<readonly RecognizedFile[] | undefined> {
  const { files, mapping, table, onBytes, replace = [] } = options;
  const { Imports, IsAppendOnly } = await listImports(table);
  const stored = new StoredRows(table, mapping === undefined || mapping.time !== undefined);
  const canAsk = await stored.hasSources();
  const appendsAll = IsAppendOnly || (mapping && Object.keys(mapping.dimensions).length === 0);
  // Any other table recognizes most rows by their keys, so no rows are skipped, and none recorded.
  const records = appendsAll ? Imports : undefined;
  if (records === undefined && replace.length > 0)
    throw cannotReplace(table, Imports !== undefined);
  if (!appendsAll && !canAsk) return undefined;
  const recognition = new Recognition(options, records);
  const inputs: Input[] = [];
  for (const [index, source] of files.entries()) {
    const compared = await compareFile(store, source, {
      mapping,
      recorded: recognition.hashes,
      onBytes,
    });
    let head: Promise<FileHead> | undefined;
    inputs.push({
      index,
      source,
      compared,
      name: locationOf(source).slice(-NAME_CHARS_MAX),
      head: () => (head ??= firstBatch(store, source, mapping).then(headOf)),
      batches: () => importBatches(store, { files: [source], mapping }),
    });
  }
  return await recognition.decide(inputs, canAsk ? stored : undefined);
}

/** Returns the number of rows that are not sent, because earlier imports have stored them. */
export function skippedRows(files: readonly RecognizedFile[]): number {
  return sumOf(
    files.flatMap(({ skipped }) => skipped),
    ([from, until]) => until - from,
  );
}

class Recognition {
  readonly hashes: RecordedHashes;
  readonly #options: RecognitionOptions;
  readonly #records: readonly ImportRecord[] | undefined;
  /** The files that were replaced earlier. */
  readonly #gone: ReadonlySet<string>;
  readonly #recorded: RecordedFiles;
  /** The values of `file` that a new file must not get, and likewise the origins. */
  readonly #takenFiles: Set<string>;
  readonly #takenOrigins = new Set<string>();
  #unrecorded: UnrecordedFiles | undefined;

  constructor(options: RecognitionOptions, records: readonly ImportRecord[] | undefined) {
    this.#options = options;
    this.#records = records;
    this.#gone = replacedFiles(records ?? []);
    this.#takenFiles = new Set([...this.#gone, ...(records ?? []).map(({ file }) => file)]);
    const current = (records ?? []).filter(({ file }) => this.#isCurrent(file));
    this.#recorded = new RecordedFiles(current);
    this.hashes = new RecordedHashes(current);
  }

  /** `stored` is undefined if the table cannot be asked about its rows. */
  async decide(inputs: readonly Input[], stored: StoredRows | undefined) {
    const matches = await this.#match(inputs, stored);
    const known = [
      ...this.#takenFiles,
      ...(this.#unrecorded?.sources ?? []).map(({ source }) => fileIn(source)),
    ];
    for (const file of known) this.#takenOrigins.add(parseSource(file)?.origin ?? '');
    const replaces = this.#replacedAmong(known);
    for (const file of replaces) this.#takenFiles.add(file);
    const overlaps: Overlap[] = [];
    const files: RecognizedFile[] = [];
    for (const input of inputs) {
      const match = matches.get(input.index);
      const file = match?.file ?? (await this.#newFile(input));
      const shared = await this.#sharedRows(input, match);
      for (const [other, line] of shared) {
        if (other === file || other === '' || !this.#isCurrent(other)) continue;
        const name =
          this.#recorded.latest.get(other)?.name ?? parseSource(other)?.origin.replace(/ \d+$/, '');
        overlaps.push({ location: locationOf(input.source), line, file: other, name });
      }
      if (shared.has('') && replaces.length > 0) throw hasRowsWithoutSource(input);
      files.push(await this.#plan(input, file, { match, isStored: shared.has(file) }));
    }
    const { asNew, replace = [] } = this.#options;
    const canReplace = this.#records !== undefined && stored !== undefined;
    if (overlaps.length > 0 && !asNew)
      throw new OverlappingFiles(overlaps, canReplace ? replace : undefined);
    return replaces.length === 0 ? files : withReplaced(files, replaces);
  }

  async #match(inputs: readonly Input[], stored: StoredRows | undefined) {
    const found = inputs.flatMap(({ compared, index, name }) =>
      this.#recorded.matchesOf(compared, index, name),
    );
    const recorded = chooseMatches(found);
    const others = inputs.filter(({ index }) => !recorded.has(index));
    if (stored === undefined) return recorded;
    this.#unrecorded = await UnrecordedFiles.among(stored, others);
    const mayContinue = (file: string) => this.#isCurrent(file) && !this.#takenFiles.has(file);
    const named: Match[] = [];
    for (const input of others)
      named.push(...(await this.#unrecorded.matchesOf(input, mayContinue)));
    return new Map([...recorded, ...chooseMatches(named)]);
  }

  /** Whether the file has been replaced neither earlier nor by this import. */
  #isCurrent(file: string): boolean {
    return !this.#gone.has(file) && !this.#options.replace?.includes(importIdOf(file));
  }

  /** Files that are gone are left out, so that the same command can be run again. */
  #replacedAmong(known: readonly string[]): readonly string[] {
    const files = new Map(known.map((file) => [importIdOf(file), file]));
    return [...new Set(this.#options.replace)].flatMap((id) => {
      const file = files.get(id);
      if (file === undefined)
        throw new FileError(`The table has no imported file with the id ${id}.`);
      return this.#gone.has(file) ? [] : file;
    });
  }

  /** Returns the files with which the input shares rows, each with the line of such a row. */
  async #sharedRows(input: Input, match: Match | undefined): Promise<ReadonlyMap<string, number>> {
    // Shared rows that an earlier import of this file has had were accepted then.
    const sampled = [...input.compared.shared].filter(([, { row }]) => row >= (match?.rows ?? 0));
    const asked = match === undefined ? await this.#unrecorded?.sharedBy(input) : undefined;
    return new Map([...(asked ?? []), ...sampled.map(([file, { line }]) => [file, line] as const)]);
  }

  /** Returns the id for an input that continues no import. */
  async #newFile(input: Input): Promise<string> {
    // Without records, or if release 0.5.0 may have imported it, the server recognizes it by name.
    const isCertainlyNew = this.#unrecorded?.meetsRowsWithoutSource(input) === false;
    if (this.#records === undefined || !isCertainlyNew)
      return fileOf(takeOrigin(input.source, this.#takenOrigins), await input.head());
    // The id follows from the rows, so two imports of the file that run at once store each row once.
    for (let count = 1; ; count++) {
      const file = importIdOf(`${input.compared.hash} ${count}`);
      if (this.#takenFiles.has(file)) continue;
      this.#takenFiles.add(file);
      return file;
    }
  }

  async #plan(
    input: Input,
    file: string,
    { match, isStored }: { readonly match: Match | undefined; readonly isStored: boolean },
  ): Promise<RecognizedFile> {
    const { rows, hash, complete, samples } = input.compared;
    const [named, latest] = [parseSource(file), this.#recorded.latest.get(file)];
    const skipped = this.#recorded.storedRows(file, input.compared);
    const { load } = this.#options;
    const own = { file, name: input.name, load, rows, hash, complete, samples, stored: [] };
    const isDone = rows === 0 || covers(skipped, [[0, rows]]);
    return {
      origin: named
        ? { Origin: named.origin, Source: sourceOf(file, await input.head()) }
        : { Origin: file, Source: file, IsKnown: match !== undefined || isStored },
      countsRows: named === undefined,
      skipped,
      isDone,
      record: isDone || !this.#records ? undefined : { ...own, follows: latest?.hash },
      continues: match && importIdOf(file),
      completesLine:
        match?.kind === 'grown' &&
        latest !== undefined &&
        match.rows < latest.rows &&
        covers(latest.stored, [[match.rows, match.rows + 1]]),
    };
  }
}

function withReplaced(files: readonly RecognizedFile[], replaces: readonly string[]) {
  const sent = files.filter(({ record }) => record !== undefined);
  if (sent.length === 0)
    throw new FileError('The files have no new rows that could replace an import.');
  if (Math.max(sent.length, replaces.length) > IMPORT_FILES_AT_ONCE_MAX)
    throw new FileError(
      `An import that replaces others can have ${IMPORT_FILES_AT_ONCE_MAX} files at most, and replace as many.`,
    );
  return files.map((file) =>
    file === sent[0] ? { ...file, record: { ...file.record!, replaces } } : file,
  );
}

function cannotReplace({ database, table }: ImportTable, keepsRecords: boolean): FileError {
  return new FileError(
    keepsRecords
      ? `${database}.${table} is not append-only, so no import can be replaced. Use --replace to overwrite rows.`
      : 'This server keeps no records of imports, so none can be replaced. It needs release 0.7.0, without --compatible-with.',
  );
}

function hasRowsWithoutSource({ source }: Input): FileError {
  return new FileError(
    `${locationOf(source)} shares rows with stored rows of unknown origin, such as those from release 0.5.0 ` +
      'or from other writers. They would not be replaced. DELETE them first, WHERE "ts:source" IS NULL.',
  );
}
