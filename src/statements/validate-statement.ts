/** Finds the columns and the parameters of a statement without running it, as PrepareQuery does. */

import type { Action } from '../base/caller.ts';
import type { Steps } from '../base/concurrency/steps.ts';
import { FastPaths } from '../base/fast-paths.ts';
import type { AccountCatalog } from '../catalog/api.ts';
import type { AnalysedQuery, ClientSession, ResultColumn } from '../query/analyse/api.ts';
import type { WireType } from '../query/execute/api.ts';
import { queryOf } from '../query/execute/api.ts';
import { disabledFastPaths, parseInSteps } from '../query/parse/api.ts';
import { partialBinOf } from '../query/plan/api.ts';
import type { Reader } from '../query/resolve/api.ts';
import { analysed } from '../query/resolve/api.ts';
import { explainResult, UNLOAD_COLUMNS, wireType } from '../query/results/api.ts';
import { planAlteration } from './ddl/alterations.ts';
import { planRuleChange } from './ddl/rule-changes.ts';
import {
  ALTER_COLUMNS,
  definitionColumns,
  insertColumns,
  mutationColumns,
} from './result-columns.ts';
import { shownRows } from './show/catalog-rows.ts';

interface ValidationDeps {
  readonly catalog: Pick<AccountCatalog, 'state'>;
  readonly caller: Reader;
}

export interface ValidatedColumn {
  readonly name: string;
  readonly type: WireType;
  /** The table that the column comes from, if it is a plain column of a table. */
  readonly origin: { readonly database: string; readonly table: string } | undefined;
  readonly aliased: boolean;
  /** Present if sorting by the column puts appended rows into their order of arrival. */
  readonly hasArrival?: true;
}

export interface ValidatedStatement {
  readonly columns: readonly ValidatedColumn[];
  readonly parameters: readonly { readonly name: string; readonly type: WireType }[];
  /** Present for UNLOAD, whose columns are those of its own result. */
  readonly isUnload?: true;
  /** The start of the bin that the query reads only in part, if `options.bins` asks for it. */
  readonly partialBin?: bigint | undefined;
}

export interface PrepareOptions {
  /** An action that the caller must be allowed in addition to those the statement needs. */
  readonly action?: Action;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  /** Present for Trino clients. */
  readonly session?: ClientSession | undefined;
  /** Asks whether the query reads its first time bin in part: the column of bins, and now(). */
  readonly bins?: { readonly column: string; readonly nowNanos: bigint };
}

/** The result is based on the state of the catalog at the last step. */
export function* validateInSteps(
  sql: string,
  { catalog, caller }: ValidationDeps,
  options: PrepareOptions = {},
): Steps<ValidatedStatement> {
  // An invalid hint is an error of the statement.
  disabledFastPaths(sql);
  const tree = yield* parseInSteps(sql);
  yield;
  const { statement, lookup } = analysed(tree, { state: catalog.state, caller, ...options });
  if (statement.kind === 'unload') {
    const parameters = parametersOf(statement.query);
    return { columns: described(UNLOAD_COLUMNS), parameters, isUnload: true };
  }
  if (statement.kind === 'change' || statement.kind === 'named-change') {
    const parameters = statement.kind === 'change' ? parametersOf(statement.query) : [];
    return { columns: described(mutationColumns(statement.change)), parameters };
  }
  if (statement.kind === 'alter-table') {
    planAlteration(statement, lookup);
    return { columns: described(ALTER_COLUMNS), parameters: [] };
  }
  if (statement.kind === 'definition')
    return { columns: described(definitionColumns(statement.definition)), parameters: [] };
  if (statement.kind === 'rule-change')
    return { columns: described(planRuleChange(statement)), parameters: [] };
  if (statement.kind === 'insert') {
    const columns = described(insertColumns(statement.insertion));
    return { columns, parameters: parametersOf(statement.query) };
  }
  const explained = statement.kind === 'explain' ? queryOf(statement) : undefined;
  if (explained !== undefined) {
    return { columns: described(explainResult([]).columns), parameters: parametersOf(explained) };
  }
  if (statement.kind !== 'query') {
    return { columns: described(shownRows(statement, lookup).columns), parameters: [] };
  }
  return {
    columns: statement.columns.map(({ name, type, origin, aliased, arrival }) => ({
      name,
      type: wireType(type),
      origin: origin?.table,
      aliased,
      ...(arrival && { hasArrival: true as const }),
    })),
    parameters: parametersOf(statement),
    partialBin: options.bins && partialBin(statement, options.bins),
  };
}

function partialBin(
  { relation, columns }: AnalysedQuery,
  { column, nowNanos }: NonNullable<PrepareOptions['bins']>,
): bigint | undefined {
  const bins = columns.find(({ name }) => name === column)?.column;
  return bins && partialBinOf(relation, bins.id, { nowNanos, fastPaths: new FastPaths([]) });
}

function described(columns: readonly ResultColumn[]): readonly ValidatedColumn[] {
  const made = { origin: undefined, aliased: false };
  return columns.map(({ name, type }) => ({ name, type: wireType(type), ...made }));
}

function parametersOf({ parameters }: AnalysedQuery): ValidatedStatement['parameters'] {
  return parameters.map(({ name, type }) => ({ name, type: wireType(type) }));
}
