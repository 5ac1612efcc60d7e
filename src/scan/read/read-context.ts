/**
 * Defines the two arguments that all code which reads tiles and objects is given: ReadingThread has
 * the memory and caches of the current thread, and ReadContext belongs to the current statement.
 */
import type { Engine } from '../../engine/api.ts';
import { type FetchFile, type FileAccess, SummaryCache } from '../../magnetic/api.ts';
import type { Slabs } from '../../memory/api.ts';
import type { Reading } from '../../operators/api.ts';
import type { OrdinalCache } from '../kernel/texts/ordinal-cache.ts';
import type { TileDictionaries } from './tile-dictionaries.ts';
/** State shared by all reads in one thread. */
export interface ReadingThread {
  /**
   * The DuckDB engine, which only query workers have. Other threads serve connections, and must not
   * wait for files.
   */
  readonly engine: Engine | undefined;
  /** The shared memory that holds the tiles and the cached columns of this process. */
  readonly slabs: Slabs;
  readonly dictionaries: TileDictionaries;
  /** Caches summaries across statements. Without it, each summary is read every time. */
  readonly summaries?: SummaryCache;
  /**
   * Caches the small integers by which aggregates identify strings (scan-ordinals.ts). Without it,
   * each statement computes them again.
   */
  readonly ordinals?: OrdinalCache;
}

/** Scheduling and cancellation for the reads of one statement or fragment. */
export interface ReadContext {
  /** Yields to other work in the thread. Throws RunFailure once the read is cancelled. */
  turn(): Promise<void>;
  /** Interrupts the engine, and the decoding of objects. */
  readonly signal: AbortSignal;
  /** Downloads parts of an object's file. It is present if local files may be incomplete. */
  readonly fetch?: FetchFile | undefined;
  /** Present for EXPLAIN ANALYZE. A scan adds what it reads to it. */
  readonly meter?: Reading | undefined;
}

export type Files = FileAccess & { readonly summaries: SummaryCache };

/** Returns what is needed to read objects. A thread without a summary cache gets one of size 0. */
export function filesOf(
  { summaries = new SummaryCache(0) }: Pick<ReadingThread, 'summaries'>,
  { fetch }: Pick<ReadContext, 'fetch'>,
): Files {
  return { summaries, fetch };
}
