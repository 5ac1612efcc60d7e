/**
 * Hands each kind of statement to the code that executes it:
 *
 *     a query                       its rows are the result
 *     UNLOAD                        its query's rows go to files (unload/)
 *     INSERT, CREATE TABLE … AS     its query's rows go to a table (insert/)
 *     MERGE                         the same, and those that it deletes to a mutation (insert/)
 *     DELETE, UPDATE, UNDELETE …    stored rows are changed (mutate/), after any sub-queries have run
 *     CREATE, ALTER, DROP           the catalog is changed (ddl/)
 *     SHOW, DESCRIBE                the catalog has the rows (show/)
 *
 * A statement is planned here, so an invalid one fails at once. It runs when its first page is
 * requested.
 */

import { assertDefined } from '../base/assert.ts';
import { type ServiceError, validation } from '../base/errors.ts';
import { planWithCompanions } from '../mutations/api.ts';
import type { AnalysedChange, ResultColumn } from '../query/analyse/api.ts';
import { noteOn } from '../query/analyse/api.ts';
import type {
  FixedResult,
  OtherStatement,
  PreparedQuery,
  PreparedStatement,
  QueryEngine,
} from '../query/execute/api.ts';
import type { PageSource } from '../query/results/api.ts';
import { FetchedPages, FixedPages, UNLOAD_COLUMNS } from '../query/results/api.ts';
import type { BucketsOf } from '../substrate/buckets/api.ts';
import type { Committed } from '../transactions/api.ts';
import { ChangePages, type ChangeResult, type QueryChange } from './change-pages.ts';
import { planAlteration, runAlteration } from './ddl/alterations.ts';
import { runDefinition } from './ddl/definitions.ts';
import { planRuleChange, runRuleChange } from './ddl/rule-changes.ts';
import { retentionWarning } from './ddl/shortened-retention.ts';
import { type PreparedInsert, runInsert, warningOn } from './insert/run-insert.ts';
import { runMerge } from './insert/run-merge.ts';
import { erasureWarning } from './mutate/erasure-warning.ts';
import { runMutation, runWithSubqueries } from './mutate/run-mutation.ts';
import { SpoolFile } from './mutate/spool-file.ts';
import {
  ALTER_COLUMNS,
  definitionColumns,
  insertColumns,
  mutationColumns,
  resultRow,
} from './result-columns.ts';
import type { ChangeDeps, StatementRun } from './sent-statement.ts';
import { shownRows } from './show/catalog-rows.ts';
import { UnloadPages } from './unload/unload-pages.ts';

export interface DispatchDeps {
  readonly engine: QueryEngine;
  /** A service that runs no UNLOAD needs no buckets, and one that only reads needs no `changes`. */
  readonly buckets?: BucketsOf;
  readonly changes?: ChangeDeps;
}

export type StartedStatement = { readonly result: FixedResult } | RunningStatement;

interface RunningStatement {
  readonly columns: readonly ResultColumn[];
  readonly source: PageSource;
  /** Whether it changes a table or a database. */
  readonly isChange: boolean;
  /** Whether it writes rows, to a table or to files, which may take long. */
  readonly writesRows: boolean;
}

/** Throws ValidationException, after releasing the snapshot of the statement's query. */
export function dispatch(
  prepared: PreparedStatement,
  run: StatementRun,
  deps: DispatchDeps,
): StartedStatement {
  if (prepared.kind === 'fixed') return prepared;
  return prepared.kind === 'query' ? withQuery(prepared, run, deps) : other(prepared, run, deps);
}

function withQuery(query: PreparedQuery, run: StatementRun, deps: DispatchDeps): RunningStatement {
  const { queryId, request } = run;
  const { engine } = deps;
  const { insertion, change, unload } = query.planned;
  if ((insertion ?? change ?? unload) === undefined) {
    const source = engine.pages.of(query, request);
    return { columns: query.columns, source, isChange: false, writesRows: false };
  }
  if (request.isReadOnly) {
    query.release();
    throw readOnlyError();
  }
  if (unload !== undefined) {
    const buckets = assertDefined(deps.buckets, 'buckets')(request.caller.accountId);
    const options = { unload, columns: query.planned.query.columns, queryId, buckets };
    const source = engine.pages.of(query, request, (rows) => new UnloadPages(rows, options));
    const columns = query.analyzed ? query.columns : UNLOAD_COLUMNS;
    return { columns, source, isChange: false, writesRows: true };
  }
  const changes = changesOf(deps, run);
  const isSpooled = (change ?? insertion?.merge?.deletion) !== undefined;
  const file = isSpooled ? new SpoolFile(query, request, engine) : undefined;
  const own = insertion
    ? inserting(
        { ...run, insertion, lookup: query.planned.lookup, readAt: query.position },
        file,
        changes,
      )
    : mutating(change!, file!, run, changes);
  const source = new ChangePages(file?.source ?? engine.pages.of(query, request), own);
  return { columns: own.columns, source, isChange: true, writesRows: true };
}

function inserting(
  insert: PreparedInsert,
  file: SpoolFile | undefined,
  deps: ChangeDeps,
): QueryChange {
  const { insertion } = insert;
  const { creates, merge, returnsId } = insertion;
  const rowOf = ({ id, rows }: Committed) =>
    [String(rows), returnsId ? id : [], noteOn(creates) ?? []].flat();
  return {
    columns: insertColumns(insertion),
    cancelNotice: creates
      ? 'The new table is dropped, unless it was complete.'
      : 'Its rows are being removed, unless it was complete.',
    async run(pages, signal) {
      if (merge)
        return { row: rowOf(await runMerge({ ...insert, signal }, { file, pages }, deps)) };
      const result = await runInsert({ ...insert, signal }, pages, deps);
      return { row: rowOf(result), warning: warningOn(insertion, result.equalRows) };
    },
  };
}

function mutating(
  change: AnalysedChange,
  file: SpoolFile,
  run: StatementRun,
  deps: ChangeDeps,
): QueryChange {
  const columns = mutationColumns(change);
  return {
    columns,
    cancelNotice: 'It changes nothing, unless it was complete.',
    async run(pages, signal) {
      const committed = await runWithSubqueries(change, { file, pages }, { ...run, signal }, deps);
      return { row: resultRow(columns, committed), warning: erasureWarning(change, run, deps) };
    },
  };
}

function other(
  { statement, lookup, context }: OtherStatement,
  run: StatementRun,
  deps: DispatchDeps,
): StartedStatement {
  switch (statement.kind) {
    case 'change':
    case 'named-change': {
      const { change } = statement;
      const mutation = planWithCompanions(change, lookup, context);
      const changes = changesOf(deps, run);
      const columns = mutationColumns(change);
      const execute = async (signal: AbortSignal) => ({
        row: resultRow(columns, await runMutation(mutation, { ...run, signal }, changes)),
        warning: mutation.warning ?? erasureWarning(change, run, changes),
      });
      return { ...command(columns, execute), writesRows: true };
    }
    case 'alter-table': {
      const request = planAlteration(statement, lookup);
      const changes = changesOf(deps, run);
      return command(ALTER_COLUMNS, async (signal) => {
        await runAlteration(request, { ...run, signal }, changes);
        return { row: ['true'], warning: retentionWarning(lookup.entry(request), changes) };
      });
    }
    case 'definition': {
      const { definition } = statement;
      const changes = changesOf(deps, run);
      return command(definitionColumns(definition), async (signal) => {
        await runDefinition(definition, { ...run, signal }, changes);
        const before = 'table' in definition ? lookup.entry(definition.table) : undefined;
        const row = ['true', noteOn(definition) ?? []].flat();
        return { row, warning: retentionWarning(before, changes) };
      });
    }
    case 'rule-change': {
      const columns = planRuleChange(statement);
      const changes = changesOf(deps, run);
      return command(columns, async (signal) => ({
        row: await runRuleChange(statement.change, { ...run, signal }, changes),
      }));
    }
    default:
      return { result: shownRows(statement, lookup, deps.engine.options.memory) };
  }
}

/** A command returns one row, which says what it has done. */
function command(
  columns: FixedResult['columns'],
  execute: (signal: AbortSignal) => Promise<ChangeResult>,
): RunningStatement {
  const source = new FetchedPages(async (signal) => {
    const { row, warning } = await execute(signal);
    return new FixedPages({ columns, rows: [row], warning });
  });
  return { columns, source, isChange: true, writesRows: false };
}

function changesOf({ changes }: DispatchDeps, { request }: StatementRun): ChangeDeps {
  if (request.isReadOnly) throw readOnlyError();
  return assertDefined(changes, 'what changes tables');
}

function readOnlyError(): ServiceError {
  return validation(
    'This endpoint is read-only. Use the Query operation to change rows or tables, or for UNLOAD.',
  );
}
