/** What a read needs of its thread and of its statement. */
import type { Engine } from '../../engine/api.ts';
import { type FetchFile, type FileAccess, SummaryCache } from '../../magnetic/api.ts';
import type { Slabs } from '../../memory/api.ts';
import type { Reading } from '../../operators/api.ts';
import type { OrdinalCache } from '../kernel/texts/ordinal-cache.ts';
import type { TileDictionaries } from './tile-dictionaries.ts';
/** State shared by all reads in one thread. */
export interface ReadingThread {
  /** Only query workers have one. Other threads serve connections, and must not wait for files. */
  readonly engine: Engine | undefined;
  readonly slabs: Slabs;
  readonly dictionaries: TileDictionaries;
  /** Caches summaries across statements. Without it, each summary is read every time. */
  readonly summaries?: SummaryCache;
  /** Without it, each statement maps the codes of its strings to ordinals again. */
  readonly ordinals?: OrdinalCache;
}

/** Scheduling and cancellation for the reads of one statement or fragment. */
export interface ReadContext {
  /** Yields to other work in the thread. Throws RunFailure once the read is cancelled. */
  turn(): Promise<void>;
  /** Interrupts the engine, and the decoding of objects. */
  readonly signal: AbortSignal;
  /** Present if the files of the objects may lack some parts. */
  readonly fetch?: FetchFile | undefined;
  /** Present for EXPLAIN ANALYZE. A scan adds what it reads to it. */
  readonly meter?: Reading | undefined;
}

export type Files = FileAccess & { readonly summaries: SummaryCache };

export function filesOf(
  { summaries = new SummaryCache(0) }: Pick<ReadingThread, 'summaries'>,
  { fetch }: Pick<ReadContext, 'fetch'>,
): Files {
  return { summaries, fetch };
}
