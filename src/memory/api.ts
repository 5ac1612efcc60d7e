/**
 * The public interface of the memory store, which holds the recent rows of all local tiles.
 *
 *   ingest ── resolveSeries(), write() ──►  hot tiles in shared memory, backed by per-shard WALs
 *   WALs of other processes ── replicate() ──►  the same
 *   scan, query ◄── snapshot() ──           read in place or in worker threads (TileReader)
 *
 * The main thread is the only writer. Any number of readers work on snapshots, without locks or
 * copies. To read in a worker thread, post `feed.take()` and `snapshot.descriptor` to it; the
 * worker adds the slabs to its `Slabs` and creates a TileReader. Once it has responded, call
 * `snapshot.release()` on the main thread.
 */

export type { LentMemory } from './chunks/arena.ts';
export { halvesOf } from './chunks/halves.ts';
export { LentChunks } from './chunks/lent-chunks.ts';
export { ChunkTimes } from './chunks/row-keys.ts';
export type { SharedBlock, SharedBlocks } from './chunks/shared-blocks.ts';
export { byteOf, type SlabFeed, type SlabHandle, Slabs, slabOf } from './chunks/slabs.ts';
export type {
  DimensionValue,
  GenerationUsage,
  MemoryStore,
  MemoryUsage,
  RecoveryOptions,
  RecoverySummary,
  RejectedRow,
  RejectionReason,
  RemoteTile,
  RowOfBatch,
  RowOutcome,
  RowsPerSeries,
  SeriesDefinition,
  SeriesTimes,
  SnapshotDescriptor,
  SnapshotStatistics,
  SpaceCoordinate,
  TileImage,
  TileSnapshot,
  TimeExtent,
  WriteOutcome,
} from './contract.ts';
export { followCatalog, openGenerations } from './follow-catalog.ts';
export { WouldMerge, WouldReplace } from './log/batch-check.ts';
export { MalformedEntry, readEntrySize } from './log/batch-format.ts';
export { type EntrySummary, summarizeEntry } from './log/entry-summary.ts';
export { TextList } from './log/text-list.ts';
export {
  Cells,
  type ColumnTypes,
  WriteBatch,
} from './log/write-batch.ts';
export { createMemoryStore, type MemoryStoreOptions } from './memory-store.ts';
export type { DictionaryReader } from './series/dictionary.ts';
export { SeriesHasher, spaceOf } from './series/series-key.ts';
export { TextNumbers } from './series/text-numbers.ts';
export { NotOwner } from './shard.ts';
export { copiedTile } from './snapshot/copied-tile.ts';
export {
  cutSnapshot,
  sampledSnapshot,
  selectedSnapshot,
  snapshotOfSlices,
  trimmedSnapshot,
} from './snapshot/cut-snapshot.ts';
export { LastRows, type SkippedRow } from './snapshot/last-rows.ts';
export { newestVersions, rowsApart } from './snapshot/newest-versions.ts';
export { type NullSink, type SliceFilter, TileCursor } from './snapshot/tile-cursor.ts';
export { TileReader } from './snapshot/tile-reader.ts';
export { imageMemory } from './tile/image-texts.ts';
export {
  type SealedCells,
  type SealedColumn,
  type SealedSeries,
  SealedTile,
  type SealedTiles,
  type SharedTile,
  sealedBytes,
} from './tile/sealed-tile.ts';
export { imageOf } from './tile/tile-image.ts';
export { mayHaveRow } from './tile/tile-overlap.ts';
export { TileChanged } from './tile/tile-writer.ts';
