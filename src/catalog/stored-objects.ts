/** Lists all objects that the catalog's tiles reference, including those of deleted rows. */
import { storedIn, type TileObject } from '../tiles/api.ts';
import type { CatalogState } from './catalog-state.ts';

export function storedObjects({ tables, tiles }: CatalogState): readonly TileObject[] {
  return [...tables.keys()].flatMap((table) => tiles.within(table).flatMap(storedIn));
}
