/** A client of remote write, remote read and Prometheus's HTTP API, and the comparison of its results. */
import { decompressSnappy } from '../../src/api/prometheus/snappy.ts';
import {
  compressed,
  readRequestOf,
  requestOf,
  type SentSeries,
} from '../support/clients/messages.ts';

type Point = readonly [seconds: number, value: string];

export interface ResultSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly Point[];
}

export interface ApiResponse {
  // biome-ignore lint/suspicious/noExplicitAny: each call has its own shape
  readonly data?: any;
  readonly error?: string;
  readonly errorType?: string;
  readonly warnings?: readonly string[];
  readonly infos?: readonly string[];
}

/** The times are in seconds. An instant query has the step 0. */
export interface Query {
  readonly query: string;
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

interface Server {
  readonly url: string;
  readonly accessKeyId?: string;
  readonly secretAccessKey?: string;
}

/** `location` is `database` or `database/table`. */
export function promqlClient({ url, accessKeyId, secretAccessKey }: Server, location: string) {
  const headers = { authorization: `Bearer ${accessKeyId}:${secretAccessKey}` };
  const call = async (path: string, parameters: Readonly<Record<string, string | number>> = {}) => {
    const body = new URLSearchParams(parameters as Record<string, string>);
    const response = await fetch(`${url}/prometheus/${location}/api/v1/${path}`, {
      method: 'POST',
      headers,
      body,
    });
    return { ...((await response.json()) as ApiResponse), status: response.status };
  };
  return {
    call,
    ask: (query: Query) =>
      query.step > 0
        ? call('query_range', { ...query })
        : call('query', { query: query.query, time: query.start }),
    async write(series: readonly SentSeries[] | Buffer): Promise<void> {
      const body = compressed(series instanceof Uint8Array ? series : requestOf(series));
      const response = await fetch(`${url}/api/v1/write?db=${location}&create=all`, {
        method: 'POST',
        headers,
        body,
      });
      if (response.status !== 204) throw new Error(await response.text());
    },
    /** Reads one metric by remote read. The times are in seconds. */
    async read(metric: string, from: number, to: number, parameters = '') {
      const matchers = [{ type: 0, name: '__name__', value: metric }];
      const response = await fetch(`${url}/api/v1/read?db=${location}&${parameters}`, {
        method: 'POST',
        headers,
        body: compressed(readRequestOf(BigInt(from * 1000), BigInt(to * 1000), matchers)),
      });
      return response.ok ? { series: await seriesIn(response) } : { error: await response.text() };
    },
  };
}

/** Decodes the response to a remote read of one query. The samples stay encoded. */
export async function seriesIn(response: Response) {
  const bytes = decompressSnappy(new Uint8Array(await response.arrayBuffer()), 1e8);
  const [result = Buffer.alloc(0)] = fieldsOf(bytes, 1);
  return fieldsOf(result, 1).map((series) => ({
    labels: Object.fromEntries(
      fieldsOf(series, 1).map((label) => [`${fieldsOf(label, 1)}`, `${fieldsOf(label, 2)}`]),
    ),
    samples: fieldsOf(series, 2),
  }));
}

function fieldsOf(message: Buffer, field: number): Buffer[] {
  const found: Buffer[] = [];
  for (let at = 0; at < message.length;) {
    const number = message[at++]! >> 3;
    let length = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = message[at++]!;
      length += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) break;
    }
    if (number === field) found.push(message.subarray(at, at + length));
    at += length;
  }
  return found;
}

/** Returns any type of result as a matrix. */
export function matrixOf({ data, error }: ApiResponse): readonly ResultSeries[] {
  if (error !== undefined) throw new Error(error);
  if (data.resultType === 'matrix') return data.result ?? [];
  const vector =
    data.resultType === 'vector' ? (data.result ?? []) : [{ metric: {}, value: data.result }];
  return vector.map(({ metric, value }: { metric: object; value: Point }) => ({
    metric,
    values: [value],
  }));
}

export function numberOf(text: string): number {
  return Number(text.replace(/inf(inity)?/i, 'Infinity'));
}

export function nameOf({ metric }: ResultSeries): string {
  return `{${Object.entries(metric)
    .map((pair) => pair.join('='))
    .sort()}}`;
}

/** Describes the first difference. Values may differ by `share` of their size, or by `distance`. */
export function differenceOf(
  actual: readonly ResultSeries[],
  expected: readonly ResultSeries[],
  { share = 1e-9, distance = 0 } = {},
): string | undefined {
  const [names, expectedNames] = [actual, expected].map((all) => all.map(nameOf).sort().join(' '));
  if (names !== expectedNames)
    return `the series are ${names || 'none'} instead of ${expectedNames || 'none'}`;
  const isClose = (a: number, b: number) =>
    a === b ||
    Object.is(a, b) ||
    Math.abs(a - b) <= distance + share * Math.min(Math.abs(a), Math.abs(b), 1e308);
  const byName = new Map(actual.map((series) => [nameOf(series), series.values]));
  for (const series of expected) {
    const own = byName.get(nameOf(series))!;
    for (let at = 0; at < Math.max(own.length, series.values.length); at++) {
      const [a, b] = [own[at], series.values[at]];
      if (!(a && b && a[0] === b[0] && isClose(numberOf(a[1]), numberOf(b[1]))))
        return `${nameOf(series)} has [${a}] instead of [${b}]`;
    }
  }
  return undefined;
}
