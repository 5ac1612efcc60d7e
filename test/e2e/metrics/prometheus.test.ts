/** Prometheus writes to a server by remote write, and reads by remote read. */
import { CreateDatabaseCommand } from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, test } from 'vitest';
import { seriesIn } from '../../promql/client.ts';
import {
  compressed,
  readRequestOf,
  request2Of,
  requestOf,
  type SentMatcher,
  type SentSeries,
} from '../../support/clients/messages.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const NOW = BigInt(Date.now());
const VERSION_2 = {
  'content-type': 'application/x-protobuf;proto=io.prometheus.write.v2.Request',
  'x-prometheus-remote-write-version': '2.0.0',
};

const server = sharedTessera();

beforeAll(async () => {
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'metrics' }));
});

async function post(path: string, body: Buffer, headers: Record<string, string> = {}) {
  return await fetch(`${server.url}${path}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${server.accessKeyId}:${server.secretAccessKey}`,
      'content-encoding': 'snappy',
      'content-type': 'application/x-protobuf',
      ...headers,
    },
    body: Uint8Array.from(compressed(body)),
  });
}

const one = (labels: Record<string, string>, value: number, time = NOW): SentSeries => ({
  labels,
  samples: [[value, time]],
});

/**
 * The labels and samples of every series that is found. This reader understands only what it needs.
 */
async function read(
  matchers: readonly SentMatcher[],
  [from, to]: readonly [bigint, bigint] = [NOW - 60_000n, NOW],
) {
  const response = await post('/api/v1/read?db=metrics', readRequestOf(from, to, matchers));
  expect(response.status).toBe(200);
  const found = await seriesIn(response);
  return found.map(({ labels, samples }) => ({
    labels,
    values: samples.map((sample) => sample.readDoubleLE(1)),
  }));
}

describe('remote write', () => {
  test('accepts all series of a cluster with several hundred labels', async () => {
    const series = Array.from({ length: 300 }, (_, i) =>
      one({ __name__: `unit_${i}_ready`, [`label_${i}`]: 'x', zone: 'a' }, i),
    );
    expect((await post('/api/v1/write?db=metrics/wide', requestOf(series))).status).toBe(204);
    const sql = 'SELECT count(*), count(zone), count(label_299) FROM metrics.wide';
    expect(await rowsOf(server.query, sql)).toEqual([['300', '300', '1']]);
  });

  test('distinguishes names that differ only in dots and colons', async () => {
    const sent = [one({ __name__: 'a:b', job: 'j' }, 1), one({ __name__: 'a.b', job: 'j' }, 2)];
    expect((await post('/api/v1/write?db=metrics/names', requestOf(sent))).status).toBe(204);
    const sql =
      'SELECT measure_name, "__name__", measure_value::double FROM metrics.names ORDER BY 3';
    expect(await rowsOf(server.query, sql)).toEqual([
      ['a.b', 'a:b', '1.0'],
      ['a.b', null, '2.0'],
    ]);
  });

  test('keeps labels that cannot be columns as JSON', async () => {
    const long = 'l'.repeat(100);
    const sent = [one({ __name__: 'odd', time: 'noon', 'a:b': 'c', [long]: 'x', job: 'j' }, 1)];
    expect((await post('/api/v1/write?db=metrics/odd', requestOf(sent))).status).toBe(204);
    const sql = `SELECT job, json_extract_scalar("__labels__", '$.time') FROM metrics.odd`;
    expect(await rowsOf(server.query, sql)).toEqual([['j', 'noon']]);
  });

  test('version 2 stores the same data, and reports how much was written', async () => {
    const sent = [one({ __name__: 'second', job: 'a' }, 1), one({ __name__: 'second' }, 2)];
    const response = await post('/api/v1/write?db=metrics/second', request2Of(sent), VERSION_2);
    expect(response.status).toBe(204);
    expect(response.headers.get('x-prometheus-remote-write-samples-written')).toBe('2');
    const sql = 'SELECT job, measure_value::double FROM metrics.second ORDER BY 2';
    expect(await rowsOf(server.query, sql)).toEqual([
      ['a', '1.0'],
      [null, '2.0'],
    ]);
    const broken = Buffer.from([5 * 8 + 2, 4, 1 * 8 + 2, 2, 7, 8]);
    expect((await post('/api/v1/write?db=metrics/second', broken, VERSION_2)).status).toBe(400);
  });
});

describe('remote read', () => {
  const series = [
    {
      labels: { __name__: 'load', host: 'a', time: 'noon' },
      samples: [
        [1, NOW - 1000n],
        [2, NOW],
      ],
    },
    one({ __name__: 'load', host: 'b' }, 3),
    one({ __name__: 'job:load:sum', zone: "it's" }, 4),
    one({ __name__: 'load', host: 'old' }, 5, NOW - 3_600_000n),
  ] as const satisfies readonly SentSeries[];
  const name = (type: number, value: string): SentMatcher => ({ type, name: '__name__', value });

  beforeAll(async () => {
    expect((await post('/api/v1/write?db=metrics', requestOf(series))).status).toBe(204);
  });

  test('returns what was written, with all its labels', async () => {
    const found = await read([name(0, 'load')]);
    expect(found).toHaveLength(2);
    expect(found).toContainEqual({ labels: series[0].labels, values: [1, 2] });
    expect(found).toContainEqual({ labels: series[1].labels, values: [3] });
    expect(await read([name(0, 'job:load:sum')])).toEqual([
      { labels: series[2].labels, values: [4] },
    ]);
  });

  test('reads the full time range when Prometheus requests series without one', async () => {
    // The bounds that Prometheus then sends, in milliseconds, are outside the range of nanoseconds.
    const always = [-9_223_309_901_257_974_000n, 9_223_309_901_257_974_999n] as const;
    const found = await read([name(0, 'load')], always);
    expect(found.flatMap((each) => each.values).toSorted()).toEqual([1, 2, 3, 5]);
  });

  test('supports all four label matchers, including on an absent label', async () => {
    const values = async (...matchers: SentMatcher[]) =>
      (await read(matchers)).flatMap((each) => each.values).toSorted();
    expect(await values(name(2, '.*load.*'))).toEqual([1, 2, 3, 4]);
    expect(await values(name(2, 'oad'))).toEqual([]);
    expect(await values(name(3, 'load'))).toEqual([4]);
    const load = name(0, 'load');
    expect(await values(load, { type: 1, name: 'host', value: 'a' })).toEqual([3]);
    expect(await values(load, { type: 0, name: 'time', value: '' })).toEqual([3]);
    expect(await values(load, { type: 0, name: 'time', value: 'noon' })).toEqual([1, 2]);
    expect(await values(name(1, 'load'), { type: 0, name: 'zone', value: "it's" })).toEqual([4]);
    expect(await values(load, { type: 0, name: 'nowhere', value: '' })).toEqual([1, 2, 3]);
    expect(await values(name(0, 'unheard_of'))).toEqual([]);
  });
});
