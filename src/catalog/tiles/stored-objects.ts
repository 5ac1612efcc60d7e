/** Lists the files that the catalog names directly, in its tile index and in staged changes. */
import type { TableId } from '../../base/brand.ts';
import { type Manifest, storedIn, type TileObject, tileObjectFromJson } from '../../tiles/api.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TileDifference } from '../operations.ts';
import type { StagedChanges } from '../transactions/staged-changes.ts';

export interface StoredFiles {
  /** The objects of resident tiles, including those of deleted rows. */
  readonly objects: readonly TileObject[];
  /** Each of these names further objects. */
  readonly manifests: readonly Manifest[];
}

export function storedFiles(
  { tiles }: Pick<CatalogState, 'tiles'>,
  tables: Iterable<TableId> = tiles.trees.keys(),
): StoredFiles {
  const objects: TileObject[] = [];
  const manifests: Manifest[] = [];
  for (const table of tables) {
    const entries = tiles.entries(table);
    for (const tile of entries.tiles) for (const object of storedIn(tile)) objects.push(object);
    for (const manifest of entries.manifests) manifests.push(manifest);
  }
  return { objects, manifests };
}

/**
 * Like storedFiles(), with the objects of staged changes. No query reads those yet, but one small
 * record can make them rows of a table. So they are not garbage, and a backup needs them.
 */
export function referencedFiles(state: CatalogState, tables?: ReadonlySet<TableId>): StoredFiles {
  const stored = storedFiles(state, tables);
  const staged = [...state.staged.values()].filter(({ table }) => tables?.has(table) ?? true);
  if (staged.length === 0) return stored;
  const added = staged.flatMap((each) => stagedObjects(state, each));
  return { ...stored, objects: [...stored.objects, ...added] };
}

/** Returns the objects of the staged changes that no tile has. */
export function stagedObjects(state: CatalogState, staged: StagedChanges): readonly TileObject[] {
  const stored = new Set(storedFiles(state, [staged.table]).objects.map(({ key }) => key));
  return [...staged.tiles.values()].flatMap(objectsIn).filter(({ key }) => !stored.has(key));
}

/** Returns the objects that a tile gets, including those of deleted rows. */
export function objectsIn({ added, deleted = [] }: TileDifference): readonly TileObject[] {
  return [...added, ...deleted.map(([, object]) => object)].map((json) => tileObjectFromJson(json));
}

/**
 * Lists all objects of all tiles. Throws ManifestsNeeded unless `tiles` has loaded every manifest.
 */
export function storedObjects({ tiles }: Pick<CatalogState, 'tiles'>): readonly TileObject[] {
  return [...tiles.trees.keys()].flatMap((table) => tiles.within(table).flatMap(storedIn));
}
