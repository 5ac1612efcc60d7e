/**
 * Executes CREATE, DROP, SET PROPERTIES and ADD COLUMN with the catalog calls of the corresponding
 * API operations, under whose names they appear in the audit log.
 *
 * A new table must not be visible without its columns and comments, even after a crash, or a retry
 * with IF NOT EXISTS would accept it. It is therefore created like the restore of an empty table
 * (catalog/tables/decide-staged-table.ts): hidden, and then given its name by one record.
 */
import { assertNever } from '../../base/assert.ts';
import { databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import {
  type AccountCatalog,
  type Catalog,
  dimensionNameError,
  missingTable,
  type PartitionKeyRequest,
  shownColumns,
  type TableEntry,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { type Definition, type NewTable, retentionOf } from '../../query/analyse/api.ts';
import type { StatementSender } from '../../query/execute/api.ts';
import { checkedAdditions, definitionOf, schemaError } from './declared-columns.ts';

export interface AuditedChange {
  readonly operation: string;
  readonly resource: string;
  readonly rows?: number;
  readonly mutationId?: string;
}

export interface DefinitionDeps {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** The region of the KMS key ARN of a new database. */
  readonly region: string;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
  /** Logs a change, or its failure if there is the name of an error. */
  readonly audit: (change: AuditedChange, sender: StatementSender, error?: string) => void;
}

type WhileHidden = (table: TableEntry) => Promise<void>;

const OPERATIONS: Readonly<Record<Definition['kind'], string>> = {
  'create-database': 'CreateDatabase',
  'alter-database': 'UpdateDatabase',
  'drop-database': 'DeleteDatabase',
  'create-table': 'CreateTable',
  'drop-table': 'DeleteTable',
  'set-properties': 'UpdateTable',
  'add-column': 'UpdateTable',
};

/** Runs the definitions of one sender. */
export class Definitions {
  readonly #deps: DefinitionDeps;
  readonly #sender: StatementSender;
  readonly #account: AccountCatalog;

  constructor(deps: DefinitionDeps, sender: StatementSender) {
    this.#deps = deps;
    this.#sender = sender;
    this.#account = deps.catalog.forAccount(sender.caller.accountId);
  }

  async run(definition: Definition): Promise<void> {
    await this.#logged(definition, () => this.#change(definition));
  }

  /**
   * Resolves with undefined if the table exists and the statement has IF NOT EXISTS. `whileHidden`
   * runs before the table gets its name.
   */
  createTable(definition: NewTable, whileHidden: WhileHidden): Promise<TableEntry | undefined> {
    return this.#logged(definition, () => this.#createTable(definition, whileHidden));
  }

  /** `change` resolves with undefined if there is nothing to do. */
  async #logged<T>(definition: Definition, change: () => Promise<T>): Promise<T | undefined> {
    const { catalog, audit, catalogBarrier } = this.#deps;
    const resource =
      'table' in definition
        ? tableResource(definition.table)
        : databaseResource(definition.database);
    const event = { operation: OPERATIONS[definition.kind], resource };
    let result: T | undefined;
    try {
      await catalog.catchUp();
      result = await change();
    } catch (error) {
      const name = error instanceof ServiceError ? error.name : 'InternalServerException';
      if (name !== ignoredError(definition)) {
        audit(event, this.#sender, name);
        throw error;
      }
    }
    if (result !== undefined) audit(event, this.#sender);
    // Even if another statement has made the change, the sender relies on it from now on.
    await catalogBarrier();
    return result;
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
        return await this.#createTable(definition);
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

  async #createTable(newTable: NewTable, whileHidden?: WhileHidden): Promise<TableEntry> {
    const { table: name, properties } = newTable;
    const { magneticWrites = true, partitionKey, isPartitionKeyRequired = true } = properties;
    const keyError =
      partitionKey === undefined ? undefined : dimensionNameError(partitionKey, 'store');
    if (keyError !== undefined) throw validation(keyError);
    this.#deps.catalog.compatibility.require('staged-tables');
    const isKept = newTable.traits.isLookup || newTable.isTimeGuessed;
    const database = isKept ? undefined : this.#account.database(name.database);
    const table = await this.#account.stageTable({
      ...name,
      definition: definitionOf(newTable, this.#deps.clock.nowMs()),
      retention: retentionOf(properties, database?.retention),
      magneticWrites: { enabled: magneticWrites },
      ...(partitionKey && { partitionKey: dimensionKey(partitionKey, isPartitionKeyRequired) }),
    });
    await whileHidden?.(table);
    // If another statement takes the name first, the hidden table expires by itself.
    await this.#account.publishTable(table.id);
    return table;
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
      ...(hasRetention && { retention: retentionOf(properties, retention) }),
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
    if (existing !== undefined && isConditional) return undefined;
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
    if (comment) this.#deps.catalog.compatibility.require('statements');
    const outcome = await this.#deps.catalog.extendSchema(table.id, additions);
    if (outcome.kind === 'table-gone') throw missingTable(table.name);
    if (outcome.kind === 'refused') throw schemaError(outcome.error);
    if (!comment || this.#deps.catalog.compatibility.allows('column-comments-in-one-record'))
      return true;
    // Members on 0.4.0 need a second record for the comment.
    const change = { kind: 'comment', column: name, comment } as const;
    await this.#account.alterTable({ ...definition.table, change });
    return true;
  }
}

/** The error that IF EXISTS or IF NOT EXISTS turns into a success. */
function ignoredError(definition: Definition): ServiceError['name'] | undefined {
  if (definition.kind === 'set-properties' || definition.kind === 'add-column') return undefined;
  if (!definition.isConditional) return undefined;
  const isDrop = definition.kind === 'drop-database' || definition.kind === 'drop-table';
  return isDrop ? 'ResourceNotFoundException' : 'ConflictException';
}

function dimensionKey(name: string, isRequired: boolean): PartitionKeyRequest {
  return { kind: 'dimension', name, enforcement: isRequired ? 'REQUIRED' : 'OPTIONAL' };
}
