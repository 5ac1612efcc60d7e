/**
 * Statements that change a table's catalog entry. The analyser resolves the table; the catalog
 * decides whether the change is allowed (catalog/tables/decide-alter-table.ts).
 */
import { assertNever } from '../../../base/assert.ts';
import type { CreateView, DropView } from '../../../catalog/api.ts';
import type * as ast from '../../parse/ast.ts';
import { syntaxError } from '../errors.ts';
import { resolveTableName } from '../relations/from.ts';
import type { SchemaLookup, TableRef, TableSchema } from '../schema-lookup.ts';

export interface AlteredTable {
  readonly kind: 'alter-table';
  readonly table: Pick<TableSchema, 'ref'>;
  readonly change: /** An empty string means no comment. */
    | { readonly kind: 'comment'; readonly column?: string; readonly comment: string }
    | { readonly kind: 'rename-column'; readonly column: string; readonly to: string }
    | { readonly kind: 'rename'; readonly to: TableRef }
    | { readonly kind: 'drop-column'; readonly column: string }
    | { readonly kind: 'undelete' }
    | CreateView
    | DropView;
  /** The warning about the query of a new view. */
  readonly warning?: string;
}

/** Dropping a measure depends on the table's rows, so it runs as a mutation instead. */
type Alteration = Exclude<ast.TableStatement, { kind: 'drop-measure' }>;

export function alteredTable(
  statement: Alteration,
  table: Pick<TableSchema, 'ref'>,
  lookup: SchemaLookup,
): AlteredTable {
  const change = changeOf(statement, table.ref, lookup);
  return { kind: 'alter-table', table, change };
}

function changeOf(
  statement: Alteration,
  { database }: TableRef,
  lookup: SchemaLookup,
): AlteredTable['change'] {
  switch (statement.kind) {
    case 'comment-on': {
      const { column, comment } = statement;
      const on = column && { column: column.name };
      return { kind: 'comment', comment: comment?.value ?? '', ...on };
    }
    case 'drop-column':
      return { kind: 'drop-column', column: statement.column.name };
    case 'rename-column':
      return { kind: 'rename-column', column: statement.column.name, to: statement.to.name };
    case 'undelete-table':
      return { kind: 'undelete' };
    case 'rename-table': {
      const { parts, at } = statement.to;
      const names = parts.map(({ name }) => name);
      // An unqualified name refers to the table's own database.
      const to = resolveTableName(names.length === 1 ? [database, ...names] : names, lookup);
      if (to === undefined) throw syntaxError(at);
      return { kind: 'rename', to };
    }
    default:
      return assertNever(statement, 'statement about a table');
  }
}
