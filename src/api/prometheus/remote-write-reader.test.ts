import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  field,
  requestOf,
  type SentSeries,
  seriesOf,
} from '../../../test/support/clients/messages.ts';
import { readBody } from '../../../test/support/components/line-reader.ts';
import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { ServiceError } from '../../base/errors.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { chargeSeries, type Series } from '../../ingest/api.ts';
import { WriteReport } from '../common/write-report.ts';
import { RemoteWriteReader } from './remote-write-reader.ts';

const known = new BytesCache<Series | string>(seriesCaches, chargeSeries);

function readAll(body: Buffer) {
  const report = new WriteReport();
  const read = readBody((writer) => new RemoteWriteReader({ body, writer, report }, known));
  const records = read.records.map(({ measureName, dimensions, fields, time }) => ({
    name: measureName,
    labels: dimensions,
    value: fields['']![1],
    time,
  }));
  return { records, report, markers: read.reader.extras.markers };
}

const one = (labels: Record<string, string>, value = 1, time = 5n): SentSeries => ({
  labels,
  samples: [[value, time]],
});

describe('a remote write request', () => {
  test('has a record for each sample', () => {
    const { records, report } = readAll(
      requestOf([
        {
          labels: { __name__: 'up', job: 'node', le: '' },
          samples: [
            [1, 1000n],
            [0, -2000n],
          ],
        },
        one({ __name__: 'job:up:sum', job: 'node' }, 0.25, 1_700_000_000_123n),
        one({ __name__: 'lonely' }),
      ]),
    );
    expect(report.failed).toBe(0);
    expect(records).toEqual([
      { name: 'up', labels: { job: 'node' }, value: 1, time: 1_000_000_000n },
      { name: 'up', labels: { job: 'node' }, value: 0, time: -2_000_000_000n },
      {
        name: 'job.up.sum',
        labels: { job: 'node', __name__: 'job:up:sum' },
        value: 0.25,
        time: 1_700_000_000_123_000_000n,
      },
      { name: 'lonely', labels: { __name__: 'lonely' }, value: 1, time: 5_000_000n },
    ]);
  });

  test('of many series, again and again, tells them apart', () => {
    const series = Array.from({ length: 350 }, (_, i) =>
      one({ __name__: `m${i % 7}`, host: `h${i}` }, i, BigInt(i)),
    );
    for (const sent of [series, series.toReversed(), series]) {
      expect(readAll(requestOf(sent)).records).toEqual(
        sent.map(({ labels, samples: [[value, time] = [0, 0n]] }) => ({
          name: labels['__name__'],
          labels: { host: labels['host'] },
          value,
          time: time * 1_000_000n,
        })),
      );
    }
  });

  test('sets aside values that are not finite, and skips exemplars', () => {
    const values = [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 2];
    const series = seriesOf({
      labels: { __name__: 'm', a: 'b' },
      samples: values.map((value, i) => [value, BigInt(i)] as const),
    });
    const body = [...field(3, [8, 1]), ...field(1, [...series, ...field(3, [])])];
    const { records, markers } = readAll(Buffer.from(body));
    expect(records).toMatchObject([{ value: 2 }]);
    expect(markers).toMatchObject(
      values.slice(0, 3).map((value, at) => ({ value, timeLo: at * 1e6 })),
    );
  });

  test.each([
    ['without a name', one({ job: 'x' }), 'no metric name'],
    ['of a time beyond 64 bits', one({ __name__: 'm' }, 1, 2n ** 62n), 'outside the range'],
  ])('reports a series %s, and takes the others', (_, series, fault) => {
    const { records, report } = readAll(requestOf([series, one({ __name__: 'ok' })]));
    expect(records).toMatchObject([{ name: 'ok' }]);
    expect(report.errors).toMatchObject([{ position: 1, reason: expect.stringContaining(fault) }]);
  });

  test('gathers the labels that cannot be dimensions', () => {
    const many = Array.from({ length: 200 }, (_, i) => [`l${i}`, `${i}`] as const);
    const sent = [
      one({ __name__: 'a', time: 'x', 'b:c': 'y', ['l'.repeat(61)]: 'z', job: 'j' }),
      one({ __name__: 'b', ...Object.fromEntries(many) }),
    ];
    const { records } = readAll(requestOf(sent));
    const labels = records.map((record) => (record as { labels: Record<string, string> }).labels);
    const [few = {}, most = {}] = labels;
    expect(few['job']).toBe('j');
    expect(JSON.parse(few['__labels__'] ?? '')).toEqual({
      time: 'x',
      'b:c': 'y',
      ['l'.repeat(61)]: 'z',
    });
    expect(Object.keys(most)).toHaveLength(128);
    const { __labels__: rest = '', ...own } = most;
    expect({ ...own, ...JSON.parse(rest) }).toEqual(Object.fromEntries(many));
  });

  test('reports native histograms', () => {
    const series = [...seriesOf({ labels: { __name__: 'm' }, samples: [] }), ...field(4, [])];
    expect(readAll(Buffer.from(field(1, series))).report.errors).toMatchObject([
      { reason: 'm: native histograms are not stored' },
    ]);
  });

  test('of any bytes, or cut off, is read or refused', async () => {
    const whole = requestOf([one({ __name__: 'm', a: 'b' }), one({ __name__: 'n' })]);
    const bodies = fc.oneof(
      fc.uint8Array({ maxLength: 80 }),
      fc.tuple(fc.nat(whole.length - 1), fc.nat(255)).map(([at, byte]) => {
        const broken = Buffer.from(whole);
        broken[at] = byte;
        return broken;
      }),
      fc.nat(whole.length).map((end) => whole.subarray(0, end)),
    );
    await fc.assert(
      fc.property(bodies, (bytes) => {
        try {
          readAll(Buffer.from(bytes));
        } catch (error) {
          expect(error).toBeInstanceOf(ServiceError);
        }
      }),
      { numRuns: 3000 },
    );
  });
});
