/**
 * Loads a column batch from a request body, and reports each row's outcome. A malformed batch is
 * rejected before any of its rows is stored. Timestamps follow the rules of WriteRecords.
 */

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { KeyedQueue } from '../../base/concurrency/serial-queue.ts';
import { validation } from '../../base/errors.ts';
import { type ColumnBatch, ColumnReader, readPositions } from '../../codecs/columns/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { nextTurn } from '../../host/timers.ts';
import { chargeSeries, type Ingest, type Series } from '../../ingest/api.ts';
import { ColumnRecords, seriesOf } from './column-records.ts';
import { type LoadedRows, type LoadTarget, RequestWriter } from './request-writer.ts';

export interface GivenColumns {
  readonly bytes: Uint8Array;
  readonly version: bigint;
  /** The id of the import that the rows belong to; empty if there is none. */
  readonly load: string;
  /** The number of rejected rows beyond which the load fails. */
  readonly rejectedMax: number;
  readonly origin?: ColumnBatch['origin'];
}

/** Cells to copy before yielding to the event loop, and the fixed cost of a row in cells. */
const CELLS_PER_TURN = 10_000;
const ROW_CELLS = 10;

export class ColumnLoads {
  readonly #ingest: Pick<Ingest, 'write'>;
  /** The batches of an import take turns, because interleaving them would put its rows out of order. */
  readonly #turns = new KeyedQueue();
  readonly #series = new BytesCache<Series>(seriesCaches, chargeSeries);

  constructor(ingest: Pick<Ingest, 'write'>) {
    this.#ingest = ingest;
  }

  /**
   * Rejected rows are identified by their index. Throws ValidationException if the batch is
   * malformed, or the error of a retryable write failure, after which some rows may be stored.
   */
  async load(
    { bytes, version, load, rejectedMax, origin }: GivenColumns,
    given: LoadTarget,
  ): Promise<LoadedRows> {
    const target = origin
      ? { ...given, origin: origin.Origin, isKnownOrigin: origin.IsKnown ?? true }
      : given;
    const reader = await ColumnReader.open(bytes, nextTurn);
    const series = await seriesOf(reader, this.#series);
    const request = new RequestWriter(this.#ingest, target, load, version);
    const { writer } = request;
    if (origin !== undefined) {
      writer.settings.source = origin.Source ?? '';
      writer.settings.places = readPositions(origin.Positions, reader.rows);
      if (!writer.settings.places) throw validation('Positions must have one number for each row.');
    }
    const onError = (reason: string, row: number) => request.reject(reason, row);
    const records = new ColumnRecords(reader, { series, writer, onError });
    const rowsPerTurn = Math.ceil(CELLS_PER_TURN / (ROW_CELLS + reader.columns.length));
    const addRecords = async (): Promise<void> => {
      for (let row = 0; row < reader.rows; row++) {
        records.read(row);
        if (writer.isBusy) await writer.waitForCapacity();
        request.requireRejectedAtMost(rejectedMax);
        if ((row + 1) % rowsPerTurn === 0) await nextTurn();
      }
      await writer.flush();
    };
    return await request.run(target, () =>
      this.#turns.run(`${target.table.id} ${load}`, addRecords),
    );
  }
}
