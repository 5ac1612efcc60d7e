/** Sends OTLP metrics to a server, and checks the responses, the rows and the guide's queries. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { codeBlocks } from '../../support/clients/guide-blocks.ts';
import { field } from '../../support/clients/messages.ts';
import { attributesOf, exportOf, gauge, postOtlp } from '../../support/clients/otlp.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const MINUTE = 60_000;
/** The start of a five-minute bin within the last hour. */
const START_MS = (Math.floor(Date.now() / (5 * MINUTE)) - 4) * 5 * MINUTE;
const PROTOBUF = { 'content-type': 'application/x-protobuf' };
const STORED = { status: 200, type: 'application/json', body: {} };

const server = sharedTessera();
const rows = (sql: string) => rowsOf(server.query, sql);
const nanos = (minute: number) => `${START_MS + minute * MINUTE}000000`;
const point = (asDouble: number | string, host = 'a') => ({
  timeUnixNano: nanos(0),
  asDouble,
  attributes: attributesOf({ host }),
});
const UP = exportOf(gauge('up', point(1)));
const into = (table: string) => ({ 'x-tessera-db': `plant/${table}`, 'x-tessera-create': 'all' });

describe('the table', () => {
  test('is chosen by headers, or by the URL, which takes precedence', async () => {
    expect(await postOtlp(server, UP, into('by_header'))).toEqual(STORED);
    expect(await postOtlp(server, UP, into('unused'), '/v1/metrics?db=plant')).toEqual(STORED);
    expect(await rows('SHOW TABLES FROM plant')).toEqual([['by_header'], ['metrics']]);
    const sql = 'SELECT host, measure_name, measure_value::double, to_nanoseconds(time)';
    expect(await rows(`${sql} FROM plant.by_header`)).toEqual([['a', 'up', '1.0', nanos(0)]]);
  });

  test('is created only as far as the request allows', async () => {
    expect(await postOtlp(server, UP, { 'x-tessera-db': 'missing' })).toMatchObject({
      status: 404,
      body: { code: 5, message: 'database not found: "missing"' },
    });
    const headers = { ...into('missing'), 'x-tessera-create': 'none' };
    expect(await postOtlp(server, UP, headers)).toMatchObject({
      status: 400,
      body: { code: 3, message: expect.stringContaining('The table missing does not exist') },
    });
  });
});

describe('a request', () => {
  test('without points succeeds', async () => {
    expect(await postOtlp(server, {}, into('empty'))).toEqual(STORED);
    expect(await postOtlp(server, Buffer.alloc(0), { ...into('empty'), ...PROTOBUF })).toEqual({
      status: 200,
      type: 'application/x-protobuf',
      body: Buffer.alloc(0),
    });
  });

  test('of many points may be compressed and retried', async () => {
    const points = Array.from({ length: 3000 }, (_, at) => point(at, `h${at}`));
    const body = gzipSync(JSON.stringify(exportOf(gauge('load', ...points))));
    const headers = { ...into('many'), 'content-encoding': 'gzip' };
    expect(await postOtlp(server, body, headers)).toEqual(STORED);
    expect(await postOtlp(server, body, headers)).toEqual(STORED);
    const sql = `SELECT count(*), count_if(host = concat('h', CAST(CAST(measure_value::double AS bigint) AS varchar)))`;
    expect(await rows(`${sql} FROM plant.many`)).toEqual([['3000', '3000']]);
  });

  test('keeps an empty attribute apart from a missing one', async () => {
    const empty = { ...point(7), attributes: attributesOf({ host: 'a', user: '' }) };
    expect(await postOtlp(server, exportOf(gauge('up', point(7), empty)), into('users'))).toEqual(
      STORED,
    );
    expect(await rows('SELECT __empty__ FROM plant.users ORDER BY 1')).toEqual([
      ['["point.user"]'],
      [null],
    ]);
  });

  test('stores no row of a rejected point', async () => {
    const histogram = (name: string, sum: number | string, bound: number) => {
      const buckets = { count: 3, sum, explicitBounds: [bound], bucketCounts: [1, 2] };
      return { name, histogram: { dataPoints: [{ timeUnixNano: nanos(0), ...buckets }] } };
    };
    const request = exportOf(histogram('first', 5, 1), histogram('first', 6, 2));
    const { body } = await postOtlp(server, request, into('whole'));
    expect(body.partialSuccess.rejectedDataPoints).toBe('1');
    expect(await rows('SELECT count(*) FROM plant.whole')).toEqual([['4']]);
  });

  test('with another method is refused as such', async () => {
    const { status, headers } = await fetch(`${server.url}/v1/metrics`);
    expect([status, headers.get('allow')]).toEqual([405, 'POST']);
  });

  test('reports rejected points, not rows, and stores the others', async () => {
    const tomorrow = { timeUnixNano: nanos(24 * 60), count: 150 };
    const explicitBounds = Array.from({ length: 149 }, (_, at) => at);
    const buckets = { ...tomorrow, explicitBounds, bucketCounts: new Array(150).fill(1) };
    const request = exportOf(
      gauge('up', point(1), point(2), point('NaN', 'b'), { ...point(3, 'c'), flags: 1 }),
      { name: 'early', histogram: { dataPoints: [buckets] } },
      { name: 'latency', exponentialHistogram: { dataPoints: [point(0), point(0)] } },
    );
    const { status, body } = await postOtlp(server, request, into('partial'));
    expect([status, body.partialSuccess.rejectedDataPoints]).toEqual([200, '4']);
    expect(body.partialSuccess.errorMessage).toMatch(
      /4 of 7 data points not stored: data point 2: 'up.*data point 5: 'early.*latency: exponential histograms/,
    );
    expect(await rows('SELECT host, measure_value::double FROM plant.partial')).toEqual([
      ['a', '1.0'],
    ]);
  });

  test.each<[number, number, string, object, Record<string, string>]>([
    [400, 3, 'not valid JSON', Buffer.from('{"resourceMetrics":[{}'), {}],
    [400, 3, 'decompressed as gzip', UP, { 'content-encoding': 'gzip' }],
    [400, 3, "Content-Encoding 'zstd'", UP, { 'content-encoding': 'zstd' }],
    [401, 16, 'unauthorized', UP, { authorization: '' }],
    [413, 8, 'larger than 33554432', gzipSync(Buffer.alloc(34e6)), { 'content-encoding': 'gzip' }],
  ])('fails with %i and code %i: %s', async (status, code, reason, request, headers) => {
    expect(await postOtlp(server, request, { ...into('failed'), ...headers })).toEqual({
      status,
      type: 'application/json',
      body: { code, message: expect.stringContaining(reason) },
    });
  });

  test('that is not JSON fails with a Status in protobuf', async () => {
    const message = 'The request body is not the protobuf message that belongs to this address.';
    expect(await postOtlp(server, UP, { ...into('failed'), ...PROTOBUF })).toEqual({
      status: 400,
      type: 'application/x-protobuf',
      body: Buffer.from([0x08, 3, ...field(2, Buffer.from(message))]),
    });
    const other = await postOtlp(server, UP, { 'content-type': 'text/plain' });
    expect([other.status, `${other.body}`]).toEqual([415, expect.stringContaining('text/plain')]);
  });
});

describe('what is not supported is rejected by name:', () => {
  test.each([
    ['traces', '/v1/traces'],
    ['logs', '/v1/logs'],
    ['profiles', '/v1development/profiles'],
  ])('%s', async (signal, path) => {
    expect(await postOtlp(server, { padding: ' '.repeat(1e6) }, {}, path)).toMatchObject({
      status: 404,
      body: { code: 12, message: expect.stringContaining(`OTLP ${signal} are not supported`) },
    });
  });

  test.each([
    [
      'application/grpc',
      { 'grpc-status': '12', 'grpc-message': expect.stringMatching(/^OTLP.gRPC/) },
    ],
    ['application/json', { ':status': 505 }],
  ])('HTTP/2 with %s', async (type, expected) => {
    const session = connect(server.url);
    const path = '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export';
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': type });
    const [headers] = await once(stream.end(Buffer.alloc(200_000)).resume(), 'response');
    expect(headers).toMatchObject(expected);
    await once(session, 'close');
  });
});

test('the queries of the guide compute a rate and a percentile across a restart', async () => {
  const at = (minute: number, instance: string) => ({
    timeUnixNano: nanos(minute),
    attributes: attributesOf({ 'service.instance.id': instance, 'http.route': '/cart' }),
  });
  const requests = [
    { ...at(0, 'a'), asInt: 1000 },
    { ...at(1, 'a'), asInt: 1300 },
    { ...at(2, 'a'), asInt: 150 },
    { ...at(6, 'a'), asDouble: 225 },
    { ...at(0, 'b'), asInt: 7 },
    { ...at(3, 'b'), asInt: 157 },
  ];
  const explicitBounds = [0.5, 2, 10];
  const durations = [
    { ...at(0, 'a'), count: 1000, bucketCounts: [500, 0, 0, 500], explicitBounds },
    { ...at(1, 'a'), count: 1060, bucketCounts: [550, 5, 5, 500], explicitBounds },
    { ...at(2, 'a'), count: 40, bucketCounts: [30, 5, 5, 0], explicitBounds },
  ];
  const request = exportOf(
    {
      name: 'shop.requests',
      sum: { aggregationTemporality: 2, isMonotonic: true, dataPoints: requests },
    },
    {
      name: 'shop.duration',
      unit: 's',
      histogram: { aggregationTemporality: 2, dataPoints: durations },
    },
  );
  expect(await postOtlp(server, request)).toEqual(STORED);

  const blocks = codeBlocks('docs/guides/opentelemetry.md').filter((b) => b.language === 'sql');
  const [rates, ...others] = await Promise.all(
    blocks.map(({ code }) =>
      rows(code.replace('ago(1h)', `from_milliseconds(${START_MS - MINUTE})`)),
    ),
  );
  // Extrapolated to five minutes, instance a has counted 787.5 requests, and b 207.
  expect(rates?.map(([, route, rate]) => [route, Number(rate)])).toEqual([
    ['/cart', expect.closeTo(994.5 / 300, 9)],
  ]);
  // Of 100 observations, 90 are at most 2 and the rest at most 10.
  expect(others).toEqual([[['6.0']]]);
});
