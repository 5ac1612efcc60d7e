/**
 * The messages between the main thread (query-worker.ts) and a thread that runs queries
 * (query-thread.ts). A *run* is one statement or one part of it. *Slabs* are the blocks of shared
 * memory that hold the rows. To *pin* an object is to keep its file on the local disk.
 *
 *   main ── run ──►  worker        starts a statement or fragment, with the slabs it may need
 *   main ── page ─►  worker ── page | failed ──► main      one response for each requested page
 *   main ── cancel ► worker        fails the page that is being made; `ended` is the last message
 *                    worker ── ended ──► main              the run no longer reads shared memory
 *   main ◄─ pins ──► worker        for a run that pins its objects one at a time (object-pins.ts)
 *   main ── memory ► worker        returns the memory of a page that is not needed any more
 *   main ── ping ─►  worker ── pong ──► main              checks whether the thread responds
 *
 * The bytes of a page are transferred, not copied. A run ends with its last page, a failure, or a
 * cancel.
 */
import type { PinRequest, PinResponse } from '../../../magnetic/api.ts';
import type { SlabHandle } from '../../../memory/api.ts';
import type { RunFailureKind } from '../../../operators/api.ts';
import type { EncodedPage, PageRequest } from '../../results/pages.ts';
import type { Work } from './thread-run.ts';

export type ToWorker =
  | {
      readonly kind: 'run';
      readonly run: number;
      readonly work: Work;
      readonly slabs: readonly SlabHandle[];
      readonly pinsObjects: boolean;
    }
  | { readonly kind: 'pins'; readonly run: number; readonly response: PinResponse }
  | { readonly kind: 'page'; readonly run: number; readonly request: PageRequest }
  | { readonly kind: 'cancel'; readonly run: number }
  | { readonly kind: 'memory'; readonly memory: ArrayBuffer }
  | { readonly kind: 'ping' }
  | { readonly kind: 'stop' };

export type FromWorker =
  | { readonly kind: 'ready' }
  | { readonly kind: 'pong' }
  /** The page is undefined if an operator has given up, because it would exceed a limit. */
  | { readonly kind: 'page'; readonly run: number; readonly page: EncodedPage | undefined }
  | {
      readonly kind: 'failed';
      readonly run: number;
      readonly failure: RunFailureKind;
      /** A message for the client if `failure` is `user`, and for the log otherwise. */
      readonly text: string;
    }
  | { readonly kind: 'pins'; readonly run: number; readonly request: PinRequest }
  | { readonly kind: 'ended'; readonly run: number };

export interface WorkerSettings {
  readonly memoryBytesMax: number;
  /** Size of the thread's summary cache. */
  readonly summaryBytesMax: number;
  /** How many threads DuckDB has for small statements, and for large ones. */
  readonly threads: number;
  readonly threadsMax: number;
  /** The directories that hold the objects of the magnetic store. */
  readonly allowedDirectories: readonly string[];
  /** One double: the bytes that the whole process may hold (memory-watch.ts). */
  readonly memoryCeiling: SharedArrayBuffer;
  /** One double: the number of bytes that each worker may currently spill to disk. */
  readonly spillLimit: SharedArrayBuffer;
  /** A directory that only this worker uses. */
  readonly tempDir: string;
}
