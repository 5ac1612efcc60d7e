/**
 * The messages between the main thread and the sealing thread.
 *
 *   main ── seal ─► thread ── sealed | abandoned | failed ──► main  one at a time
 *   main ── spill ► thread ── spilled | failed ─────────────► main  one at a time
 *   main ── run ──► thread ── done | failed ────────────────► main  one at a time
 *   main ◄─ pins ─► thread                                          during a seal (object-pins.ts)
 *   main ── stop ─► thread                                          exits after the current job
 */
import type { TableId } from '../../base/brand.ts';
import type { VectorValue } from '../../engine/api.ts';
import type {
  ObjectContents,
  ObjectLayout,
  PinRequest,
  PinResponse,
  ReadableObject,
  RowSelector,
  SortKey,
} from '../../magnetic/api.ts';
import type { SlabHandle, SnapshotDescriptor } from '../../memory/api.ts';
import type { DecodedObject } from '../../operators/api.ts';
import type { Slot } from '../../tiles/api.ts';
import type { RecordBudget } from '../objects/record-budget.ts';
import type { LoadInput, LoadOutcome, SpillJob, SpillResult } from './loaded/load-protocol.ts';
import type { TargetTile } from './target-rows.ts';

/** An object of the tile that overlaps the generations in time. */
export interface SealedObject extends ReadableObject {
  readonly key: string;
  /** Its size in rows, as objectWeight() counts it. */
  readonly weight: number;
  /** Present if it has been re-tiled. */
  readonly slot?: Slot;
}

/** Rows to write as objects. */
export interface SealJob {
  readonly layout: ObjectLayout;
  /**
   * Objects that may have rows of the generations. Without generations all of them are compacted.
   */
  readonly objects: readonly SealedObject[];
  /** Selects the rows to write from the single input object. */
  readonly named?: RowSelector;
  /** Selects those of the named rows that belong to this tile with their new dimensions. */
  readonly target?: TargetTile | undefined;
  /** Earlier rows of the objects have expired, and are left out. */
  readonly keptFrom?: bigint | undefined;
  /** Rows before this time and the others go into different objects. */
  readonly boundary?: bigint | undefined;
  /** Snapshots of the generations, the oldest first. */
  readonly generations: readonly SnapshotDescriptor[];
  /** Rows of a bulk load, in place of generations. No object is then rewritten. */
  readonly loaded?: LoadInput;
  readonly sortFirst: SortKey;
  /** Divides the output by series key, into one object for each slot, instead of by time. */
  readonly slots?: readonly Slot[] | undefined;
  readonly objectRowsMax: number;
  /** Limits that keep the metadata record of the result small enough. */
  readonly budget: RecordBudget;
  /** Staging paths for the output files, enough for the worst case. */
  readonly staging: readonly string[];
  /** Whether the job only speeds up queries, so that it may be abandoned when memory fills. */
  readonly isDeferrable?: boolean;
  /** Output for rows that loads overwrite. Absent if they are not retained or there is no load. */
  readonly displaced?: {
    readonly layout: ObjectLayout;
    /** For each generation as many paths as `staging`, or none if it has no rows of loads. */
    readonly staging: readonly (readonly string[])[];
  };
  /**
   * Also return the decoded form of objects, up to `bytesMax` in total, for the object cache.
   * Absent if there is no cache.
   */
  readonly decoded?: { readonly table: TableId; readonly bytesMax: number };
}

export type WrittenFile = ObjectContents & {
  readonly staged: string;
  readonly summary: Uint8Array | undefined;
  /** The decoded object; absent if it is too large, or too small for a summary. */
  readonly decoded?: DecodedObject | undefined;
};

export interface SealResult {
  /** Keys of the input objects that the output replaces. The others are unchanged. */
  readonly replaced: readonly string[];
  /** The non-empty output files. */
  readonly written: readonly WrittenFile[];
  /** Files of rows that loads overwrote, in the order in which they were overwritten. */
  readonly displaced: readonly WrittenFile[];
  /** The ids of the loads that overwrote rows, whether or not those are retained. */
  readonly replacingLoads: readonly string[];
  /**
   * Rows rejected by version conflicts, for the report: the layout's columns, then
   * existing_version.
   */
  readonly rejected: readonly (readonly VectorValue[])[];
  /** Present if the job has rows of a bulk load. */
  readonly loaded?: LoadOutcome;
}

export type SealThreadJob =
  | { readonly kind: 'seal'; readonly job: SealJob; readonly pinsObjects: boolean }
  | { readonly kind: 'spill'; readonly job: SpillJob }
  /** A SQL statement whose first column has numbers. */
  | { readonly kind: 'run'; readonly statement: string };

export type ToSealThread =
  | (SealThreadJob & { readonly slabs: readonly SlabHandle[]; readonly isUrgent: boolean })
  | PinResponse
  | { readonly kind: 'stop' };

export type FromSealThread =
  | { readonly kind: 'ready' }
  | PinRequest
  | { readonly kind: 'sealed'; readonly result: SealResult }
  | { readonly kind: 'spilled'; readonly result: SpillResult }
  | { readonly kind: 'done'; readonly numbers: readonly number[] }
  | { readonly kind: 'abandoned' }
  | { readonly kind: 'failed'; readonly text: string };

/** Thrown when a deferrable job has given way to a flush. Nothing has changed. */
export class SealAbandoned extends Error {
  override readonly name = 'SealAbandoned';
}

export interface SealThreadSettings {
  readonly memoryBytesMax: number;
  readonly allowedDirectories: readonly string[];
  readonly tempDir: string;
  /** One double: the bytes that the thread may spill at present. */
  readonly spillLimit: SharedArrayBuffer;
}

export interface SealThreadData extends SealThreadSettings {
  /** One 32-bit integer, which the main thread sets to 1 to abandon the current job. */
  readonly abandon: SharedArrayBuffer;
  readonly isForLoads: boolean;
}
