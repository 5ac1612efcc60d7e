/**
 * `tessera inspect objects`: lists the objects of a data directory with size and age, and checks
 * them against the tile index.
 *
 *   live      referenced by a tile or staged by a mutation, and passed the checks that were run
 *   damaged   referenced by a tile, but its size, checksum or footer differs
 *   missing   referenced by a tile, but the file does not exist
 *   orphan    under tiles/ but unreferenced: left by a crash, and set aside at the next start
 *   aside     no longer referenced; deleted a few days later
 *   other     metadata snapshots and reports
 *
 * Manifests are listed like objects, and are always checked against their checksums.
 *
 * Exits with an error if an object is damaged or missing. With --verify, tile objects are read;
 * otherwise only their sizes are compared.
 */
import type { Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { type CatalogState, stagedObjects, storedFiles } from '../../catalog/api.ts';
import { isMissing } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { fileChecksum, isManifestKey } from '../../magnetic/api.ts';
import { objectDirOf } from '../../server/storage/data-directory.ts';
import { ReadOnlyDirectoryObjects } from '../../substrate/objects/api.ts';
import type { NamedFile, TileObject } from '../../tiles/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { InspectObjectsFlags } from '../flags.ts';
import { type CheckedObject, ObjectChecker } from './object-check.ts';
import { explain, type Item, remark, report } from './report.ts';
import { StoredDirectory } from './stored-directory.ts';
import { ageText, countText, printable, sizeText } from './text.ts';

const TILE_OBJECTS = 'tiles/';
const SET_ASIDE = /^set-aside\/\w+\//;

export async function inspectObjects(path: string, flags: InspectObjectsFlags): Promise<void> {
  await report(flags, () => objectItems(path, flags));
}

/**
 * Returns a message if tile objects are missing or have the wrong size. Throws if the catalog
 * cannot be read.
 */
export async function lostObjects(stored: StoredDirectory): Promise<string | undefined> {
  const known = await objectsOf(stored, (await stored.catalog()).state);
  const directory = objectDirOf(stored.dataDir);
  const counts = { missing: 0, damaged: 0 };
  for await (const { state } of foundObjects({ stored, directory, known, checker: undefined })) {
    if (state === 'missing' || state === 'damaged') counts[state] += 1;
  }
  return lossText(counts);
}

function lossText(counts: { readonly missing: number; readonly damaged: number }) {
  const { missing, damaged } = counts;
  if (missing + damaged === 0) return undefined;
  return `${countText(missing, 'object')} of tiles missing, ${damaged} damaged`;
}

type ObjectState = 'live' | 'damaged' | 'missing' | 'orphan' | 'aside' | 'other' | 'unknown';

/** A manifest has no rows. */
type KnownObject = NamedFile &
  Partial<Pick<TileObject, 'rows' | 'base'>> & { readonly isStaged?: boolean };

interface FoundObject {
  readonly key: string;
  readonly file: Stats | undefined;
  /** The object as the tile index knows it. */
  readonly known: KnownObject | undefined;
  readonly checked: CheckedObject | undefined;
  readonly state: ObjectState;
  /** Why the object is damaged. */
  readonly why: string | undefined;
}

async function* objectItems(path: string, flags: InspectObjectsFlags): AsyncGenerator<Item> {
  const stored = await StoredDirectory.open(path);
  const directory = objectDirOf(stored.dataDir);
  const known = await knownObjects(stored);
  const checker = flags.verify ? await ObjectChecker.open(directory) : undefined;
  const counts = new Map<ObjectState, number>();
  let totalBytes = 0;
  try {
    for await (const found of foundObjects({ stored, directory, known, checker })) {
      counts.set(found.state, (counts.get(found.state) ?? 0) + 1);
      totalBytes += found.file?.size ?? 0;
      yield objectItem(found);
    }
  } finally {
    await checker?.close();
  }
  const missing = counts.get('missing') ?? 0;
  const damaged = counts.get('damaged') ?? 0;
  const orphans = counts.get('orphan') ?? 0;
  const objects = [...counts.values()].reduce((sum, count) => sum + count, 0) - missing;
  const aside = counts.get('aside') ?? 0;
  const orphanText = orphans === 0 ? '' : `, ${countText(orphans, 'orphan')}`;
  const asideText = aside === 0 ? '' : `, ${aside} set aside`;
  remark(`${countText(objects, 'object')}, ${sizeText(totalBytes)}${orphanText}${asideText}`);
  const loss = lossText({ missing, damaged });
  if (loss !== undefined) throw new CommandError(EXIT.failed, loss);
}

type KnownObjects = ReadonlyMap<string, KnownObject>;

/**
 * The objects that the catalog names; undefined when it cannot be read, since sizes and ages are
 * useful without it.
 */
async function knownObjects(directory: StoredDirectory): Promise<KnownObjects | undefined> {
  try {
    const { state, damage } = await directory.catalog();
    if (damage === undefined) return await objectsOf(directory, state);
    remark('objects are not compared with the tiles, as the metadata is damaged');
  } catch (error) {
    const { message } = explain(error);
    remark(`objects are not compared with the tiles, as the catalog cannot be read: ${message}`);
  }
  return undefined;
}

/** The objects of a manifest that cannot be read appear as orphans. */
async function objectsOf(directory: StoredDirectory, state: CatalogState): Promise<KnownObjects> {
  const tiles = await directory.allTiles(state, state.tables.keys(), () => {});
  const files = [...storedFiles({ tiles }).objects, ...state.tiles.manifests.values()];
  const staged = [...state.staged.values()].flatMap((each) => stagedObjects(state, each));
  const all = [...files, ...staged.map((object) => ({ ...object, isStaged: true }))];
  return new Map(all.map((file) => [file.key, file]));
}

/** All objects that exist, in the order of their keys, followed by those that are missing. */
async function* foundObjects(deps: {
  readonly stored: StoredDirectory;
  readonly directory: string;
  readonly known: KnownObjects | undefined;
  readonly checker: ObjectChecker | undefined;
}): AsyncGenerator<FoundObject> {
  const { stored, directory, known, checker } = deps;
  const seen = new Set<string>();
  for await (const key of new ReadOnlyDirectoryObjects(nodeDisk, directory).list('')) {
    const path = `${directory}/${key}`;
    const file = await ifExists(() => stat(path));
    if (file === undefined) continue;
    seen.add(key);
    const isOfTile = key.startsWith(TILE_OBJECTS);
    const checked = isOfTile ? await ifExists(async () => checker?.check(path)) : undefined;
    const crc32 = isManifestKey(key)
      ? await ifExists(async () => (await fileChecksum(nodeDisk, path)).crc32)
      : checked?.crc32;
    yield classify({ key, file, known: known?.get(key), checked, crc32 }, known !== undefined);
  }
  // A failing mutation sets its objects aside before it discards what it has staged.
  const needed = [...(known?.values() ?? [])].filter(({ isStaged }) => !isStaged);
  const unseen = needed.filter(({ key }) => !seen.has(key));
  if (unseen.length === 0) return;
  // A running server may have replaced these objects since the catalog was read.
  const now = stored.inUse ? await knownObjects(stored) : known;
  for (const object of unseen.filter(({ key }) => now?.has(key))) {
    const { key } = object;
    const why = 'a tile references it, but the file does not exist';
    yield { key, file: undefined, known: object, checked: undefined, state: 'missing', why };
  }
}

interface StoredFacts {
  readonly file: Stats;
  /** Undefined if the file has not been read. */
  readonly crc32: number | undefined;
}

function classify(
  found: Pick<FoundObject, 'key' | 'known' | 'checked'> & StoredFacts,
  isCompared: boolean,
): FoundObject {
  const { key, known } = found;
  if (SET_ASIDE.test(key)) return { ...found, state: 'aside', why: undefined };
  if (!key.startsWith(TILE_OBJECTS) && !isManifestKey(key))
    return { ...found, state: 'other', why: undefined };
  if (!isCompared) return { ...found, state: 'unknown', why: undefined };
  if (known === undefined) return { ...found, state: 'orphan', why: undefined };
  const why = mismatchOf(known, found);
  return { ...found, state: why === undefined ? 'live' : 'damaged', why };
}

function mismatchOf(
  known: KnownObject,
  { file, checked, crc32 }: StoredFacts & Pick<FoundObject, 'checked'>,
): string | undefined {
  if (file.size !== known.bytes) return `it has ${file.size} bytes instead of ${known.bytes}`;
  if (crc32 !== undefined && crc32 !== known.crc32) {
    return `its checksum is ${hex(crc32)} instead of ${hex(known.crc32)}`;
  }
  if (checked === undefined) return undefined;
  if (typeof checked.footer === 'string') return checked.footer;
  // A deletion list has one row for each row deleted from the object.
  const rows = known.base === undefined ? known.rows : known.base.rows - (known.rows ?? 0);
  if (checked.footer.rows === rows) return undefined;
  return `it has ${checked.footer.rows} rows instead of ${rows}`;
}

function objectItem(found: FoundObject): Item {
  const { key, file, known, checked, state, why } = found;
  const ageMs = file && Math.max(0, Date.now() - file.mtimeMs);
  const bytes = file?.size ?? known?.bytes ?? 0;
  const footer = typeof checked?.footer === 'object' ? checked.footer : undefined;
  const rows = footer?.rows ?? known?.rows;
  const details = [
    ...(rows === undefined ? [] : [countText(rows, 'row')]),
    ...(footer === undefined
      ? []
      : [
          countText(footer.rowGroups, 'row group'),
          `columns ${footer.columns.map(printable).join(' ')}`,
        ]),
    ...(why === undefined ? [] : [printable(why)]),
  ];
  const columns = [
    sizeText(bytes).padStart(11),
    (ageMs === undefined ? '' : ageText(ageMs)).padStart(8),
    state.padEnd(7),
    printable(key),
  ];
  return {
    text: [columns.join('  '), ...(details.length > 0 ? [details.join(', ')] : [])].join('  '),
    json: {
      kind: 'object',
      key,
      state,
      bytes,
      written: file?.mtime.toISOString() ?? null,
      ageSeconds: ageMs === undefined ? null : Math.floor(ageMs / 1000),
      rows: rows ?? null,
      crc32: checked === undefined ? null : hex(checked.crc32),
      rowGroups: footer?.rowGroups ?? null,
      columns: footer?.columns ?? null,
      why: why ?? null,
    },
  };
}

function hex(sum: number): string {
  return sum.toString(16).padStart(8, '0');
}

/** Undefined when a running server has deleted the file meanwhile. */
async function ifExists<T>(deps: () => Promise<T>): Promise<T | undefined> {
  try {
    return await deps();
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}
