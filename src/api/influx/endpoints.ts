/**
 * InfluxDB line protocol over HTTP, for each major version of InfluxDB:
 *
 *   1   POST /write?db=database&rp=table&precision=ns                  errors {"error"}
 *   2   POST /api/v2/write?bucket=database[/table]&precision=ns        errors {"code", "message", …}
 *   3   POST /api/v3/write_lp?db=database[/table]&precision=auto       errors {"error", "data"}
 *
 * `org` is ignored, as is InfluxDB 1's default retention policy `autogen`. All routes return 400
 * for a partial write, like InfluxDB 1 and 3; InfluxDB 2 clients treat that like their own 422.
 */
import { validation } from '../../base/errors.ts';
import { LINE_PROTOCOL_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { fromBigInt } from '../../base/numbers/int64.ts';
import type { HttpPage } from '../../http/buffered-route.ts';
import { type Destination, destinationOf } from '../common/destination.ts';
import type { ProtocolEndpoint, Refusal, RequestDeps } from '../common/protocol-endpoint.ts';
import { requireTable, writeBody } from '../common/write-body.ts';
import { WriteReport } from '../common/write-report.ts';
import { plainLines } from './encoding.ts';
import { LINE_RULES, LineMemory, LineReader } from './line-reader.ts';
import { hasLineWithoutTime } from './missing-times.ts';
import { cutTo, type Precision, precisionOf } from './precision.ts';

/** The routes of all three versions, which share one series cache. */
export function influxEndpoints(): readonly ProtocolEndpoint[] {
  const memory = new LineMemory();
  const endpoint = (
    path: string,
    failure: ProtocolEndpoint['failure'],
    requested: Asks,
  ): ProtocolEndpoint => ({
    protocol: 'line_protocol',
    noun: 'line',
    bodyBytesMax: LINE_PROTOCOL_BODY_BYTES_MAX,
    path,
    failure,
    lacksTimes: hasLineWithoutTime,
    write: (body, { query }, deps) => write(body, requested(query), { deps, memory }),
  });
  return [
    endpoint('/write', failureV1, (query) => ({
      destination: destinationOf(destinationV1(query), query),
      precision: precisionOf(query),
    })),
    endpoint('/api/v2/write', failureV2, (query) => ({
      destination: destinationOf(needed(query, 'bucket'), query),
      precision: precisionOf(query),
    })),
    endpoint('/api/v3/write_lp', failureV3, askedV3),
  ];
}

/** The parsed URL parameters. */
interface Asked {
  readonly destination: Destination;
  readonly precision: Precision;
}

/** Throws ValidationException. */
type Asks = (query: URLSearchParams) => Asked;

async function write(
  body: Uint8Array,
  { destination, precision }: Asked,
  { deps, memory }: { readonly deps: RequestDeps; readonly memory: LineMemory },
): Promise<WriteReport> {
  const { database, table, creates } = destination;
  requireTable(deps.caller, { database, table });
  await deps.tables.needDatabase(destination, deps.caller);
  const report = new WriteReport();
  const now = fromBigInt(cutTo(precision, BigInt(deps.identity.micros) * 1000n));
  const lines = await plainLines(body);
  const request = { ...LINE_RULES, bytes: lines.length, database, table, creates, report };
  const findTable = (name: string) => deps.catalog.findTable({ database, table: name });
  await writeBody(
    request,
    deps,
    (writer) =>
      new LineReader({ body: lines, precision, table, findTable, now, writer, report }, memory),
  );
  return report;
}

/** InfluxDB 3 creates missing databases, and infers the precision of timestamps. */
function askedV3(query: URLSearchParams): Asked {
  if (query.get('accept_partial') === 'false') {
    throw validation('accept_partial=false is not supported: lines are stored one by one.');
  }
  return {
    destination: destinationOf(needed(query, 'db'), query, 'all'),
    precision: precisionOf(query, 'auto'),
  };
}

function needed(query: URLSearchParams, name: 'db' | 'bucket'): string {
  const value = query.get(name);
  if (value !== null) return value;
  throw validation(`The ${name} is missing: ${name}=database[/table].`);
}

function destinationV1(query: URLSearchParams): string {
  const policy = query.get('rp') ?? '';
  const database = needed(query, 'db');
  return policy === '' || policy === 'autogen' ? database : `${database}/${policy}`;
}

const CODES: Readonly<Record<number, string>> = {
  400: 'invalid',
  401: 'unauthorized',
  404: 'not found',
  413: 'request too large',
  500: 'internal error',
  503: 'unavailable',
};

function failureV2({ status, message }: Refusal, report?: WriteReport): HttpPage {
  const [first] = report?.errors ?? [];
  const code = CODES[status];
  const line = first && { err: first.reason, line: first.position };
  return json(status, { code, message, ...line });
}

function failureV1({ status, message }: Refusal, report?: WriteReport): HttpPage {
  const error = report === undefined ? message : `${message} dropped=${report.failed}`;
  return json(status, { error });
}

function failureV3({ status, message }: Refusal, report?: WriteReport): HttpPage {
  const data = report?.errors.map(({ position, reason }) => ({
    line_number: position,
    error_message: reason,
  }));
  return json(status, { error: message, ...(data && { data }) });
}

export function json(status: number, body: object): HttpPage {
  return { status, contentType: 'application/json', body: `${JSON.stringify(body)}\n` };
}
