/**
 * Writes the rows of one INSERT, MERGE or CREATE TABLE … AS:
 *
 *   page of the query, as a column batch ─► a load (src/bulk) ─► the transaction
 *
 * The next page is requested when the load has taken the last one. A rejected row stops the copy.
 * Rows have version 1, so they replace a stored row only with ON CONFLICT DO UPDATE, which keeps it
 * for a rollback.
 */

import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_PAGE_BYTES_MAX, INSERT_RETRY_MS_MAX } from '../../base/limits/batch-load.ts';
import { BULK_UNDECIDED_MS_MAX } from '../../base/limits/bulk.ts';
import { withListAdvice } from '../../base/time/time-names.ts';
import { BulkLoad } from '../../bulk/api.ts';
import { DEFAULT_MEASURE_NAME, LOOKUP_TIME, type TableSchema } from '../../catalog/api.ts';
import { ColumnReader, UNNAMED, type ValueType } from '../../codecs/columns/api.ts';
import { Backoff } from '../../host/backoff.ts';
import { nextTurn } from '../../host/timers.ts';
import { LoadStopped } from '../../ingest/api.ts';
import type { Insertion } from '../../query/analyse/api.ts';
import { type RecordLayout, recordPageOf } from '../../query/execute/api.ts';
import type { AppendedRows } from '../../transactions/api.ts';
import type { QueryPages } from '../change-pages.ts';
import type { ChangeDeps, SentStatement } from '../sent-statement.ts';

const CONFLICT_ADVICE =
  'In SQL, add ON CONFLICT DO UPDATE or DO NOTHING. To keep both rows, declare a PRIMARY KEY ' +
  'that tells them apart, or set the table property append_only.';
const AFFECTED_TWICE =
  'ON CONFLICT DO UPDATE cannot affect a row a second time: two rows have the same key.';
const RETRY_POLICY = { minDelayMs: 10, maxDelayMs: 1000, timeLimitMs: INSERT_RETRY_MS_MAX };

interface RowCopy {
  readonly insertion: Insertion;
  readonly rows: AppendedRows;
  readonly pages: QueryPages;
  readonly request: SentStatement;
}

/** Settles when no write is in flight any more. */
export async function copyRows(copy: RowCopy, deps: ChangeDeps): Promise<void> {
  const { insertion, rows, request } = copy;
  const { table, settings } = rows;
  const rejecting = new AbortController();
  const signal = AbortSignal.any([rows.signal, rejecting.signal]);
  const load = new BulkLoad(deps.bulkLoads, {
    ...insertion.table,
    accountId: deps.catalog.forAccount(table.account).accountId,
    ...rows.loadOptions,
    backoff: new Backoff(RETRY_POLICY, { ...deps, signal }),
    excessBytes: deps.excessBytes,
    version: 1n,
    settings: {
      ...settings,
      onConflict: insertion.onConflict,
      fencingTokens: request.sentBy?.fencingTokens ?? '',
    },
    signal,
    onRejected: (reason, row) => rejecting.abort(rejectionOf(reason, row + 1, copy)),
    onRepeated: () => {},
  });
  try {
    await addPages(copy, load, { signal, timers: deps.timers });
    await load.flush();
  } catch (error) {
    if (!(error instanceof LoadStopped)) throw error;
    throw new ServiceError('ThrottlingException', error.message);
  } finally {
    await load.close();
  }
}

async function addPages(
  copy: RowCopy,
  load: BulkLoad,
  { signal, timers }: Pick<ChangeDeps, 'timers'> & { readonly signal: AbortSignal },
): Promise<void> {
  const { insertion, rows, pages } = copy;
  const { schema } = rows.table;
  const encoding = layoutOf(insertion, schema);
  const keys = insertion.onConflict === 'replace' ? new SortedKeys(schema) : undefined;
  const request = { rowsMax: Number.MAX_SAFE_INTEGER, bytesMax: INSERT_PAGE_BYTES_MAX, encoding };
  let flushing: Promise<void> | undefined;
  let cancelFlush = (): void => {};
  try {
    for await (const page of pages(request)) {
      cancelFlush();
      await flushing;
      signal.throwIfAborted();
      const { batch, fault } = recordPageOf(page);
      const reader = await ColumnReader.open(batch, nextTurn);
      keys?.requireDistinct(reader);
      if (fault !== undefined) throw rejectionOf(fault, load.rows + reader.rows + 1, copy);
      await load.add({ reader, origin: rows.settings.load });
      if (load.isLarge) continue;
      cancelFlush = timers.after(BULK_UNDECIDED_MS_MAX, () => {
        flushing = load.flush();
        // A failure is thrown when the next page has come.
        flushing.catch(() => {});
      });
    }
  } finally {
    cancelFlush();
    await flushing;
  }
}

function layoutOf({ columns }: Insertion, { measureNames }: TableSchema): RecordLayout {
  const [only = DEFAULT_MEASURE_NAME, other] = measureNames;
  const timeAt = columns.findIndex(({ kind }) => kind === 'time');
  return {
    time: timeAt < 0 ? LOOKUP_TIME : { at: timeAt },
    measureNameAt: columns.findIndex(({ kind }) => kind === 'measure_name'),
    measureName: other === undefined ? only : undefined,
    dimensions: columns.flatMap(({ kind, name, type }, at) =>
      kind === 'dimension' ? { at, name, isTimestamp: type === 'timestamp' } : [],
    ),
    measures: columns.flatMap(({ kind, name, type }, at) =>
      kind === 'multi' || kind === 'measure_value'
        ? { at, name: kind === 'multi' ? name : UNNAMED, type: type.toUpperCase() as ValueType }
        : [],
    ),
  };
}

/** The query of an upsert sorts its rows by their keys, so two with the same one are adjacent. */
class SortedKeys {
  readonly #hasOptionalKey: boolean;
  #series: Uint8Array = new Uint8Array(0);
  #time = 0n;

  constructor({ hasOptionalKey }: TableSchema) {
    this.#hasOptionalKey = hasOptionalKey;
  }

  /** Throws ValidationException if a row has the key of the one before it. */
  requireDistinct(reader: ColumnReader): void {
    const { bytes, view, seriesOffsets, timesAt } = reader;
    for (let row = 0; row < reader.rows; row++) {
      const index = reader.seriesIndex(row);
      const series = bytes.subarray(seriesOffsets[index], seriesOffsets[index + 1]);
      const time = view.getBigInt64(timesAt + 8 * row, true);
      const isSame = time === this.#time && Buffer.compare(series, this.#series) === 0;
      if (isSame && (!this.#hasOptionalKey || reader.series(index).Dimensions.length > 0))
        throw validation(AFFECTED_TWICE);
      [this.#series, this.#time] = [series, time];
    }
  }
}

function rejectionOf(reason: string, row: number, { insertion, rows }: RowCopy): ServiceError {
  const isConflict = /record version/.test(reason) && insertion.onConflict === undefined;
  const message = `Row ${row} was rejected: ${reason}${isConflict ? ` ${CONFLICT_ADVICE}` : ''}`;
  const { doubtfulTime } = rows.table.schema.kind;
  return validation(/\btime/.test(reason) ? withListAdvice(message, doubtfulTime) : message);
}
