/**
 * Loads a column batch from a request body, and reports each row's outcome. A malformed batch is
 * rejected before any of its rows is stored. Timestamps follow the rules of WriteRecords.
 */

import { KeyedQueue } from '../../base/concurrency/serial-queue.ts';
import { validation } from '../../base/errors.ts';
import { type ColumnBatch, ColumnReader, readPositions } from '../../codecs/columns/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { BatchSeries, copyColumns, type Ingest } from '../../ingest/api.ts';
import { type LoadedRows, type LoadTarget, RequestWriter } from './request-writer.ts';

export interface GivenColumns {
  readonly bytes: Uint8Array;
  readonly version: bigint;
  /** The id of the import that the rows belong to; empty if there is none. */
  readonly load: string;
  /** The number of rejected rows beyond which the load fails. */
  readonly rejectedMax: number;
  readonly origin?: ColumnBatch['origin'];
  /** Whether the table takes old rows even if its magnetic store writes are off. */
  readonly isHistory?: boolean;
}

export class ColumnLoads {
  readonly #ingest: Pick<Ingest, 'write'>;
  /** The batches of an import take turns, because interleaving them would put its rows out of order. */
  readonly #turns = new KeyedQueue();
  readonly #series = new BatchSeries();

  constructor(ingest: Pick<Ingest, 'write'>) {
    this.#ingest = ingest;
  }

  /**
   * Rejected rows are identified by their index. Throws ValidationException if the batch is
   * malformed, or the error of a retryable write failure, after which some rows may be stored.
   */
  async load(
    { bytes, version, load, rejectedMax, origin, isHistory = false }: GivenColumns,
    given: LoadTarget,
  ): Promise<LoadedRows> {
    const target = origin
      ? { ...given, origin: origin.Origin, isKnownOrigin: origin.IsKnown ?? true }
      : given;
    const reader = await ColumnReader.open(bytes, nextTurn);
    const seriesOf = await this.#series.of(reader);
    const request = new RequestWriter(this.#ingest, target, load, version);
    const { writer } = request;
    writer.settings.isLoad = isHistory;
    if (origin !== undefined) {
      writer.settings.source = origin.Source ?? '';
      writer.settings.places = readPositions(origin.Positions, reader.rows);
      if (!writer.settings.places) throw validation('Positions must have one number for each row.');
    }
    const onError = (reason: string, row: number) => request.reject(reason, row);
    const checkpoint = () => request.requireRejectedAtMost(rejectedMax);
    const addRecords = async (): Promise<void> => {
      await copyColumns({ reader, seriesOf, onError, checkpoint }, writer);
      await writer.flush();
    };
    return await request.run(target, () =>
      this.#turns.run(`${target.table.id} ${load}`, addRecords),
    );
  }
}
