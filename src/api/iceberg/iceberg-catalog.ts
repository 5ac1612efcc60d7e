/**
 * A read-only Iceberg REST catalog for external query engines.
 *
 *     GET  /v1/config
 *     GET  /v1/namespaces, /v1/namespaces/{namespace}
 *     GET  /v1/namespaces/{namespace}/tables, …/tables/{table}, …/tables/{table}/credentials
 *     POST …/tables/{table}/metrics      an engine's report of a scan, which is discarded
 *
 * A token is an access key, `id:secret` (token-endpoint.ts). Clients that sign their requests need
 * no token. The other operations of the specification are in unsupported.ts.
 */
import type { AuditLog } from '../../access/api.ts';
import { type Action, type Caller, databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { CATALOG_PAGE_MAX } from '../../base/limits/requests.ts';
import {
  type AccountCatalog,
  kindOfTable,
  type Page,
  type PageRequest,
  type TableEntry,
} from '../../catalog/api.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import type { Access } from '../common/access.ts';
import { type IcebergDeps, whenCurrent } from './deps.ts';
import { type Period, splitPeriod } from './period.ts';
import { NO_CONTENT, noDatabase, page, refusalPage } from './responses.ts';
import { locationOf } from './table-files.ts';
import type { TableKeys } from './table-keys.ts';
import { tableMetadata } from './table-metadata.ts';
import { tokenRoute } from './token-endpoint.ts';
import { NAMESPACE, TABLE, unsupportedRoutes } from './unsupported.ts';

export interface IcebergCatalogOptions {
  readonly access: Access;
  readonly auditLog: AuditLog;
  readonly keys: TableKeys;
  readonly region: string;
  /** The address at which clients reach the server, if it is not the one that they have used. */
  readonly publicUrl: string | undefined;
}

/** An authenticated request. */
interface Call {
  readonly head: RequestHead;
  readonly deps: IcebergDeps;
  readonly caller: Caller;
  readonly catalog: AccountCatalog;
  /** The names in the path; empty if it has none. */
  readonly database: string;
  readonly name: string;
  /** Throws AccessDeniedException, and logs the denial, unless the action is allowed. */
  readonly authorize: (action: Action, resource: string) => void;
}

type Operation = (call: Call) => HttpPage | Promise<HttpPage>;

/** Metrics are omitted, so that engines do not send reports that would only be discarded. */
const ENDPOINTS = [
  'GET /v1/namespaces',
  `GET ${NAMESPACE}`,
  `HEAD ${NAMESPACE}`,
  `GET ${NAMESPACE}/tables`,
  `GET ${TABLE}`,
  `HEAD ${TABLE}`,
  `GET ${TABLE}/credentials`,
].map((endpoint) => endpoint.replace('/v1', '/v1/{prefix}'));

export class IcebergCatalog {
  readonly routes: readonly BufferedRoute[];
  readonly #options: IcebergCatalogOptions;
  #deps: IcebergDeps | undefined;

  constructor(options: IcebergCatalogOptions) {
    this.#options = options;
    const route = (path: string, name: string, operation: Operation): BufferedRoute => ({
      method: 'GET',
      path,
      admit: (head) => this.#admissionError(head),
      handle: async (_, head) => await operation(await this.#callOf(name, head)),
      formatError: refusalPage,
    });
    const config = page({ defaults: {}, overrides: {}, endpoints: ENDPOINTS });
    this.routes = [
      route('/v1/config', 'getConfig', () => config),
      route('/v1/namespaces', 'listNamespaces', listNamespaces),
      route(NAMESPACE, 'loadNamespaceMetadata', loadNamespace),
      route(`${NAMESPACE}/tables`, 'listTables', listTables),
      route(TABLE, 'loadTable', (call) => this.#loadTable(call)),
      route(`${TABLE}/credentials`, 'loadCredentials', (call) => this.#loadCredentials(call)),
      { ...route(`${TABLE}/metrics`, 'reportMetrics', reportMetrics), method: 'POST' },
      tokenRoute((head) => this.#authenticate(head)),
      ...unsupportedRoutes(),
    ];
  }

  /** Starts serving. Until then, clients get a retryable error. */
  open(deps: IcebergDeps): void {
    this.#deps = deps;
  }

  /** Returns whether the credentials are valid. Throws ServiceError if they cannot be used here. */
  #authenticate(head: RequestHead): boolean {
    const { access } = this.#options;
    if (!access.allows(head)) return false;
    if (!access.belongsElsewhere(head)) return true;
    const text = 'Another cell serves the account of this access key.';
    throw new ServiceError('ServiceUnavailableException', text);
  }

  #admissionError(head: RequestHead): HttpPage | undefined {
    try {
      if (this.#authenticate(head)) return undefined;
      const text = 'Send an access key as token, id:secret, or sign the request.';
      throw new ServiceError('MissingAuthenticationTokenException', text);
    } catch (error) {
      return refusalPage(error);
    }
  }

  async #callOf(operation: string, head: RequestHead): Promise<Call> {
    const { access, auditLog } = this.#options;
    const [, , , database = '', , name = ''] = partsOf(head);
    const deps = await whenCurrent(this.#deps);
    const caller = await access.callerOf(head);
    const { accountId, accessKeyId } = caller;
    const event = { operation: `iceberg:${operation}`, accountId, accessKeyId };
    const authorize: Call['authorize'] = (action, resource) =>
      auditLog.watch({ ...event, address: head.address, resource }, () =>
        caller.require(action, resource),
      );
    const catalog = deps.catalog.forAccount(accountId);
    return { head, deps, caller, catalog, database, name, authorize };
  }

  /** The response has no ETag, or a client with cached metadata would not get new credentials. */
  async #loadTable(call: Call): Promise<HttpPage> {
    const { table, period } = selectedTable(call);
    if (call.head.method === 'HEAD') return NO_CONTENT;
    const requested = call.head.query.get('snapshots') ?? 'all';
    if (requested !== 'all' && requested !== 'refs') {
      throw new ServiceError('ValidationException', 'snapshots must be all or refs.');
    }
    const listed = await call.deps.snapshots.of(table, period);
    const metadata = tableMetadata(listed);
    const snapshots = requested === 'all' ? metadata.snapshots : metadata.snapshots.slice(-1);
    return page({
      'metadata-location': listed.at(-1)?.metadataLocation,
      metadata: { ...metadata, snapshots },
      config: this.#storageConfig(call, table),
    });
  }

  #loadCredentials(call: Call): HttpPage {
    const { table, period } = selectedTable(call);
    if (call.head.query.has('planId')) {
      const text = 'planId is not supported, because clients plan their scans themselves.';
      throw new ServiceError('ValidationException', text);
    }
    const [prefix, config] = [locationOf(table.id, period), this.#storageConfig(call, table)];
    return page({ 'storage-credentials': [{ prefix, config }] });
  }

  /** Where, and with which credentials, the caller reads the table's files. */
  #storageConfig({ head, deps, caller }: Call, table: TableEntry): Record<string, string> {
    const { keys, region, publicUrl } = this.#options;
    const key = keys.issue({ table: table.id, issuedTo: caller.accessKeyId });
    const requested = `${head.scheme ?? 'http'}://${head.headers['host'] ?? ''}`;
    return {
      's3.endpoint': deps.member?.url ?? publicUrl ?? requested,
      's3.path-style-access': 'true',
      's3.access-key-id': key.accessKeyId,
      's3.secret-access-key': key.secretAccessKey,
      // The key needs no session token, but Trino only accepts credentials that have one.
      's3.session-token': key.accessKeyId,
      's3.region': region,
      'client.region': region,
    };
  }
}

function listNamespaces({ head, catalog, authorize }: Call): HttpPage {
  authorize('timestream:ListDatabases', '*');
  const parent = head.query.get('parent') ?? '';
  if (parent !== '' && catalog.findDatabase(parent) === undefined) return noDatabase(parent);
  // Namespaces cannot be nested.
  const listed = paged(head, (requested) =>
    parent === '' ? catalog.listDatabases(requested) : { items: [] },
  );
  const namespaces = listed.items.map(({ name }) => [name]);
  return page({ namespaces, 'next-page-token': listed.token ?? null });
}

function loadNamespace({ head, catalog, database, authorize }: Call): HttpPage {
  authorize('timestream:DescribeDatabase', databaseResource(database));
  if (catalog.findDatabase(database) === undefined) return noDatabase(database);
  return head.method === 'HEAD' ? NO_CONTENT : page({ namespace: [database], properties: {} });
}

function listTables({ head, catalog, database, authorize }: Call): HttpPage {
  authorize('timestream:ListTables', databaseResource(database));
  if (catalog.findDatabase(database) === undefined) return noDatabase(database);
  const listed = paged(head, (requested) => catalog.listTables(database, requested));
  const identifiers = listed.items
    .filter(hasFiles)
    .map(({ name }) => ({ namespace: [database], name }));
  return page({ identifiers, 'next-page-token': listed.token ?? null });
}

function reportMetrics(call: Call): HttpPage {
  selectedTable(call);
  return NO_CONTENT;
}

/** Throws ServiceError unless the table in the path exists and the caller may read it. */
function selectedTable({ catalog, database, name, authorize }: Call): {
  readonly table: TableEntry;
  readonly period: Period;
} {
  const { table: tableName, period } = splitPeriod(name);
  authorize('timestream:Select', tableResource({ database, table: tableName }));
  const table = catalog.findTable({ database, table: tableName });
  if (table !== undefined && hasFiles(table)) return { table, period };
  throw new ServiceError('ResourceNotFoundException', `There is no table ${database}.${name}.`);
}

/** The segments of the path, of which the first is empty and the second `v1`. */
function partsOf({ url = '/' }: RequestHead): readonly string[] {
  const [path = ''] = url.split('?', 1);
  try {
    return path.split('/').map(decodeURIComponent);
  } catch {
    throw new ServiceError('ValidationException', 'The path is not well-formed.');
  }
}

/** Paginate only if the client sends a page token, which is empty for the first page. */
function paged<T>({ query }: RequestHead, list: (requested: PageRequest) => Page<T>): Page<T> {
  const [token, size] = [query.get('pageToken'), query.get('pageSize')];
  const max = Math.min(Number(size ?? CATALOG_PAGE_MAX), CATALOG_PAGE_MAX);
  if (!(Number.isInteger(max) && max > 0)) {
    throw new ServiceError('ValidationException', 'pageSize must be a positive integer.');
  }
  if (token !== null) return list({ max, ...(token !== '' && { token }) });
  const items: T[] = [];
  let last: Page<T> | undefined;
  do {
    last = list({ max: CATALOG_PAGE_MAX, ...(last?.token !== undefined && { token: last.token }) });
    items.push(...last.items);
  } while (last.token !== undefined);
  return { items };
}

/** A plain view would look like an empty table. */
function hasFiles(table: TableEntry): boolean {
  return kindOfTable(table) !== 'view';
}
