/**
 * Sends rows of a load through the WAL and the memory store: all rows of a small load, and those of
 * a large one that the bulk writer does not decide about.
 */
import { lowerBound } from '../base/numbers/arithmetic.ts';
import { ColumnReader } from '../codecs/columns/api.ts';
import type { Disk } from '../host/files/disk.ts';
import { nextTurn } from '../host/timers.ts';
import {
  type BatchSeries,
  type BatchWriter,
  type ColumnRows,
  copyColumns,
  type LoadWriterOptions,
  loadWriter,
  type Series,
  type WriteSettings,
} from '../ingest/api.ts';
import { type BlockContents, NO_SERIES, type RowBlock, readBlocks } from '../maintenance/api.ts';
import type { LoadPart } from './load-window.ts';

/** A batch of a load. */
export interface NumberedBatch {
  readonly reader: ColumnReader;
  /** The number of the load's rows before it. */
  readonly firstRow: number;
  readonly origin: RowOrigin;
  /** Returns the position of a row in its origin. */
  readonly positionOf: (row: number) => number;
}

export type RowOrigin = Pick<
  WriteSettings,
  'origin' | 'source' | 'isKnownOrigin' | 'arrivalOffset'
>;

export interface WritePathOptions extends Omit<LoadWriterOptions, 'onStored' | 'onRefused'> {
  readonly batchSeries: BatchSeries;
  /** Has the files of spilled rows. */
  readonly files: Disk;
  readonly onRepeated: (rows: number) => void;
  /** `row` counts the rows of the load from 0. */
  readonly onRejected: (reason: string, row: number) => void;
  /** Called between rows. It may throw to stop the load. */
  readonly checkpoint: () => void;
}

/** Series of left-over rows that are kept as objects, in which ingest notes where their rows go. */
const SERIES_KEPT_MAX = 10_000;

export class WritePath {
  readonly #options: WritePathOptions;

  constructor(options: WritePathOptions) {
    this.#options = options;
  }

  /** Stores the rows, except those with a flag in `isRejected`. */
  async write(batches: readonly NumberedBatch[], isRejected?: Uint8Array): Promise<void> {
    await this.#withWriter({}, async (writer) => {
      for (const batch of batches) await this.#copy(batch, (row) => !isRejected?.[row], writer);
    });
  }

  /**
   * Validates some rows, and extends the schema for them, but stores none. The invalid ones are
   * reported, and get a flag in `isRejected`.
   */
  async check(batch: NumberedBatch, isChosen: (row: number) => boolean, isRejected: Uint8Array) {
    const onRejected = (row: number) => {
      isRejected[row - batch.firstRow] = 1;
    };
    await this.#withWriter({ isCheck: true, onRejected }, (writer) =>
      this.#copy(batch, isChosen, writer),
    );
  }

  /** Stores the rows of a part that have these ordinals, which are in ascending order. */
  async writeLeftOver(part: LoadPart, ordinals: Int32Array) {
    const { firstRow, series } = part.window;
    const kept = new Map<number, Series>();
    await this.#withWriter({}, async (writer) => {
      for (const block of part.rows.blocks) {
        const [{ seriesIds: ids, ordinals: own, batch }] = (await readBlocks(this.#options.files, [
          block,
        ])) as [BlockContents];
        const isLeft = (row: number) =>
          ids[row] !== NO_SERIES && ordinals[lowerBound(ordinals, own[row]!)] === own[row];
        if (!ids.some((_, row) => isLeft(row))) {
          await nextTurn();
          continue;
        }
        if (kept.size > SERIES_KEPT_MAX) kept.clear();
        const seriesOf = (row: number): Series | undefined => {
          if (!isLeft(row)) return undefined;
          if (!kept.has(ids[row]!)) kept.set(ids[row]!, series.seriesOf(ids[row]!));
          return kept.get(ids[row]!);
        };
        const lastPositionOf = (row: number) => firstRow + own[row]!;
        const positionOf = (row: number) => block.appended?.positions[row] ?? 0;
        const reader = await ColumnReader.open(batch, nextTurn);
        await this.#copyRows(
          { reader, seriesOf, positionOf, lastPositionOf },
          originOf(block),
          writer,
        );
      }
    });
  }

  async #copy(batch: NumberedBatch, isChosen: (row: number) => boolean, writer: RowWriter) {
    const { reader, firstRow, origin, positionOf } = batch;
    const all = await this.#options.batchSeries.of(reader);
    const seriesOf = (row: number) => (isChosen(row) ? all(row) : undefined);
    const lastPositionOf = (row: number) => firstRow + row;
    await this.#copyRows({ reader, seriesOf, positionOf, lastPositionOf }, origin, writer);
  }

  async #copyRows(
    rows: Omit<ColumnRows, 'onError'>,
    origin: RowOrigin,
    { writer, onError }: RowWriter,
  ) {
    const { settings } = writer;
    if (Object.entries(origin).some(([name, value]) => settings[name as keyof RowOrigin] !== value))
      await writer.flush();
    Object.assign(settings, origin);
    await copyColumns({ ...rows, onError, checkpoint: this.#options.checkpoint }, writer);
  }

  /** Resolves when all rows that `fill` adds are stored or rejected. */
  async #withWriter(
    { isCheck = false, onRejected }: { isCheck?: boolean; onRejected?: (row: number) => void },
    fill: (writer: RowWriter) => Promise<void>,
  ): Promise<void> {
    const options = this.#options;
    const onError = (reason: string, row: number): void => {
      onRejected?.(row);
      options.onRejected(reason, row);
    };
    const writer = loadWriter({
      ...options,
      settings: { ...options.settings, isCheck },
      onStored: (_, repeated) => options.onRepeated(repeated),
      onRefused: (reason, [, row]) => onError(reason, row),
    });
    try {
      await fill({ writer, onError });
      await writer.settled();
    } finally {
      await writer.close();
    }
  }
}

function originOf({ appended }: RowBlock): RowOrigin {
  const { origin = '', source = '', isKnownOrigin = false, arrivalOffset } = appended ?? {};
  return { origin, source, isKnownOrigin, arrivalOffset };
}

interface RowWriter {
  readonly writer: BatchWriter;
  readonly onError: ColumnRows['onError'];
}
