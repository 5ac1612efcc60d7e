/**
 * Resolves table names for the analyser against one catalog state. Every table reference in a
 * statement goes through this class, which checks the caller's policies before the lookup.
 */
import { type Action, type Caller, tableResource } from '../../../base/caller.ts';
import { LOAD_COLUMNS } from '../../../base/load-column.ts';
import type { AccountState, SchemaColumn, TableEntry } from '../../../catalog/api.ts';
import type { SchemaLookup, TableRef } from '../../analyse/schema-lookup.ts';
import type { SqlType } from '../../analyse/types.ts';
import type { Expression, Query } from '../../parse/api.ts';
import { catalogView } from './catalog-views.ts';

/** A permission that a statement requires. */
export type Use = readonly [action: Action, resource: string];

/** The caller that runs a statement. */
export type Reader = Pick<Caller, 'require'>;

export class CatalogLookup implements SchemaLookup {
  readonly state: AccountState;
  readonly #reader: Reader;
  readonly #actions: readonly Action[];
  readonly #schema: string | undefined;
  readonly #hasLoads: boolean;
  readonly #uses: Use[] = [];

  /** Whether the statement has an unqualified table name, which depends on the default database. */
  usesSchema = false;

  constructor(
    state: AccountState,
    reader: Reader,
    options: {
      /** Actions that the caller must be allowed on every table in the statement. */
      readonly actions?: readonly Action[];
      /** Default database for unqualified table names. */
      readonly schema?: string | undefined;
      /** Whether the statement may refer to the hidden batch load columns (base/load-column.ts). */
      readonly hasLoads?: boolean;
    } = {},
  ) {
    this.state = state;
    this.#reader = reader;
    this.#actions = options.actions ?? ['timestream:Select'];
    this.#schema = options.schema;
    this.#hasLoads = options.hasLoads ?? false;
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
    this.usesSchema = true;
    return this.#schema;
  }

  view(database: string, table: string, where?: Expression): Query | undefined {
    if (this.database(database) !== undefined) return undefined;
    return catalogView(`${database}.${table}`, { state: this.state, reader: this.#reader, where });
  }

  table(database: string, table: string): ReturnType<SchemaLookup['table']> {
    const resource = tableResource({ database, table });
    for (const action of this.#actions) this.use(action, resource);
    const entry = this.entry({ database, table });
    if (!entry) return undefined;
    const { columns } = entry.schema;
    return {
      ref: { database, table },
      columns: (this.#hasLoads ? [...columns, ...HIDDEN_COLUMNS] : columns).map(
        ({ name, kind, type }) => ({
          name,
          kind,
          type: { kind: type } satisfies SqlType,
        }),
      ),
    };
  }

  entry({ database, table }: TableRef): TableEntry | undefined {
    const id = this.state.databases.get(database)?.tables.get(table);
    return id === undefined ? undefined : this.state.tables.get(id);
  }
}

/** No schema has these columns. */
export const HIDDEN_COLUMNS = [...LOAD_COLUMNS].map(
  ([columnId, name]): SchemaColumn => ({ kind: 'multi', name, type: 'varchar', columnId }),
);
