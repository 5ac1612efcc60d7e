/**
 * What a partial restore leaves out. Lost objects are removed from the metadata, so that their
 * tables can be queried and backed up again.
 */
import { assertDefined } from '../../base/assert.ts';
import type { Nanos, TableId, TileId } from '../../base/brand.ts';
import type { CatalogState } from '../../catalog/api.ts';
import { type GetObject, readManifest, tableOfKey } from '../../magnetic/api.ts';
import {
  filesNamedIn,
  generationsOf,
  manifestTreeOf,
  type TileObject,
  WHOLE_PLANE,
  withBase,
} from '../../tiles/api.ts';

export interface Loss {
  /** Undefined for what belongs to no single table. */
  readonly table?: TableId;
  /** Names the table and the range of time, or the file in a bucket. */
  readonly what: string;
  /** Names the file of the backup. */
  readonly reason: string;
}

/** `lost` has the reason for each key of an object or manifest. */
export async function withoutLost(
  state: CatalogState,
  lost: ReadonlyMap<string, string>,
  get: GetObject,
): Promise<{ readonly state: CatalogState; readonly losses: readonly Loss[] }> {
  const losses: Loss[] = [];
  let [tiles, nextTile] = [state.tiles, state.next.tile as number];
  for (const table of new Set([...lost.keys()].map(tableOfKey))) {
    for (const manifest of tiles.entries(table).manifests) {
      const { key, totals } = manifest;
      const reason = lost.get(key);
      if (reason === undefined) {
        const contents = await readManifest(get, manifest);
        const isAffected = [...filesNamedIn(contents)].some((file) => lost.has(file.key));
        if (isAffected) tiles = tiles.withInlined(key, manifestTreeOf(contents, manifest));
        continue;
      }
      tiles = tiles.withoutManifest(key, nextTile++ as TileId);
      const range = rangeText(totals.times?.oldest, totals.times?.newest);
      losses.push(lossOf(state, table, `${totals.rows} rows${range}`, reason));
    }
    for (const { id: tile, objects, deleted = [] } of tiles.resident(table)) {
      const removed: string[] = [];
      const drop = (object: TileObject, kind: string): void => {
        const [reason] = withBase(object).flatMap(({ key }) => lost.get(key) ?? []);
        if (reason === undefined) return;
        removed.push(object.key);
        const range = rangeText(object.minTime, object.maxTime);
        losses.push(lossOf(state, table, `${object.rows} ${kind}${range}`, reason));
      };
      for (const object of objects) drop(object, 'rows');
      for (const { object } of deleted) drop(object, 'deleted rows');
      if (removed.length > 0)
        tiles = tiles.withSealed({ tile, generations: [], added: [], removed });
    }
  }
  return { state: { ...state, tiles, next: { ...state.next, tile: nextTile as TileId } }, losses };
}

/** Which rows a lost segment had is not known, so this names every tile that had rows in memory. */
export function hotRowLosses(state: CatalogState, reason: string): readonly Loss[] {
  const hot = [...state.tables.keys()]
    .flatMap((table) => state.tiles.resident(table))
    .filter((tile) => generationsOf(tile).length > 0);
  return hot.map(({ table, rectangle: { timeLo, timeHi } }) =>
    lossOf(state, table, `possibly rows of the memory store${rangeText(timeLo, timeHi)}`, reason),
  );
}

function lossOf({ tables }: CatalogState, table: TableId, rows: string, reason: string): Loss {
  const { database, name } = assertDefined(tables.get(table), `table ${table}`);
  return { table, what: `${database}.${name}: ${rows}`, reason };
}

function rangeText(from: Nanos = WHOLE_PLANE.timeLo, until: Nanos = WHOLE_PLANE.timeHi): string {
  const iso = (nanos: Nanos): string => new Date(Number(nanos / 1_000_000n)).toISOString();
  const start = from === WHOLE_PLANE.timeLo ? '' : ` from ${iso(from)}`;
  return until === WHOLE_PLANE.timeHi ? start : `${start} up to ${iso(until)}`;
}
