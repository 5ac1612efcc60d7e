/**
 * Sends an import to its server. A large one is a stream, which the server writes directly to the
 * magnetic store. A small one, or one for a server without streams, is sent batch by batch.
 */
import { assertDefined } from '../../base/assert.ts';
import { BULK_BYTES_MIN, BULK_ROWS_MIN } from '../../base/limits/bulk.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ImportLedger } from '../history/import-ledger.ts';
import type { ImportTable, NewRecord } from '../history/import-table.ts';
import type { RecognizedFile } from '../history/recognize-files.ts';
import type { FileStore } from '../read/file-store.ts';
import type { Batch, ImportPosition } from './batch.ts';
import { type BatchSource, importBatches } from './batches.ts';
import type { SenderOptions } from './row-sender.ts';
import { RowStream, StreamEnded } from './row-stream.ts';
import { type DoneRows, type WriteOptions, writeBatches } from './write-batches.ts';

export interface SendOptions extends WriteOptions {
  /** Absent if the service is known to have no streams. */
  readonly streams?: SenderOptions | undefined;
  /** Names the streams of this run, and of no other. */
  readonly name: string;
  /** The rows from which an import counts as large. */
  readonly rowsMin?: number;
}

export interface Recognized {
  readonly table: ImportTable;
  readonly files: readonly RecognizedFile[];
}

const BEGIN: ImportPosition = { file: 0, rows: 0 };
/** A load balancer may send each request to another member, which ends every stream at once. */
const FRUITLESS_STREAMS_MAX = 3;
const LOST_REPLACEMENT =
  'The server no longer knows this import, which replaces all rows or none. ' +
  'Its requests must all reach one server or a gateway, which a load balancer may prevent.';

/** `recognized` is present if the table appends rows. Their files are then recorded there. */
export async function sendImport(
  store: FileStore,
  { recognized, ...source }: BatchSource & { readonly recognized?: Recognized | undefined },
  options: SendOptions,
): Promise<void> {
  if (recognized === undefined) return await sendRows(store, source, options);
  const ledger = await ImportLedger.begin(recognized.table, recognized.files);
  const own = { ...source, deliveries: recognized.files };
  const onDone = (rows: DoneRows): void => {
    ledger.add(rows);
    options.onDone(rows);
  };
  try {
    if (ledger.replacing) await sendReplacing(store, own, { ...options, onDone }, ledger.replacing);
    else await sendRows(store, own, { ...options, onDone });
  } catch (error) {
    // The first failure is the one to report.
    await ledger.flush().catch(() => {});
    throw error;
  }
  await ledger.flush();
}

/** The stream is one transaction, so it is not continued after a failure. */
async function sendReplacing(
  store: FileStore,
  source: BatchSource,
  { streams, name, signal, onDone }: SendOptions,
  replacing: readonly NewRecord[],
): Promise<void> {
  const sender = assertDefined(streams, 'the streams of a server that records imports');
  const [from, readAgain] = [BEGIN, readerOf(store, source)];
  const stream = new RowStream({ sender, name, from, readAgain, signal, onDone, replacing });
  try {
    await stream.open();
    await stream.send(importBatches(store, source));
  } catch (error) {
    if (!(error instanceof StreamEnded)) throw error;
    if (/^The stream is not open/.test(error.message)) error.cause.message = LOST_REPLACEMENT;
    throw error.cause;
  }
}

/** Returns a function that reads batches a second time, which is no progress. */
function readerOf(store: FileStore, source: BatchSource) {
  return (from: ImportPosition) => importBatches(store, { ...source, from, onBytes: () => {} });
}

async function sendRows(store: FileStore, source: BatchSource, options: SendOptions) {
  const { streams, signal, rowsMin = BULK_ROWS_MIN } = options;
  let from: ImportPosition = source.from ?? BEGIN;
  /** Rows that an ended stream may have stored. They do not count as repeated when they are sent again. */
  let unreported = 0;
  const onDone = (rows: DoneRows): void => {
    const own = Math.min(unreported, rows.repeated);
    unreported -= Math.min(unreported, rows.stored + rows.repeated + rows.rejected.length);
    from = rows.place;
    options.onDone({ ...rows, stored: rows.stored + own, repeated: rows.repeated - own });
  };
  const readAgain = readerOf(store, source);
  let { deliveries } = source;
  for (let fruitless = 0, streamCount = 0; ;) {
    const start = from;
    const { isLarge, batches } = await lookAhead(
      importBatches(store, { ...source, deliveries, from }),
      rowsMin,
    );
    const mayStream = streams !== undefined && isLarge && fruitless < FRUITLESS_STREAMS_MAX;
    const stream =
      mayStream &&
      new RowStream({
        sender: streams,
        name: `${options.name}_${++streamCount}`,
        from,
        readAgain,
        signal,
        onDone,
      });
    if (!stream || !(await stream.open())) {
      // Of two rows with one key, the server keeps the one that arrives first. Sending in turn
      // costs a small import little, except with Timestream, which takes 100 rows per request.
      const connections = isLarge || streams === undefined ? options.connections : 1;
      return await writeBatches(batches, { ...options, connections, onDone });
    }
    try {
      return await stream.send(batches);
    } catch (error) {
      if (!(error instanceof StreamEnded)) throw error;
      if (signal.aborted) return;
      // The server has waited for room for as long as a client would.
      if (error.cause.name === 'ThrottlingException') throw error.cause;
      unreported = Math.max(unreported, error.unreported);
      deliveries = deliveries?.map((each) => ({
        ...each,
        origin: { ...each.origin, IsKnown: true },
      }));
      fruitless = from === start ? fruitless + 1 : 0;
    }
  }
}

/** Reads batches until it is known whether the import is large. The result yields all of them. */
async function lookAhead(all: AsyncGenerator<Batch>, rowsMin: number) {
  const first: Batch[] = [];
  let [rows, bytes] = [0, 0];
  let failure: { readonly error: unknown } | undefined;
  try {
    while (rows < rowsMin && bytes < BULK_BYTES_MIN) {
      const { value: batch, done } = await all.next();
      if (done) break;
      first.push(batch);
      rows += batch.records;
      bytes += sumOf(batch.columns, (each) => each.bytes.length);
    }
  } catch (error) {
    failure = { error };
  }
  async function* batches(): AsyncGenerator<Batch> {
    try {
      for (let batch = first.shift(); batch !== undefined; batch = first.shift()) yield batch;
      if (failure !== undefined) throw failure.error;
      yield* all;
    } finally {
      await all.return(undefined);
    }
  }
  return { isLarge: rows >= rowsMin || bytes >= BULK_BYTES_MIN, batches: batches() };
}
