/**
 * Makes databases and tables of an account because a request writes to them. Such a table takes
 * late records (magnetic store writes), as the databases that these protocols come from take points
 * of any age. Everything else about it is as CreateTable makes it by default.
 */
import type { AuditLog } from '../../access/api.ts';
import { type Action, type Caller, databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import type { AccountCatalog, TableName } from '../../catalog/api.ts';
import type { Creates, Destination } from './destination.ts';

function notFound(message: string): ServiceError {
  return new ServiceError('ResourceNotFoundException', message);
}

function isAllowed(caller: Caller, action: Action, resource: string): boolean {
  try {
    caller.require(action, resource);
    return true;
  } catch (error) {
    if (error instanceof ServiceError && error.name === 'AccessDeniedException') return false;
    throw error;
  }
}

export class TableMaker {
  readonly #catalog: AccountCatalog;
  readonly #region: string;
  readonly #auditLog: AuditLog;
  /** Tables that are being made now, so that a burst of writes asks the catalog once. */
  readonly #underWay = new Map<string, Promise<void>>();

  constructor(catalog: AccountCatalog, region: string, auditLog: AuditLog) {
    this.#catalog = catalog;
    this.#region = region;
    this.#auditLog = auditLog;
  }

  /**
   * Throws ResourceNotFoundException, or the reason why the database cannot be made. A caller who
   * may not know whether it exists gets no error here, but one for each record.
   */
  async needDatabase({ database: name, creates }: Destination, caller: Caller): Promise<void> {
    if (this.#catalog.findDatabase(name) !== undefined) return;
    const resource = databaseResource(name);
    if (creates !== 'all') {
      if (!isAllowed(caller, 'timestream:DescribeDatabase', resource)) return;
      // Telegraf knows this text: it makes the database and writes again.
      throw notFound(`database not found: "${name}"`);
    }
    if (!isAllowed(caller, 'timestream:CreateDatabase', resource)) return;
    await this.#once(name, async () => {
      await this.#catalog.createDatabase({ name, region: this.#region });
      this.#auditLog.changed({ ...caller, operation: 'CreateDatabase', resource });
    });
  }

  /** Makes a database that a caller asks for by its name. */
  async createDatabase(database: string, caller: Caller): Promise<void> {
    caller.require('timestream:CreateDatabase', databaseResource(database));
    await this.needDatabase({ database, table: undefined, creates: 'all' }, caller);
  }

  /** The names of all databases of the account. */
  databases(caller: Caller): readonly string[] {
    caller.require('timestream:ListDatabases', '*');
    return this.#catalog.state.databases.sortedKeys;
  }

  /** Makes a table; undefined when it exists. Rejects with the errors that needDatabase throws. */
  needTable(name: TableName, creates: Creates, caller: Caller): Promise<void> | undefined {
    if (creates === 'none' || this.#catalog.findTable(name) !== undefined) return undefined;
    const resource = tableResource(name);
    caller.require('timestream:CreateTable', resource);
    return this.#once(`${name.database}/${name.table}`, async () => {
      await this.#catalog.createTable({ ...name, magneticWrites: { enabled: true } });
      this.#auditLog.changed({ ...caller, operation: 'CreateTable', resource });
    });
  }

  /** Logs the error if policies do not let the caller write. Its text names the resource. */
  logDenied(error: unknown, caller: Caller, operation = 'WriteRecords'): void {
    if (!(error instanceof ServiceError) || error.name !== 'AccessDeniedException') return;
    const resource = /on resource: (\S+)/.exec(error.message)?.[1];
    this.#auditLog.refused({ ...caller, operation, resource }, error.name);
  }

  async #once(name: string, make: () => Promise<unknown>): Promise<void> {
    const underWay = this.#underWay.get(name) ?? this.#made(name, make);
    this.#underWay.set(name, underWay);
    await underWay;
  }

  async #made(name: string, make: () => Promise<unknown>): Promise<void> {
    try {
      await make();
    } catch (error) {
      // Another request or member has made it in the meantime.
      if (!(error instanceof ServiceError && error.name === 'ConflictException')) throw error;
    } finally {
      this.#underWay.delete(name);
    }
  }
}
