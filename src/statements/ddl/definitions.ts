/**
 * Executes CREATE, DROP, SET PROPERTIES and ADD COLUMN with the catalog calls of the corresponding
 * API operations, under whose names they appear in the audit log.
 *
 * A new table must not be visible without its columns and comments, even after a crash, or a retry
 * with IF NOT EXISTS would accept it. It is therefore staged first, and then published by one
 * record.
 */

import { assertNever } from '../../base/assert.ts';
import type { Caller } from '../../base/caller.ts';
import { databaseResource, tableResource } from '../../base/caller.ts';
import { RowsLocked, ServiceError, validation } from '../../base/errors.ts';
import {
  type AccountCatalog,
  dimensionNameError,
  insertsInto,
  missingTable,
  type PartitionKeyRequest,
  shownColumns,
  type TableEntry,
  TableKind,
  type TableName,
  untilInsertsEnd,
} from '../../catalog/api.ts';
import { type Definition, type NewTable, retentionOf } from '../../query/analyse/api.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';
import { inTransaction } from '../sent-statement.ts';
import { checkedAdditions, definitionOf, schemaError } from './declared-columns.ts';
import { expiryPauseMs } from './shortened-retention.ts';

const OPERATIONS: Readonly<Record<Definition['kind'], string>> = {
  'create-database': 'CreateDatabase',
  'alter-database': 'UpdateDatabase',
  'drop-database': 'DeleteDatabase',
  'create-table': 'CreateTable',
  'drop-table': 'DeleteTable',
  'set-properties': 'UpdateTable',
  'add-column': 'UpdateTable',
};

/** Resolves when the change is durable and visible on all members. */
export async function runDefinition(
  definition: Definition,
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<void> {
  const resource =
    'table' in definition ? tableResource(definition.table) : databaseResource(definition.database);
  const definitions = new Definitions(deps, run.request.caller);
  await inTransaction(deps, run, { operations: [OPERATIONS[definition.kind]], resource }, (own) =>
    own.alter(() => definitions.conditionally(definition)),
  );
}

/** Makes the changes of one account. */
export class Definitions {
  readonly #deps: ChangeDeps;
  readonly #account: AccountCatalog;

  constructor(deps: ChangeDeps, { accountId }: Pick<Caller, 'accountId'>) {
    this.#deps = deps;
    this.#account = deps.catalog.forAccount(accountId);
  }

  /**
   * Makes the change, or resolves with 'unchanged' if IF EXISTS or IF NOT EXISTS makes it needless.
   *
   * The table of an unfinished CREATE TABLE … AS does not satisfy IF NOT EXISTS, because its rows
   * are still hidden and a rollback would remove it. The statement waits for the outcome, as a
   * write to that table does.
   */
  async conditionally(
    definition: Definition,
    change = (): Promise<unknown> => this.#change(definition),
  ): Promise<unknown> {
    const name = definition.kind === 'create-table' && definition.isConditional && definition.table;
    if (name) await untilInsertsEnd(this.#deps, this.#creatorsOf(name));
    try {
      return await change();
    } catch (error) {
      if (!(error instanceof ServiceError) || error.name !== ignoredError(definition)) throw error;
      if (name) this.#requireFinished(name);
      return 'unchanged';
    }
  }

  /** Throws a retryable error if the table is still being created, or has just been rolled back. */
  #requireFinished(name: TableName): void {
    const creators = this.#creatorsOf(name);
    if (creators.length > 0 || this.#account.findTable(name) === undefined)
      throw new RowsLocked(creators, 'Another statement is creating the table.');
  }

  /** Returns the ids of the unfinished statements that are creating this table. */
  #creatorsOf(name: TableName): readonly string[] {
    const table = this.#account.findTable(name);
    const inserts = table ? insertsInto(this.#deps.catalog.state.inserts, table.id) : [];
    return inserts.filter(({ createsTable }) => createsTable).map(({ id }) => id);
  }

  async #change(definition: Definition): Promise<unknown> {
    const account = this.#account;
    switch (definition.kind) {
      case 'create-database':
        return await account.createDatabase({
          name: definition.database,
          region: this.#deps.region,
          retention: definition.retention,
        });
      case 'alter-database':
        await account.setDefaultRetention(definition.database, definition.retention);
        return true;
      case 'drop-database':
        await account.deleteDatabase(definition.database);
        return true;
      case 'create-table':
        return await this.publishTable(await this.stageTable(definition));
      case 'drop-table':
        await account.deleteTable(definition.table);
        return true;
      case 'set-properties':
        return await this.#setProperties(definition);
      case 'add-column':
        return await this.#addColumn(definition);
      default:
        return assertNever(definition, 'definition');
    }
  }

  async stageTable(newTable: NewTable): Promise<TableEntry> {
    const { table: name, properties } = newTable;
    const { magneticWrites = true, partitionKey, isPartitionKeyRequired = true } = properties;
    const keyError =
      partitionKey === undefined ? undefined : dimensionNameError(partitionKey, 'store');
    if (keyError !== undefined) throw validation(keyError);
    this.#deps.catalog.compatibility.require('staged-tables');
    const isKept = !TableKind.declaredBy(newTable).hasTime || newTable.guessedTime !== undefined;
    const database = isKept ? undefined : this.#account.database(name.database);
    return await this.#account.stageTable({
      ...name,
      definition: definitionOf(newTable, this.#deps.clock.nowMs()),
      retention: retentionOf(properties, database?.retention),
      magneticWrites: { enabled: magneticWrites },
      ...(partitionKey && { partitionKey: dimensionKey(partitionKey, isPartitionKeyRequired) }),
    });
  }

  /** If another statement has taken the name, the staged table expires by itself. */
  publishTable({ id }: TableEntry): Promise<void> {
    return this.#account.publishTable(id);
  }

  #setProperties(definition: Extract<Definition, { kind: 'set-properties' }>): Promise<TableEntry> {
    const { table: name, properties } = definition;
    const { magneticWrites: enabled, isPartitionKeyRequired: isRequired } = properties;
    const { retention, magneticWrites, partitionKey: key } = this.#account.table(name);
    if (isRequired !== undefined && key.kind !== 'dimension') {
      throw validation('partition_key_required needs a table with a partition_key.');
    }
    const hasRetention = properties.totalHours ?? properties.memoryHours ?? properties.magneticDays;
    const { isAppendOnly, futureHours, seriesPerMetric, seriesPerJob } = properties;
    const traits = {
      ...(isAppendOnly !== undefined && { isAppendOnly }),
      ...(futureHours !== undefined && { futureHours }),
      ...(seriesPerMetric !== undefined && { seriesPerMetric }),
      ...(seriesPerJob !== undefined && { seriesPerJob }),
    };
    return this.#account.updateTable({
      ...name,
      ...(Object.keys(traits).length > 0 && { traits }),
      ...(hasRetention && {
        retention: retentionOf(properties, retention),
        expiryPauseMs: expiryPauseMs(this.#deps),
      }),
      ...(enabled !== undefined && { magneticWrites: { ...magneticWrites, enabled } }),
      ...(isRequired !== undefined &&
        key.kind === 'dimension' && { partitionKey: dimensionKey(key.name, isRequired) }),
    });
  }

  async #addColumn(definition: Extract<Definition, { kind: 'add-column' }>) {
    const { column, isConditional } = definition;
    const { name, comment } = column;
    const table = this.#account.table(definition.table);
    const { schema, partitionKey: key } = table;
    const existing = [...shownColumns(schema), ...schema.columns].find(
      (each) => each.name.toLowerCase() === name.toLowerCase(),
    );
    if (existing !== undefined && isConditional) return 'unchanged';
    if (existing !== undefined) throw validation(`Column '${existing.name}' already exists`);
    const current = schema.formerNames.get(name);
    if (current !== undefined) {
      throw validation(
        `'${name}' is a former name of column '${current}'. Free it with DROP COLUMN.`,
      );
    }
    if (key.kind === 'dimension' && key.name === name && column.kind !== 'dimension') {
      throw validation(`The partition key '${name}' must be a dimension`);
    }
    if (column.kind === 'measure_value') {
      throw validation(`Column '${name}' is added by the first row that has a value for it.`);
    }
    const comments = comment ? { comments: [[name, comment] as const] } : {};
    const additions = { ...checkedAdditions(schema, [column]), ...comments };
    const { compatibility } = this.#deps.catalog;
    if (comment) compatibility.require('statements');
    const outcome = await this.#deps.catalog.extendSchema(table.id, additions);
    if (outcome.kind === 'table-gone') throw missingTable(table.name);
    if (outcome.kind === 'refused') throw schemaError(outcome.error);
    if (!comment || compatibility.allows('column-comments-in-one-record')) return true;
    // Older members need a second record for the comment.
    const change = { kind: 'comment', column: name, comment } as const;
    await this.#account.alterTable({ ...definition.table, change });
    return true;
  }
}

function ignoredError(definition: Definition): ServiceError['name'] | undefined {
  if (definition.kind === 'set-properties' || definition.kind === 'add-column') return undefined;
  if (!definition.isConditional) return undefined;
  const isDrop = definition.kind === 'drop-database' || definition.kind === 'drop-table';
  return isDrop ? 'ResourceNotFoundException' : 'ConflictException';
}

function dimensionKey(name: string, isRequired: boolean): PartitionKeyRequest {
  return { kind: 'dimension', name, enforcement: isRequired ? 'REQUIRED' : 'OPTIONAL' };
}
