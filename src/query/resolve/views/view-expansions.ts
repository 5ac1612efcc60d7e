/**
 * Expands the views of one statement, and resolves the names in their queries.
 *
 * A plain view reads its tables with the caller's permissions. A materialized view needs none for
 * its source, of which it also sees the rows that have expired but are still stored.
 */
import { assertDefined } from '../../../base/assert.ts';
import { validation } from '../../../base/errors.ts';
import { VIEW_DEPTH_MAX, VIEW_REFERENCES_MAX } from '../../../base/limits/views.ts';
import { ARRIVAL_COLUMN_NAME } from '../../../base/rows/hidden-columns.ts';
import {
  type AccountState,
  type CatalogState,
  isMaterialized,
  isStillValid,
  type MaterializedView,
  type PlannedView,
  planView,
  type SchemaColumn,
  type ShownColumn,
  shownColumns,
  type TableEntry,
} from '../../../catalog/api.ts';
import type { TableField } from '../../analyse/api.ts';
import type { ColumnRef, ExpandedView, SchemaLookup } from '../../analyse/schema-lookup.ts';
import { materializedViewQuery, plainViewQuery, withZones } from './view-queries.ts';

const ARRIVAL_FIELD: ColumnRef = {
  name: ARRIVAL_COLUMN_NAME,
  kind: 'multi',
  type: { kind: 'timestamp' },
};

export class ViewExpansions {
  readonly #state: AccountState;
  readonly #all: TableEntry[] = [];
  readonly #planned: PlannedView[] = [];

  constructor(state: AccountState) {
    this.#state = state;
  }

  /** The views that the statement reads, directly or not. */
  get all(): readonly TableEntry[] {
    return this.#all;
  }

  areValidIn(state: Pick<CatalogState, 'tables' | 'tiles'>): boolean {
    return this.#planned.every((planned) => isStillValid(planned, state));
  }

  /** `tables` resolves names on behalf of the caller. Throws ValidationException. */
  plain(view: TableEntry, tables: Omit<SchemaLookup, 'schema'>, depth: number): ExpandedView {
    this.#count(view);
    if (depth > VIEW_DEPTH_MAX) {
      throw validation(`Views are nested more than ${VIEW_DEPTH_MAX} deep, or read one another.`);
    }
    return {
      query: plainViewQuery(view),
      lookup: { ...tables, schema: () => view.view?.schema, session: () => 'instants' },
    };
  }

  /** Fixes which bins of the view the statement takes from its source. */
  planned(view: MaterializedView): PlannedView {
    const known = this.#planned.find((each) => each.view === view);
    if (known !== undefined) return known;
    if (!this.#all.includes(view)) this.#count(view);
    this.#planned.push(planView(this.#state, view));
    return this.#planned.at(-1)!;
  }

  materialized(view: MaterializedView, includesExpired: boolean): ExpandedView {
    this.#count(view);
    const planned = this.planned(view);
    const { source, sourceColumns } = planned;
    const isOwn = (database: string, table: string) =>
      database === view.database && table === view.name;
    const lookup: SchemaLookup = {
      database: () => view,
      session: () => 'instants',
      view: (database, table) =>
        !isOwn(database, table) && isMaterialized(source)
          ? this.materialized(source, true)
          : undefined,
      table(database, table) {
        const isSource = !isOwn(database, table);
        const { schema } = assertDefined(isSource ? source : view, 'the source');
        const columns = fieldsOf(schema);
        const visible = isSource
          ? columns.filter((each) => sourceColumns.includes((each.stored ?? each).name))
          : columns;
        const ref = {
          database,
          table,
          ...((isSource || includesExpired) && { includesExpired: true }),
        };
        const { hasArrival } = schema;
        return {
          ref,
          columns: visible,
          ...(hasArrival && { hasArrival, hidden: [ARRIVAL_FIELD] }),
        };
      },
    };
    const query = materializedViewQuery(planned, includesExpired);
    // Expired bins are read only by the server itself, which needs instants.
    return { query: includesExpired ? query : withZones(view, query), lookup };
  }

  #count(view: TableEntry): void {
    if (this.#all.push(view) <= VIEW_REFERENCES_MAX) return;
    throw validation(`A statement can read views at most ${VIEW_REFERENCES_MAX} times.`);
  }
}

export function fieldsOf(schema: TableEntry['schema']): readonly TableField[] {
  return shownColumns(schema).map((shown) => {
    const { name, type, stored } = shown;
    const field = columnRef(shown);
    const isSame = name === stored.name && type === stored.type;
    return isSame ? field : { ...field, stored: columnRef(stored) };
  });
}

export function columnRef({ name, kind, type }: SchemaColumn | ShownColumn): ColumnRef {
  return { name, kind, type: { kind: type } };
}

/**
 * Returns the result columns of a materialized view as if it were a table, or none for a plain one.
 */
export function declaredColumns({ view }: TableEntry): readonly ColumnRef[] {
  return (view?.columns ?? []).flatMap(({ name, type, stored }) => {
    if (stored === undefined) return [];
    return { name, kind: stored.kind, type: { kind: type as typeof stored.type | 'integer' } };
  });
}
