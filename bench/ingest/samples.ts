/**
 * Scrapes of machines, as remote write and as OTLP. A machine has 25 metrics of 20 series each, and
 * its own offset within the interval. Half of the metrics are counters.
 */

import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { ProtobufWriter } from '../../src/codecs/protobuf/api.ts';
import { Random } from '../lib/random.ts';
import { END_MS } from '../lib/tsbs/cpu-data.ts';

/** Even the longest run ends before now, so that its tiles are sealed as soon as they are cut. */
export const FROM_MS = END_MS - 30 * 86_400_000;
const INTERVAL_MS = 15_000;
const PER_METRIC = 20;
const PER_MACHINE = 500;
const MACHINES_PER_REQUEST = 4;

type Labels = Readonly<Record<string, string>>;

/** The encoded samples of a machine. Each value is followed by the tag of its time, and that. */
interface Template {
  readonly bytes: Buffer;
  readonly values: readonly number[];
}

/** Stands for a value, so that its position can be found. */
const PLACEHOLDER = Math.PI;

export function* remoteWriteBodies(series: number, rows: number): Iterable<Uint8Array> {
  const timeOf = (ms: number) => message((time) => time.int64(2, BigInt(ms)));
  const sample = Buffer.concat([message((value) => value.double(1, PLACEHOLDER)), timeOf(FROM_MS)]);
  const encode = (machine: Labels, metrics: ReturnType<typeof metricsOf>) =>
    metrics.flatMap(({ name, points }) =>
      points.map((own) => {
        const labels = Object.entries({ __name__: name, ...own, ...machine }).sort();
        const pairs = labels.map(([key, value]) => field(1, field(1, key), field(2, value)));
        return field(1, ...pairs, field(2, sample));
      }),
    );
  for (const body of bodiesOf(series, rows, { encode, timeOf })) yield snappyCompress(body);
}

export function otlpBodies(series: number, rows: number): Iterable<Uint8Array> {
  const timeOf = (ms: number) => message((time) => time.fixed64(3, BigInt(ms) * 1_000_000n));
  const sample = Buffer.concat([message((value) => value.double(4, PLACEHOLDER)), timeOf(FROM_MS)]);
  const attributes = (number: number, labels: Labels) =>
    Object.entries(labels).map(([key, value]) =>
      field(number, field(1, key), field(2, field(1, value))),
    );
  const encode = (machine: Labels, metrics: ReturnType<typeof metricsOf>) => {
    const gauges = metrics.map(({ name, points }) => {
      const encoded = points.map((own) => field(1, ...attributes(7, own), sample));
      return field(2, field(1, name), field(5, ...encoded));
    });
    return [field(1, field(1, ...attributes(1, machine)), field(2, ...gauges))];
  };
  return bodiesOf(series, rows, { encode, timeOf });
}

interface Protocol {
  encode(machine: Labels, metrics: ReturnType<typeof metricsOf>): readonly Buffer[];
  timeOf(ms: number): Buffer;
}

function* bodiesOf(series: number, rows: number, protocol: Protocol): Iterable<Buffer> {
  if (series % PER_MACHINE !== 0 || rows % (PER_MACHINE * MACHINES_PER_REQUEST) !== 0)
    throw new Error(`samples need a multiple of ${PER_MACHINE} series, and of 2,000 rows`);
  const templates = Array.from({ length: series / PER_MACHINE }, (_, machine) =>
    templateOf(machine, protocol),
  );
  const random = new Random(1);
  const counters = new Float64Array(series);
  const scrapeOf = (scrape: number): Buffer => {
    const machine = scrape % templates.length;
    const { bytes, values } = templates[machine]!;
    const time = protocol.timeOf(FROM_MS + Math.floor((scrape * INTERVAL_MS) / templates.length));
    for (const [at, offset] of values.entries()) {
      const step = random.whole(0, 999);
      const id = machine * PER_MACHINE + at;
      counters[id]! += step;
      bytes.writeDoubleLE(at < PER_MACHINE / 2 ? counters[id]! : step / 10, offset);
      bytes.set(time, offset + 8);
    }
    return Buffer.from(bytes);
  };
  for (let first = 0; first < rows / PER_MACHINE; first += MACHINES_PER_REQUEST)
    yield Buffer.concat(
      Array.from({ length: MACHINES_PER_REQUEST }, (_, at) => scrapeOf(first + at)),
    );
}

function templateOf(machine: number, { encode }: Protocol): Template {
  const labels = {
    instance: `node-${machine}.example:9100`,
    job: 'node',
    zone: `zone-${machine % 3}`,
  };
  const bytes = Buffer.concat(encode(labels, metricsOf()));
  const placeholder = Buffer.from(Float64Array.of(PLACEHOLDER).buffer);
  const values = [];
  for (let at = bytes.indexOf(placeholder); at >= 0; at = bytes.indexOf(placeholder, at + 8))
    values.push(at);
  return { bytes, values };
}

function metricsOf(): readonly { readonly name: string; readonly points: readonly Labels[] }[] {
  const points = Array.from({ length: PER_METRIC }, (_, at) => ({
    device: `device${at >> 2}`,
    mode: ['idle', 'system', 'user', 'wait'][at & 3]!,
  }));
  return Array.from({ length: PER_MACHINE / PER_METRIC }, (_, at) => ({
    name: `node_resource_${at}_seconds_total`,
    points,
  }));
}

const writer = new ProtobufWriter();

function message(write: (writer: ProtobufWriter) => void): Buffer {
  writer.clear();
  write(writer);
  return Buffer.from(writer.written);
}

function field(number: number, ...parts: readonly (string | Buffer)[]): Buffer {
  const content = Buffer.concat(
    parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)),
  );
  return message((each) => each.bytes(number, content));
}
