/** A result is a sequence of pages, each of which is made when it is requested. */
import type { Reading } from '../../operators/api.ts';
import type { ReadResult } from '../../scan/api.ts';
import type { PageEncoding } from './encoding/encodings.ts';
import type { RecordLayout } from './encoding/record-pages.ts';
import type { ResultFile, UnloadedSize } from './files/files-task.ts';

export interface PageRequest {
  readonly rowsMax: number;
  readonly bytesMax: number;
  /** Whether a larger row gets a page of its own, up to LONG_ROW_BYTES_MAX. */
  readonly hasLongRows?: boolean;
  /** The default is Timestream JSON. */
  readonly encoding?: PageEncoding | RecordLayout | undefined;
}

export interface EncodedPage {
  /** The rows in the requested encoding. */
  readonly rows: Uint8Array;
  readonly rowCount: number;
  /** Whether this is the last page. */
  readonly last: boolean;
  /** The share of the rows that has been read, 0 … 1. It is 0 if no table is read. */
  readonly progress: number;
  /** The result of a fragment, which has only one page. */
  readonly read?: ReadResult;
  /** Present on the last page, if the operators have meters. */
  readonly readings?: readonly Reading[];
  /** Files of an UNLOAD that have been finished since the page before (result-files.ts). */
  readonly files?: { readonly finished: readonly ResultFile[]; readonly isComplete: boolean };
  /** What the client should know about the outcome. Only the Trino protocol can carry it. */
  readonly warning?: string;
  /** The size of an UNLOAD's output. Set on its result page. */
  readonly unloaded?: UnloadedSize;
  /**
   * Gives back the memory of the rows, which must not be read afterwards. It exists only in the
   * main thread, and need not be called.
   */
  readonly free?: () => void;
}

/** The pages of a result, wherever the statement runs. */
export interface PageSource {
  page(request: PageRequest): Promise<EncodedPage>;
  cancel(): void;
  /** What a cancelled statement leaves behind, as a sentence for its client. */
  cancelNotice?(): string;
  /** The share of the rows that has been read, 0 … 1, if it is known while a page is made. */
  progress?(): number;
  /** Present if pages are made at once, so that no timer is needed for callers that wait. */
  readonly isImmediate?: true;
}

/** The pages of a plan whose operators may give up. Its first page is then undefined. */
export interface Attempt extends Pick<PageSource, 'cancel'> {
  page(request: PageRequest): Promise<EncodedPage | undefined>;
}
