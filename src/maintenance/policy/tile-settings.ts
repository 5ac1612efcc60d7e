/**
 * Thresholds for cutting, sealing, dividing and merging tiles. The defaults suit a memory store of
 * a few gigabytes. Tests scale them down so that a few thousand rows trigger everything.
 */
import { OBJECT_BYTES_MAX } from '../../base/limits/store.ts';

export interface TileSettings {
  /** A hot tile that reaches this many rows or bytes is cut above its newest row. */
  readonly hotRowsMax: number;
  readonly hotBytesMax: number;
  /** A tile with many short series may grow up to this size instead. */
  readonly wideBytesMax: number;
  /** The same while its series take more memory than its rows. */
  readonly sparseBytesMax: number;
  /**
   * Above this ingest rate, a cut also splits the key space, into at most `splitPartsMax` tiles.
   */
  readonly rowsPerSecondMax: number;
  readonly splitPartsMax: number;
  /** How long late rows are buffered before a seal, unless they fill an object first. */
  readonly lateAgeMs: number;
  /** Approximate maximum number of rows in an object, and in a tile without hot rows. */
  readonly objectRowsMax: number;
  /** Approximate maximum size of an object, which long rows reach before the row limit. */
  readonly objectBytesMax: number;
  /** A generation that pins more than this many bytes of WAL is sealed. */
  readonly logBytesMax: number;
  /**
   * High and low watermarks for sealing under memory pressure, as fractions of the store's limit.
   */
  readonly pressureBegin: number;
  readonly pressureEnd: number;
  /** How long deleted rows can be restored with UNDELETE. */
  readonly keepDeletedMs: number;
}

/**
 * Returns settings scaled to the given tile size. Splitting the key space spreads writes over
 * several owners; with a single shard it would only turn one request into several WAL entries.
 */
export function tileSettings({
  hotRowsMax,
  shards,
  storeBytesMax = Number.POSITIVE_INFINITY,
  keepDeletedMs = DEFAULTS.keepDeletedMs,
}: {
  readonly hotRowsMax: number;
  readonly shards: number;
  /**
   * The memory store's limit. A tile stays small enough that sealing it frees memory for others.
   */
  readonly storeBytesMax?: number;
  readonly keepDeletedMs?: number;
}): TileSettings {
  const scale = hotRowsMax / DEFAULTS.hotRowsMax;
  return {
    ...DEFAULTS,
    keepDeletedMs,
    hotRowsMax,
    hotBytesMax: Math.min(DEFAULTS.hotBytesMax * Math.max(1, scale), storeBytesMax / 4),
    wideBytesMax: Math.min(DEFAULTS.wideBytesMax * Math.max(1, scale), storeBytesMax / 3),
    sparseBytesMax: Math.min(DEFAULTS.sparseBytesMax, storeBytesMax * SPARSE_STORE_SHARE),
    rowsPerSecondMax: DEFAULTS.rowsPerSecondMax * scale,
    splitPartsMax: shards === 1 ? 1 : Math.max(shards, DEFAULTS.splitPartsMax),
    objectRowsMax: Math.ceil(DEFAULTS.objectRowsMax * scale),
  };
}

/** The rest of a small store takes the next rows while such a tile is sealed. */
const SPARSE_STORE_SHARE = 0.6;

const DEFAULTS: TileSettings = {
  // Sorting and writing this many rows takes a few CPU seconds and less memory than a query may
  // use.
  hotRowsMax: 2_000_000,
  hotBytesMax: 256 * 1024 * 1024,
  wideBytesMax: 1024 * 1024 * 1024,
  sparseBytesMax: 256 * 1024 * 1024,
  // At this rate a tile fills in two minutes. Any faster, and its series table would outweigh its
  // rows.
  rowsPerSecondMax: 20_000,
  splitPartsMax: 8,
  lateAgeMs: 10 * 60_000,
  objectRowsMax: 1_000_000,
  objectBytesMax: OBJECT_BYTES_MAX,
  // Every startup replays the WAL, at about 200 MB/s.
  logBytesMax: 2 * 1024 * 1024 * 1024,
  pressureBegin: 0.75,
  pressureEnd: 0.6,
  keepDeletedMs: 24 * 3_600_000,
};
