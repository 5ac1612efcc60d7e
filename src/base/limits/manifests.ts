/** Limits of the tile index and of the manifests that hold its cold tiles. */

// --- tile index and manifests ---

/**
 * Tiles in one manifest. Loading it takes a few milliseconds, and ten million tiles leave
 * 40,000 entries in memory.
 */
export const MANIFEST_TILES_MAX = 256;
/**
 * Length of a manifest's JSON. At three bytes a character, it still fits into a metadata record.
 */
export const MANIFEST_CHARS_MAX = 256 * 1024;
/** Manifests that are read at once, which hides the latency of an object store. */
export const MANIFEST_READS_AT_ONCE_MAX = 16;
/** Share of the memory limit for manifests that are cached but not in use. */
export const MANIFEST_CACHE_SHARE = 0.02;
export const MANIFEST_CACHE_BYTES_MAX = 128 * 1024 * 1024;
/** Share of the memory limit for the manifests of the statements that are being planned. */
export const MANIFESTS_IN_USE_SHARE = 0.1;
/**
 * Memory for the manifests that one statement reads, and at most a tenth of `--memory-limit`. A
 * tile takes about 1 KB. A statement that needs more is refused at once. @public
 */
export const MANIFESTS_IN_USE_BYTES_MAX = 1024 * 1024 * 1024;
/** Attempts of a read whose manifests are replaced while they are loaded. */
export const MANIFEST_TRIES_MAX = 20;
/** Time for which a tile stays in memory after a change, because compactions often follow. */
export const TILE_RESIDENT_MS = 10 * 60_000;
/**
 * Expired tiles in memory that await maintenance, above which no manifest is inlined for expiry.
 */
export const EXPIRED_TILES_WAITING_MAX = 1024;
/** Manifests that are searched for tiles to re-tile in one pass, of which there is one a minute. */
export const MANIFESTS_EXAMINED_PER_PASS_MAX = 256;
/**
 * Objects in their grace period, at about 200 bytes of memory each, above which no manifest is
 * inlined for expiry. Queries do not see expired rows in any case.
 */
export const SET_ASIDE_OBJECTS_MAX = 500_000;
/**
 * Objects up to which a start waits for the comparison of the object store with the metadata, and
 * archiving waits for the verification of a backup. With more, both run in the background.
 */
export const FOREGROUND_OBJECTS_MAX = 100_000;
/** Unreferenced or missing objects that one start deals with. The next start finds the others. */
export const OBJECTS_RECONCILED_MAX = 100_000;
/** The largest `--resident-tiles`, which in effect turns manifests off. */
export const RESIDENT_TILES_MAX = 100_000_000;
/** Keys of objects that are processed in one turn of the event loop, which takes milliseconds. */
export const KEYS_PER_TURN = 2048;
