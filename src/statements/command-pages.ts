/**
 * Runs commands and INSERT, whose only page says what they have done. Maintenance changes rows and
 * tables (mutations/change-rows.ts), and jobs define tables and store rows (table-statements.ts).
 */
import { crc32 } from 'node:zlib';
import { assertDefined } from '../base/assert.ts';
import type { LogIndex } from '../base/brand.ts';
import { lastUpsertOf } from '../catalog/api.ts';
import { type Insertion, noteOn } from '../query/analyse/api.ts';
import type { CatalogLookup } from '../query/resolve/catalog-lookup.ts';
import { FetchedPages } from '../query/results/fetched-pages.ts';
import { FixedPages } from '../query/results/fixed-pages.ts';
import type { PageSource } from '../query/results/pages.ts';
import { InsertPages } from './insert/insert-pages.ts';
import type {
  ChangeRows,
  ChangeTable,
  RowsChange,
  ViewReplacement,
} from '../mutations/change-rows.ts';
import type { ChangeStatement, Command } from './plan-command.ts';
import type { StatementSender, TableStatements } from './table-statements.ts';

export interface CommandDeps {
  readonly changeRows?: ChangeRows;
  readonly changeTable?: ChangeTable;
  readonly tableStatements?: TableStatements;
  readonly clientError: (error: unknown, queryId: string) => unknown;
}

export type ExecuteSql = (
  ...args: [...Parameters<RowsChange['execute']>, AbortSignal]
) => ReturnType<RowsChange['execute']>;

interface CommandRun {
  readonly queryId: string;
  readonly request: StatementSender & {
    readonly sql: string;
    readonly clientToken: string | undefined;
    readonly serverStep?: { readonly replacement?: ViewReplacement };
  };
}

export function commandPages(
  command: Command,
  run: CommandRun & { readonly execute: ExecuteSql },
  deps: CommandDeps,
): PageSource {
  const { request: sender } = run;
  const { caller, sentBy } = sender;
  const rowOf = async (signal: AbortSignal): Promise<readonly string[]> => {
    switch (command.kind) {
      case 'change':
        return await change(
          command,
          run,
          assertDefined(deps.changeRows, 'what changes rows'),
          signal,
        );
      case 'alter': {
        const changeTable = assertDefined(deps.changeTable, 'what changes tables');
        await changeTable(command.request, { caller, ...(sentBy && { sentBy }) });
        return ['true'];
      }
      case 'definition':
        signal.throwIfAborted();
        await statementsOf(deps).define(command.definition, sender);
        return ['true', noteOn(command.definition) ?? []].flat();
    }
  };
  const { columns } = command;
  return new FetchedPages(
    async (signal) => new FixedPages({ columns, rows: [await rowOf(signal)] }),
  );
}

async function change(
  { mutation, columns }: ChangeStatement,
  { queryId, request, execute }: Parameters<typeof commandPages>[1],
  changeRows: ChangeRows,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { caller, sentBy, serverStep } = request;
  const id = idempotencyKey(request);
  const run: Omit<RowsChange, keyof typeof mutation> = {
    execute: (sql, types) => execute(sql, types, signal),
    caller,
    id,
    queryId,
    replacement: serverStep?.replacement,
    ...(sentBy && { sentBy }),
  };
  const { rows, restoredRows, mutationId } = await changeRows({ ...mutation, ...run }, signal);
  const values = new Map([
    ['rows', String(rows)],
    ['restored_rows', String(restoredRows)],
    ['mutation_id', mutationId],
    ['result', 'true'],
  ]);
  return columns.map(({ name }) => assertDefined(values.get(name), `column ${name}`));
}

/** `source` has the rows of the statement's query, whose snapshot has the position `readAt`. */
export function insertPages(
  source: PageSource,
  read: {
    readonly insertion: Insertion;
    readonly lookup: CatalogLookup;
    readonly readAt: LogIndex;
  },
  { queryId, request: sender }: CommandRun,
  deps: CommandDeps,
): PageSource {
  const { insertion, lookup, readAt } = read;
  const tableId = lookup.entry(insertion.table)?.id;
  const lastUpsert =
    tableId === undefined ? undefined : lastUpsertOf(lookup.state.inserts, tableId);
  const clientError = (error: unknown) => deps.clientError(error, queryId);
  const key = idempotencyKey(sender);
  const request = { ...insertion, tableId, lastUpsert, readAt, clientError, key };
  return new InsertPages(source, { request, queryId, sender, statements: statementsOf(deps) });
}

function statementsOf({ tableStatements }: CommandDeps): TableStatements {
  return assertDefined(tableStatements, 'what defines tables and inserts rows');
}

/** Identifies a statement across its retries. It is undefined without a ClientToken. */
function idempotencyKey({ sql, caller, clientToken }: CommandRun['request']): string | undefined {
  return clientToken && `${caller.accessKeyId} ${clientToken} ${crc32(sql)}`;
}
