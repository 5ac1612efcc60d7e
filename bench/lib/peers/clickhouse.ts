/**
 * Configures ClickHouse as its manual recommends, in the same way for every benchmark. Each choice
 * names its page of the manual, and docs/benchmarks.md summarizes them.
 */
import { availableParallelism } from 'node:os';

export interface Column {
  readonly name: string;
  readonly type: string;
  /** Whether neighbours in the table's order differ little, as times and counters do. */
  readonly isSequence?: boolean;
}

/**
 * The cache of uncompressed blocks has no memory in chdb. This is the size that the description of
 * `use_uncompressed_cache` gives for a server.
 */
export const SERVER_CONFIGURATION = `<clickhouse>
  <uncompressed_cache_size>${8 * 2 ** 30}</uncompressed_cache_size>
</clickhouse>
`;

export const SESSION_SETTINGS = {
  /** Its description recommends it for frequent short queries. Large queries bypass the cache. */
  use_uncompressed_cache: 1,
  /** By default, `INSERT … SELECT` sorts and compresses on one core. */
  max_insert_threads: availableParallelism(),
};

/** "Selecting data types" recommends a dictionary for strings with up to this many values. */
const LOW_CARDINALITY_MAX = 10_000;

export function stringType(distinctValues: number): string {
  return distinctValues <= LOW_CARDINALITY_MAX ? 'LowCardinality(String)' : 'String';
}

/** `digits` is the number of decimal places of a second. */
export function timeColumn(digits: 3 | 6 | 9): Column {
  return { name: 'time', type: `DateTime64(${digits}, 'UTC')`, isSequence: true };
}

/**
 * Returns the columns for `CREATE TABLE`. "Compression in ClickHouse" recommends ZSTD for all of
 * them, after Delta for sequences. Delta would make other numbers larger and slower to read.
 */
export function definitionsOf(columns: readonly Column[]): string {
  return columns
    .map(
      ({ name, type, isSequence }) => `${name} ${type} CODEC(${isSequence ? 'Delta, ' : ''}ZSTD)`,
    )
    .join(', ');
}

/** Returns a query that reads these columns from the files that match a pattern. */
export function selectFromFiles(
  pattern: string,
  format: string,
  columns: readonly Column[],
): string {
  const structure = columns.map(({ name, type }) => `${name} ${type}`).join(', ');
  return `SELECT * FROM file('${pattern}', '${format}', '${structure.replaceAll("'", "\\'")}')`;
}
