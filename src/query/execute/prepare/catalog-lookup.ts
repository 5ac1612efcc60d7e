/**
 * Gives the analyser the tables of one state of the catalog. A table is looked up only if the
 * policies of the one who asks allow it, so that every way in which a statement can name a table
 * passes here.
 */
import { type Action, type Caller, tableResource } from '../../../base/caller.ts';
import { LOAD_COLUMNS } from '../../../base/load-column.ts';
import type { AccountState, SchemaColumn, TableEntry } from '../../../catalog/api.ts';
import type { SchemaLookup, TableRef } from '../../analyse/schema-lookup.ts';
import type { SqlType } from '../../analyse/types.ts';
import type { Expression, Query } from '../../parse/api.ts';
import { catalogView } from './catalog-views.ts';

/** What a statement does with the catalog and the rows, as policies name it. */
export type Use = readonly [action: Action, resource: string];

/** Who runs a statement. */
export type Reader = Pick<Caller, 'require'>;

export class CatalogLookup implements SchemaLookup {
  readonly state: AccountState;
  readonly #reader: Reader;
  readonly #actions: readonly Action[];
  readonly #schema: string | undefined;
  readonly #hasLoads: boolean;
  readonly #uses: Use[] = [];

  /** Whether the statement names a table without its database, which then is the client's. */
  usesSchema = false;

  constructor(
    state: AccountState,
    reader: Reader,
    options: {
      /** The statement needs to be allowed each of them for every table that it names. */
      readonly actions?: readonly Action[];
      /** The database of tables that are named without one. */
      readonly schema?: string | undefined;
      /** Whether the statement can name the columns that tell of loads (base/load-column.ts). */
      readonly hasLoads?: boolean;
    } = {},
  ) {
    this.state = state;
    this.#reader = reader;
    this.#actions = options.actions ?? ['timestream:Select'];
    this.#schema = options.schema;
    this.#hasLoads = options.hasLoads ?? false;
  }

  /** All that the statement had to be allowed so far. */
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
