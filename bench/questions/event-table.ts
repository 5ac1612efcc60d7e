/**
 * Generates a random table of web requests. Services, visitors and pages are skewed, pods are
 * short-lived series, and four columns are sparse. Each event is a pure function of its row number,
 * so that queries can look up values that exist.
 */
import type { Random } from '../lib/random.ts';
import { isSentIn, type Phase, type Timeline } from './timeline.ts';

const HOUR_MS = 3_600_000;

export interface EventTable extends Timeline {
  readonly salt: number;
  readonly services: number;
  /** How many times the pods of a service are replaced during the time range. */
  readonly deployments: number;
  readonly visitors: number;
  readonly pages: number;
  /** The exponent that concentrates values on the lowest numbers; 1 is uniform. */
  readonly skew: number;
  /** Fractions of the rows that have a value in the sparse columns. */
  readonly errorShare: number;
  readonly messageShare: number;
  readonly orderShare: number;
  readonly referrerShare: number;
}

export interface WebEvent {
  readonly timeMs: number;
  readonly service: string;
  readonly region: string;
  readonly pod: string;
  readonly traceId: string;
  readonly visitor: string;
  readonly url: string;
  readonly agent: string;
  readonly attributes: string;
  readonly status: number;
  readonly latency: number;
  readonly size: number;
  readonly error: string | undefined;
  readonly message: string | undefined;
  readonly orderId: number | undefined;
  readonly referrer: string | undefined;
}

/** The columns with their ClickHouse types. The first three are dimensions. */
export const EVENT_COLUMNS = [
  { name: 'service', type: 'LowCardinality(String)' },
  { name: 'region', type: 'LowCardinality(String)' },
  { name: 'pod', type: 'LowCardinality(String)' },
  { name: 'trace_id', type: 'String' },
  { name: 'visitor', type: 'String' },
  { name: 'url', type: 'String' },
  { name: 'agent', type: 'LowCardinality(String)' },
  { name: 'attributes', type: 'String' },
  { name: 'status', type: 'Int64' },
  { name: 'latency', type: 'Float64' },
  { name: 'size', type: 'Int64' },
  { name: 'error', type: 'LowCardinality(Nullable(String))' },
  { name: 'message', type: 'Nullable(String)' },
  { name: 'order_id', type: 'Nullable(Int64)' },
  { name: 'referrer', type: 'Nullable(String)' },
];
export const SECTIONS = ['products', 'search', 'cart', 'account', 'articles', 'checkout'];
export const PLANS = ['free', 'team', 'business', 'enterprise'];
export const ERRORS = ['timeout', 'connection reset', 'out of memory', 'deadlock', 'bad gateway'];
export const WORDS = (
  'request handler cache miss upstream retry session token payment inventory queue worker ' +
  'database replica commit rollback throttled expired checksum certificate überlastet'
).split(' ');
const REGIONS = ['us-east', 'eu-west', 'ap-south', 'sa-east'];
const HOSTS = ['www.example.com', 'shop.example.com', 'api.example.com', 'm.example.org'];
const SOURCES = ['newsletter', 'search', 'social', 'partner', 'video'];
const SYSTEMS = ['Windows NT 10.0', 'Android 14', 'iPhone OS 17', 'Macintosh', 'Linux x86_64'];
const STATUSES = [200, 304, 302, 404, 403];

export function randomEventTable(random: Random, rows: number, untilMs: number): EventTable {
  // At most one event per millisecond keeps the timestamps unique.
  const hours = Math.max(random.magnitude(6, 24 * 14), Math.ceil(rows / HOUR_MS));
  return {
    rows,
    fromMs: untilMs - hours * HOUR_MS,
    untilMs,
    hotShare: random.whole(1, 3) / 10,
    lateShare: random.of([0, 0.001, 0.01]),
    salt: random.whole(0, 2 ** 30),
    services: random.magnitude(8, 60),
    deployments: random.magnitude(5, 200),
    visitors: Math.ceil(rows / random.magnitude(5, 100)),
    pages: Math.ceil(rows / random.magnitude(10, 500)),
    skew: random.whole(2, 4),
    errorShare: random.of([0.001, 0.005, 0.02]),
    messageShare: random.of([0.05, 0.1, 0.3]),
    orderShare: random.of([0.02, 0.1]),
    referrerShare: random.of([0.1, 0.4]),
  };
}

export function eventAt(table: EventTable, row: number): WebEvent {
  const id = hash(row ^ table.salt);
  let draws = 0;
  const bits = (): number => hash(id + Math.imul(++draws, 0x9e3779b1));
  const next = (): number => bits() / 2 ** 32;
  const below = (count: number): number => Math.floor(next() * count);
  const skewed = (count: number): number => Math.floor(next() ** table.skew * count);
  const pick = <T>(choices: readonly T[]): T => choices[skewed(choices.length)] as T;
  const sentence = (): string =>
    Array.from({ length: 15 + below(45) }, () => pick(WORDS)).join(' ');

  const service = skewed(table.services);
  const region = pick(REGIONS);
  const deployment = Math.floor((row / table.rows) * table.deployments + service / table.services);
  const visitor = skewed(table.visitors);
  const page = skewed(table.pages);
  const path = `${HOSTS[hash(page) % HOSTS.length]}/${SECTIONS[page % SECTIONS.length]}/${page}`;
  const parameters = next() < 0.3 ? `?source=${pick(SOURCES)}&page=${skewed(20)}` : '';
  const isError = next() < table.errorShare;
  return {
    timeMs: timeOf(table, row),
    service: `service-${service}`,
    region,
    pod: `pod-${hex(hash(deployment * table.services + service))}`,
    // The hash is a bijection, so the first eight digits are already unique.
    traceId: hex(id) + hex(bits()) + hex(bits()) + hex(bits()),
    visitor: `v-${hex(hash(visitor))}`,
    url: `https://${path}${parameters}`,
    agent: `Mozilla/5.0 (${SYSTEMS[visitor % SYSTEMS.length]}) Chrome/${90 + (visitor % 41)}.0`,
    attributes:
      `{"plan":"${pick(PLANS)}","items":${below(10)},` +
      `"experiment":{"name":"test-${skewed(200)}","variant":"${pick(['a', 'b', 'c'])}"}}`,
    status: isError ? 500 + below(4) : next() < 0.8 ? 200 : pick(STATUSES),
    latency: Math.round(5000 / (1 - next()) ** 0.7) / 1000,
    size: 200 + skewed(500_000),
    error: isError ? pick(ERRORS) : undefined,
    message: next() < table.messageShare ? `${sentence()} in ${below(5000)} ms` : undefined,
    orderId: next() < table.orderShare ? 1e10 + id : undefined,
    referrer:
      next() < table.referrerShare
        ? `https://site-${skewed(2000)}.example.net/posts/${below(1000)}`
        : undefined,
  };
}

/** Yields line protocol in time order. */
export function* eventLines(table: EventTable, phase: Phase): Generator<string> {
  for (let row = 0; row < table.rows; row++) {
    const isRecent = row >= table.rows * (1 - table.hotShare);
    const lateness = hash(~row) / 2 ** 32 / table.lateShare;
    if (isSentIn(phase, isRecent, lateness)) yield lineOf(eventAt(table, row));
  }
}

function lineOf(event: WebEvent): string {
  const optional = (name: string, value: string | undefined): string =>
    value === undefined ? '' : `,${name}="${value}"`;
  return (
    `request,service=${event.service},region=${event.region},pod=${event.pod} ` +
    `trace_id="${event.traceId}",visitor="${event.visitor}",url="${event.url}",` +
    `agent="${event.agent}",attributes="${event.attributes.replaceAll('"', '\\"')}",` +
    `status=${event.status}i,latency=${event.latency},size=${event.size}i` +
    optional('error', event.error) +
    optional('message', event.message) +
    optional('referrer', event.referrer) +
    (event.orderId === undefined ? '' : `,order_id=${event.orderId}i`) +
    ` ${event.timeMs}000000\n`
  );
}

function timeOf({ fromMs, untilMs, rows }: Timeline, row: number): number {
  return fromMs + Math.floor(row * ((untilMs - fromMs) / rows));
}

/** The finalizer of MurmurHash3, a bijection on 32-bit integers. */
function hash(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (second ^ (second >>> 16)) >>> 0;
}

/** Formats each half separately, because V8 is slow for numbers beyond 31 bits. */
function hex(value: number): string {
  const half = (bits: number): string => bits.toString(16).padStart(4, '0');
  return half(value >>> 16) + half(value & 0xffff);
}
