/**
 * Applies operations to the tile index. Throws if the result would break an invariant of the index.
 */
import { assert, assertDefined, assertNever } from '../../base/assert.ts';
import type { Nanos, TileId } from '../../base/brand.ts';
import {
  deletedRowsFromJson,
  manifestTreeOf,
  type TileIndex,
  tileObjectFromJson,
} from '../../tiles/api.ts';
import type { TileOperation, TileSealed } from '../operations.ts';
import { manifestOf } from './offloading.ts';

/** The part of the catalog's state that operations about tiles change. */
interface TileState {
  readonly tiles: TileIndex;
  readonly next: { readonly tile: TileId };
}

export function foldTiles<State extends TileState>(state: State, operation: TileOperation): State {
  const tiles = changed(state.tiles, operation);
  const allocated = newIds(operation);
  for (const id of allocated) assert(id >= state.next.tile, `tile id ${id} is given twice`);
  const next = allocated.reduce((most, id) => Math.max(most, id + 1), state.next.tile);
  return { ...state, tiles, next: { ...state.next, tile: next as TileId } };
}

function changed(tiles: TileIndex, operation: TileOperation): TileIndex {
  switch (operation.kind) {
    case 'generation-opened':
      return tiles.withGeneration(operation);
    case 'generation-frozen':
      return tiles.withFrozen(operation);
    case 'tile-cut':
      return tiles.withCut({
        tile: operation.tile,
        at: BigInt(operation.at) as Nanos,
        spaceCuts: operation.spaceCuts.map(BigInt),
        above: operation.above,
      });
    case 'tile-sealed':
      return withSealed(tiles, operation);
    case 'mutation-committed':
    case 'objects-added':
      return operation.tiles.reduce(
        (all, each) => withSealed(all, { ...each, generations: [] }),
        tiles,
      );
    case 'tile-divided': {
      const cuts = operation.cuts.map((cut) => BigInt(cut) as Nanos);
      return tiles.withDivided({ tile: operation.tile, cuts, above: operation.above });
    }
    case 'stripes-ended':
      return tiles.withStripesEnded({ ...operation, at: BigInt(operation.at) as Nanos });
    case 'tiles-merged':
      return assertDefined(tiles.withMerge(operation), 'tiles that can be merged');
    case 'tiles-offloaded':
      return tiles.withOffloaded(manifestOf(operation));
    case 'manifest-dropped':
      return tiles.withoutManifest(operation.key, operation.tile);
    case 'manifest-inlined': {
      const manifest = assertDefined(
        tiles.manifests.get(operation.key),
        `manifest ${operation.key}`,
      );
      return tiles.withInlined(operation.key, manifestTreeOf(operation.contents, manifest));
    }
    default:
      return assertNever(operation, 'tile operation');
  }
}

function withSealed(tiles: TileIndex, change: Omit<TileSealed, 'kind'>): TileIndex {
  const { added, deleted = [] } = change;
  const rows = deleted.map((json) => deletedRowsFromJson(json));
  return tiles.withSealed({ ...change, added: added.map(tileObjectFromJson), deleted: rows });
}

/** The ids of tiles and generations that the operation uses for the first time. */
function newIds(operation: TileOperation): readonly number[] {
  switch (operation.kind) {
    case 'generation-opened':
      return [operation.generation];
    case 'tile-cut':
    case 'tile-divided':
      return operation.above;
    case 'stripes-ended':
      return [operation.above];
    case 'manifest-dropped':
      return [operation.tile];
    case 'generation-frozen':
    case 'tile-sealed':
    case 'mutation-committed':
    case 'objects-added':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
      return [];
    default:
      return assertNever(operation, 'tile operation');
  }
}
