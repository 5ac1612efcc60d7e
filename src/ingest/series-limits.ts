/**
 * Limits the active series of each metric and of each job in one table, so that one sender cannot
 * take the memory or the names of all others. Known series pass even if the limit is reached.
 *
 * A series is known if this process has admitted it, or if the table has a recent row of it. That
 * the process has not seen a series proves nothing, because it may have been written before a
 * restart or through another member. So the table's recent series are read:
 *
 *   - before the first write. That happens again after each deletion (table-limits.ts).
 *   - before a series is rejected. These reads may take only a tenth of the time, so during a long
 *     flood the last one decides, and lacks the series that other members have admitted since.
 *
 * Nothing is rejected until a read has succeeded. Time is divided into periods of an hour, and a
 * series is forgotten when it has been silent for a whole one.
 */
import { hash53 } from '../base/bytes/hash.ts';
import { ACTIVE_SERIES_MS } from '../base/limits/promql.ts';
import {
  SERIES_READ_BURST_MS,
  SERIES_READ_SHARE,
  SERIES_READ_WAIT_MS_MAX,
} from '../base/limits/write.ts';
import { SLOT_DIMENSION } from '../base/rows/names.ts';
import type { TableSchema } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { Series } from './batch/series.ts';
import type { Rejection } from './reasons.ts';

/** A series that has rows in a table. */
export interface StoredSeries {
  readonly measureName: string;
  readonly dimensions: ReturnType<Series['dimensions']>;
  /** The time of its newest row. */
  readonly lastMs: number;
}

export interface SeriesLimitsOptions {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  /** Without timers, writes wait for a read however long it takes. */
  readonly timers?: Pick<Timers, 'after'> | undefined;
  /** Yields the table's series that have rows since this time, a page at a time. */
  readonly read: (sinceMs: number) => AsyncIterable<readonly StoredSeries[]>;
  readonly onReadFailed: (error: unknown) => void;
}

/** The dimensions that name a job, in the order of precedence. */
const JOB_NAMES = ['resource.service.name', 'service.name', 'job'];

/** The active series of one metric or job: the last period of each, by its hash. */
type Group = Map<number, number>;

export class SeriesLimits {
  readonly #options: SeriesLimitsOptions;
  readonly #groups = new Map<string, Group>();
  /**
   * Decoders reuse one object for each series. Those that have passed in this period are not hashed
   * again.
   */
  #passed = new WeakSet<Series>();
  #period = 0;
  #schema: TableSchema;
  #hasRead = false;
  #isReading = false;
  /** Present while writes wait for a read. */
  #awaitedRead: Promise<void> | undefined;
  /** The elapsed time from which another read may start. */
  #readDueMs = Number.NEGATIVE_INFINITY;

  constructor(schema: TableSchema, options: SeriesLimitsOptions) {
    this.#schema = schema;
    this.#options = options;
  }

  /** Whether the schema has the limits for which the series have been counted. */
  fits({ kind: { seriesMaxima: other } }: TableSchema): boolean {
    const own = this.#schema.kind.seriesMaxima;
    return other?.perMetric === own?.perMetric && other?.perJob === own?.perJob;
  }

  /** To be called before the series of a request are checked. */
  update(schema: TableSchema, nowMs: number): this {
    this.#schema = schema;
    const period = periodOf(nowMs);
    if (period === this.#period) return this;
    this.#period = period;
    this.#passed = new WeakSet();
    for (const [name, group] of this.#groups) {
      for (const [hash, last] of group) if (last < period - 1) group.delete(hash);
      if (group.size === 0) this.#groups.delete(name);
    }
    return this;
  }

  /**
   * Returns the read that a write has to wait for before it is checked, if there is one. All writes
   * wait for a running read together, and for a limited time, so that they keep their order.
   */
  pendingRead(): Promise<void> | undefined {
    return this.#hasRead ? this.#awaitedRead : this.readAgain();
  }

  /** Starts a read if one is allowed now. Resolves when it has ended or has taken too long. */
  readAgain(): Promise<void> | undefined {
    const { clock, timers } = this.#options;
    if (this.#isReading || clock.elapsedMs() < this.#readDueMs) return this.#awaitedRead;
    this.#awaitedRead = new Promise<void>((resolve) => {
      const cancel = timers?.after(SERIES_READ_WAIT_MS_MAX, resolve);
      void this.#read().then(resolve).then(cancel);
    }).then(() => {
      this.#awaitedRead = undefined;
    });
    return this.#awaitedRead;
  }

  /** Counts the series unless it is rejected. */
  check(series: Series): Rejection | undefined {
    if (this.#passed.has(series)) return undefined;
    const { hash, limits } = this.#limitsOf(series.form.measureName, series.dimensions());
    const full = limits.find(({ group, max }) => group.size >= max && !group.has(hash));
    if (full !== undefined && this.#hasRead) {
      const reason = `The ${full.key} has ${full.max} active series, which is the series_per_${full.kind} of its table.`;
      return { kind: 'limit', reason, isSeriesLimit: true };
    }
    for (const { key, group } of limits) this.#groups.set(key, group.set(hash, this.#period));
    this.#passed.add(series);
    return undefined;
  }

  async #read(): Promise<void> {
    const { clock, read, onReadFailed } = this.#options;
    const startMs = clock.elapsedMs();
    // Each read postpones the next by ten times its duration. Up to `savedMs` of idle time are set
    // against that, which allows a burst of reads. After a failure, the pause is at least that
    // long.
    const savedMs = SERIES_READ_BURST_MS / SERIES_READ_SHARE;
    this.#isReading = true;
    try {
      for await (const page of read((this.#period - 1) * ACTIVE_SERIES_MS))
        for (const series of page) this.#addStored(series);
      this.#hasRead = true;
      this.#readDueMs = Math.max(this.#readDueMs, startMs - savedMs);
    } catch (error) {
      onReadFailed(error);
      this.#readDueMs = startMs + savedMs;
    }
    this.#readDueMs += (clock.elapsedMs() - startMs) / SERIES_READ_SHARE;
    this.#isReading = false;
  }

  /** A stored series counts even if its group is full. */
  #addStored({ measureName, dimensions, lastMs }: StoredSeries): void {
    const { hash, limits } = this.#limitsOf(measureName, dimensions);
    const period = Math.min(periodOf(lastMs), this.#period);
    for (const { key, group } of limits)
      this.#groups.set(key, group.set(hash, Math.max(period, group.get(hash) ?? period)));
  }

  /** Returns the hash of a series, and the limits that apply to it. */
  #limitsOf(measureName: string, given: StoredSeries['dimensions']) {
    const { formerNames } = this.#schema;
    const { perMetric, perJob } = this.#schema.kind.seriesMaxima ?? {};
    // A sender may still use the former name of a dimension.
    const dimensions = given
      .filter(({ name }) => name !== SLOT_DIMENSION)
      .map(({ name, value }) => ({ name: formerNames.get(name) ?? name, value }));
    const [job] = JOB_NAMES.flatMap(
      (each) => dimensions.find(({ name }) => name === each)?.value ?? [],
    );
    const hash = hash53(
      [measureName, ...dimensions.map(({ name, value }) => `${name}=${value}`).sort()].join('\0'),
    );
    const limits = [
      { kind: 'metric', name: measureName, max: perMetric },
      { kind: 'job', name: job, max: job === undefined ? undefined : perJob },
    ].flatMap(({ kind, name, max }) => {
      const key = `${kind} '${name}'`;
      return max ? { kind, key, max, group: this.#groups.get(key) ?? (new Map() as Group) } : [];
    });
    return { hash, limits };
  }
}

function periodOf(ms: number): number {
  return Math.floor(ms / ACTIVE_SERIES_MS);
}
