/**
 * A checkpoint of a backup: all metadata at one point in time. A restore starts from the newest
 * checkpoint before the requested time, and replays the WAL segments that follow it.
 *
 *   header  StoredHeader
 *   bytes   the metadata snapshot, in the format of the metadata log
 */
import { type CatalogState, catalogModel, namedFilesCodec } from '../../catalog/api.ts';
import { decodeSnapshot, encodeSnapshot, replayMetadata } from '../../substrate/metadata/api.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import type { NamedFile } from '../../tiles/api.ts';
import { pack, unpack } from './envelope.ts';
import { aNumber, arrayOf, aString, objectWith, optional, recordOf } from './json-shape.ts';
import type { CheckpointName } from './layout.ts';

/** The entries of a log that a server needs at a restore point. */
export interface LogRange {
  /** Entries below this index were durable. */
  readonly durable: number;
  /** Entries below this index were no longer needed. */
  readonly first: number;
}

export interface MetadataSnapshot {
  /** The snapshot contains the metadata records below this index. */
  readonly position: number;
  readonly name: string;
  readonly bytes: Uint8Array;
}

export type CopiedObject = NamedFile;

/** The metadata after the records below `position`. */
export interface CapturedMetadata {
  readonly state: CatalogState;
  readonly position: LogEntry['index'];
}

export interface Checkpoint extends CheckpointName {
  /** The number of the first segment with an entry that a restore needs. */
  readonly firstNeeded: number;
  readonly snapshot: MetadataSnapshot;
  readonly ranges: Readonly<Record<string, LogRange>>;
  /** Objects that tiles have gained since the previous checkpoint, even if only for a while. */
  readonly added: readonly string[];
  /** Those that were gained while this checkpoint was made. Undefined before version 0.5.0. */
  readonly addedLater: readonly string[] | undefined;
  /** The `segment` of the previous checkpoint, which shows if that is lost; undefined if unknown. */
  readonly previous: number | undefined;
  /** The contents of credentials.json, if the server keeps its access keys there. */
  readonly credentials: string | undefined;
  /**
   * The `--backup-keep` of the server that wrote it. Undefined in checkpoints of version 0.3.0,
   * whose `added` may also list objects that are newer than the snapshot.
   */
  readonly retentionMs: number | undefined;
}

// @format backup-checkpoint
interface StoredHeader {
  readonly chain: string;
  readonly atMs: number;
  readonly part: number;
  readonly from: number;
  readonly position: number;
  readonly snapshot: string;
  readonly reach: Readonly<Record<string, { readonly durable: number; readonly first: number }>>;
  readonly added: readonly string[];
  readonly addedLater?: readonly string[] | undefined;
  readonly previous?: number | undefined;
  readonly credentials?: string | undefined;
  readonly retentionMs?: number | undefined;
}

const HEADER = objectWith({
  chain: aString,
  atMs: aNumber,
  part: aNumber,
  from: aNumber,
  position: aNumber,
  snapshot: aString,
  reach: recordOf(objectWith({ durable: aNumber, first: aNumber })),
  added: arrayOf(aString),
  addedLater: optional(arrayOf(aString)),
  previous: optional(aNumber),
  credentials: optional(aString),
  retentionMs: optional(aNumber),
});

export async function encodeCheckpoint(checkpoint: Checkpoint): Promise<Uint8Array> {
  const { chain, atMs, snapshot, added, addedLater, previous, credentials, retentionMs } =
    checkpoint;
  const header: StoredHeader = {
    chain,
    atMs,
    part: checkpoint.segment,
    from: checkpoint.firstNeeded,
    position: snapshot.position,
    snapshot: snapshot.name,
    reach: checkpoint.ranges,
    added,
    addedLater,
    previous,
    credentials,
    retentionMs,
  };
  return await pack('checkpoint', header, [snapshot.bytes]);
}

/** Throws BackupDamaged. */
export async function decodeCheckpoint(name: string, packed: Uint8Array): Promise<Checkpoint> {
  const { header, bytes } = await unpack('checkpoint', name, packed, HEADER);
  const stored = header as StoredHeader;
  return {
    chain: stored.chain,
    atMs: stored.atMs,
    segment: stored.part,
    firstNeeded: stored.from,
    snapshot: { position: stored.position, name: stored.snapshot, bytes },
    ranges: stored.reach,
    added: stored.added,
    addedLater: stored.addedLater,
    previous: stored.previous,
    credentials: stored.credentials,
    retentionMs: stored.retentionMs,
  };
}

export async function snapshotOf({ state, position }: CapturedMetadata): Promise<MetadataSnapshot> {
  return { position, ...(await encodeSnapshot(catalogModel.snapshot, state, position)) };
}

/** Returns the checkpoint's manifests, and the objects of its resident tiles and staged changes. */
export function filesOf({ snapshot }: Checkpoint): readonly CopiedObject[] {
  const { name: key, bytes, position } = snapshot;
  return [...decodeSnapshot(namedFilesCodec, bytes, { key, position })];
}

/** Returns the checkpoint's metadata, with the given later records applied. */
export function catalogAt({ snapshot }: Checkpoint, records?: Iterable<LogEntry>): CatalogState {
  const { name: key, bytes, position } = snapshot;
  return replayMetadata(catalogModel, { key, bytes, position }, records);
}
