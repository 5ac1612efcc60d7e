/**
 * Sorts rows of a load by series and writes them to a local file. An object of a large fleet takes
 * a range of series from each of many such files, so they have small blocks.
 */

import { bytesOf } from '../../../base/bytes/bytes.ts';
import { BULK_SPILLED_BLOCK_ROWS } from '../../../base/limits/bulk.ts';
import { larger, smaller, sumOf } from '../../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../../base/types.ts';
import {
  batchPieces,
  encodeColumn,
  SeriesList,
  type ValueType,
} from '../../../codecs/columns/api.ts';
import { zstdEncoder } from '../../../codecs/parquet/api.ts';
import { nodeDisk } from '../../../host/files/node-disk.ts';
import { newJobMemory, Workspace } from '../column-buffer.ts';
import {
  alignedBytes,
  NO_COLUMN,
  type SpilledBlock,
  type SpillJob,
  type SpillResult,
} from './load-protocol.ts';
import { packBlock } from './packed-blocks.ts';
import { endOf, readBlocks } from './read-blocks.ts';
import { SortedRows } from './sorted-rows.ts';

interface Piece {
  readonly from: number;
  readonly until: number;
  readonly columnIds: number[];
  readonly columns: (readonly Uint8Array[])[];
}

/** Blocks that are written with one call. */
const BLOCKS_PER_WRITE = 32;

/** The file is not durable, and the caller removes it even after a failure. */
export async function spillRun(job: SpillJob, memory = newJobMemory()): Promise<SpillResult> {
  memory.rows.clear();
  memory.columns.clear();
  const rows = new SortedRows(job, await readBlocks(nodeDisk, job.blocks), ALL_TIMES, memory.rows);
  const seriesIds = memory.rows.takeIntegers(rows.rows);
  for (const [run, id] of rows.runSeries.entries())
    seriesIds.fill(id, rows.runStarts[run], rows.runStarts[run + 1]);
  const ordinals = rows.ordinals();
  const minTime = job.blocks.map((block) => block.minTime).reduce(smaller, ALL_TIMES.untilTime);
  const maxTime = job.blocks.map((block) => block.maxTime).reduce(larger, ALL_TIMES.fromTime);
  const blocks: SpilledBlock[] = [];
  const pending: Uint8Array[] = [];
  // Node 20 has no compressor.
  const compress = zstdEncoder();
  // A batch needs a series, although the ids take its place.
  const series = new SeriesList();
  series.close();
  const seriesIndexes = new Uint16Array(BULK_SPILLED_BLOCK_ROWS);
  const pieces = encodedPieces(rows, memory.columns);
  const unwritten = new Workspace();
  const file = await nodeDisk.open(job.path, 'create');
  try {
    let [offset, written] = [0, 0];
    for (const { from, until, columnIds, columns } of pieces) {
      const count = until - from;
      const times = rows.times.subarray(2 * from, 2 * until);
      const parts = [
        ...[seriesIds, ordinals].map((all) => bytesOf(all.subarray(from, until))),
        ...batchPieces({ series, seriesIndexes: seriesIndexes.subarray(0, count), times, columns }),
      ];
      const bytes = sumOf(parts, ({ length }) => length);
      const plain = unwritten.take(alignedBytes(bytes));
      const breaks: number[] = [];
      let end = 0;
      for (const part of parts) {
        if (end > 0 && part.length >= count) breaks.push(end);
        plain.set(part, end);
        end += part.length;
      }
      const packed =
        compress && packBlock(plain.subarray(0, bytes), { rows: count, breaks }, compress);
      pending.push(packed ?? plain);
      const ends = { firstSeries: seriesIds[from]!, lastSeries: seriesIds[until - 1]! };
      const place = { holder: job.path, offset, bytes, packedBytes: packed?.length, rows: count };
      blocks.push({ ...place, ...ends, columnIds, minTime, maxTime });
      offset = endOf(blocks.at(-1)!);
      if (blocks.length % BLOCKS_PER_WRITE > 0 && until < rows.rows) continue;
      await file.write(pending.splice(0), written);
      unwritten.clear();
      written = offset;
    }
  } finally {
    await file.close();
  }
  return { blocks, ranks: rows.ranks };
}

function encodedPieces(rows: SortedRows, memory: Workspace): readonly Piece[] {
  const pieces: Piece[] = [];
  for (let from = 0; from < rows.rows; from += BULK_SPILLED_BLOCK_ROWS) {
    const until = Math.min(rows.rows, from + BULK_SPILLED_BLOCK_ROWS);
    pieces.push({ from, until, columnIds: [], columns: [] });
  }
  for (const [columnId, { name, type }] of columnsOf(rows)) {
    const { cells: sorted, hasValue, utf8Of: textOf } = rows.column(columnId)!;
    const cells = memory.takeIntegers(sorted.length);
    cells.set(sorted);
    for (const { from, until, columnIds, columns } of pieces) {
      const own = {
        cells: cells.subarray(2 * from, 2 * until),
        hasValue: hasValue?.subarray(from, until),
      };
      const encoded = encodeColumn({ name, type, textOf, ...own });
      if (encoded.length === 0) continue;
      columnIds.push(columnId);
      columns.push(encoded);
    }
  }
  return pieces;
}

function columnsOf({ blocks }: SortedRows): ReadonlyMap<number, { name: string; type: ValueType }> {
  const columns = blocks.flatMap(({ block, reader }) =>
    reader.columns.map((column, at) => [block.columnIds[at]!, column] as const),
  );
  return new Map(columns.filter(([id]) => id !== NO_COLUMN));
}
