/** Adds the new rows of a materialized view to the mutation that deletes its old ones. */
import { ServiceError } from '../base/errors.ts';
import {
  areEpochsCurrent,
  type CatalogState,
  isCurrentRefresh,
  type MutationCommitted,
} from '../catalog/api.ts';
import type { ViewReplacement } from '../query/execute/api.ts';
import { tileObjectToJson } from '../tiles/api.ts';

/** Throws if the refresh can no longer commit, because another has started or of a fence. */
export function checkReplacement(state: CatalogState, replacement: ViewReplacement): void {
  const { refresh } = replacement;
  const view = state.tables.get(refresh.view)?.materialization;
  if (view && isCurrentRefresh(view, refresh) && areEpochsCurrent(state, replacement)) return;
  throw superseded();
}

/** Throws if an object no longer lies within one resident tile. */
export function withReplacement(
  record: MutationCommitted,
  { tiles }: CatalogState,
  { refresh, objects }: ViewReplacement,
): MutationCommitted {
  const changes = new Map(record.tiles.map((change) => [change.tile, change]));
  for (const object of objects) {
    const tile = tiles.at(refresh.view, 0n, object.minTime);
    if (tile === undefined || object.maxTime >= tile.rectangle.timeHi) throw superseded();
    const change = changes.get(tile.id) ?? { tile: tile.id, removed: [], added: [] };
    changes.set(tile.id, { ...change, added: [...change.added, tileObjectToJson(object)] });
  }
  const changed = [refresh.bins];
  return {
    ...record,
    tiles: [...changes.values()],
    changed,
    effect: { kind: 'view-refreshed', refresh },
  };
}

export function superseded(): ServiceError {
  return new ServiceError('ThrottlingException', 'The view has changed during its refresh.');
}
