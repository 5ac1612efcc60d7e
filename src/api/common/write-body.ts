/**
 * Writes the records of a request in line protocol, remote write or OTLP:
 *
 *   body ──► reader ──► BatchWriter ──► ingest ──► report
 *
 * Parsing yields to the event loop after each batch, or after a slice of the body even if that
 * has no valid record. It pauses while the writer is busy, which is backpressure within a request.
 * If ingest is out of capacity, parsing stops and the client must retry the whole request. On the
 * retry, records that were already stored count as stored (unfinished-requests.ts).
 */
import { type Caller, tableResource } from '../../base/caller.ts';
import { isTransient, ServiceError } from '../../base/errors.ts';
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import type { AccountCatalog } from '../../catalog/api.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  BatchWriter,
  type BatchWriterOptions,
  type Ingest,
  type RecordBatch,
} from '../../ingest/api.ts';
import type { Creates } from './destination.ts';
import { recordText } from './record-text.ts';
import type { RequestIdentity } from './request-identities.ts';
import type { TableMaker } from './table-maker.ts';
import type { WriteQueue } from './write-queues.ts';
import type { WriteReport } from './write-report.ts';

export interface BatchTarget {
  readonly caller: Caller;
  readonly ingest: Ingest;
  readonly catalog: Pick<AccountCatalog, 'accountId' | 'findTable'>;
  readonly tables: TableMaker;
  readonly queue: WriteQueue;
  /** Returns a signal that is aborted when the client disconnects. */
  readonly signal: () => AbortSignal;
  /** Whether this is a retry of a request that got no response. */
  readonly isSentAgain: boolean;
  readonly fencingTokens: string;
  readonly identity: Pick<RequestIdentity, 'origin' | 'isKnownOrigin'>;
}

/** Parses a request's body, and adds its records to a writer. */
export interface BodyReader {
  /** Reads about this many bytes, or until a batch has been sent. Returns whether more is left. */
  read(bytes: number): boolean;
}

export interface WrittenRequest extends Omit<BatchWriterOptions, 'write' | 'schemaOf'> {
  /** The size of its body. */
  readonly bytes: number;
  readonly creates: Creates;
  readonly report: WriteReport;
}

/** Throws errors from the reader, and errors that are not caused by the records. */
export async function writeBody<Reader extends BodyReader>(
  request: WrittenRequest,
  target: BatchTarget,
  readerOf: (writer: BatchWriter) => Reader,
): Promise<Reader> {
  const { database, table, version, report } = request;
  const { isSentAgain, fencingTokens } = target;
  const { origin, isKnownOrigin = false } = target.identity;
  const writer = new BatchWriter({
    database,
    table,
    version,
    settings: { ...request.settings, isSentAgain, fencingTokens, origin, isKnownOrigin },
    schemaOf: (name) => target.catalog.findTable({ database, table: name })?.schema,
    write: (batch) => writeBatch(batch, request, target),
  });
  const reader = readerOf(writer);
  const read = async (): Promise<void> => {
    while (reader.read(BODY_BYTES_PER_TURN))
      await (writer.isBusy ? writer.waitForCapacity() : nextTurn());
    await writer.flush();
  };
  const begun = await target.queue.enter({
    account: target.catalog.accountId,
    bytes: request.bytes,
    isGone: () => target.signal().aborted,
  });
  try {
    await read().finally(begun.next);
  } finally {
    await writer.close();
    begun.leave();
  }
  await writer.settled();
  const { accountId } = target.catalog;
  const early = report.takeUnlogged();
  const { rejections } = target.ingest;
  if (early) rejections.add({ accountId, database, table }, early.count, early.reason);
  return reader;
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
  batch: RecordBatch,
  { creates, report }: WrittenRequest,
  { ingest, catalog, tables, caller }: BatchTarget,
): Promise<void> {
  const { records, database, table, position } = batch;
  const reject = (row: number, reason: string): void =>
    report.reject(position[row]!, () => `${recordText(batch, row)}: ${reason}`, true);
  let isPassedOn = false;
  try {
    caller.require('timestream:WriteRecords', tableResource({ database, table }));
    const made = tables.needTable({ database, table }, creates, caller);
    if (made !== undefined) await made;
    isPassedOn = true;
    const outcome = await ingest.write(batch, catalog.accountId);
    const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
    for (const { recordIndex, reason } of rejected) reject(recordIndex, reason);
    report.stored += records - rejected.length;
  } catch (error) {
    if (!(error instanceof ServiceError) || isTransient(error)) throw error;
    tables.logDenied(error, caller);
    if (!isPassedOn)
      ingest.rejections.add(
        { accountId: catalog.accountId, database, table },
        records,
        error.message,
      );
    for (let row = 0; row < records; row++) reject(row, error.message);
  }
}
