/**
 * Compares snappy.ts with hyparquet's decompressor, and measures the compression of responses, each
 * next to the cost of the whole request. Times are CPU milliseconds per request, without HTTP.
 *
 * A write has 2,000 series of one sample each, which is Prometheus's default batch size. A read
 * returns 100 series of 240 samples from a canned query result, so its time excludes the query.
 *
 *     npx vitest bench --run --project unit snappy
 */
import { serialize } from 'node:v8';
import { snappyUncompress } from 'hyparquet';
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { bench, describe } from 'vitest';
import { accessOf } from '../../../test/support/access-of.ts';
import { CPU_TIME } from '../../../test/support/cpu-time.ts';
import { readRequestOf, requestOf } from '../../../test/support/messages.ts';
import { newIngest } from '../../../test/support/new-ingest.ts';
import { NO_AUDIT_LOG } from '../../../test/support/no-audit-log.ts';
import { NO_QUERIES } from '../../../test/support/no-queries.ts';
import { assert, assertDefined } from '../../base/assert.ts';
import { createRegistry } from '../../host/metrics.ts';
import type { QueryService } from '../../query/execute/api.ts';
import { endpointMetrics } from '../common/metrics.ts';
import { ProtocolEndpoints } from '../common/protocol-endpoints.ts';
import { decompressSnappy } from './snappy.ts';

const SCRAPE_INTERVAL_MS = 15_000;
/** Each write has new timestamps. The benchmark runs a fixed number of them. */
const WRITES = { warmupIterations: 40, iterations: 80, warmupTime: 0, time: 0 };

const world = await newIngest();
const nowMs = Math.floor(world.clock.nowMs());

function labelsOf(series: number): Record<string, string> {
  return {
    __name__: `node_cpu_seconds_total_${series % 5}`,
    cpu: `${Math.floor(series / 5) % 8}`,
    instance: `host-${Math.floor(series / 40)}.example.com:9100`,
    job: 'node',
    mode: 'user',
  };
}

/** Returns a counter that has two decimal places, as CPU seconds do. */
function counter(series: number, scrape: number): number {
  return (series * 7919 + scrape * 1000 + ((scrape * scrape * 31 + series) % 997)) / 100;
}

function writeRequest(scrape: number): Buffer {
  const timeMs = BigInt(nowMs - 1_800_000 + scrape * SCRAPE_INTERVAL_MS);
  return requestOf(
    Array.from({ length: 2000 }, (_, series) => ({
      labels: labelsOf(series),
      samples: [[counter(series, scrape), timeMs]],
    })),
  );
}

/** Returns the rows of the remote read query, as a page of typed values. */
function queryRows(): Buffer {
  const rows = Array.from({ length: 100 * 240 }, (_, row) => {
    const [series, scrape] = [Math.floor(row / 240), row % 240];
    const [name, ...labels] = Object.values(labelsOf(series));
    return [name, BigInt(nowMs + scrape * SCRAPE_INTERVAL_MS), counter(series, scrape), ...labels];
  });
  return serialize(rows);
}

const rows = queryRows();
const queries: QueryService = {
  ...NO_QUERIES,
  query: async () => ({
    queryId: 'q1',
    columns: [],
    nextToken: undefined,
    rows,
    progressPercentage: 100,
    bytesScanned: 0,
  }),
};
const endpoints = new ProtocolEndpoints({
  access: accessOf(),
  metrics: endpointMetrics(createRegistry()),
});
endpoints.open({ ...world, queries, auditLog: NO_AUDIT_LOG, region: 'us-east-1' });

async function post(path: string, body: Uint8Array): Promise<Uint8Array> {
  const route = assertDefined(
    endpoints.routes.find((each) => each.path === path),
    path,
  );
  const head = { query: new URLSearchParams('db=iot/prometheus'), headers: {} };
  await route.admit?.(head);
  const page = await route.handle(Buffer.from(body), head, () => new AbortController().signal);
  assert(page.status < 300, `${path} responded with status ${page.status}`);
  return Buffer.from(page.body as Uint8Array);
}

const writes = Array.from({ length: WRITES.warmupIterations + WRITES.iterations + 5 }, (_, i) =>
  snappyCompress(writeRequest(i)),
);
const nextWrite = () => post('/api/v1/write', assertDefined(writes.shift(), 'a prepared write'));
await nextWrite();

const request = writeRequest(0);
const block = snappyCompress(request);
describe(`a remote write of ${request.length} bytes, compressed to ${block.length}`, () => {
  bench('whole request', async () => void (await nextWrite()), { ...CPU_TIME, ...WRITES });
  bench('decompress: snappy.ts', () => void decompressSnappy(block, request.length), CPU_TIME);
  bench(
    'decompress: hyparquet',
    () => snappyUncompress(block, Buffer.allocUnsafe(request.length)),
    CPU_TIME,
  );
});

const read = () => post('/api/v1/read', snappyCompress(readRequestOf(0n, BigInt(nowMs), [])));
const response = decompressSnappy(await read(), Number.POSITIVE_INFINITY);
const compressedLength = snappyCompress(response).length;
describe(`a remote read of ${response.length} bytes, compressed to ${compressedLength}`, () => {
  bench('whole request', async () => void (await read()), CPU_TIME);
  bench('compress: hyparquet-writer', () => void snappyCompress(response), CPU_TIME);
});
