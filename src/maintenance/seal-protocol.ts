/**
 * The messages between the main thread and the sealing thread.
 *
 *   main ── seal ─► thread ── sealed | failed ──► main      one at a time
 *   main ── run ──► thread ── done | failed ────► main      the same
 *   main ── stop ─► thread                                  ends when the seal at work has ended
 */
import type { TableId } from '../base/brand.ts';
import type { VectorValue } from '../engine/api.ts';
import type {
  NamedRows,
  ObjectContents,
  ObjectLayout,
  ReadableObject,
  SortKey,
} from '../magnetic/api.ts';
import type { SlabHandle } from '../memory/api.ts';
import type { DecodedObject, RowsFragment } from '../scan/api.ts';

/** An object of the tile that has rows of the same times as the generations. */
export interface SealedObject extends ReadableObject {
  readonly key: string;
}

/** Rows to be written as objects, which follow each other in time when they are several. */
export interface SealOrder {
  readonly layout: ObjectLayout;
  /**
   * Objects that may have rows of the generations. Without generations all of them are compacted.
   */
  readonly objects: readonly SealedObject[];
  /** Only these rows of the only object are written. */
  readonly named?: NamedRows;
  /**
   * The generations, the oldest first. A relation has the columns of the layout, and its
   * `tile_scan()` is the scan.
   */
  readonly generations: readonly { readonly relation: string; readonly scan: RowsFragment }[];
  readonly sortFirst: SortKey;
  readonly objectRowsMax: number;
  /** Paths for the new files, as many as can be needed. */
  readonly drafts: readonly string[];
  /** Has the rows written that loads replace. Absent if they are not kept, or there is no load. */
  readonly displaced?: {
    readonly layout: ObjectLayout;
    /** For each generation as many paths as `drafts`, or none if it has no rows of loads. */
    readonly drafts: readonly (readonly string[])[];
  };
  /**
   * Has objects of up to so many bytes handed over as queries read them, besides their files.
   * Absent if nobody wants them.
   */
  readonly decoded?: { readonly table: TableId; readonly bytesMax: number };
}

/** An object may have so many times the usual rows, so that none is left with much fewer. */
const OBJECT_ROWS_ROOM = 1.25;

/** Returns how many objects are made of so many rows. */
export function objectsFor(rows: number, objectRowsMax: number): number {
  return Math.ceil(rows / (objectRowsMax * OBJECT_ROWS_ROOM));
}

export type WrittenFile = ObjectContents & {
  readonly draft: string;
  readonly summary: Uint8Array | undefined;
  /** The decoded object; absent if it is too large, or too small for a summary. */
  readonly decoded?: DecodedObject | undefined;
};

export interface SealResult {
  /** Keys of the objects whose rows are in the written ones. The others stay as they are. */
  readonly replaced: readonly string[];
  /** The drafts that have rows. */
  readonly written: readonly WrittenFile[];
  /** The drafts with rows that loads have replaced, in the order in which that happened. */
  readonly displaced: readonly WrittenFile[];
  /**
   * Rows that lost against others, for the report. They have the columns of the layout, then
   * existing_version.
   */
  readonly rejected: readonly (readonly VectorValue[])[];
}

export type ThreadOrder =
  | { readonly kind: 'seal'; readonly order: SealOrder }
  /** A statement of SQL that writes a file. */
  | { readonly kind: 'run'; readonly statement: string };

export type ToSealThread =
  | (ThreadOrder & { readonly slabs: readonly SlabHandle[] })
  | { readonly kind: 'stop' };

export type FromSealThread =
  | { readonly kind: 'ready' }
  | { readonly kind: 'sealed'; readonly result: SealResult }
  /** The file has so many rows. */
  | { readonly kind: 'done'; readonly rows: number }
  | { readonly kind: 'failed'; readonly text: string };

export interface SealThreadSettings {
  readonly memoryBytesMax: number;
  readonly allowedDirectories: readonly string[];
  readonly tempDir: string;
  /** One double: the bytes that the thread may spill at present. */
  readonly spillLimit: SharedArrayBuffer;
}
