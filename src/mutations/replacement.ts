/**
 * Lets a mutation add objects that were written before it, in place of the rows that it deletes.
 */

import type { TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import type { CatalogState, MutationCommitted, ReadSet } from '../catalog/api.ts';
import { areEpochsCurrent } from '../catalog/api.ts';
import type { TileObject } from '../tiles/api.ts';
import { tileObjectToJson } from '../tiles/api.ts';

export interface Replacement {
  /** The times whose rows are replaced. */
  readonly times: MsRange;
  /** Each lies within one tile. The mutation retires them if it does not commit them. */
  readonly objects: readonly TileObject[];
  /** The epochs of the table from before the first upload. */
  readonly epochs: ReadSet['epochs'];
  /** What the commit means for the table's entry in the catalog. */
  readonly effect: NonNullable<MutationCommitted['effect']>;
  /** Whether the objects may still be committed in this state. */
  readonly isCurrent: (state: CatalogState) => boolean;
}

/** Throws if the objects are outdated, or may have been collected as garbage after a fence. */
export function checkReplacement(state: CatalogState, replacement: Replacement): void {
  if (!replacement.isCurrent(state) || !areEpochsCurrent(state, replacement)) throw superseded();
}

/** Throws if an object no longer lies within one resident tile. */
export function withReplacement(
  commit: MutationCommitted,
  { tiles }: CatalogState,
  table: TableId,
  { times, objects, effect }: Replacement,
): MutationCommitted {
  const changes = new Map(
    commit.tiles.map((each) => [each.tile, { ...each, added: [...each.added] }]),
  );
  for (const object of objects) {
    const tile = tiles.at(table, 0n, object.minTime);
    if (tile === undefined || object.maxTime >= tile.rectangle.timeHi) throw superseded();
    const change = changes.get(tile.id) ?? { tile: tile.id, removed: [], added: [] };
    change.added.push(tileObjectToJson(object));
    changes.set(tile.id, change);
  }
  return { ...commit, tiles: [...changes.values()], changed: [times], effect };
}

export function superseded(): ServiceError {
  const text = 'The table has changed while its new rows were being written.';
  return new ServiceError('ThrottlingException', text);
}
