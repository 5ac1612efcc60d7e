/**
 * Creates databases and tables automatically on first write. Such tables have magnetic store writes
 * enabled, because the clients of these protocols may send points of any age. All other settings
 * are CreateTable's defaults.
 */
import type { AuditLog } from '../../access/api.ts';
import { type Caller, databaseResource, isAllowed, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { markersOf } from '../../base/rows/metric-names.ts';
import {
  type AccountCatalog,
  markerSettings,
  type Retention,
  type TableName,
} from '../../catalog/api.ts';
import type { Creates, Destination } from './destination.ts';

function notFound(message: string): ServiceError {
  return new ServiceError('ResourceNotFoundException', message);
}

export class TableMaker {
  readonly #catalog: AccountCatalog;
  readonly #region: string;
  readonly #auditLog: AuditLog;
  /** Table creations in progress, so that a burst of writes makes only one catalog call. */
  readonly #underWay = new Map<string, Promise<void>>();

  constructor(catalog: AccountCatalog, region: string, auditLog: AuditLog) {
    this.#catalog = catalog;
    this.#region = region;
    this.#auditLog = auditLog;
  }

  /**
   * Throws ResourceNotFoundException, or the reason why the database cannot be created. A caller
   * who may not learn whether it exists gets per-record errors instead.
   */
  async needDatabase({ database: name, creates }: Destination, caller: Caller): Promise<void> {
    if (this.#catalog.findDatabase(name) !== undefined) return;
    const resource = databaseResource(name);
    if (creates !== 'all') {
      if (!isAllowed(caller, 'timestream:DescribeDatabase', resource)) return;
      // Telegraf recognizes this message: it creates the database and retries.
      throw notFound(`database not found: "${name}"`);
    }
    if (!isAllowed(caller, 'timestream:CreateDatabase', resource)) return;
    await this.#once(name, async () => {
      await this.#catalog.createDatabase({ name, region: this.#region });
      this.#auditLog.changed({ ...caller, operation: 'CreateDatabase', resource });
    });
  }

  /** Creates a database that a caller has explicitly requested, and returns whether it is new. */
  async createDatabase(database: string, caller: Caller): Promise<boolean> {
    caller.require('timestream:CreateDatabase', databaseResource(database));
    const isNew = this.#catalog.findDatabase(database) === undefined;
    await this.needDatabase({ database, table: undefined, creates: 'all' }, caller);
    return isNew;
  }

  /** Sets the retention of future tables, and returns the number of tables that keep their own. */
  async setRetention(
    { database, isNew }: { readonly database: string; readonly isNew: boolean },
    retention: Retention | undefined,
    caller: Caller,
  ): Promise<number> {
    const { retention: before, tables } = this.#catalog.database(database);
    if (before?.totalHours === retention?.totalHours) return 0;
    const resource = databaseResource(database);
    if (!isNew) caller.require('timestream:UpdateDatabase', resource);
    await this.#catalog.setDefaultRetention(database, retention);
    this.#auditLog.changed({ ...caller, operation: 'UpdateDatabase', resource });
    return tables.size;
  }

  /** The names of all databases of the account. */
  databases(caller: Caller): readonly string[] {
    caller.require('timestream:ListDatabases', '*');
    return this.#catalog.state.databases.sortedKeys;
  }

  /** Creates a table; undefined if it exists. Rejects with the same errors as needDatabase. */
  needTable(name: TableName, creates: Creates, caller: Caller): Promise<void> | undefined {
    if (creates === 'none' || this.#catalog.findTable(name) !== undefined) return undefined;
    const resource = tableResource(name);
    caller.require('timestream:CreateTable', resource);
    return this.#once(`${name.database}/${name.table}`, async () => {
      await this.#catalog.createTable({ ...name, magneticWrites: { enabled: true } });
      this.#auditLog.changed({ ...caller, operation: 'CreateTable', resource });
    });
  }

  /** Permission to write to a table includes the creation of its marker table. */
  async needMarkers(owner: TableName): Promise<void> {
    const name = markersOf(owner);
    if (this.#catalog.findTable(name) !== undefined) return;
    const request = { ...name, ...markerSettings(this.#catalog.state, this.#catalog.table(owner)) };
    await this.#once(`${name.database}/${name.table}`, () => this.#catalog.createTable(request));
  }

  /** Logs the error if policies deny the write. Its message names the resource. */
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
      // Another request or member has created it concurrently.
      if (!(error instanceof ServiceError && error.name === 'ConflictException')) throw error;
    } finally {
      this.#underWay.delete(name);
    }
  }
}
