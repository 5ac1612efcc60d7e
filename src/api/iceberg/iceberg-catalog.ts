/**
 * A read-only Iceberg REST catalog for external query engines.
 *
 *     GET  /v1/config
 *     GET  /v1/namespaces, /v1/namespaces/{database}
 *     GET  /v1/namespaces/{database}/tables, …/tables/{table}
 *     POST /v1/oauth/tokens      for clients that have an id and a secret, and send a token
 *     POST …/tables/{table}/metrics      an engine's report of a scan, which is discarded
 *
 * A token is an access key, `id:secret`. Clients that sign their requests need no token.
 */
import { databaseResource, tableResource } from '../../base/caller.ts';
import { ServiceError, type ServiceErrorName } from '../../base/errors.ts';
import { CATALOG_PAGE_MAX } from '../../base/limits/requests.ts';
import {
  type AccountCatalog,
  type Catalog,
  kindOfTable,
  type Page,
  type PageRequest,
  type TableEntry,
} from '../../catalog/api.ts';
import { parseForm } from '../../host/form.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import type { Access } from '../common/access.ts';
import { withRetryAfter } from '../common/protocol-endpoint.ts';
import { splitPeriod } from './period.ts';
import type { TableKeys } from './table-keys.ts';
import { tableMetadata } from './table-metadata.ts';
import type { TableSnapshots } from './table-snapshots.ts';

export interface IcebergCatalogOptions {
  readonly access: Access;
  readonly keys: TableKeys;
  readonly region: string;
  /** The address at which clients reach the server, if it is not the one that they have used. */
  readonly publicUrl: string | undefined;
}

export interface IcebergCatalogDeps {
  readonly catalog: Catalog;
  readonly snapshots: TableSnapshots;
  /** This member's URL, because other members do not have its files; absent for a single server. */
  readonly memberUrl?: string | undefined;
}

interface Refusal {
  readonly status: number;
  /** The name of the error in Iceberg's specification. */
  readonly type: string;
}

const REFUSALS: Partial<Record<ServiceErrorName, Refusal>> = {
  AccessDeniedException: { status: 403, type: 'ForbiddenException' },
  MissingAuthenticationTokenException: { status: 401, type: 'NotAuthorizedException' },
  UnrecognizedClientException: { status: 401, type: 'NotAuthorizedException' },
  InvalidSignatureException: { status: 401, type: 'NotAuthorizedException' },
  IncompleteSignatureException: { status: 401, type: 'NotAuthorizedException' },
  ResourceNotFoundException: { status: 404, type: 'NoSuchTableException' },
  RequestEntityTooLargeException: { status: 413, type: 'BadRequestException' },
  ThrottlingException: { status: 503, type: 'SlowDownException' },
  ServiceUnavailableException: { status: 503, type: 'ServiceUnavailableException' },
  InternalServerException: { status: 500, type: 'ServerErrorException' },
};
const BAD_REQUEST: Refusal = { status: 400, type: 'BadRequestException' };
const NOT_SUPPORTED: Refusal = { status: 406, type: 'UnsupportedOperationException' };
const FAILED: Refusal = { status: 500, type: 'ServerErrorException' };

const NAMESPACE = '/v1/{prefix}/namespaces/{namespace}';
const ENDPOINTS = [
  'GET /v1/{prefix}/namespaces',
  `GET ${NAMESPACE}`,
  `HEAD ${NAMESPACE}`,
  `GET ${NAMESPACE}/tables`,
  `GET ${NAMESPACE}/tables/{table}`,
  `HEAD ${NAMESPACE}/tables/{table}`,
];

const DATABASE = '/v1/namespaces/{database}';
const TABLE = `${DATABASE}/tables/{table}`;
const VIEW = `${DATABASE}/views/{view}`;
/** Operations of Iceberg's specification that this catalog does not support. */
const UNSUPPORTED: readonly (readonly [BufferedRoute['method'], string])[] = [
  ['POST', '/v1/namespaces'],
  ['DELETE', DATABASE],
  ['POST', `${DATABASE}/properties`],
  ['POST', `${DATABASE}/register`],
  ['POST', `${DATABASE}/tables`],
  ['POST', TABLE],
  ['DELETE', TABLE],
  ['GET', `${TABLE}/credentials`],
  ['POST', `${TABLE}/plan`],
  ['POST', `${TABLE}/tasks`],
  ['POST', '/v1/tables/rename'],
  ['POST', '/v1/transactions/commit'],
  ['GET', `${DATABASE}/views`],
  ['POST', `${DATABASE}/views`],
  ['GET', VIEW],
  ['POST', VIEW],
  ['DELETE', VIEW],
  ['POST', '/v1/views/rename'],
];

export class IcebergCatalog {
  readonly routes: readonly BufferedRoute[];
  readonly #options: IcebergCatalogOptions;
  #deps: IcebergCatalogDeps | undefined;

  constructor(options: IcebergCatalogOptions) {
    this.#options = options;
    const admit = (head: RequestHead) => this.#admissionError(head);
    const read = (path: string): BufferedRoute => ({
      method: 'GET',
      path,
      admit,
      handle: (_, head) => this.#respond(head),
      formatError: refusalPage,
    });
    this.routes = [
      ...['/v1/config', '/v1/namespaces', DATABASE, `${DATABASE}/tables`, TABLE].map(read),
      {
        method: 'POST',
        path: '/v1/oauth/tokens',
        handle: (body, head) => this.#token(body, head),
        formatError: refusalPage,
      },
      {
        method: 'POST',
        path: `${TABLE}/metrics`,
        admit,
        handle: () => ({ status: 204, contentType: 'text/plain', body: '' }),
        formatError: refusalPage,
      },
      ...UNSUPPORTED.map(([method, path]) => unsupportedRoute(method, path)),
    ];
  }

  /** Starts serving. Until then, clients get a retryable error. */
  open(deps: IcebergCatalogDeps): void {
    this.#deps = deps;
  }

  get #open(): IcebergCatalogDeps {
    if (this.#deps !== undefined) return this.#deps;
    throw new ServiceError('ServiceUnavailableException', 'The server is starting.');
  }

  #admissionError(head: RequestHead): HttpPage | undefined {
    const { access } = this.#options;
    try {
      if (!access.allows(head)) {
        const text = 'Send an access key as token, id:secret, or sign the request.';
        throw new ServiceError('MissingAuthenticationTokenException', text);
      }
      if (!access.belongsElsewhere(head)) return undefined;
      const text = 'Another cell serves the account of this access key.';
      throw new ServiceError('ServiceUnavailableException', text);
    } catch (error) {
      return refusalPage(error);
    }
  }

  async #respond(head: RequestHead): Promise<HttpPage> {
    const [, , first, database, what, name] = partsOf(head);
    const deps = this.#open;
    const caller = await this.#options.access.callerOf(head);
    const catalog = deps.catalog.forAccount(caller.accountId);
    if (first === 'config') {
      return page({ defaults: {}, overrides: {}, endpoints: ENDPOINTS });
    }
    if (database === undefined) {
      caller.require('timestream:ListDatabases', '*');
      // Namespaces cannot be nested.
      const isWithin = (head.query.get('parent') ?? '') !== '';
      const listed = isWithin
        ? { items: [] }
        : paged(head, (requested) => catalog.listDatabases(requested));
      const namespaces = listed.items.map((each) => [each.name]);
      return page({ namespaces, 'next-page-token': listed.token ?? null });
    }
    if (what === undefined) {
      caller.require('timestream:DescribeDatabase', databaseResource(database));
      const isThere = catalog.findDatabase(database) !== undefined;
      return isThere ? page({ namespace: [database], properties: {} }) : noDatabase(database);
    }
    if (name === undefined) {
      caller.require('timestream:ListTables', databaseResource(database));
      if (catalog.findDatabase(database) === undefined) return noDatabase(database);
      const listed = paged(head, (requested) => catalog.listTables(database, requested));
      const identifiers = listed.items.filter(hasFiles).map((table) => ({
        namespace: [database],
        name: table.name,
      }));
      return page({ identifiers, 'next-page-token': listed.token ?? null });
    }
    caller.require(
      'timestream:Select',
      tableResource({ database, table: splitPeriod(name).table }),
    );
    return await this.#table(head, { catalog, database, name });
  }

  async #table(
    head: RequestHead,
    { catalog, database, name }: { catalog: AccountCatalog; database: string; name: string },
  ): Promise<HttpPage> {
    const { table: tableName, period } = splitPeriod(name);
    const table = catalog.findTable({ database, table: tableName });
    if (table === undefined || !hasFiles(table)) {
      return errorPage(
        { status: 404, type: 'NoSuchTableException' },
        `There is no table ${database}.${name}.`,
      );
    }
    if (head.method === 'HEAD') return page({});
    const { snapshots, memberUrl } = this.#open;
    const { keys, region, publicUrl } = this.#options;
    const metadata = tableMetadata(table, period, await snapshots.of(table, period));
    const { accessKeyId, secretAccessKey } = keys.issue(table.id);
    const requested = `${head.scheme ?? 'http'}://${head.headers['host'] ?? ''}`;
    const config = {
      's3.endpoint': memberUrl ?? publicUrl ?? requested,
      's3.path-style-access': 'true',
      's3.access-key-id': accessKeyId,
      's3.secret-access-key': secretAccessKey,
      // The key needs no session token, but Trino only accepts credentials that have one.
      's3.session-token': accessKeyId,
      's3.region': region,
      'client.region': region,
    };
    return page({ 'metadata-location': `${metadata.location}/metadata.json`, metadata, config });
  }

  /** Exchanges an id and a secret for the token that combines them. */
  #token(body: Uint8Array, head: RequestHead): HttpPage {
    const form = parseForm(body);
    const token = `${form.get('client_id')}:${form.get('client_secret')}`;
    const authorization = `Bearer ${token}`;
    const refusal = this.#admissionError({ ...head, headers: { ...head.headers, authorization } });
    if (refusal !== undefined) return refusal;
    return page({ access_token: token, token_type: 'bearer', issued_token_type: TOKEN_TYPE });
  }
}

const TOKEN_TYPE = 'urn:ietf:params:oauth:token-type:access_token';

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

/** The route rejects every request before its body is read. */
function unsupportedRoute(method: BufferedRoute['method'], path: string): BufferedRoute {
  const reject = () => errorPage(NOT_SUPPORTED, 'This catalog can only be read.');
  return { method, path, admit: reject, handle: reject };
}

function page(content: object): HttpPage {
  return { status: 200, contentType: 'application/json', body: JSON.stringify(content) };
}

function errorPage({ status, type }: Refusal, message: string): HttpPage {
  const body = JSON.stringify({ error: { message, type, code: status } });
  return { status, contentType: 'application/json', body };
}

function noDatabase(name: string): HttpPage {
  const refusal = { status: 404, type: 'NoSuchNamespaceException' };
  return errorPage(refusal, `There is no database ${name}.`);
}

function refusalPage(thrown: unknown): HttpPage {
  if (!(thrown instanceof ServiceError)) return errorPage(FAILED, 'internal error');
  return withRetryAfter(errorPage(REFUSALS[thrown.name] ?? BAD_REQUEST, thrown.message));
}

/** A plain view would look like an empty table. */
function hasFiles(table: TableEntry): boolean {
  return kindOfTable(table) !== 'view';
}
