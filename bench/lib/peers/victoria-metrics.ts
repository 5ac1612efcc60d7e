/**
 * Driver for VictoriaMetrics, which is queried in PromQL, with the query shapes of TSBS where TSBS
 * defines one. Its manual says that the defaults of its flags need no tuning ("Best practices").
 *
 * A PromQL range excludes its start and includes its end, and each point describes the interval
 * before it. A negative offset of one bin minus a millisecond makes both match the semantics of
 * BIN.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { directoryBytes } from '../directory-size.ts';
import { END_MS } from '../tsbs/cpu-data.ts';
import { NEWEST_BINS, type Query, THRESHOLD } from '../tsbs/queries.ts';
import type { ResultDigest, TimedRows } from '../tsbs/system.ts';
import { HttpPeer } from './http-peer.ts';
import { buildGo, type DebianPackage } from './packages.ts';
import { PeerProcess, sleep } from './process.ts';

const PROGRAM = {
  module: 'github.com/VictoriaMetrics/VictoriaMetrics',
  path: 'app/victoria-metrics',
  version: '1.159.0',
};
/** Sample interval, used as the step of queries that return every point. */
const INTERVAL_MS = 10_000;
/** Time for the server to merge its parts after a load. */
const SETTLE_MS = 10_000;

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values?: readonly (readonly [number, string])[];
  readonly value?: readonly [number, string];
}

export class VictoriaMetrics extends HttpPeer {
  readonly name = 'victoria-metrics';
  readonly version: string;
  protected readonly writePath = '/write';
  readonly #directory: string;
  readonly #root: string;

  /** Builds a newer release than Debian has, into `programs`. */
  static async build(directory: string, programs: string): Promise<VictoriaMetrics> {
    return new VictoriaMetrics(directory, await buildGo(programs, PROGRAM));
  }

  private constructor(directory: string, { root, version }: DebianPackage) {
    super();
    this.#directory = directory;
    this.#root = root;
    this.version = version;
  }

  protected launch(port: number): Promise<PeerProcess> {
    return PeerProcess.start(
      {
        program: join(this.#root, 'usr', 'bin', 'victoria-metrics'),
        args: [
          `-storageDataPath=${join(this.#directory, 'victoria-metrics-data')}`,
          `-httpListenAddr=127.0.0.1:${port}`,
          // By default it drops samples that are older than a month, and hides the last 30 seconds.
          '-retentionPeriod=100y',
          '-search.latencyOffset=0s',
          // Its manual recommends this while samples of the past are written ("Backfilling").
          '-search.disableCache',
        ],
        logFile: join(this.#directory, 'victoria-metrics.log'),
        stopSignal: 'SIGTERM',
      },
      () => fetch(`http://127.0.0.1:${port}/health`),
    );
  }

  async settle(): Promise<void> {
    await fetch(`http://127.0.0.1:${this.http.port}/internal/force_flush`);
    await sleep(SETTLE_MS);
  }

  /** Returns the stored samples that a selector matches. */
  async samples(selector: string, fromMs: number, untilMs: number): Promise<TimedRows> {
    const query = `${selector}[${untilMs - fromMs + 1}ms]`;
    const params = new URLSearchParams({ query, time: `${untilMs / 1000}`, nocache: '1' });
    const { ms, body } = await this.timedGet(`/api/v1/query?${params}`);
    const { data } = body as { readonly data: { readonly result: readonly Series[] } };
    const rows = data.result.flatMap(({ values = [] }) =>
      values.map(([seconds, value]) => [new Date(seconds * 1000).toISOString(), value]),
    );
    return { ms, columns: ['time', 'value'], rows };
  }

  protected pathOf(query: Query): string {
    const { kind, binMs, fromMs, untilMs } = query;
    if (kind === 'newest-rows') {
      const params = new URLSearchParams({ query: promQl(query), time: `${END_MS / 1000}` });
      return `/api/v1/query?${params}`;
    }
    const stepMs = kind === 'above' ? INTERVAL_MS : binMs;
    const params = new URLSearchParams({
      query: promQl(query),
      start: `${(kind === 'newest-bins' ? untilMs - NEWEST_BINS * binMs : fromMs) / 1000}`,
      end: `${(untilMs - stepMs) / 1000}`,
      step: `${stepMs / 1000}s`,
      // Otherwise a repeated time range would be served from the result cache.
      nocache: '1',
    });
    return `/api/v1/query_range?${params}`;
  }

  protected digestOf(body: unknown): ResultDigest {
    const { data } = body as { readonly data: { readonly result: readonly Series[] } };
    const rows = new Set<string>();
    let sum = 0;
    for (const { metric, values, value } of data.result) {
      for (const [time, text] of values ?? (value === undefined ? [] : [value])) {
        rows.add(`${time} ${metric['hostname'] ?? ''}`);
        sum += Number(text);
      }
    }
    return { rows: rows.size, sum };
  }

  diskBytes(): Promise<number> {
    const data = join(this.#directory, 'victoria-metrics-data');
    // It saves its caches when it stops.
    const caches = existsSync(join(data, 'cache')) ? directoryBytes(join(data, 'cache')) : 0;
    return Promise.resolve(directoryBytes(data) - caches);
  }
}

function promQl({ kind, measures, hosts, binMs }: Query): string {
  const ofHosts = hosts.length === 0 ? '' : `hostname=~"${hosts.join('|')}"`;
  const names = measures.map((name) => `cpu_${name}`).join('|');
  const one = `cpu_${measures[0]}{${ofHosts}}`;
  const some =
    measures.length === 1 ? one : `{${[`__name__=~"${names}"`, ofHosts].filter(Boolean).join()}}`;
  const window = `[${binMs / 1000}s] offset -${binMs - 1}ms`;
  switch (kind) {
    case 'max-by-time':
    case 'newest-bins':
      return `max(max_over_time(${some}${window})) by (__name__)`;
    case 'average-by-host':
      return `avg(avg_over_time(${some}${window})) by (__name__, hostname)`;
    case 'above': {
      const all = `{${['__name__=~"cpu_usage_.+"', ofHosts].filter(Boolean).join()}}`;
      return `${all} and on(hostname) (${one} > ${THRESHOLD})`;
    }
    case 'newest-rows':
      return some;
  }
}
