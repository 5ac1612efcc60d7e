/**
 * Sends a request's batches to ingest concurrently, so that one fsync covers several:
 *
 *   reader ──► in flight, at most BATCHES_IN_FLIGHT_MAX ──► report
 *
 * Parsing yields to the event loop after a few batches, or after a slice of the body even if that
 * has no valid record. It pauses at the limit, which provides backpressure within a request. If
 * ingest is out of capacity, parsing stops and the client must retry the whole request. On the
 * retry, records that were already stored count as stored.
 */
import { type Caller, tableResource } from '../../base/caller.ts';
import { ServiceError, type ServiceErrorName } from '../../base/errors.ts';
import {
  BATCHES_IN_FLIGHT_MAX,
  BATCHES_PER_TURN,
  BODY_BYTES_PER_TURN,
} from '../../base/limits/requests.ts';
import type { AccountCatalog } from '../../catalog/api.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Ingest } from '../../ingest/api.ts';
import type { Batch, BatchPool } from './batch.ts';
import type { Creates } from './destination.ts';
import { recordText } from './record-text.ts';
import type { TableMaker } from './table-maker.ts';
import type { WriteQueue } from './write-queues.ts';
import type { WriteReport } from './write-report.ts';

export interface BatchTarget {
  readonly caller: Caller;
  readonly ingest: Ingest;
  readonly catalog: Pick<AccountCatalog, 'accountId'>;
  readonly tables: TableMaker;
  readonly pool: BatchPool;
  readonly queue: WriteQueue;
  /** Returns a signal that is aborted when the client disconnects. */
  readonly signal: () => AbortSignal;
  /** Whether this is a retry of a request that got no response. */
  readonly isSentAgain: boolean;
  readonly fencingTokens: string;
}

/** Parses a request's body into batches. */
export interface BatchReader {
  /** The offset up to which the body has been read. */
  readonly position: number;
  /**
   * Returns the next batch. Returns undefined if none is left, or if the reader has passed the
   * offset `until` before the end of the body.
   */
  next(until: number): Batch | undefined;
}

export interface WrittenRequest {
  /** The size of its body. */
  readonly bytes: number;
  readonly database: string;
  /** Undefined if each line names its table. */
  readonly table: string | undefined;
  readonly creates: Creates;
  readonly report: WriteReport;
}

/** Transient errors: a retry of the same request may succeed. */
const PASSING: readonly ServiceErrorName[] = [
  'ThrottlingException',
  'ServiceUnavailableException',
  'InternalServerException',
];

/** Throws errors from the reader, and errors that are not caused by the records. */
export async function writeBatches(
  reader: BatchReader,
  request: WrittenRequest,
  target: BatchTarget,
): Promise<void> {
  const inFlight = new Set<Promise<void>>();
  const failures: unknown[] = [];
  const start = (batch: Batch): void => {
    const writing = writeBatch(batch, request, target).then(
      () => void inFlight.delete(writing),
      (failure: unknown) => {
        failures.push(failure);
        inFlight.delete(writing);
      },
    );
    inFlight.add(writing);
  };
  const read = async (): Promise<void> => {
    let batches = 0;
    let until = BODY_BYTES_PER_TURN;
    while (failures.length === 0) {
      const batch = reader.next(until);
      if (batch !== undefined) {
        start(batch);
        if (inFlight.size >= BATCHES_IN_FLIGHT_MAX) {
          await Promise.race(inFlight);
          continue;
        }
        if (++batches < BATCHES_PER_TURN) continue;
      } else if (reader.position >= request.bytes) return;
      await nextTurn();
      batches = 0;
      until = reader.position + BODY_BYTES_PER_TURN;
    }
  };
  const begun = await target.queue.enter({
    account: target.catalog.accountId,
    bytes: request.bytes,
    isGone: () => target.signal().aborted,
  });
  try {
    await read().finally(begun.next);
  } finally {
    await Promise.all(inFlight);
    begun.leave();
  }
  if (failures.length > 0) throw failures[0];
  const { database, table, report } = request;
  const { accountId } = target.catalog;
  const early = report.takeUnlogged();
  const { dropped } = report;
  const { rejections } = target.ingest;
  if (early) rejections.add({ accountId, database, table }, early.count, early.reason);
  if (dropped) rejections.add({ accountId, database, table }, dropped.count, dropped.reason, true);
}

/**
 * Denies the whole request if it targets a single table that the caller may not write. If each
 * record names its table, records are denied individually.
 */
export function requireTable(
  caller: Caller,
  { database, table }: { readonly database: string; readonly table: string | undefined },
): void {
  if (table === undefined) return;
  caller.require('timestream:WriteRecords', tableResource({ database, table }));
}

async function writeBatch(
  batch: Batch,
  { creates, report }: WrittenRequest,
  { ingest, catalog, tables, pool, caller, isSentAgain, fencingTokens }: BatchTarget,
): Promise<void> {
  const { decoded, position } = batch;
  const { records, databaseName: database, tableName: table } = decoded;
  const reject = (row: number, reason: string): void =>
    report.reject(position[row]!, () => `${recordText(decoded, row)}: ${reason}`, true);
  let isPassedOn = false;
  try {
    caller.require('timestream:WriteRecords', tableResource({ database, table }));
    const made = tables.needTable({ database, table }, creates, caller);
    if (made !== undefined) await made;
    decoded.isSentAgain = isSentAgain;
    decoded.fencingTokens = fencingTokens;
    isPassedOn = true;
    const outcome = await ingest.write(decoded, catalog.accountId);
    const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
    for (const { recordIndex, reason } of rejected) reject(recordIndex, reason);
    report.stored += records - rejected.length;
  } catch (error) {
    if (!(error instanceof ServiceError) || PASSING.includes(error.name)) throw error;
    tables.logDenied(error, caller);
    if (!isPassedOn)
      ingest.rejections.add(
        { accountId: catalog.accountId, database, table },
        records,
        error.message,
      );
    for (let row = 0; row < records; row++) reject(row, error.message);
  } finally {
    pool.giveBack(batch);
  }
}
