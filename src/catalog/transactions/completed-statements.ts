/** Hands the statements whose retries must be recognized from one cell to another. */
import { CHANGES_REMEMBERED_MAX } from '../../base/limits/write.ts';
import type { CatalogState, CompletedMutation } from '../catalog-state.ts';
import type { CommittedInsert } from './inserts.ts';

export interface CompletedStatements {
  readonly mutations: readonly Omit<CompletedMutation, 'purged'>[];
  readonly inserts: readonly CommittedInsert[];
}

/** A key begins with its sender: the id of an access key, or that of a scheduled query. */
export function completedBy(
  { changes, inserts }: CatalogState,
  isSender: (id: string) => boolean,
): CompletedStatements {
  const isTheirs = (key: string | undefined) => key !== undefined && isSender(key.split(' ')[0]!);
  return {
    mutations: changes.filter(({ id }) => isTheirs(id)).map(({ purged: _, ...others }) => others),
    inserts: inserts.committed.filter(({ key }) => isTheirs(key)),
  };
}

/** The cell may have some of them already, from an earlier attempt or an earlier stay. */
export function withCompleted(state: CatalogState, received: CompletedStatements): CatalogState {
  const changes = merged(state.changes, received.mutations, ({ id }) => id);
  const committed = merged(state.inserts.committed, received.inserts, ({ key }) => key);
  return { ...state, changes, inserts: { ...state.inserts, committed } };
}

function merged<T extends { readonly atMs: number }>(
  own: readonly T[],
  received: readonly T[],
  keyOf: (each: T) => string | undefined,
): readonly T[] {
  const known = new Set(own.map((each) => `${keyOf(each)} ${each.atMs}`));
  const added = received.filter((each) => !known.has(`${keyOf(each)} ${each.atMs}`));
  return [...own, ...added].sort((a, b) => a.atMs - b.atMs).slice(-CHANGES_REMEMBERED_MAX);
}
