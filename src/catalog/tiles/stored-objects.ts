/** Lists the files that the catalog's tile index names directly. */
import type { TableId } from '../../base/brand.ts';
import { type Manifest, storedIn, type TileObject } from '../../tiles/api.ts';
import type { CatalogState } from '../catalog-state.ts';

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
 * Lists all objects of all tiles. Throws ManifestsNeeded unless `tiles` has loaded every manifest.
 */
export function storedObjects({ tiles }: Pick<CatalogState, 'tiles'>): readonly TileObject[] {
  return [...tiles.trees.keys()].flatMap((table) => tiles.within(table).flatMap(storedIn));
}
