/** Tests how OTLP requests become records. Most are written as JSON, which is converted first. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { field } from '../../../test/support/clients/messages.ts';
import { attributesOf, exportOf, gauge } from '../../../test/support/clients/otlp.ts';
import { readBody } from '../../../test/support/components/line-reader.ts';
import { expectClientError, FUZZ_RUNS, mutated } from '../../../test/support/inputs/mutations.ts';
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import { nextTurn } from '../../host/timers.ts';
import { MetricExtras } from '../common/metric-extras.ts';
import { protobufFromJson } from './json-request.ts';
import { MetricsReader } from './metrics-reader.ts';
import { PointReport } from './point-report.ts';
import { SeriesCache } from './series-finder.ts';
import { SeriesStarts } from './series-starts.ts';

const cache = new SeriesCache();

function readProtobuf(body: Buffer, sliceBytes = BODY_BYTES_PER_TURN) {
  const report = new PointReport();
  const extras = new MetricExtras();
  const starts = new SeriesStarts(extras);
  const pass = () =>
    readBody((writer) => new MetricsReader({ body, writer, report, extras, starts }, cache), {
      sliceBytes,
    });
  const { reader, records, pauses } = pass();
  if (reader.damage) throw reader.damage;
  report.hasStoredTotals = true;
  if (reader.hasMore) records.push(...pass().records);
  records.sort((a, b) => a.line - b.line);
  const rows = records.map(
    (each) => [each.measureName, each.dimensions, each.fields['']![1]] as const,
  );
  const times = records.map(({ time }) => time);
  report.finish();
  const markers = extras.markers.map(({ series, value }) => `${series.form.measureName} ${value}`);
  return {
    rows,
    times,
    errors: report.errors.map(({ reason }) => reason),
    report,
    pauses,
    markers,
  };
}

const protobufOf = (request: object | string) =>
  protobufFromJson(Buffer.from(typeof request === 'string' ? request : JSON.stringify(request)));
const read = async (request: object | string) => readProtobuf(await protobufOf(request));

const HOST = { host: 'a' };
const POINT = { timeUnixNano: '5', attributes: attributesOf(HOST) };
const histogram = (point: object) => ({
  name: 'h',
  histogram: { dataPoints: [{ ...POINT, ...point }] },
});
const one = (point: object) => exportOf(gauge('g', { ...POINT, asDouble: 1, ...point }));
/** A request whose point has the members that are given as JSON text. */
const withText = (members: string) =>
  JSON.stringify(exportOf(gauge('g', { ...POINT, x: 0 }))).replace('"x":0', members);

const EVERY_TYPE = exportOf(
  gauge('g', { ...POINT, asDouble: -0.5 }, { ...POINT, asInt: '-7' }),
  {
    name: 's',
    unit: 'By',
    sum: { dataPoints: [{ ...POINT, asInt: 0 }], aggregationTemporality: 1 },
  },
  { name: 's', sum: { dataPoints: [{ ...POINT, asDouble: 2.5 }], aggregationTemporality: 2 } },
  histogram({
    count: 6,
    sum: 9,
    min: 0,
    max: 4,
    bucketCounts: [1, '0', 5],
    explicitBounds: [0, 2.5],
  }),
  {
    name: 'q',
    summary: {
      dataPoints: [
        { ...POINT, count: 2, quantileValues: [{ value: 1 }, { quantile: 0.5, value: 'NaN' }] },
      ],
    },
  },
);

describe('data points', () => {
  test('of every type become records, also when their series are cached', async () => {
    for (let round = 0; round < 2; round++) {
      const { rows, report } = await read(EVERY_TYPE);
      expect(rows).toEqual([
        ['g', HOST, -0.5],
        ['g', HOST, -7],
        ['s', { ...HOST, __temporality__: 'delta', __unit__: 'By' }, 0],
        ['s', { ...HOST, __temporality__: 'cumulative' }, 2.5],
        ['h_count', HOST, 6],
        ['h_sum', HOST, 9],
        ['h_min', HOST, 0],
        ['h_max', HOST, 4],
        ['h_bucket', { ...HOST, le: '0' }, 1],
        ['h_bucket', { ...HOST, le: '2.5' }, 1],
        ['h_bucket', { ...HOST, le: 'Infinity' }, 6],
        ['q_count', HOST, 2],
        ['q_sum', HOST, 0],
        ['q', { ...HOST, quantile: '0' }, 1],
      ]);
      expect(report).toMatchObject({ stored: 6, failed: 0 });
    }
  });

  test('of a histogram need no sum, extremes or buckets, and may have an infinite bound', async () => {
    const infinite = { count: 3, bucketCounts: [3, 0], explicitBounds: ['Infinity'] };
    const { rows } = await read(
      exportOf(histogram({ min: 'Infinity', max: '-Infinity' }), histogram(infinite)),
    );
    expect(rows).toEqual([
      ['h_count', HOST, 0],
      ['h_count', HOST, 3],
      ['h_bucket', { ...HOST, le: 'Infinity' }, 3],
    ]);
  });

  test('without a recorded value end their series', async () => {
    const { rows, markers } = await read(
      exportOf(gauge('g', { ...POINT, flags: 1, asDouble: 'NaN' }), histogram({ flags: 3 })),
    );
    expect(rows).toEqual([]);
    expect(markers).toEqual(['g true', 'h_count true', 'h_sum true']);
  });

  const nested = (depth: number): object =>
    depth === 0 ? { intValue: 1 } : { arrayValue: { values: [nested(depth - 1)] } };
  const valid = { ...POINT, asDouble: 1 };

  test.each<[object, string]>([
    [gauge('g', { ...POINT, asDouble: null }), 'has no value'],
    [gauge('g', { asDouble: 1 }), 'has no timestamp'],
    [gauge('g', { ...valid, timeUnixNano: `${2n ** 63n}` }), 'out of range'],
    [gauge('', valid), 'has no name'],
    [gauge('n'.repeat(100_000), valid), 'more than 256 bytes'],
    [
      gauge('g', { ...valid, attributes: attributesOf({ a: 'b', long: 'x'.repeat(13_000) }) }),
      "'long'",
    ],
    [gauge('g', { ...valid, attributes: attributesOf({ a: 'x'.repeat(70_000) }) }), '65536 bytes'],
    [gauge('g', { ...valid, attributes: [{ key: 'a', value: nested(9) }] }), 'deeper than 8'],
    [histogram({ bucketCounts: [1], explicitBounds: [1] }), 'needs 2 bucket counts, not 1'],
    [histogram({ bucketCounts: [1, 1, 1], explicitBounds: [2, 2] }), 'do not increase'],
    [histogram({ count: `${2n ** 53n}` }), '2^53'],
    [{ name: 'e', exponentialHistogram: { dataPoints: [POINT] } }, 'e: exponential histograms'],
    [
      { name: 'f', typeOfTheFuture: { dataPoints: [POINT] } },
      'f: the metric has no data of a known',
    ],
  ])('are rejected one by one (%#)', async (metric, reason) => {
    const { rows, errors } = await read(exportOf(metric, gauge('kept', valid)));
    expect(errors).toEqual([expect.stringContaining(reason)]);
    expect(errors[0]!.length).toBeLessThan(400);
    expect(rows).toEqual([['kept', HOST, 1]]);
  });

  test('have their values that are not finite set aside', async () => {
    const { rows, markers } = await read(exportOf(histogram({ sum: 'NaN', max: 'Infinity' })));
    expect(rows).toEqual([['h_count', HOST, 0]]);
    expect(markers).toEqual(['h_sum NaN', 'h_max Infinity']);
  });
});

describe('attributes', () => {
  const labelsOf = async (request: object) =>
    (await read(request)).rows.map(([, labels]) => labels);

  test('of every type become strings', async () => {
    const map = [
      { key: 'z', value: { intValue: '9007199254740993' } },
      { key: 'a', value: {} },
    ];
    const values = {
      bool: { boolValue: false },
      int: { intValue: '-9223372036854775808' },
      double: { doubleValue: 0.1 },
      nan: { doubleValue: 'NaN' },
      bytes: { bytesValue: '_-8' },
      array: { arrayValue: { values: [{ stringValue: 'ü"' }, { boolValue: true }] } },
      map: { kvlistValue: { values: map } },
      empty: { stringValue: '' },
      absent: undefined,
    };
    const attributes = Object.entries(values).map(([key, value]) => ({ key, value }));
    expect(await labelsOf(one({ attributes }))).toEqual([
      {
        __empty__: '["point.absent","point.empty"]',
        bool: 'false',
        int: '-9223372036854775808',
        double: '0.1',
        nan: 'NaN',
        bytes: '/+8=',
        array: '["ü\\"",true]',
        map: '{"a":null,"z":9007199254740993}',
      },
    ]);
  });

  test('that collide keep all their values', async () => {
    const point = {
      count: 1,
      bucketCounts: [1],
      attributes: attributesOf({ a: 'p', le: 'x', same: '1' }),
    };
    const scope = {
      name: 'lib',
      version: '2',
      attributes: attributesOf({ a: 's', __name__: 'n' }),
    };
    const resource = { attributes: attributesOf({ a: 'r', same: '1' }) };
    const scopeMetrics = [{ metrics: [histogram(point)], scope }];
    const shared = {
      a: 'p',
      'scope.a': 's',
      'resource.a': 'r',
      'point.le': 'x',
      'scope.__name__': 'n',
      same: '1',
      'otel.scope.name': 'lib',
      'otel.scope.version': '2',
    };
    expect(await labelsOf({ resourceMetrics: [{ scopeMetrics, resource }] })).toEqual([
      shared,
      { ...shared, le: 'Infinity' },
    ]);
  });

  test('that cannot be dimensions are kept as JSON, in any order of arrival', async () => {
    const attributes = attributesOf({ time: 't', 'a:b': 'c', ok: '1' });
    for (const sent of [attributes, attributes.toReversed()]) {
      expect(await labelsOf(one({ attributes: sent }))).toEqual([
        { ok: '1', __labels__: '{"a:b":"c","time":"t"}' },
      ]);
    }
  });

  test('of one resource are not taken for those of another', async () => {
    const { scopeMetrics } = one({}).resourceMetrics[0]!;
    const of = (pod: string) => ({ resource: { attributes: attributesOf({ pod }) }, scopeMetrics });
    const { rows, errors } = await read({
      resourceMetrics: ['1', 'x'.repeat(13_000), '2'].map(of),
    });
    expect(rows.map(([, { pod }]) => pod)).toEqual(['1', '2']);
    expect(errors).toEqual(["g: the attributes take more than 12288 bytes; the largest is 'pod'"]);
  });

  test('that are not UTF-8 reject their point', async () => {
    const body = await protobufOf(one({ attributes: attributesOf({ a: '~' }) }));
    body[body.indexOf('~')] = 0xff;
    expect(readProtobuf(body).errors).toEqual(['g: an attribute value is not valid UTF-8']);
  });
});

describe('JSON', () => {
  test.each(['9007199254740993', '"9007199254740993"', '9.007199254740993e15'])(
    'keeps every digit of %s',
    async (digits) => {
      const { rows, times } = await read(withText(`"asInt":${digits},"timeUnixNano":${digits}`));
      expect(rows).toEqual([
        ['g', HOST, 2 ** 53],
        ['g_exact', HOST, 2n ** 53n + 1n],
      ]);
      expect(times).toEqual([2n ** 53n + 1n, 2n ** 53n + 1n]);
    },
  );

  test.each([
    '"asDouble":"1.5"',
    '"as_double":15e-1',
    '"asInt":null, "flags":null, "asDouble" : 1.5',
    '"new":{"asDouble":[1,{"a":null}]},"constructor":1,"asDouble":1.5,"exemplars":[{"spanId":"0F"}]',
  ])('reads %s', async (members) => {
    expect((await read(withText(members))).rows).toEqual([['g', HOST, 1.5]]);
  });

  test.each([
    ['', 'not a JSON object'],
    ['{} {}', 'not valid JSON at character 3'],
    ['{"resourceSpans":[]}', 'only metrics are supported'],
    ['{"resourceMetrics":{}}', 'must be an array'],
    ['{"resourceMetrics":[null]}', 'must be an object'],
    [`{"a":${'['.repeat(100)}`, 'nested deeper than 64 levels'],
    [withText('"asInt":1.5'), 'must be a signed 64-bit integer'],
    [withText('"asInt":"9223372036854775808"'), 'must be a signed 64-bit integer'],
    [withText('"timeUnixNano":-1'), 'must be an unsigned 64-bit integer'],
    [withText('"asDouble":""'), 'must be a number'],
    [withText('"asDouble":[1]'), 'must be a number'],
    [exportOf({ sum: { aggregationTemporality: 'DELTA' } }), 'names of enum values'],
    [exportOf({ sum: {}, gauge: {} }), 'more than one type of data'],
  ])('is rejected as a whole (%#)', async (request, reason) => {
    await expect(read(request)).rejects.toThrow(reason);
  });

  test('is converted in slices, even within an unknown field', async () => {
    let turns = 0;
    let isDone = false;
    const converting = protobufOf({ unknown: new Array(5 * BODY_BYTES_PER_TURN).fill(0) });
    void converting.then(() => {
      isDone = true;
    });
    for (; !isDone; turns++) await nextTurn();
    expect(turns).toBeGreaterThanOrEqual(9);
  });
});

describe('any body', async () => {
  const attributes = [{ key: 'k', value: { kvlistValue: { values: attributesOf(HOST) } } }];
  const resourceMetrics = [{ ...EVERY_TYPE.resourceMetrics[0], resource: { attributes } }];
  const json = Buffer.from(JSON.stringify({ resourceMetrics }));
  const protobuf = await protobufFromJson(json);

  function checkSlices(body: Buffer): void {
    const outcome = (sliceBytes: number) => {
      const { rows, errors } = readProtobuf(body, sliceBytes);
      return { rows, errors };
    };
    try {
      expect(outcome(1)).toEqual(outcome(1e9));
    } catch (error) {
      expectClientError(error);
    }
  }

  test('that is truncated is rejected', async () => {
    for (let length = 1; length < protobuf.length; length++) {
      expect(() => readProtobuf(protobuf.subarray(0, length))).toThrow('not the protobuf message');
    }
    for (let length = 1; length < json.length; length++) {
      await expect(protobufFromJson(json.subarray(0, length))).rejects.toMatchObject({
        name: 'SerializationException',
      });
    }
  });

  test('of mutated protobuf is read or rejected', async () => {
    const byte = fc.oneof(fc.nat(255), fc.constantFrom(0, 0x0a, 0x12, 0x32, 0x3a, 0x80, 0xff));
    // Replacing bytes keeps the outer lengths valid, so that the inner decoders are reached.
    const replaced = fc
      .array(fc.tuple(fc.nat(protobuf.length - 1), byte), { minLength: 1, maxLength: 4 })
      .map((edits) => edits.reduce((all, [at, value]) => all.with(at, value), [...protobuf]));
    const bodies = fc.oneof(replaced, mutated([[...protobuf]], byte));
    await fc.assert(
      fc.property(bodies, (body) => checkSlices(Buffer.from(body))),
      FUZZ_RUNS,
    );
  });

  test('of mutated JSON is read or rejected', async () => {
    const bodies = mutated([[...json]], fc.constantFrom(...Buffer.from('{}[]",:-0e9.n\\é')));
    const check = (body: readonly number[]) =>
      protobufFromJson(Buffer.from(body)).then(checkSlices, expectClientError);
    await fc.assert(fc.property(bodies, check), FUZZ_RUNS);
  });

  test('of zeros is not taken for an empty request', () => {
    expect(() => readProtobuf(Buffer.alloc(10))).toThrow('not the protobuf message');
  });

  test('of unknown fields is read in slices at every level', () => {
    const unknown = [...Buffer.alloc(BODY_BYTES_PER_TURN, '\x78\x00')];
    for (const path of [[], [1], [1, 2], [1, 2, 2], [1, 2, 2, 7]]) {
      const body = path.reduceRight((inner, number) => field(number, inner), unknown);
      expect(readProtobuf(Buffer.from(body)).pauses).toBeGreaterThan(10);
    }
  });
});
