/**
 * How far a chain has been archived, so that another process can continue it. A single server keeps
 * this in `backup/state.json`, and a cluster in the repository (cluster-progress.ts). Segments that
 * were stored after the progress was last saved are found in the repository.
 */
import {
  type Disk,
  ifMissing,
  readWhole,
  removeIfThere,
  replaceWhole,
} from '../../host/files/disk.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import type { LogRange } from '../repository/checkpoint.ts';
import { addWrittenChain, readWrittenChains, type WrittenChain } from './descent.ts';
import type { IndexPosition } from './restore-point-index.ts';

export interface Progress {
  readonly chain: string;
  /** The number of the next segment. */
  readonly segment: number;
  /** The position after the last archived advance. */
  readonly after: IndexPosition;
  /** The entries of each log below this index are archived. */
  readonly watermark: ReadonlyMap<string, number>;
  /** The time of the newest restore point. */
  readonly untilMs: number;
  /** The last archived advance of each log. */
  readonly ranges: Readonly<Record<string, LogRange>>;
  /** A sparse index for each log, from entries to the segments that start with them. */
  readonly starts: ReadonlyMap<string, readonly SegmentStart[]>;
  /** The numbers of the small segments that are not bundled yet. */
  readonly small: readonly number[];
  /** Objects that tiles have gained, and that no checkpoint lists as added yet. */
  readonly added: readonly string[];
  /** The `segment` of the newest checkpoint; undefined if that is not known. */
  readonly checkpoint: number | undefined;
  /** Whether segments that a restore reads may have rows that were deleted permanently. */
  readonly hasErasedRows: boolean;
}

export type SegmentStart = readonly [index: number, segment: number];

export interface ProgressStore {
  /** Whether other processes may continue the chain concurrently. */
  readonly isShared: boolean;
  /** Resolves with undefined if there is no chain to continue. */
  read(objects: Objects): Promise<Progress | undefined>;
  write(objects: Objects, progress: Progress, isCheckpoint: boolean): Promise<void>;
  /** Called when this process abandons the chain. */
  forget(written: WrittenChain): Promise<void>;
  /** Returns the chains that this directory has abandoned. A cluster keeps no such record. */
  abandoned?(): Promise<readonly WrittenChain[]>;
  /** Called when this process stops archiving. */
  flush(): Promise<void>;
}

// @format backup-progress
interface StoredProgress {
  readonly v: number;
  readonly chain: string;
  readonly part: number;
  readonly after: { readonly file: string; readonly offset: number };
  readonly copied: readonly (readonly [string, number])[];
  readonly untilMs?: number;
  readonly reach?: Readonly<Record<string, { readonly durable: number; readonly first: number }>>;
  readonly starts: readonly (readonly [string, readonly SegmentStart[]])[];
  readonly small: readonly number[];
  readonly added: readonly string[];
  readonly checkpoint?: number | undefined;
  readonly hasErasedRows?: boolean;
}

const VERSION = 1;

export function localProgress(disk: Disk, directory: string): ProgressStore {
  return {
    isShared: false,
    read: () => readLocalProgress(disk, directory),
    write: (_, progress) => replaceWhole(disk, pathIn(directory), encodeProgress(progress)),
    abandoned: () => readWrittenChains(disk, directory),
    async forget(written) {
      if (written.segment > 0) await addWrittenChain(disk, directory, written);
      if (await removeIfThere(disk, pathIn(directory))) await disk.syncDirectory(directory);
    },
    flush: () => Promise.resolve(),
  };
}

export async function readLocalProgress(
  disk: Disk,
  directory: string,
): Promise<Progress | undefined> {
  const bytes = await readWhole(disk, pathIn(directory)).catch(ifMissing);
  return bytes && decodeProgress(bytes);
}

/** Returns all chains that a data directory has written, the current one last. */
export async function chainsWrittenBy(disk: Disk, directory: string): Promise<WrittenChain[]> {
  const current = await readLocalProgress(disk, directory);
  return [...(await readWrittenChains(disk, directory)), ...(current ? [current] : [])];
}

export function encodeProgress(progress: Progress): Uint8Array {
  const { chain, after, untilMs, small, added, checkpoint, hasErasedRows } = progress;
  const stored: StoredProgress = {
    v: VERSION,
    chain,
    part: progress.segment,
    after,
    copied: [...progress.watermark],
    untilMs,
    reach: progress.ranges,
    starts: [...progress.starts],
    small,
    added,
    checkpoint,
    hasErasedRows,
  };
  return Buffer.from(`${JSON.stringify(stored)}\n`);
}

/** Returns undefined for a damaged file or an unknown version. A new chain is started then. */
export function decodeProgress(bytes: Uint8Array): Progress | undefined {
  try {
    const stored = JSON.parse(Buffer.from(bytes).toString()) as StoredProgress;
    if (stored.v !== VERSION) return undefined;
    return {
      chain: stored.chain,
      segment: stored.part,
      after: stored.after,
      watermark: new Map(stored.copied),
      untilMs: stored.untilMs ?? 0,
      ranges: stored.reach ?? {},
      starts: new Map(stored.starts),
      small: stored.small,
      added: stored.added,
      checkpoint: stored.checkpoint,
      // Version 0.4.0 did not keep track of this.
      hasErasedRows: stored.hasErasedRows ?? true,
    };
  } catch {
    return undefined;
  }
}

/** Returns a segment such that no earlier one has entries of the log from this index on. */
export function segmentWith({ starts, segment }: Progress, log: string, index: number): number {
  const found = starts.get(log)?.findLast(([first]) => first <= index);
  return found?.[1] ?? starts.get(log)?.[0]?.[1] ?? segment;
}

/** Drops the part of the sparse index that leads to segments before this one. */
export function startsFrom(starts: Progress['starts'], from: number): Progress['starts'] {
  const needed = [...starts].map(([log, all]) => {
    const first = all.findLastIndex(([, segment]) => segment <= from);
    return [log, all.slice(Math.max(0, first))] as const;
  });
  return new Map(needed);
}

function pathIn(directory: string): string {
  return `${directory}/state.json`;
}
