/**
 * Branded ids and quantities: plain numbers, strings and bigints at run time that the compiler
 * distinguishes, so that a tile id cannot be passed as a table id.
 */
declare const brand: unique symbol;

export type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** Nanoseconds since the Unix epoch, UTC. */
export type Nanos = Brand<bigint, 'Nanos'>;

/**
 * A database or table keeps its id as long as it exists; a new one with the same name gets a new
 * id.
 */
export type DatabaseId = Brand<number, 'DatabaseId'>;
export type TableId = Brand<number, 'TableId'>;
export type TileId = Brand<number, 'TileId'>;
/**
 * The hot rows of a tile between two seals. Tiles and generations share one counter, and a tile's
 * first generation has the tile's number.
 */
export type GenerationId = Brand<number, 'GenerationId'>;

/** A subset of the tiles, whose hot rows share one WAL and one owner: 0, 1, 2 … */
export type ShardId = Brand<number, 'ShardId'>;

/** Position of an entry in a log: 0, 1, 2 …, without gaps. */
export type LogIndex = Brand<number, 'LogIndex'>;
