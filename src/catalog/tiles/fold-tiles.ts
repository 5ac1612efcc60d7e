/**
 * Applies records to the tile index. Throws if the result would break an invariant of the index.
 */
import { assert, assertDefined, assertNever } from '../../base/assert.ts';
import type { Nanos, TileId } from '../../base/brand.ts';
import {
  deletedRowsFromJson,
  manifestTreeOf,
  type TileIndex,
  tileObjectFromJson,
} from '../../tiles/api.ts';
import type { TileRecord, TileSealedRecord } from '../log/records.ts';
import { manifestOf } from './offloading.ts';

/** The part of the catalog's state that records about tiles change. */
interface TileState {
  readonly tiles: TileIndex;
  readonly next: { readonly tile: TileId };
}

export function foldTiles<State extends TileState>(state: State, record: TileRecord): State {
  const tiles = changed(state.tiles, record);
  const allocated = newIds(record);
  for (const id of allocated) assert(id >= state.next.tile, `tile id ${id} is given twice`);
  const next = allocated.reduce((most, id) => Math.max(most, id + 1), state.next.tile);
  return { ...state, tiles, next: { ...state.next, tile: next as TileId } };
}

function changed(tiles: TileIndex, record: TileRecord): TileIndex {
  switch (record.kind) {
    case 'generation-opened':
      return tiles.withGeneration(record);
    case 'generation-frozen':
      return tiles.withFrozen(record);
    case 'tile-cut':
      return tiles.withCut({
        tile: record.tile,
        at: BigInt(record.at) as Nanos,
        spaceCuts: record.spaceCuts.map(BigInt),
        above: record.above,
      });
    case 'tile-sealed':
      return withSealed(tiles, record);
    case 'rows-changed':
      return record.tiles.reduce(
        (all, each) => withSealed(all, { ...each, generations: [] }),
        tiles,
      );
    case 'tile-divided': {
      const cuts = record.cuts.map((cut) => BigInt(cut) as Nanos);
      return tiles.withDivided({ tile: record.tile, cuts, above: record.above });
    }
    case 'tiles-merged':
      return assertDefined(
        tiles.withMerge({ ...record, freezes: record.v === 2 }),
        'tiles that can be merged',
      );
    case 'tiles-offloaded':
      return tiles.withOffloaded(manifestOf(record));
    case 'manifest-dropped':
      return tiles.withoutManifest(record.key, record.tile);
    case 'manifest-inlined': {
      const manifest = assertDefined(tiles.manifests.get(record.key), `manifest ${record.key}`);
      return tiles.withInlined(record.key, manifestTreeOf(record.contents, manifest));
    }
    default:
      return assertNever(record, 'tile record');
  }
}

function withSealed(tiles: TileIndex, change: Omit<TileSealedRecord, 'v' | 'kind'>): TileIndex {
  const { added, deleted = [] } = change;
  const rows = deleted.map((json) => deletedRowsFromJson(json));
  return tiles.withSealed({ ...change, added: added.map(tileObjectFromJson), deleted: rows });
}

/** The ids of tiles and generations that the record uses for the first time. */
function newIds(record: TileRecord): readonly number[] {
  switch (record.kind) {
    case 'generation-opened':
      return [record.generation];
    case 'tile-cut':
    case 'tile-divided':
      return record.above;
    case 'manifest-dropped':
      return [record.tile];
    case 'generation-frozen':
    case 'tile-sealed':
    case 'rows-changed':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
      return [];
    default:
      return assertNever(record, 'tile record');
  }
}
