/** Reads the statement and the format from a request to /v1/query. */
import { validation } from '../../base/errors.ts';
import type { RequestHead } from '../../http/buffered-route.ts';
import { arrowFraming, parquetFraming } from '../../query/execute/api.ts';

export const RESULTS_PATH = '/v1/query';

const FORMATS = [
  {
    encoding: 'arrow',
    contentType: 'application/vnd.apache.arrow.stream',
    extension: 'arrows',
    framing: arrowFraming,
  },
  {
    encoding: 'parquet',
    contentType: 'application/vnd.apache.parquet',
    extension: 'parquet',
    framing: parquetFraming,
  },
] as const;

export type ResultFormat = (typeof FORMATS)[number];

export interface ResultRequest {
  readonly sql: string;
  readonly format: ResultFormat;
  /** The default database for unqualified table names. */
  readonly database: string | undefined;
  /** Whether all timestamps are marked as UTC instants. */
  readonly marksUtc: boolean;
}

const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** Throws ValidationException. */
export function resultRequestOf(head: RequestHead, body: Uint8Array): ResultRequest {
  const inUrl = head.query.get('sql');
  if (inUrl !== null && body.length > 0) {
    throw validation('Send the statement either as the parameter sql or as the body, not both.');
  }
  const sql = inUrl ?? textOf(body);
  if (sql.trim() === '') {
    throw validation('Send the statement as the parameter sql, or as the body of a POST request.');
  }
  const timestamps = head.query.get('timestamps') ?? 'naive';
  if (timestamps !== 'naive' && timestamps !== 'utc') {
    throw validation('The parameter timestamps must be utc or naive.');
  }
  return {
    sql,
    marksUtc: timestamps === 'utc',
    format: formatOf(head),
    database: head.query.get('database') || undefined,
  };
}

function textOf(body: Uint8Array): string {
  try {
    return UTF8.decode(body);
  } catch {
    throw validation('The statement is not valid UTF-8.');
  }
}

/** The parameter takes precedence over the Accept header. The default is Arrow. */
function formatOf({ query, headers }: RequestHead): ResultFormat {
  const name = query.get('format');
  if (name === null) return acceptedFormat(headers['accept'] ?? '') ?? FORMATS[0];
  const format = FORMATS.find(({ encoding }) => encoding === name);
  if (format === undefined) throw validation('The parameter format must be arrow or parquet.');
  return format;
}

function acceptedFormat(accept: string): ResultFormat | undefined {
  let best: ResultFormat | undefined;
  let bestWeight = 0;
  for (const range of accept.toLowerCase().split(',')) {
    const [type, ...parameters] = range.split(';').map((each) => each.trim());
    const format = FORMATS.find(({ contentType }) => contentType === type);
    const weight = Number(parameters.find((each) => each.startsWith('q='))?.slice(2) ?? 1);
    if (format === undefined || !(weight > bestWeight)) continue;
    best = format;
    bestWeight = weight;
  }
  return best;
}
