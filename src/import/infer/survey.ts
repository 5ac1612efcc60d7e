/** Scans all files before anything is written, so that type inference sees every value. */

import { TextDecoding } from '../../codecs/text/api.ts';
import { encodingOf } from '../detect/open-source.ts';
import { locationOf, type SourceFile, withLaterColumns } from '../detect/source-file.ts';
import { FileError, type FileStore } from '../read/file-store.ts';
import { LinePoints } from '../read/line-points.ts';
import { allOf, readRows, type Skim, tablesIn, textOf } from '../read/read-file.ts';
import type { DeclaredColumn, FileFacts, IgnoredInput, SourceRow } from '../read/rows.ts';
import type { BlockTallies } from './block-tallier.ts';
import { skimming } from './skimming.ts';
import { TableProfile } from './table-profile.ts';

export interface Survey {
  readonly files: readonly SourceFile[];
  /** The column profiles of all files except line protocol. */
  readonly profile: TableProfile;
  readonly rows: number;
  /** The first rows of the first file, for the preview. */
  readonly first: readonly SourceRow[];
  readonly ignored: readonly IgnoredInput[];
  /** Why the first malformed row cannot be read. */
  readonly firstFault?: string | undefined;
}

export interface SurveyOptions {
  /** A candidate time zone, in addition to those named in the files. */
  readonly zone?: string | undefined;
  /** Without it, every row of a CSV file is read by itself. */
  readonly tallies?: BlockTallies;
  /** The rows that are read one at a time before the others are skimmed. */
  readonly sampleRows?: number;
  readonly onRead?: (read: { readonly bytes?: number; readonly rows?: number }) => void;
}

const FIRST_ROWS = 5;
const SAMPLE_ROWS = 20_000;

/** Also detects encodings that could not be determined from the start of a file. */
export async function surveyFiles(
  store: FileStore,
  files: readonly SourceFile[],
  { zone, onRead, tallies, sampleRows = SAMPLE_ROWS }: SurveyOptions = {},
): Promise<Survey> {
  const profile = new TableProfile(
    [zone, ...files.map(({ layout }) => layout?.zone)].flatMap((name) => name ?? []),
  );
  const surveyed: SourceFile[] = [];
  const first: SourceRow[] = [];
  const ignored: IgnoredInput[] = [];
  let count = 0;
  let firstFault: string | undefined;
  for (const file of files) {
    const decoding = new TextDecoding(file.encoding);
    const seen = (rows: number) => {
      count += rows;
      onRead?.({ rows });
    };
    const options = { decoding, onBytes: (bytes: number) => onRead?.({ bytes }), seen };
    const isScattered = file.kind === 'lines' && (await countPoints(store, file, options));
    let read = file;
    if (file.kind !== 'lines') {
      const add = (columns: readonly string[], rows: readonly SourceRow[]) => {
        for (const row of rows) {
          profile.add(columns, row);
          firstFault ??= row.fault;
        }
        if (file === files[0]) first.push(...rows.slice(0, FIRST_ROWS - first.length));
      };
      const columns = profile.columns
        .map(({ name }) => name)
        .filter((name) => !Object.hasOwn(file.fixed ?? {}, name));
      const skim = (onSkimmed: (rows: number) => void) =>
        skimming(file, { profile, tallies, sampleRows, rows: () => count, onSkimmed });
      const facts = await profileRows(store, file, { ...options, columns, add, skim });
      for (const [name, column] of await declarationsOf(store, file, facts))
        profile.declare(name, column);
      read = withLaterColumns(file, facts);
      ignored.push(
        ...(facts.ignored ?? []).map((each) => ({ ...each, location: locationOf(file) })),
      );
    }
    const isKnown = file.encoding !== undefined || file.kind === 'parquet';
    const found = isKnown ? {} : encodingOf(decoding);
    surveyed.push({ ...read, ...found, ...(isScattered && { isScattered }) });
  }
  return { files: surveyed, profile, rows: count, first, ignored, firstFault };
}

/** Collects what the reader, the cells of a sheet and the path state about a file's columns. */
async function declarationsOf(
  store: FileStore,
  { path, inner, layout, partitionColumns = [] }: SourceFile,
  { declared = new Map() }: FileFacts,
): Promise<readonly (readonly [string, DeclaredColumn])[]> {
  const all: (readonly [string, DeclaredColumn])[] = [...declared];
  for (const name of partitionColumns) all.push([name, { source: 'path', role: 'dimension' }]);
  if (layout === undefined) return all;
  const sheet =
    inner === undefined ? await store.open(path) : (await tablesIn(store, path)).tables.get(inner);
  const types = await sheet?.fieldTypes?.(Math.max(layout.headerLine, (layout.firstLine ?? 0) - 1));
  for (const [at, name] of layout.columns.entries()) {
    const type = types?.[at];
    if (type !== undefined) all.push([name, { source: 'file', type }]);
  }
  return all;
}

interface Reading {
  readonly decoding: TextDecoding;
  readonly onBytes: (bytes: number) => void;
  readonly seen: (rows: number) => void;
}

/** Counts the points, and returns whether their fields are spread over several lines. */
async function countPoints(
  store: FileStore,
  file: SourceFile,
  { seen, ...reading }: Reading,
): Promise<boolean> {
  const points = new LinePoints(file.unit);
  for await (const chunk of textOf(store, file, reading)) {
    points.add(chunk);
    seen(allOf(() => points.next()).length);
  }
  points.end();
  seen(allOf(() => points.next()).length);
  return points.isScattered;
}

async function profileRows(
  store: FileStore,
  file: SourceFile,
  options: Reading & {
    /** The columns of the previous files. */
    readonly columns: readonly string[];
    readonly add: (columns: readonly string[], rows: readonly SourceRow[]) => void;
    readonly skim: (onSkimmed: (rows: number) => void) => Skim;
  },
): Promise<FileFacts> {
  const { seen, add, ...reading } = options;
  let faults = 0;
  let count = 0;
  const skim = options.skim((skimmed) => {
    count += skimmed;
    seen(skimmed);
  });
  const { columns, rows, facts } = await readRows(store, file, { ...reading, skim });
  let firstFault: string | undefined;
  for await (const some of rows) {
    add(columns, some);
    for (const { line, fault } of some) {
      if (fault === undefined) continue;
      faults++;
      firstFault ??= `line ${line}: ${fault}`;
    }
    count += some.length;
    seen(some.length);
  }
  // If most rows are malformed, the file is probably being parsed in the wrong format.
  if (faults <= count / 2) return facts;
  const most = `${faults.toLocaleString('en-US')} of ${count.toLocaleString('en-US')} rows`;
  throw new FileError(`${locationOf(file)}: ${most} cannot be read. The first is ${firstFault}`);
}
