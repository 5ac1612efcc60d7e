/**
 * These settings say when tiles are cut, sealed, divided and merged. The numbers are for a memory
 * store of some gigabytes. Tests use smaller ones, so that all of this happens within a few
 * thousand rows.
 */
export interface TileSettings {
  /** A hot tile of so many rows or bytes is cut above its newest row. */
  readonly hotRowsMax: number;
  readonly hotBytesMax: number;
  /**
   * A hot tile that takes more rows a second is followed by several, side by side in space, up to
   * this number.
   */
  readonly rowsPerSecondMax: number;
  readonly splitPartsMax: number;
  /** Rows that have left the memory store gather for so long, unless they fill an object before. */
  readonly lateAgeMs: number;
  /** An object has about so many rows at most, and so does a tile that has only objects. */
  readonly objectRowsMax: number;
  /** A generation that keeps more of the log from being trimmed is sealed. */
  readonly logBytesMax: number;
  /**
   * Shares of the memory store's limit: sealing to free memory begins at the one, and ends at the
   * other.
   */
  readonly pressureBegin: number;
  readonly pressureEnd: number;
  /** Deleted rows can be had back for so long. */
  readonly keepDeletedMs: number;
}

/**
 * Returns settings in the proportion that suits tiles of this size. Tiles side by side let several
 * owners take the writes. In a single shard they would only turn a request into several log
 * entries.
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
    rowsPerSecondMax: DEFAULTS.rowsPerSecondMax * scale,
    splitPartsMax: shards === 1 ? 1 : DEFAULTS.splitPartsMax,
    objectRowsMax: Math.ceil(DEFAULTS.objectRowsMax * scale),
  };
}

const DEFAULTS: TileSettings = {
  // Sorting and writing so many rows takes some seconds of one core, and less memory than a query
  // may have.
  hotRowsMax: 2_000_000,
  hotBytesMax: 256 * 1024 * 1024,
  // A tile then takes two minutes to fill. If it were filled sooner, its table of series would
  // outweigh its rows.
  rowsPerSecondMax: 20_000,
  splitPartsMax: 8,
  lateAgeMs: 10 * 60_000,
  objectRowsMax: 1_000_000,
  // Each start reads the log, at about 200 MB a second.
  logBytesMax: 2 * 1024 * 1024 * 1024,
  pressureBegin: 0.75,
  pressureEnd: 0.6,
  keepDeletedMs: 24 * 3_600_000,
};
