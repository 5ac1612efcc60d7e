/**
 * The dependency check between a table and its materialized views. A view depends on the name of
 * its source, and on the identity of the columns and measures that it reads.
 *
 * A change that would break a view is refused. A dropped view does not hold up changes. It records
 * its dependencies instead, and can be restored only if they still hold.
 */
import { type ServiceError, validation } from '../../base/errors.ts';
import type { AccountState, CatalogState } from '../catalog-state.ts';
import type { TableEntry } from '../tables/entries.ts';
import { isMaterialized, viewsOf } from './materialized-views.ts';
import type { Materialization } from './view.ts';

type Dependencies = NonNullable<Materialization['droppedWith']>;

export function dependenciesOf(
  { sourceColumns, sourceMeasures, isDownsampled }: Materialization,
  { database, name, schema }: TableEntry,
): Dependencies {
  const columns = sourceColumns.map((column) => {
    const ids = [schema.dimensionId(column), schema.attributeIndex(column)];
    return [`column '${column}'`, schema.column(column) ? ids.join() : 'missing'] as const;
  });
  const readsValues = sourceColumns.some((column) => column.startsWith('measure_value::'));
  const measures = (readsValues ? (sourceMeasures ?? schema.measureNames) : []).flatMap(
    (measure) => {
      const type = schema.measures.get(measure)?.type;
      const isRead = sourceColumns.includes(`measure_value::${type}`);
      return type === undefined ? [] : [[`measure '${measure}'`, isRead ? type : ''] as const];
    },
  );
  // A downsampled view has the names of all columns in its labels and metrics.
  const names = isDownsampled
    ? [
        ...schema.dimensions.map((each, id) => [`dimension ${id + 1}`, each] as const),
        ...schema.attributes.map((each, at) => [`measure ${at + 1}`, each.name] as const),
      ]
    : [];
  return [['the name', `${database}.${name}`], ...columns, ...measures, ...names];
}

/** Names what has changed. A measure that has been added or dropped changes no result. */
function brokenDependency(view: Materialization, before: Dependencies, source: TableEntry) {
  const now = new Map(dependenciesOf(view, source));
  return before.find(([what, identity]) => (now.get(what) ?? identity) !== identity)?.[0];
}

/** Returns an error if views break when the table becomes `after`, or is deleted without it. */
export function dependencyError(
  state: Pick<CatalogState, 'tables'>,
  { before, after }: { readonly before: TableEntry; readonly after?: TableEntry },
  refused: string,
): ServiceError | undefined {
  const broken = viewsOf(state, before).filter(
    ({ materialization: view }) =>
      after === undefined || brokenDependency(view, dependenciesOf(view, before), after),
  );
  if (broken.length === 0) return undefined;
  const names = broken.map(({ database, name }) => `${database}.${name}`).join(', ');
  return validation(`${refused}, because materialized views depend on it: ${names}.`);
}

/** A view whose source is gone for good can be restored, and then has only its stored bins. */
export function lostSourceError(state: AccountState, { materialization }: TableEntry) {
  const source = materialization && state.tables.get(materialization.source);
  if (materialization === undefined || source === undefined) return undefined;
  if (source.account !== state.account) {
    return validation("The view's source now belongs to another account.");
  }
  if (source.droppedMs === undefined) return restoredViewError(materialization, source);
  return validation(`Restore the view's source ${source.database}.${source.name} first.`);
}

/** Returns an error if the source has changed in such a way since the view was dropped. */
function restoredViewError(view: Materialization, source: TableEntry): ServiceError | undefined {
  const what = brokenDependency(view, view.droppedWith ?? [], source);
  if (what === undefined) return undefined;
  return validation(
    `The view cannot be restored, because ${what} of its source ${source.database}.${source.name} ` +
      'has changed. If it was renamed, rename it back. Otherwise create the view again.',
  );
}

/** A materialized view and its source must belong to the same account. */
export function crossingViewError({ tables, account }: AccountState, database: string) {
  const crossing = [...tables.values()].filter((view) => {
    if (!isMaterialized(view) || view.account !== account || view.droppedMs !== undefined)
      return false;
    const source = tables.get(view.materialization.source);
    return source !== undefined && (source.database === database) !== (view.database === database);
  });
  if (crossing.length === 0) return undefined;
  const names = crossing.map((view) => `${view.database}.${view.name}`).join(', ');
  return validation(
    `These materialized views connect ${database} with another database: ${names}.`,
  );
}
