/**
 * Resolves table names for the analyser against one catalog state. Every table reference in a
 * statement goes through this class, which checks the caller's policies before the lookup.
 */

import { type Action, type Caller, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { ARRIVAL_COLUMN_ID, HIDDEN_COLUMNS } from '../../base/rows/hidden-columns.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import {
  type AccountState,
  isDownsampled,
  isMaterialized,
  kindOfTable,
  type SchemaColumn,
  type TableEntry,
} from '../../catalog/api.ts';
import type {
  ClientSession,
  ExpandedView,
  SchemaLookup,
  TableRef,
} from '../analyse/schema-lookup.ts';
import type { Expression } from '../parse/api.ts';
import { promqlLabels } from './metric-tables.ts';
import { catalogView } from './system-views/catalog-views.ts';
import { columnRef, declaredColumns, fieldsOf, ViewExpansions } from './views/view-expansions.ts';

/** A permission that a statement requires. */
export type Use = readonly [action: Action, resource: string];

/** The caller that runs a statement. */
export type Reader = Pick<Caller, 'require'>;

/**
 * What the name of a view stands for: its query, a table with the columns of its result, or the
 * table of its stored rows.
 */
type ViewMode = 'query' | 'result' | 'stored';

export class CatalogLookup implements SchemaLookup {
  readonly state: AccountState;
  readonly #reader: Reader;
  readonly #actions: readonly Action[];
  readonly #schema: string | undefined;
  readonly #session: ClientSession | undefined;
  readonly #hasLoads: boolean;
  readonly #viewsAs: ViewMode;
  readonly #uses: Use[] = [];
  readonly views: ViewExpansions;
  readonly #showsExpiredBins: boolean;
  readonly showsUncommitted: boolean;

  /** Whether the analysis has depended on the client: on its default database, or on its types. */
  usesSession = false;
  usesPromql = false;

  constructor(
    state: AccountState,
    reader: Reader,
    options: {
      /** Actions that the caller must be allowed on every table in the statement. */
      readonly actions?: readonly Action[];
      /** Default database for unqualified table names. */
      readonly schema?: string | undefined;
      readonly session?: ClientSession | undefined;
      /**
       * Whether the statement may refer to the hidden batch load columns
       * (base/rows/hidden-columns.ts).
       */
      readonly hasLoads?: boolean;
      readonly viewsAs?: ViewMode;
      /** These two are for the server's own reads (stored-reads.ts). */
      readonly showsExpiredBins?: boolean;
      readonly showsUncommitted?: boolean;
    } = {},
  ) {
    this.state = state;
    this.#reader = reader;
    this.#actions = options.actions ?? ['timestream:Select'];
    this.#schema = options.schema;
    this.#session = options.session;
    this.#hasLoads = options.hasLoads ?? false;
    this.#viewsAs = options.viewsAs ?? 'query';
    this.#showsExpiredBins = options.showsExpiredBins ?? false;
    this.showsUncommitted = options.showsUncommitted ?? false;
    this.views = new ViewExpansions(state);
  }

  /** The permissions that have been checked so far. */
  get uses(): readonly Use[] {
    return this.#uses;
  }

  /** Throws AccessDeniedException, whether or not there is such a resource. */
  use(action: Action, resource: string): void {
    this.#reader.require(action, resource);
    this.#uses.push([action, resource]);
  }

  database(name: string): object | undefined {
    return this.state.databases.get(name);
  }

  schema(): string | undefined {
    this.usesSession = true;
    return this.#schema;
  }

  session(): ClientSession | undefined {
    this.usesSession = true;
    return this.#session;
  }

  view(database: string, table: string, where?: Expression, depth = 1): ExpandedView | undefined {
    if (this.#viewsAs !== 'query') return undefined;
    if (this.database(database) === undefined) {
      const query = catalogView(`${database}.${table}`, {
        state: this.state,
        reader: this.#reader,
        where,
      });
      return query && { query };
    }
    const view = this.entry({ database, table })?.view && this.#authorized({ database, table });
    if (view === undefined || isDownsampled(view)) return undefined;
    if (isMaterialized(view)) return this.views.materialized(view, this.#showsExpiredBins);
    const tables: SchemaLookup = {
      database: (name) => this.database(name),
      table: (...name) => this.table(...name),
      promqlLabels: (...call) => this.promqlLabels(...call),
      view: (inner, name, condition) => this.view(inner, name, condition, depth + 1),
    };
    return this.views.plain(view, tables, depth);
  }

  table(database: string, table: string): ReturnType<SchemaLookup['table']> {
    const ref = { database, table };
    const entry = this.#authorized(ref);
    if (!entry) return undefined;
    if (kindOfTable(entry) === 'view' && this.#viewsAs !== 'query') {
      throw validation(`${database}.${table} is a view, and this statement needs a table.`);
    }
    if (entry.view !== undefined && !isDownsampled(entry) && this.#viewsAs !== 'stored')
      return { ref, columns: declaredColumns(entry) };
    const { schema } = entry;
    const columns = fieldsOf(schema);
    const hasSlots = schema.dimensionId(SLOT_DIMENSION) !== undefined;
    const isKeyless = schema.dimensions.length === 0 && schema.measures.size > 0;
    const mayAppend = hasSlots || schema.kind.keepsEqualRows || isKeyless;
    return {
      ref: schema.kind.hasTime ? ref : { ...ref, isLookup: true },
      columns: this.#hasLoads ? [...columns, ...LOAD_FIELDS] : columns,
      hidden: [...(mayAppend ? APPEND_FIELDS : []), ...(this.#hasLoads ? [] : [LOAD_FIELDS[0]!])],
      kind: schema.kind,
      hasSlots,
      hasArrival: schema.hasArrival,
      defaultMeasureName: schema.measures.size === 1 ? schema.measureNames[0] : undefined,
    };
  }

  promqlLabels(table: TableRef, expression: string | undefined): readonly string[] {
    this.usesPromql = true;
    return expression === undefined ? ['kind', 'name'] : promqlLabels(this, table, expression);
  }

  #authorized(ref: TableRef): TableEntry | undefined {
    for (const action of this.#actions) this.use(action, tableResource(ref));
    return this.entry(ref);
  }

  entry({ database, table }: TableRef): TableEntry | undefined {
    const id = this.state.databases.get(database)?.tables.get(table);
    return id === undefined ? undefined : this.state.tables.get(id);
  }
}

/** No schema has these columns. */
export const SCHEMALESS_COLUMNS = [...HIDDEN_COLUMNS].map(
  ([columnId, { name, type }]) => ({ kind: 'multi', name, type, columnId }) satisfies SchemaColumn,
);
const LOAD_FIELDS = SCHEMALESS_COLUMNS.filter(({ columnId }) => columnId < ARRIVAL_COLUMN_ID).map(
  columnRef,
);
const APPEND_FIELDS = SCHEMALESS_COLUMNS.slice(LOAD_FIELDS.length).map(columnRef);
