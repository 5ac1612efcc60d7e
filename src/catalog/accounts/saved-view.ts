/**
 * Saved queries and dashboards, shared by all users of an account. Their content is opaque to
 * everything but the console.
 */
import { ServiceError } from '../../base/errors.ts';
import { SAVED_VIEWS_CHARS_MAX } from '../../base/limits/catalog.ts';

export type SavedViewKind = 'QUERY' | 'DASHBOARD';

export interface SavedView {
  readonly kind: SavedViewKind;
  /** Unique among views of the same kind. */
  readonly name: string;
  readonly content: string;
  readonly changedMs: number;
}

/** Inserts or replaces the view, or returns a quota error. */
export function withView(
  views: readonly SavedView[],
  view: SavedView,
): readonly SavedView[] | ServiceError {
  const next = [...withoutView(views, view), view];
  if (JSON.stringify(next).length <= SAVED_VIEWS_CHARS_MAX) return next;
  return new ServiceError(
    'ServiceQuotaExceededException',
    `The saved queries and dashboards of an account have at most ${SAVED_VIEWS_CHARS_MAX} ` +
      'characters together. Delete some that nobody needs.',
  );
}

export function withoutView(
  views: readonly SavedView[],
  { kind, name }: Pick<SavedView, 'kind' | 'name'>,
): readonly SavedView[] {
  return views.filter((view) => view.kind !== kind || view.name !== name);
}
