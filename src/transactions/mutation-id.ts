/**
 * Chooses the id of a mutation. It is derived from the statement's ClientToken, so a retry gets the
 * same id on every member.
 */
import { createHash } from 'node:crypto';
import type { CatalogState } from '../catalog/api.ts';
import type { RowsChange } from '../query/execute/api.ts';
import type { DeletedRows } from '../tiles/api.ts';

/** Length of an ID in hex digits (80 bits). */
const ID_LENGTH = 20;

/** A client may use a token again after it has expired. That is a new mutation with a new id. */
export function newMutationId(state: CatalogState, change: RowsChange): string {
  const earlier = [...state.changes, ...deletedRowsOf(state, change)];
  const taken = new Set(earlier.map(({ mutationId }) => mutationId));
  let id = firstMutationId(change);
  while (taken.has(id)) id = digest(id);
  return id;
}

export function firstMutationId({ id, queryId }: RowsChange): string {
  return digest(id ?? queryId);
}

/** Includes those of its companions. */
export function deletedRowsOf({ tiles }: CatalogState, change: RowsChange): readonly DeletedRows[] {
  return [change, ...(change.companions ?? [])]
    .flatMap(({ table }) => tiles.resident(table.id))
    .flatMap(({ deleted = [] }) => deleted);
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, ID_LENGTH).toUpperCase();
}
