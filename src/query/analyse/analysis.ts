/** State shared by the whole analysis of one statement: the catalog, column ids and parameters. */
import type { QualifiedName } from '../parse/ast.ts';
import { Repetitions } from './complexity.ts';
import type { SchemaLookup, TrinoSession } from './schema-lookup.ts';
import type { ArgumentId, Column, ColumnId, CteId, ScanId } from './typed.ts';
import type { SqlType } from './types.ts';

/** Further warnings of a statement are dropped, because every page of its result repeats them. */
const WARNINGS_MAX = 3;

export class Analysis {
  /** It is replaced while the query of a view is analysed. */
  lookup: SchemaLookup;
  /**
   * The name of the table whose rows the statement changes. It has a lookup of its own, because it
   * needs other permissions than the tables of sub-queries, and has further columns.
   */
  target: { readonly name: QualifiedName; readonly lookup: SchemaLookup } | undefined;
  /** Parameters without a value, with the types that the statement gives them. */
  readonly unbound = new Map<string, SqlType>();
  /** The columns of named queries that refer to columns of an enclosing query. */
  readonly correlated = new Set<ColumnId>();
  readonly repetitions = new Repetitions();
  /** The number of UNION, INTERSECT and EXCEPT that have been analysed. */
  setOperations = 0;
  /** What the statement does that its sender may not expect, as sentences. */
  warnings: readonly string[] | undefined;
  #columns = 0;
  #arguments = 0;
  #scans = 0;
  #ctes = 0;

  constructor(lookup: SchemaLookup) {
    this.lookup = lookup;
  }

  /** A plan that depends on this is not cached, so it is only asked where it matters. */
  get hasTimeZones(): boolean {
    return this.trinoSession !== undefined;
  }

  get trinoSession(): TrinoSession | undefined {
    const session = this.lookup.session?.();
    return session === 'instants' ? undefined : session;
  }

  /** Whether the reader gets the instant of a time with a zone, and not just its local time. */
  get seesInstants(): boolean {
    return this.lookup.session?.() !== undefined;
  }

  get lastColumn(): ColumnId {
    return this.#columns;
  }

  warn(text: string): void {
    const { warnings = [] } = this;
    if (warnings.length < WARNINGS_MAX && !warnings.includes(text))
      this.warnings = [...warnings, text];
  }

  column(type: SqlType): Column {
    return { id: ++this.#columns, type };
  }

  argument(): ArgumentId {
    return ++this.#arguments;
  }

  scan(): ScanId {
    return ++this.#scans;
  }

  cte(): CteId {
    return ++this.#ctes;
  }
}
