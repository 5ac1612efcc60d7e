/**
 * Reads manifests (tiles/manifest.ts) from an object store, without a cache. Their keys have the
 * form `manifests/<table id>/<random>.json`.
 */
import { crc32 } from 'node:zlib';
import type { TableId } from '../../base/brand.ts';
import { MANIFEST_READS_AT_ONCE_MAX } from '../../base/limits/manifests.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  filesNamedIn,
  type ManifestContents,
  manifestTreeOf,
  type NamedFile,
  type TileIndex,
} from '../../tiles/api.ts';

export const MANIFESTS = 'manifests/';
const DECODED_PER_TURN = 4;

/** Resolves with an object, or with undefined if it does not exist. */
export type GetObject = (key: string) => Promise<Uint8Array | undefined>;

export class ManifestLost extends Error {
  override readonly name = 'ManifestLost';
  readonly manifest: NamedFile;
  readonly state: 'missing' | 'damaged';

  constructor(manifest: NamedFile, state: ManifestLost['state']) {
    super(`${manifest.key} is ${state}`);
    this.manifest = manifest;
    this.state = state;
  }
}

export function isManifestKey(key: string): boolean {
  return key.startsWith(MANIFESTS);
}

/** Throws ManifestLost. */
export async function readManifest(get: GetObject, manifest: NamedFile): Promise<ManifestContents> {
  return decodeManifest(manifest, await get(manifest.key));
}

/** Reads a manifest whose checksum is unknown. Resolves with undefined unless it is JSON. */
export async function readUnverified(
  get: GetObject,
  key: string,
): Promise<ManifestContents | undefined> {
  const bytes = await get(key);
  try {
    return bytes && (JSON.parse(new TextDecoder().decode(bytes)) as ManifestContents);
  } catch {
    return undefined;
  }
}

function decodeManifest(manifest: NamedFile, bytes: Uint8Array | undefined): ManifestContents {
  if (bytes === undefined) throw new ManifestLost(manifest, 'missing');
  if (bytes.length !== manifest.bytes || crc32(bytes) !== manifest.crc32) {
    throw new ManifestLost(manifest, 'damaged');
  }
  return JSON.parse(new TextDecoder().decode(bytes)) as ManifestContents;
}

/**
 * Yields the objects of one manifest after another, and reads a few ahead. If `onLost` returns, the
 * manifest is skipped.
 */
export async function* objectsInManifests(
  get: GetObject,
  manifests: readonly NamedFile[],
  onLost: (lost: ManifestLost) => void = rethrow,
): AsyncGenerator<readonly NamedFile[]> {
  const read = ({ key }: NamedFile) => {
    const reading = get(key);
    // An error is thrown when its turn comes, and not at all if the caller stops earlier.
    reading.catch(() => {});
    return reading;
  };
  const ahead = manifests.slice(0, MANIFEST_READS_AT_ONCE_MAX).map(read);
  for (const [at, manifest] of manifests.entries()) {
    const bytes = await ahead.shift();
    if (at % DECODED_PER_TURN === DECODED_PER_TURN - 1) await nextTurn();
    const next = manifests[at + MANIFEST_READS_AT_ONCE_MAX];
    if (next !== undefined) ahead.push(read(next));
    let contents: ManifestContents;
    try {
      contents = decodeManifest(manifest, bytes);
    } catch (error) {
      if (!(error instanceof ManifestLost)) throw error;
      onLost(error);
      continue;
    }
    yield [...filesNamedIn(contents)];
  }
}

function rethrow(error: Error): never {
  throw error;
}

/** Returns an index in which all tiles of these tables are resident. For tools, not for servers. */
export async function withAllResident(
  index: TileIndex,
  tables: Iterable<TableId>,
  get: GetObject,
  onLost: (lost: ManifestLost) => void = rethrow,
): Promise<TileIndex> {
  let result = index;
  for (const manifest of [...tables].flatMap((table) => index.entries(table).manifests)) {
    try {
      const tree = manifestTreeOf(await readManifest(get, manifest), manifest);
      result = result.withInlined(manifest.key, tree);
    } catch (error) {
      if (!(error instanceof ManifestLost)) throw error;
      onLost(error);
    }
  }
  return result;
}
