/** The requests of each protocol. All series report once in each round, always in the same order. */
import { Random } from '../lib/random.ts';
import { type CpuRow, cpuRows } from '../lib/tsbs/cpu-data.ts';
import { batches, lineOf, recordOf } from '../lib/tsbs/formats.ts';
import { FROM_MS, otlpBodies, remoteWriteBodies } from './samples.ts';

export interface Size {
  readonly series: number;
  readonly rows: number;
}

export interface Workload {
  readonly rows: number;
  /** Undefined for the Timestream API. */
  readonly path?: string;
  readonly headers?: string;
  readonly connections: number;
  /** Where VictoriaMetrics takes these bodies, or else the workload that has the same rows. */
  readonly peer?: { readonly path?: string; readonly workload?: string };
  bodies(size: Size): Iterable<Uint8Array>;
}

const LINES = { count: 5000, separator: '' };
const PROTOBUF = 'content-type: application/x-protobuf\r\n';

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  records: {
    rows: 3_000_000,
    connections: 32,
    peer: { workload: 'lines' },
    *bodies(size) {
      for (const records of batches(hostRows(size), {
        count: 100,
        write: recordOf,
        separator: ',',
      }))
        yield Buffer.from(`{"DatabaseName":"bench","TableName":"loaded","Records":[${records}]}`);
    },
  },
  lines: {
    rows: 3_000_000,
    path: '/api/v2/write?bucket=bench/loaded',
    connections: 4,
    peer: { path: '/write' },
    bodies: (size) => encoded(batches(hostRows(size), { ...LINES, write: lineOf })),
  },
  events: {
    rows: 3_000_000,
    path: '/api/v2/write?bucket=bench/loaded',
    connections: 4,
    bodies: (size) => encoded(batches(webRequests(size), { ...LINES, write: String })),
  },
  'remote-write': {
    rows: 36_000_000,
    path: '/api/v1/write?db=bench/loaded',
    headers: `${PROTOBUF}content-encoding: snappy\r\n`,
    connections: 4,
    peer: { path: '/api/v1/write' },
    bodies: ({ series, rows }) => remoteWriteBodies(series, rows),
  },
  otlp: {
    rows: 20_000_000,
    path: '/v1/metrics?db=bench/loaded',
    headers: PROTOBUF,
    connections: 4,
    peer: { path: '/opentelemetry/v1/metrics' },
    bodies: ({ series, rows }) => otlpBodies(series, rows),
  },
};

function* encoded(texts: Iterable<string>): Iterable<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

/** The rows of TSBS, with ten tags and ten values. */
function* hostRows({ series, rows }: Size): Iterable<CpuRow> {
  const all = cpuRows({ hosts: series, hours: Infinity }, FROM_MS);
  for (let row = 0; row < rows; row++) yield all.next().value;
}

/** Each has four strings: a unique one, two with skewed frequencies, and one with few values. */
function* webRequests({ series, rows }: Size): Iterable<string> {
  const random = new Random(1);
  const skewed = (count: number) => random.whole(0, random.whole(0, Math.ceil(count)));
  const hex = () => random.whole(2 ** 28, 2 ** 31).toString(16);
  for (let row = 0; row < rows; row++) {
    const pod = random.whole(0, series - 1);
    yield `request,pod=pod-${pod},service=service-${pod % 20} ` +
      `url="https://shop.example.com/products/${skewed(rows / 8)}?source=list",` +
      `visitor="visitor-${skewed(rows / 25)}",trace_id="${hex()}${hex()}${hex()}${hex()}",` +
      `agent="Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/${100 + skewed(40)}.0",` +
      `status=${random.chance(0.98) ? 200 : 500}i,latency=${skewed(9999) / 10} ${FROM_MS + row}000000\n`;
  }
}
