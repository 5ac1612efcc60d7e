/**
 * The import dialog. It previews the first rows of the files and the mapping of each column, then
 * runs the import.
 */
import { type Signal, signal, useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { quotedName } from '../../src/base/text/sql-quotes.ts';
import {
  type Guess,
  lacksZone,
  type Mapping,
  type MappingHints,
  type TableOptions,
  withFormerNames,
} from '../../src/import/api.ts';
import {
  type Batch,
  type BatchSource,
  type DoneRows,
  type FileStore,
  findClash,
  locationOf,
  type OverlapChoice,
  OverlappingFiles,
  type RejectedRow,
  RowSender,
  recognizeFiles,
  type SourceHints,
  sendImport,
  skippedRows,
  surveyMapping,
  withFileNames,
} from '../../src/import/send/api.ts';
import { drawTable } from '../query/table-chart.ts';
import { chosenTable } from '../query/tabs.ts';
import { queryTexts } from '../server/query.ts';
import { call } from '../server/request.ts';
import {
  columnsOf,
  databases,
  reloadSchema,
  schemaVersion,
  type TableColumn,
} from '../server/schema.ts';
import { rowsText } from '../texts.ts';
import { zoneName } from '../times.ts';
import { hasNextFiles, showNextFiles } from './dropped-file.ts';
import { Ignored } from './ignored.tsx';
import { ImportedSpan } from './imported-span.ts';
import { ShortRows, Unreadable } from './layout-choices.tsx';
import { Overlap } from './overlap.tsx';
import { Preview, withRole } from './preview.tsx';
import { NOTHING, Progress, withRows } from './progress.tsx';
import { NO_HINTS, Questions } from './questions.tsx';
import { type DroppedFiles, readFiles } from './read-file.ts';
import { senderOptions } from './row-sender.ts';
import { ensureTable, NewTableOptions } from './table-options.tsx';
import { type FinishedImport, newLoadId, UndoImport } from './undo-import.tsx';

/** The number of concurrent requests. */
const CONNECTIONS = 2;
/** The default target database if the user has none yet. */
const FIRST_DATABASE = 'imported';
/** The dimension that distinguishes the rows of different files. */
const FILE_DIMENSION = 'file';
/** Timestream rejects shorter names. */
const NAME_LENGTH_MIN = 3;

export function ImportDialog({ files }: { files: readonly File[] }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const layout = useSignal<SourceHints>({});
  useEffect(() => dialog.current?.showModal(), [files]);
  // Each layout has its own result, so the form of an earlier one cannot be used by mistake.
  const survey = useMemo(() => {
    const result = signal<DroppedFiles | Error | undefined>(undefined);
    const show = (found: DroppedFiles | Error) => {
      result.value = found;
    };
    readFiles(files, layout.value).then(show, show);
    return result;
  }, [files, layout.value]);
  const found = survey.value;
  return (
    <dialog ref={dialog} class="import" aria-label="Import" onClose={showNextFiles}>
      <h2>Import {files.length === 1 ? files[0]?.name : `${files.length} files`}</h2>
      {found === undefined && <p class="hint">Reading …</p>}
      {found instanceof Error && <Unreadable error={found} hints={layout} />}
      {found !== undefined && <ShortRows found={found} hints={layout} />}
      {found !== undefined && !(found instanceof Error) && <Import survey={found} />}
      <form method="dialog" class="buttons">
        <button type="submit">{hasNextFiles.value ? 'Next' : 'Close'}</button>
      </form>
    </dialog>
  );
}

function Import({ survey }: { survey: DroppedFiles }) {
  void schemaVersion.value;
  const database = useSignal(likelyDatabase());
  const table = useSignal(nameOf(survey));
  const hints = useSignal(NO_HINTS);
  const options = useSignal<TableOptions>({});
  const known = columnsOf(database.value, table.value);
  const history = useHistory(database.value, table.value, known);
  const renamed = history?.FormerColumnNames;
  const guess = useMemo(
    () => guessOf(survey, known, { name: table.value || 'metrics', hints: hints.value, renamed }),
    [survey, known, renamed, hints.value, table.value],
  );
  const questions = guess && 'questions' in guess ? guess.questions : [];
  const mapping = guess && 'mapping' in guess ? guess.mapping : undefined;
  const load = useMemo(newLoadId, [survey]);
  const imported = useMemo(() => new ImportedSpan(), [survey]);
  const target = { database: database.value, table: table.value, load };
  const { kind, encoding } = survey.files[0] ?? {};
  const apart = useApart(survey, mapping);
  return (
    <>
      <p class="hint">
        {rowsText(survey.rows)}
        {encoding && encoding !== 'utf-8' ? `, written in ${encoding}` : ''}
      </p>
      <Ignored survey={survey} />
      <Questions all={questions} hints={hints} />
      {guess && 'mapping' in guess && (
        <Preview
          survey={survey}
          explained={guess}
          keep={(marker) => {
            const { notMissing = [] } = hints.value;
            hints.value = { ...hints.value, notMissing: [...notMissing, marker] };
          }}
          role={(column, role) => {
            hints.value = withRole(hints.value, column, role);
          }}
        />
      )}
      {mapping?.time?.isGuessed && (
        <p class="hint">
          {mapping.time.column} is only guessed to be the time, so the rows of a new table do not
          expire. For a list (lookup = true), choose below what identifies its rows.
        </p>
      )}
      {mapping && <Zone survey={survey} mapping={mapping} hints={hints} />}
      <div class="target">
        <TextField label="Database" text={database} />
        <TextField label="Table" text={table} />
      </div>
      {known === undefined && (
        <NewTableOptions
          columns={survey.profile.columns.map(({ name }) => name)}
          hints={hints}
          options={options}
        />
      )}
      {history?.HasUndoneImport && (
        <p class="hint">
          An import into this table was undone, and its columns have kept their types. To give a
          column without values another type, first run{' '}
          <code>
            ALTER TABLE {quotedName(database.value)}.{quotedName(table.value)} DROP COLUMN
          </code>{' '}
          with its name.
        </p>
      )}
      <Apart apart={apart} />
      {questions.length === 0 && apart.value.isSettled && (
        <Sending
          start={async (controls) => {
            await ensureTable(target, mapping, options.value);
            const { store, source } = rowsOf(survey, mapping, apart.value.dimension);
            const onBatch = (batch: Batch) => imported.add(batch);
            return await importRows(target, controls, { store, source: { ...source, onBatch } });
          }}
          show={() => {
            showNextFiles();
            location.hash = 'query';
            void drawTable(target, { within: imported.span });
          }}
          rows={survey.rows}
          positionUnit={kind === 'parquet' ? 'Row' : 'Line'}
          isOneFile={survey.files.length === 1}
        />
      )}
    </>
  );
}

/** Whether it has been decided how to distinguish the series of several files. */
interface SeriesApart {
  readonly isSettled: boolean;
  /** Two files with conflicting values for the same timestamps. */
  readonly clash?: readonly [string, string] | undefined;
  /** The dimension that stores the file names. */
  readonly dimension?: string;
}

function useApart(survey: DroppedFiles, mapping: Mapping | undefined): Signal<SeriesApart> {
  const apart = useSignal<SeriesApart>({ isSettled: survey.files.length === 1 });
  const dimensions = JSON.stringify(mapping?.dimensions);
  useEffect(() => {
    if (survey.files.length === 1) return;
    let isOutdated = false;
    const found =
      mapping === undefined ? undefined : findClash(survey.store, survey.files, mapping);
    Promise.resolve(found).then(
      (files) => {
        const clash = files && ([locationOf(files[0]), locationOf(files[1])] as const);
        if (!isOutdated) apart.value = { isSettled: clash === undefined, clash };
      },
      () => {
        // The import will hit the same error and report it.
        apart.value = { isSettled: true };
      },
    );
    return () => {
      isOutdated = true;
    };
  }, [survey, dimensions]);
  return apart;
}

/** Asks how to handle conflicting files, as from data loggers that write no device name. */
function Apart({ apart }: { apart: Signal<SeriesApart> }) {
  const { isSettled, clash } = apart.value;
  if (isSettled || clash === undefined) return null;
  return (
    <div class="advice">
      <p>
        {clash.join(' and ')} have different values for the same timestamps, and no column
        distinguishes their series.
      </p>
      <button
        type="button"
        onClick={() => {
          apart.value = { isSettled: true, clash, dimension: FILE_DIMENSION };
        }}
      >
        Add the file name as a dimension
      </button>
      <button
        type="button"
        onClick={() => {
          apart.value = { isSettled: true, clash };
        }}
      >
        Keep the first value
      </button>
    </div>
  );
}

function likelyDatabase(): string {
  const names = databases.value ?? [];
  const chosen = names.find((name) => name === chosenTable.value?.database);
  return chosen ?? names[0] ?? FIRST_DATABASE;
}

type FormerNames = Readonly<Record<string, string>> | undefined;

interface TableHistory {
  /** The current name of each renamed column, by its former name. */
  readonly FormerColumnNames?: FormerNames;
  readonly HasUndoneImport?: true;
}

/** Fetches what has happened to the columns of an existing table. */
function useHistory(
  database: string,
  table: string,
  known: readonly TableColumn[] | undefined,
): TableHistory | undefined {
  const history = useSignal<TableHistory | undefined>(undefined);
  useEffect(() => {
    history.value = undefined;
    if (known === undefined) return;
    const stop = new AbortController();
    const input = { DatabaseName: database, TableName: table };
    call<TableHistory>('DescribeTable', input, { signal: stop.signal }).then(
      (response) => {
        history.value = response;
      },
      // A user who may not describe the table can still import under the current names.
      () => {},
    );
    return () => stop.abort();
  }, [database, table, known]);
  return history.value;
}

function guessOf(
  survey: DroppedFiles,
  known: readonly TableColumn[] = [],
  from: { readonly name: string; readonly hints: MappingHints; readonly renamed: FormerNames },
): Guess | undefined {
  const own = known.filter(({ kind }) => kind === 'dimension' || kind === 'multi');
  const table = own.map(({ name, kind, type }) => ({
    name,
    isDimension: kind === 'dimension',
    type: type.kind as never,
  }));
  return surveyMapping(survey, {
    table: withFormerNames(table, from.renamed),
    measureName: from.name,
    hints:
      known.length === 0
        ? from.hints
        : { ...from.hints, isLookup: !known.some(({ kind }) => kind === 'time') },
  });
}

function TextField({ label, text }: { label: string; text: Signal<string> }) {
  return (
    <label>
      {label}
      <input
        value={text.value}
        onInput={({ currentTarget }) => {
          text.value = currentTarget.value.trim();
        }}
      />
    </label>
  );
}

/** Derives a valid table name that is as close to the file name as possible. */
function nameOf({ files }: DroppedFiles): string {
  const [name = ''] = files.length === 1 ? files.map(({ path }) => path) : [];
  const plain = name
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replace(/(?:\.(?:csv|tsv|txt|jsonl?|ndjson|lp|gz|parquet))+$/i, '')
    .replaceAll(/[^\w.-]+/g, '_')
    .slice(0, 100);
  if (!/[a-z0-9]/i.test(plain)) return 'imported';
  return plain.length < NAME_LENGTH_MIN ? `${plain}_rows` : plain;
}

interface ZoneProps {
  readonly survey: DroppedFiles;
  readonly mapping: Mapping;
  readonly hints: Signal<MappingHints>;
}

/** Asks for the time zone of timestamps that have none. */
function Zone({ survey, mapping: { time, measures }, hints }: ZoneProps) {
  const own = zoneName('local');
  const profileOf = (column: string) =>
    survey.profile.columns.find(({ name }) => name === column)?.profile;
  const profile = time && profileOf(time.column);
  const isOpen = time
    ? profile !== undefined && lacksZone(time, profile)
    : Object.values(measures).some(
        ({ column, type }) => type === 'timestamp' && profileOf(column)?.zoneless,
      );
  if (!isOpen || own === 'UTC') return null;
  return (
    <label>
      Time zone of the file{' '}
      <select
        value={time?.zone ?? hints.value.time.zone ?? 'UTC'}
        onChange={({ currentTarget: { value: zone } }) => {
          hints.value = { ...hints.value, time: { ...hints.value.time, zone } };
        }}
      >
        {['UTC', own].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}

interface ImportControls {
  readonly overlap: OverlapChoice;
  readonly signal: AbortSignal;
  readonly onDone: (rows: DoneRows) => void;
}

interface SendingProps {
  readonly start: (controls: ImportControls) => Promise<FinishedImport>;
  /** Closes the dialog and shows the imported data. */
  readonly show: () => void;
  readonly rows: number;
  /** Whether the positions of rejected rows are row numbers or line numbers. */
  readonly positionUnit: 'Row' | 'Line';
  readonly isOneFile: boolean;
}

function Sending({ start, show, rows, ...from }: SendingProps) {
  const outcome = useSignal(NOTHING);
  const state = useSignal<'ready' | 'running' | 'done' | Error>('ready');
  const stopping = useRef(new AbortController());
  const finished = useRef<FinishedImport | undefined>(undefined);
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    // Move the focus here: when the dialog opened, Close was its only button.
    button.current?.focus({ preventScroll: true });
    return () => stopping.current.abort();
  }, []);
  const run = async (overlap: OverlapChoice) => {
    state.value = 'running';
    outcome.value = NOTHING;
    const onDone = (done: DoneRows) => {
      outcome.value = withRows(outcome.value, done);
    };
    try {
      finished.current = await start({ overlap, signal: stopping.current.signal, onDone });
      state.value = 'done';
    } catch (error) {
      state.value = error as Error;
    }
  };
  if (state.value instanceof OverlappingFiles) return <Overlap error={state.value} choose={run} />;
  const { stored, repeated, errors } = outcome.value;
  return (
    <>
      {state.value !== 'ready' && <Progress outcome={outcome.value} rows={rows} />}
      {state.value instanceof Error && (
        <p class="error" role="alert">
          {state.value.message}
        </p>
      )}
      {(state.value === 'ready' || state.value instanceof Error) && (
        <button ref={button} type="button" class="primary" onClick={() => run({})}>
          Import {rowsText(rows)}
        </button>
      )}
      {state.value === 'done' && stored + repeated > 0 && (
        <button type="button" class="primary" onClick={show}>
          Show the data
        </button>
      )}
      {finished.current && stored > 0 && <UndoImport {...finished.current} />}
      <RejectedRows rows={errors} {...from} />
    </>
  );
}

interface RejectedRowsProps extends Pick<SendingProps, 'positionUnit' | 'isOneFile'> {
  readonly rows: readonly RejectedRow[];
}

function RejectedRows({ rows, positionUnit, isOneFile }: RejectedRowsProps) {
  return rows.map(({ source: { path, line }, reason }) => (
    <p key={`${path} ${line}`} class="error">
      {positionUnit} {line}
      {!isOneFile && ` of ${path}`}: {reason}
    </p>
  ));
}

/** Returns what an import reads. `dimension` distinguishes the rows of different files. */
function rowsOf({ store, files }: DroppedFiles, mapping?: Mapping, dimension?: string) {
  if (mapping === undefined || dimension === undefined) {
    return { store, source: { files, mapping } };
  }
  // Drop constant dimensions, which were only added because a record needs at least one.
  const own = Object.entries(mapping.dimensions).filter(
    ([, from]) => typeof from === 'string' || 'column' in from,
  );
  const dimensions = { ...Object.fromEntries(own), [dimension]: dimension };
  const named = withFileNames(files, dimension);
  return { store, source: { files: named, mapping: { ...mapping, dimensions } } };
}

async function importRows(
  target: Parameters<typeof senderOptions>[0],
  { overlap, signal, onDone }: ImportControls,
  { store, source }: { readonly store: FileStore; readonly source: BatchSource },
): Promise<FinishedImport> {
  // Each attempt to replace an import is a transaction of its own.
  const to = overlap.replace ? { ...target, load: newLoadId() } : target;
  const { database, table, load } = to;
  const stored = { database, table, query: queryTexts, call };
  const files = await recognizeFiles(store, { ...source, ...overlap, table: stored, load });
  const repeated = skippedRows(files ?? []);
  onDone({ place: { file: 0, rows: 0 }, stored: 0, repeated, rejected: [], empty: 0 });
  const recognized = files && { table: stored, files };
  const options = senderOptions(to, signal);
  const [sender, streams] = [new RowSender(options), options];
  await sendImport(
    store,
    { ...source, recognized },
    {
      name: to.load,
      connections: CONNECTIONS,
      sender,
      streams,
      signal,
      onDone,
    },
  );
  // Do not switch to the table if the user has closed the dialog.
  signal.throwIfAborted();
  chosenTable.value = { database, table };
  await reloadSchema();
  return to;
}
