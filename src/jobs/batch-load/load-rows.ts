/**
 * Loads CSV rows from a request body the way a batch load task does, and reports each row's
 * outcome. Timestamps follow the rules of WriteRecords.
 */
import { assertDefined } from '../../base/assert.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { LOAD_ROWS_REJECTED_MAX } from '../../base/limits/batch-load.ts';
import type { CsvConfiguration, LoadModel, TableEntry } from '../../catalog/api.ts';
import { CsvReader } from '../../formats/api.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Ingest } from '../../ingest/api.ts';
import { mappingsOf } from '../measure-mappings.ts';
import { CsvRecords, NOTHING_MEASURED } from './csv-records.ts';
import { formatOf } from './file-head.ts';
import { type LoadPlan, modelError, planOf, sourcesOf } from './load-plan.ts';
import { RecordWriter } from './record-writer.ts';

export interface GivenRows {
  readonly rows: Uint8Array;
  /** The columns of the rows, which have no header. */
  readonly columns: readonly string[];
  readonly model: LoadModel;
  readonly csv: CsvConfiguration;
  readonly version: bigint;
  readonly hasEmptyTexts: boolean;
  /** The id of the import that the rows belong to; empty if there is none. */
  readonly load: string;
  /** The number of rejected rows beyond which the load fails. */
  readonly rejectedMax: number;
}

export interface LoadTarget {
  readonly accountId: string;
  readonly database: string;
  readonly table: TableEntry;
}

export interface LoadedRows {
  /** Records that are new in the table. */
  readonly stored: number;
  /** Records that are equal to stored ones. */
  readonly repeated: number;
  /** Rows without any measured value. */
  readonly empty: number;
  /** Rows that are not stored, by their first line, from 1. */
  readonly rejected: readonly { readonly line: number; readonly reason: string }[];
}

/** Maximum number of idle loaders kept for reuse. It matches typical client concurrency. */
const SPARE_MAX = 16;

/** Columns and mappings beyond which preparing a load yields to the event loop between its steps. */
const ENTRIES_PER_TURN = 1000;

export class RowLoads {
  readonly #ingest: Pick<Ingest, 'write'>;
  /** Idle loaders with their configuration keys, oldest first. */
  readonly #spare = new Map<RowLoader, string>();

  constructor(ingest: Pick<Ingest, 'write'>) {
    this.#ingest = ingest;
  }

  /**
   * Throws ValidationException if the model does not fit, or the error of a retryable write
   * failure. In the latter case some rows may already be stored.
   */
  async load(
    { rows, model, rejectedMax, ...given }: GivenRows,
    target: LoadTarget,
  ): Promise<LoadedRows> {
    const error = modelError(model, target.table);
    if (error !== undefined) throw validation(error);
    // Each pass over a large model takes some tens of milliseconds.
    const isLarge = given.columns.length + mappingsOf(model).length > ENTRIES_PER_TURN;
    if (isLarge) await nextTurn();
    const plan = planOf(model, target.table);
    const columns = new Set(given.columns);
    const missing = sourcesOf(plan).find((name) => !columns.has(name));
    if (missing !== undefined) throw validation(`The rows have no column '${missing}'.`);
    const { accountId, database, table } = target;
    const version = String(given.version);
    const key = JSON.stringify([accountId, database, table.name, plan, { ...given, version }]);
    if (isLarge) await nextTurn();
    const loader =
      this.#takeSpare(key) ??
      new RowLoader({ ...given, plan }, { ...target, ingest: this.#ingest });
    const loaded = await loader.load(rows, rejectedMax);
    // A loader whose write failed never gets here, so it is not reused.
    this.#spare.set(loader, key);
    if (this.#spare.size > SPARE_MAX)
      this.#spare.delete(assertDefined(this.#spare.keys().next().value, 'a spare loader'));
    return loaded;
  }

  #takeSpare(key: string): RowLoader | undefined {
    for (const [loader, own] of this.#spare) {
      if (own !== key) continue;
      this.#spare.delete(loader);
      return loader;
    }
    return undefined;
  }
}

/** Keeps the series cache and the decode buffers between requests. */
class RowLoader {
  readonly #writer: RecordWriter;
  readonly #records: CsvRecords;
  readonly #csv: CsvConfiguration;
  #loaded = nothing();

  constructor(
    {
      plan,
      columns,
      csv,
      load,
      ...own
    }: Omit<GivenRows, 'rows' | 'model' | 'rejectedMax'> & { readonly plan: LoadPlan },
    { table, ...target }: LoadTarget & { readonly ingest: Pick<Ingest, 'write'> },
  ) {
    const reject = (reason: string, [line]: readonly [number, number]): void => {
      if (reason === NOTHING_MEASURED) this.#loaded.empty++;
      else this.#loaded.rejected.push({ line, reason });
    };
    this.#csv = csv;
    this.#writer = new RecordWriter({
      ...target,
      table: table.name,
      backoff: FAIL_FAST,
      isTask: false,
      load,
      hasCapacity: () => true,
      onStored: (records, repeated) => {
        this.#loaded.stored += records - repeated;
        this.#loaded.repeated += repeated;
      },
      onRefused: (reason, _, lines) => reject(reason, lines),
    });
    const options = { plan, header: columns, writer: this.#writer, onError: reject };
    this.#records = new CsvRecords({ ...own, ...options });
  }

  async load(rows: Uint8Array, rejectedMax: number): Promise<LoadedRows> {
    const loaded = nothing();
    this.#loaded = loaded;
    const writer = this.#writer;
    const reader = new CsvReader(formatOf(this.#csv.columnSeparator ?? ',', this.#csv));
    try {
      reader.add(rows);
      reader.end();
      for (let row = 1; reader.next(); row++) {
        const read = this.#records.read(reader);
        if (typeof read !== 'number') await read;
        if (writer.isBusy) await writer.waitForCapacity();
        if (loaded.rejected.length > rejectedMax) throw tooManyRejected();
        if (row % this.#records.rowsPerTurn === 0) await nextTurn();
      }
      await writer.settled();
    } finally {
      await writer.close();
    }
    loaded.rejected.sort((a, b) => a.line - b.line);
    return loaded;
  }
}

function tooManyRejected(): ServiceError {
  return new ServiceError(
    'RequestEntityTooLargeException',
    `More than ${LOAD_ROWS_REJECTED_MAX} rows of the request were rejected, so the rest was not ` +
      'read. Valid rows up to that point are stored. Send fewer rows to see the reasons.',
  );
}

function nothing() {
  const rejected: { readonly line: number; readonly reason: string }[] = [];
  return { stored: 0, repeated: 0, empty: 0, rejected };
}

/** Throttles instead of waiting, so that the client retries. */
const FAIL_FAST = {
  wait({ message }: Error): never {
    throw new ServiceError('ThrottlingException', message);
  },
  reset(): void {},
};
