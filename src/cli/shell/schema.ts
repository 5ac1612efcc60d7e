/**
 * A lazily loaded cache of databases, tables and columns, for completion and for name suggestions.
 */
import type { TextRow } from '../../codecs/text/api.ts';
import type { ColumnRef } from '../../query/analyse/api.ts';
import {
  describedColumn,
  type KnownSchema,
  quotedName,
  type SchemaLookup,
} from '../../query/edit/api.ts';

type RunQuery = (sql: string) => Promise<readonly TextRow[]>;

export class ShellSchema implements KnownSchema {
  readonly #query: RunQuery;
  readonly #results = new Map<string, readonly TextRow[] | undefined>();
  readonly #lookups: Promise<void>[] = [];

  constructor(query: RunQuery) {
    this.#query = query;
  }

  databases(): readonly string[] | undefined {
    return this.#rows('SHOW DATABASES')?.map(([name]) => name ?? '');
  }

  tables(database: string): readonly string[] | undefined {
    return this.#rows(`SHOW TABLES FROM ${quotedName(database)}`)?.map(([name]) => name ?? '');
  }

  columns(database: string, table: string): readonly ColumnRef[] | undefined {
    const rows = this.#rows(`DESCRIBE ${quotedName(database)}.${quotedName(table)}`);
    return rows?.map(describedColumn);
  }

  /** The same, in the form that statements are checked with. */
  get lookup(): SchemaLookup {
    return {
      database: (name) => (this.databases()?.includes(name) === false ? undefined : {}),
      table: (database, table) => {
        const columns = this.columns(database, table) ?? [];
        return columns.length === 0 ? undefined : { ref: { database, table }, columns };
      },
      names: (database) =>
        (database === undefined ? this.databases() : this.tables(database)) ?? [],
    };
  }

  /**
   * Re-runs `compute` until all the schema lookups it triggers have completed, and returns its
   * result.
   */
  async known<T>(compute: () => T): Promise<T> {
    for (;;) {
      const before = this.#lookups.length;
      compute();
      await Promise.all(this.#lookups);
      if (this.#lookups.length === before) return compute();
    }
  }

  /** Clears the cache. */
  forget(): void {
    this.#results.clear();
    this.#lookups.length = 0;
  }

  #rows(sql: string): readonly TextRow[] | undefined {
    if (!this.#results.has(sql)) {
      this.#results.set(sql, undefined);
      const keep = (rows: readonly TextRow[]) => void this.#results.set(sql, rows);
      // A table that does not exist has no proposals.
      this.#lookups.push(this.#query(sql).then(keep, () => keep([])));
    }
    return this.#results.get(sql);
  }
}
