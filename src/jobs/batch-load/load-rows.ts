/**
 * Loads CSV rows from a request body the way a batch load task does, and reports each row's
 * outcome. Timestamps follow the rules of WriteRecords.
 */
import { validation } from '../../base/errors.ts';
import type { CsvConfiguration, LoadModel } from '../../catalog/api.ts';
import { ColumnReader } from '../../codecs/columns/api.ts';
import { CsvReader } from '../../codecs/csv/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { BatchSeries, copyColumns, type Ingest } from '../../ingest/api.ts';
import { mappingsOf } from '../measure-mappings.ts';
import { formatOf } from './file-head.ts';
import { type LoadPlan, modelError, planOf, sourcesOf } from './load-plan.ts';
import { ModelRows } from './model-rows.ts';
import { type LoadedRows, type LoadTarget, RequestWriter, SparePool } from './request-writer.ts';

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

/** Columns and mappings beyond which preparing a load yields to the event loop between its steps. */
const ENTRIES_PER_TURN = 1000;

export class RowLoads {
  readonly #ingest: Pick<Ingest, 'write'>;
  readonly #spare = new SparePool<RowLoader>();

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
      this.#spare.take(key) ??
      new RowLoader({ ...given, plan }, { ...target, ingest: this.#ingest });
    const loaded = await loader.load(target, rows, rejectedMax);
    // A loader whose write failed never gets here, so it is not reused.
    this.#spare.put(key, loader);
    return loaded;
  }
}

/** Keeps the series cache and the decode buffers between requests. */
class RowLoader {
  readonly #request: RequestWriter;
  readonly #rows: ModelRows;
  readonly #series = new BatchSeries();
  readonly #csv: CsvConfiguration;

  constructor(
    {
      plan,
      columns,
      csv,
      load,
      version,
      ...own
    }: Omit<GivenRows, 'rows' | 'model' | 'rejectedMax'> & { readonly plan: LoadPlan },
    target: LoadTarget & { readonly ingest: Pick<Ingest, 'write'> },
  ) {
    const request = new RequestWriter(target.ingest, target, load, version);
    request.writer.settings.rules = 'timestream';
    this.#csv = csv;
    this.#request = request;
    this.#rows = new ModelRows({
      ...own,
      plan,
      header: columns,
      onError: (reason, [line]) => request.reject(reason, line),
    });
  }

  load(target: LoadTarget, content: Uint8Array, rejectedMax: number): Promise<LoadedRows> {
    const [request, rows] = [this.#request, this.#rows];
    const reader = new CsvReader(formatOf(this.#csv.columnSeparator ?? ',', this.#csv));
    reader.add(content);
    reader.end();
    rows.forgetRows();
    return request.run(target, async () => {
      for (let row = 1; reader.next(); row++) {
        rows.read(reader);
        if (row % rows.rowsPerTurn > 0) continue;
        await this.#write(rejectedMax);
        await nextTurn();
      }
      await this.#write(rejectedMax);
    });
  }

  /** Writes the records of the rows that have been read. */
  async #write(rejectedMax: number): Promise<void> {
    const request = this.#request;
    const onError = (reason: string, line: number) => request.reject(reason, line);
    for (const { bytes, ids } of this.#rows.writer.take()) {
      const reader = await ColumnReader.open(bytes, nextTurn);
      const seriesOf = await this.#series.of(reader);
      const positionOf = (row: number) => ids[row]!;
      const rows = { reader, seriesOf, positionOf, lastPositionOf: positionOf, onError };
      await copyColumns(rows, request.writer);
    }
    request.requireRejectedAtMost(rejectedMax);
  }
}
