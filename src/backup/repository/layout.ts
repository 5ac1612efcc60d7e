/**
 * The names of the files in a backup repository:
 *
 *   repository.json, repository.copy.json   identity and keys (manifest.ts)
 *   timelines/<timeline>/origin             where the timeline was forked (timelines.ts)
 *   timelines/<timeline>/diverged           exists once a fork has changes of its own
 *   points/<chain>/<time>-<segment>         checkpoints of all metadata (checkpoint.ts)
 *   parts/<chain>/<thousand>/<number>       WAL segments (segment.ts)
 *   bundles/<chain>/<first>-<last>          small segments, concatenated (bundles.ts)
 *   objects/tiles/<table id>/<name>         objects of the magnetic store
 *   files/<timeline>/<time>                 listings of the users' buckets (file-copies.ts)
 *   objects/files/<name>                    the files in these listings
 *   proofs/<chain>/<time>                   the time of the last verification
 *   progress/<timeline>/<chain>/<segment>   where a cluster resumes (cluster-progress.ts)
 *   garbage/<timeline>/<time>               unneeded files in their grace period (sweep.ts)
 *   locks/upload-<id>, locks/sweep-<id>     exist while a process uploads or deletes (locks.ts)
 *
 * A timeline is the history of one data directory or cluster; every restored copy gets a new one.
 * It consists of chains, which are sequences of WAL segments without a gap. A new chain starts when
 * the previous one cannot be continued, for example after the server has run without a backup. All
 * timelines share the objects, because an object's name is never reused.
 */
import { type Random, randomHex } from '../../host/random.ts';

export interface CheckpointName {
  readonly chain: string;
  /** The checkpoint is complete, and a restore can start from it, for times from this one on. */
  readonly atMs: number;
  /** The number of the first segment after the checkpoint. */
  readonly segment: number;
}

/** Consecutive segments that are stored in one file. */
export interface SegmentRange {
  readonly chain: string;
  readonly first: number;
  readonly last: number;
}

export const MANIFEST_PREFIX = 'repository.';
export const MANIFEST = `${MANIFEST_PREFIX}json`;
export const MANIFEST_COPY = `${MANIFEST_PREFIX}copy.json`;
export const TIMELINES = 'timelines/';
export const CHECKPOINTS = 'points/';
export const SEGMENTS = 'parts/';
export const BUNDLES = 'bundles/';
export const OBJECTS = 'objects/';
export const BUCKET_FILES = `${OBJECTS}files/`;
export const LOCKS = 'locks/';
export const UPLOAD_LOCKS = `${LOCKS}upload-`;
export const SWEEP_LOCKS = `${LOCKS}sweep-`;
const GARBAGE = 'garbage/';
const LISTINGS = 'files/';
const VERIFICATIONS = 'proofs/';
const PROGRESS = 'progress/';

/** The prefixes of all files but the manifest. Anything else in the target is left alone. */
export const DATA_PREFIXES = [
  TIMELINES,
  CHECKPOINTS,
  SEGMENTS,
  BUNDLES,
  OBJECTS,
  LISTINGS,
  VERIFICATIONS,
  PROGRESS,
  GARBAGE,
  LOCKS,
];

const ID_BYTES = 6;
const SEGMENTS_PER_DIRECTORY = 1000;
const CHECKPOINT = /^points\/([^/]+)\/(\d{15})-(\d{12})$/;
const BUNDLE = /^bundles\/([^/]+)\/(\d{12})-(\d{12})$/;
const SEGMENT = /^parts\/([^/]+)\/\d+\/(\d{12})$/;

/** Returns an id for a timeline, a repository or a key. */
export function newId(random: Random): string {
  return randomHex(random, ID_BYTES);
}

/** The names of chains sort by their start times. */
export function chainName(startMs: number, timeline: string): string {
  return `${new Date(startMs).toISOString().replaceAll(':', '.')}-${timeline}`;
}

export function timelineOf(chain: string): string {
  return chain.slice(chain.lastIndexOf('-') + 1);
}

export function startMsOf(chain: string): number {
  return Date.parse(chain.slice(0, chain.lastIndexOf('-')).replace(/T(\d+)\.(\d+)\./, 'T$1:$2:'));
}

export function originKey(timeline: string): string {
  return `${TIMELINES}${timeline}/origin`;
}

export function divergedKey(timeline: string): string {
  return `${TIMELINES}${timeline}/diverged`;
}

export function checkpointsOf(chain: string): string {
  return `${CHECKPOINTS}${chain}/`;
}

export function checkpointKey({ chain, atMs, segment }: CheckpointName): string {
  return `${checkpointsOf(chain)}${digits(Math.ceil(atMs), 15)}-${digits(segment, 12)}`;
}

export function parseCheckpointKey(key: string): CheckpointName | undefined {
  const [, chain, atMs, segment] = CHECKPOINT.exec(key) ?? [];
  return chain === undefined ? undefined : { chain, atMs: Number(atMs), segment: Number(segment) };
}

export function segmentsOf(chain: string): string {
  return `${SEGMENTS}${chain}/`;
}

/** Returns the prefix that the segment shares with up to a thousand others. */
export function segmentDirectory(chain: string, segment: number): string {
  return `${segmentsOf(chain)}${digits(Math.floor(segment / SEGMENTS_PER_DIRECTORY), 9)}/`;
}

export function firstInNextDirectory(segment: number): number {
  return (Math.floor(segment / SEGMENTS_PER_DIRECTORY) + 1) * SEGMENTS_PER_DIRECTORY;
}

export function segmentKey(chain: string, segment: number): string {
  return `${segmentDirectory(chain, segment)}${digits(segment, 12)}`;
}

export function bundlesOf(chain: string): string {
  return `${BUNDLES}${chain}/`;
}

export function bundleKey({ chain, first, last }: SegmentRange): string {
  return `${bundlesOf(chain)}${digits(first, 12)}-${digits(last, 12)}`;
}

/** Parses the key of a segment or of a bundle. */
export function parseSegmentRange(key: string): SegmentRange | undefined {
  const [, chain, first = '', last = first] = SEGMENT.exec(key) ?? BUNDLE.exec(key) ?? [];
  return chain === undefined ? undefined : { chain, first: Number(first), last: Number(last) };
}

export function listingsOf(timeline: string): string {
  return `${LISTINGS}${timeline}/`;
}

/** Listings sort in the order of their creation. After the clock was set back, that needs a prefix. */
export function listingKey(timeline: string, atMs: number, previous = ''): string {
  const [directory, time] = [listingsOf(timeline), digits(Math.floor(atMs), 15)];
  if (`${directory}${time}` > previous) return `${directory}${time}`;
  const ordinal = Number.parseInt(previous.slice(directory.length), 10) + 1;
  return `${directory}${digits(ordinal, 15)}-${time}`;
}

export function timeOfListing(key: string): number {
  return Number(key.slice(-15));
}

export function verificationsOf(chain: string): string {
  return `${VERIFICATIONS}${chain}/`;
}

export function verificationKey(chain: string, atMs: number): string {
  return `${verificationsOf(chain)}${digits(Math.floor(atMs), 15)}`;
}

export function garbageOf(owner: string): string {
  return `${GARBAGE}${owner}/`;
}

export function garbageKey(owner: string, atMs: number): string {
  return `${garbageOf(owner)}${digits(Math.floor(atMs), 15)}`;
}

export function progressOf(timeline: string): string {
  return `${PROGRESS}${timeline}/`;
}

export function progressKey(chain: string, segment: number): string {
  return `${progressOf(timelineOf(chain))}${chain}/${digits(segment, 12)}`;
}

/** Returns the key of the backup's copy of an object. */
export function objectKey(key: string): string {
  return `${OBJECTS}${key}`;
}

function digits(value: number, length: number): string {
  return String(value).padStart(length, '0');
}
