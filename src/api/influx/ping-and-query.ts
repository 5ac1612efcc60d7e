/**
 * Serves the requests that InfluxDB 1 clients make before they write:
 *
 *   GET, HEAD /ping          204 with the emulated version; 200 with ?verbose=true
 *   GET, POST /query?q=…     CREATE DATABASE "x", SHOW DATABASES; in the URL or as a form
 *
 * No other InfluxQL is supported.
 */
import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { INFLUXQL_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { parseForm } from '../../host/network/form.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { retentionOf } from '../../query/analyse/api.ts';
import {
  admissionError,
  type EndpointContext,
  type Refusal,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import type { TableMaker } from '../common/table-maker.ts';
import { durationDays } from './duration.ts';
import { json } from './endpoints.ts';

/** The version reported to clients. Some of them parse it. */
const INFLUXDB_VERSION = '1.8.10';

const VERSION_HEADERS = { 'X-Influxdb-Version': INFLUXDB_VERSION, 'X-Influxdb-Build': 'Tessera' };

const PING: BufferedRoute = {
  method: 'GET',
  path: '/ping',
  handle(_body, { query }) {
    const isVerbose = !['false', '0', ''].includes(query.get('verbose') ?? '');
    const page = isVerbose
      ? json(200, { version: INFLUXDB_VERSION })
      : { status: 204, contentType: 'text/plain', body: '' };
    return { ...page, headers: VERSION_HEADERS };
  },
};

export function pingAndQueryRoutes(deps: EndpointContext): readonly BufferedRoute[] {
  const refused = ({ status, message }: Refusal): HttpPage =>
    withRetryAfter(json(status, { error: message }));
  const query = (method: BufferedRoute['method']): BufferedRoute => ({
    method,
    path: '/query',
    bodyBytesMax: INFLUXQL_BODY_BYTES_MAX,
    async admit(head) {
      const refusal = await admissionError(head, deps);
      return refusal && refused(refusal);
    },
    async handle(body, head) {
      const statements = statementsOf(body, head);
      const caller = await deps.access.callerOf(head);
      const tables = deps.forAccount(caller.accountId)?.tables;
      if (tables === undefined) throw new ServiceError('ServiceUnavailableException', 'not ready');
      const results = [];
      for (const [at, statement] of statements.entries()) {
        results.push({ statement_id: at, ...(await responseOf(statement, tables, caller)) });
      }
      return { ...json(200, { results }), headers: VERSION_HEADERS };
    },
    formatError: (thrown) => refused(refusalOf(thrown)),
  });
  return [PING, query('GET'), query('POST')];
}

interface Statement {
  /** The database to create; undefined for SHOW DATABASES. */
  readonly creates: string | undefined;
  readonly days?: number | undefined;
}

/** A quote that is never closed extends to the end, so that matching takes linear time. */
const STATEMENT = /(?:"(?:[^"\\]|\\.)*"?|[^;"])+/gs;
const CREATE =
  /^create\s+database\s+(?:if\s+not\s+exists\s+)?(?:"((?:[^"\\]|\\.)+)"|([\w.-]+))(?:\s+with\s(.*))?$/is;

/** Throws ValidationException for unsupported statements. */
function statementsOf(body: Uint8Array, { query }: RequestHead): readonly Statement[] {
  const text = query.get('q') ?? parseForm(body).get('q');
  const statements = (text ?? '').match(STATEMENT) ?? [];
  return statements
    .map((statement) => statement.trim())
    .filter((statement) => statement !== '')
    .map((statement) => {
      const [isCreate, quoted, plain, options = ''] = CREATE.exec(statement) ?? [];
      if (isCreate !== undefined)
        return { creates: quoted?.replace(/\\(.)/g, '$1') ?? plain, days: durationDays(options) };
      if (/^show\s+databases$/i.test(statement)) return { creates: undefined };
      throw notServed(statement);
    });
}

function notServed(statement: string): ServiceError {
  return new ServiceError(
    'ValidationException',
    `error parsing query: '${statement.slice(0, 100)}' is not served here, only CREATE DATABASE ` +
      'and SHOW DATABASES are: tables are queried with the SQL of Timestream',
  );
}

async function responseOf(
  { creates: database, days }: Statement,
  tables: TableMaker,
  caller: Caller,
): Promise<object> {
  if (database === undefined) {
    const values = tables.databases(caller).map((name) => [name]);
    return { series: [{ name: 'databases', columns: ['name'], values }] };
  }
  try {
    const isNew = await tables.createDatabase(database, caller);
    if (days === undefined) return {};
    const whole = Math.ceil(days);
    const retention = days === Infinity ? undefined : retentionOf({ totalHours: 24 * whole });
    const kept = await tables.setRetention({ database, isNew }, retention, caller);
    const messages = [
      ...(whole === days ? [] : [`the duration is rounded up to ${whole}d`]),
      ...(kept === 0 ? [] : ['the duration applies to new tables; others keep their retention']),
    ].map((text) => ({ level: 'warning', text }));
    return messages.length === 0 ? {} : { messages };
  } catch (error) {
    // InfluxDB's response to a statement that it can parse but not execute.
    if (error instanceof ServiceError) return { error: error.message };
    throw error;
  }
}
