/**
 * Defines the ten query types independently of any query language. Each run of a type has its own
 * parameters, which are deterministic.
 *
 * Time ranges are aligned to bin boundaries, because results are compared and not every system
 * supports partial bins.
 */
import { Noise } from '../walks.ts';
import { type DataScope, END_MS, hostName, MEASURES } from './cpu-data.ts';

export interface Query {
  /**
   * The shape of the query:
   *
   *   max-by-time       the maximum of each measure per bin, across the selected hosts
   *   average-by-host   the average of each measure per bin and host
   *   newest-bins       like max-by-time, for the last NEWEST_BINS bins before `untilMs`
   *   above             all columns of the rows whose first measure exceeds THRESHOLD
   *   newest-rows       the latest value of every measure per host
   */
  readonly kind: 'max-by-time' | 'average-by-host' | 'newest-bins' | 'above' | 'newest-rows';
  readonly measures: readonly string[];
  /** Names of the selected hosts. An empty list selects all hosts. */
  readonly hosts: readonly string[];
  readonly binMs: number;
  /** Start of the time range, inclusive. */
  readonly fromMs: number;
  /** End of the time range, exclusive. */
  readonly untilMs: number;
}

export interface QueryType {
  readonly name: string;
  /** One query per run. */
  readonly queries: readonly Query[];
}

export const THRESHOLD = 90;
export const NEWEST_BINS = 5;

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

export function queryTypes(scope: DataScope, runs: number): readonly QueryType[] {
  return Object.entries(KINDS).map(([name, shape], at) => {
    const generator = new QueryGenerator(scope, at + 1);
    return { name, queries: Array.from({ length: runs }, () => generator.query(shape)) };
  });
}

interface Shape {
  readonly kind: Query['kind'];
  readonly measures: number;
  readonly binMs: number;
  /** Number of hosts; all when absent. */
  readonly hosts?: number;
  /**
   * Length of the time range. By default, the range runs from the start of the data to a random
   * point in its second half.
   */
  readonly hours?: number;
}

class QueryGenerator {
  readonly #scope: DataScope;
  readonly #noise: Noise;

  constructor(scope: DataScope, seed: number) {
    this.#scope = scope;
    this.#noise = new Noise(seed * 7919);
  }

  query({ kind, measures, binMs, hosts = 0, hours }: Shape): Query {
    return {
      kind,
      measures: MEASURES.slice(0, measures),
      binMs,
      hosts: this.#hosts(hosts),
      ...(hours === undefined ? this.#before(binMs) : this.#window(hours, binMs)),
    };
  }

  #hosts(count: number): readonly string[] {
    const chosen = new Set<number>();
    while (chosen.size < Math.min(count, this.#scope.hosts)) {
      chosen.add(this.#noise.next() % this.#scope.hosts);
    }
    return [...chosen].map(hostName);
  }

  #window(hours: number, binMs: number): Pick<Query, 'fromMs' | 'untilMs'> {
    const lengthMs = Math.min(hours, this.#scope.hours) * HOUR_MS;
    const spareBins = (this.#scope.hours * HOUR_MS - lengthMs) / binMs;
    const untilMs = END_MS - (spareBins === 0 ? 0 : this.#noise.next() % spareBins) * binMs;
    return { fromMs: untilMs - lengthMs, untilMs };
  }

  #before(binMs: number): Pick<Query, 'fromMs' | 'untilMs'> {
    const bins = (this.#scope.hours * HOUR_MS) / 2 / binMs;
    return {
      fromMs: END_MS - this.#scope.hours * HOUR_MS,
      untilMs: END_MS - (this.#noise.next() % bins) * binMs,
    };
  }
}

const KINDS: Readonly<Record<string, Shape>> = {
  'single-groupby-1-1-1': {
    kind: 'max-by-time',
    measures: 1,
    hosts: 1,
    hours: 1,
    binMs: MINUTE_MS,
  },
  'single-groupby-5-8-1': {
    kind: 'max-by-time',
    measures: 5,
    hosts: 8,
    hours: 1,
    binMs: MINUTE_MS,
  },
  'single-groupby-1-1-12': {
    kind: 'max-by-time',
    measures: 1,
    hosts: 1,
    hours: 12,
    binMs: MINUTE_MS,
  },
  'cpu-max-all-8': { kind: 'max-by-time', measures: 10, hosts: 8, hours: 8, binMs: HOUR_MS },
  'double-groupby-1': { kind: 'average-by-host', measures: 1, hours: 12, binMs: HOUR_MS },
  'double-groupby-all': { kind: 'average-by-host', measures: 10, hours: 12, binMs: HOUR_MS },
  'groupby-orderby-limit': { kind: 'newest-bins', measures: 1, binMs: MINUTE_MS },
  'high-cpu-1': { kind: 'above', measures: 1, hosts: 1, hours: 12, binMs: MINUTE_MS },
  'high-cpu-all': { kind: 'above', measures: 1, hours: 12, binMs: MINUTE_MS },
  lastpoint: { kind: 'newest-rows', measures: 10, binMs: MINUTE_MS },
};
