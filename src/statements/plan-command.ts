/** Plans the commands: statements that change rows, tables or databases, and return one row. */
import { type AlterTable, decideAlterTable, type TableEntry } from '../catalog/api.ts';
import type { AlteredTable, AnalysedChange, Definition, NamedChange } from '../query/analyse/api.ts';
import type { PlanContext } from '../query/plan/api.ts';
import type { CatalogLookup, Use } from '../query/resolve/catalog-lookup.ts';
import { isExtensionOf } from '../query/resolve/view-queries.ts';
import type { FixedResult } from '../query/results/fixed-pages.ts';
import { planCompanions } from '../mutations/plan/companion-changes.ts';
import {
  ALTER_COLUMNS,
  definitionColumns,
  type Mutation,
  mutationColumns,
  planMutation,
} from '../mutations/plan/plan-mutation.ts';

export type Command = ChangeStatement | AlterStatement | DefinitionStatement;

/** A statement that changes rows and returns their count. */
export interface ChangeStatement {
  readonly kind: 'change';
  readonly columns: FixedResult['columns'];
  readonly mutation: Mutation;
  readonly uses: readonly Use[];
}

/** A statement that changes a table's catalog entry. */
export interface AlterStatement {
  readonly kind: 'alter';
  readonly columns: FixedResult['columns'];
  readonly request: AlterTable;
  readonly uses: readonly Use[];
}

/** A statement that creates, drops or defines a database or a table. */
export interface DefinitionStatement {
  readonly kind: 'definition';
  readonly columns: FixedResult['columns'];
  readonly definition: Definition;
  readonly uses: readonly Use[];
}

export function changeStatement(
  change: AnalysedChange | NamedChange,
  lookup: CatalogLookup,
  context: PlanContext,
): ChangeStatement {
  const mutation = planMutation(change, lookup, context);
  return {
    kind: 'change',
    columns: mutationColumns(change),
    mutation: { ...mutation, companions: planCompanions(change, mutation, lookup, context) },
    uses: lookup.uses,
  };
}

export function definitionStatement(
  definition: Definition,
  { uses }: CatalogLookup,
): DefinitionStatement {
  return { kind: 'definition', definition, columns: definitionColumns(definition), uses };
}

/** Throws if the catalog would reject the change in its current state. */
export function alterStatement(
  { table, change }: AlteredTable,
  lookup: CatalogLookup,
): AlterStatement {
  const request = { ...table.ref, change: asExtension(change, lookup.entry(table.ref)) };
  const decision = decideAlterTable(lookup.state, request, 0);
  if (decision instanceof Error) throw decision;
  return { kind: 'alter', columns: ALTER_COLUMNS, request, uses: lookup.uses };
}

/** Notes that a materialized view only gets further columns, which the catalog cannot tell. */
function asExtension(change: AlterTable['change'], existing: TableEntry | undefined) {
  const before = existing?.materialization && existing.view?.sql;
  if (change.kind !== 'create-view' || !change.materialized || !before) return change;
  if (change.materialized.isDownsampled || existing.materialization?.isDownsampled) return change;
  if (!isExtensionOf(change.sql, before)) return change;
  return { ...change, materialized: { ...change.materialized, extends: before } };
}
