/** Turns the rows of a generation back into batches, so that they can be logged again. */
import type { StoredType } from '../../base/types.ts';
import { NEXT, ROWS, STRIDE } from '../chunks/chunk.ts';
import { addVector, storedVersion } from '../tile/amendments.ts';
import type { HotTile } from '../tile/hot-tile.ts';
import type { StoredRow } from './stored-value.ts';
import { type ColumnTypes, WriteBatch } from './write-batch.ts';

/** A batch ends once it has about this size. One more row leaves it below LOG_ENTRY_BYTES_MAX. */
const BATCH_BYTES = 256 * 1024;

export interface RowBatch {
  readonly batch: WriteBatch;
  readonly columnTypes: ColumnTypes;
}

/** The tile must not change meanwhile. Each batch is valid until the next one is requested. */
export function* batchesOf(tile: HotTile): Generator<RowBatch> {
  const { series, chunks, dictionary } = tile;
  const batch = new WriteBatch();
  const types = new Map<number, StoredType>();
  const result = { batch, columnTypes: (id: number) => types.get(id)! };
  const add = (id: number, { chunk, row }: StoredRow): void => {
    const block = chunks.block(chunk);
    for (const column of block.layout.columns()) types.set(column.id, column.type);
    const added = batch.addRow(id, row);
    const time = chunks.timesOf(chunk).seek(row);
    batch.time.set(added, time.lo, time.hi);
    const version = storedVersion(chunks, { chunk, row });
    batch.version.set(added, version.lo, version.hi);
    addVector(batch, { slabs: chunks.arena.slabs, block, row, dictionary }, new Set());
  };
  let definitionBytes = 0;
  for (let id = 0; id < series.count; id++) {
    definitionBytes += definitionBytesOf(tile, id);
    for (const stored of rowsOf(tile, id)) {
      add(id, stored);
      if (definitionBytes + bytesOf(batch) < BATCH_BYTES) continue;
      yield result;
      batch.clear();
      definitionBytes = 0;
    }
  }
  if (batch.rows > 0) yield result;
}

/** Yields the rows of a series by time, each after those that it has replaced. */
function* rowsOf({ series, chunks, replaced }: HotTile, id: number): Generator<StoredRow> {
  let chunk = series.firstChunk[id]!;
  for (; chunk >= 0; chunk = chunks.records[chunk * STRIDE + NEXT]!) {
    for (let row = 0; row < chunks.records[chunk * STRIDE + ROWS]!; row++) {
      const before = replaced.isEmpty ? [] : [...replaced.before(id, { chunk, row })];
      for (const earlier of before.reverse()) yield { chunk: earlier, row: 0 };
      yield { chunk, row };
    }
  }
}

function bytesOf({ rows, cellCount, texts }: WriteBatch): number {
  return 8 * (3 * rows + cellCount) + texts.end;
}

function definitionBytesOf({ series, dictionary }: HotTile, id: number): number {
  let bytes = 0;
  series.keyOf(id).forEachDimension((_, code) => {
    bytes += 12 + Buffer.byteLength(dictionary.text(code));
  });
  return bytes;
}
