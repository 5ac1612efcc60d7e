/**
 * How far a chain has been archived, so that another process can continue it. A single server keeps
 * this in `backup/state.json`, and a cluster in the repository (cluster-progress.ts). Segments that
 * were stored after the progress was last saved are found in the repository.
 */
import { type Disk, ifMissing, readWhole, removeIfThere, replaceWhole } from '../host/disk.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { LogRange } from './checkpoint.ts';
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
}

export type SegmentStart = readonly [index: number, segment: number];

export interface ProgressStore {
  /** Whether other processes may continue the chain concurrently. */
  readonly isShared: boolean;
  /** Resolves with undefined if there is no chain to continue. */
  read(objects: Objects): Promise<Progress | undefined>;
  write(objects: Objects, progress: Progress, isCheckpoint: boolean): Promise<void>;
  /** Called when this process abandons the chain. */
  forget(): Promise<void>;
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
}

const VERSION = 1;

export function localProgress(disk: Disk, directory: string): ProgressStore {
  return {
    isShared: false,
    read: () => readLocalProgress(disk, directory),
    write: (_, progress) => replaceWhole(disk, pathIn(directory), encodeProgress(progress)),
    async forget() {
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

export function encodeProgress(progress: Progress): Uint8Array {
  const { chain, after, untilMs, small, added } = progress;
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
