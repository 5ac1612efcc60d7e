/** Tells the object cache which objects a scan could have read from it. */
import { assertDefined } from '../../../base/assert.ts';
import {
  type CachedObject,
  columnsIn,
  isDecodable,
  measuresOf,
  type ObjectCache,
  type Sharing,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { DescribedSources, ScannedTable } from './scanned-table.ts';

interface CacheRequest {
  readonly scanned: ScannedTable;
  readonly described: DescribedSources;
  /** Objects whose requested columns may be decoded. */
  readonly objects: readonly TileObject[];
}

export function requestCaching(
  { objectCache, sharing }: { readonly objectCache?: ObjectCache; readonly sharing?: Sharing },
  { scanned, described, objects }: CacheRequest,
): void {
  if (objectCache === undefined) return;
  // With more cells, other processes would share the reading.
  const cellsMax = sharing?.readers().length ? sharing.cellsMax : undefined;
  const byKey = new Map(objects.map((object) => [object.key, object]));
  objectCache.want(described.objects(objects), cellsMax, ({ file, resident }) => {
    const object = assertDefined(byKey.get(file.key), 'a requested object');
    const all = columnsIn(object, measuresOf(scanned.table));
    if (isDecodable(object, all, objectCache.textBytesMax)) return { ...resident, columns: all };
    const isKept = ({ id, textBytes }: CachedObject['columns'][number]): boolean =>
      textBytes === undefined || resident.columns.some((column) => column.id === id);
    return { ...resident, columns: all.filter(isKept) };
  });
}
