/**
 * Limits the active series of each metric and of each job, so that one sender cannot take the
 * memory or the names of all others. Known series always pass. A process counts those that it has
 * received since it started, and forgets one that has been silent for a whole period.
 */
import { hash53 } from '../base/hash.ts';
import { ACTIVE_SERIES_MS } from '../base/limits/promql.ts';
import { SLOT_DIMENSION } from '../base/names.ts';
import type { TableTraits } from '../catalog/api.ts';
import type { Series } from './batch/series.ts';
import type { Rejection } from './reasons.ts';

/** The dimensions that name a job, in the order of precedence. */
const JOB_NAMES = ['resource.service.name', 'service.name', 'job'];

/** The last period of each series of a group, by its hash. */
type Group = Map<number, number>;

export class SeriesLimits {
  readonly #groups = new Map<string, Group>();
  /** The cached series that have passed in this period. */
  #passed = new WeakSet<Series>();
  #period = 0;
  #traits: TableTraits = {};

  /** To be called before the series of a request are checked. */
  update(traits: TableTraits, nowMs: number): this {
    const period = Math.floor(nowMs / ACTIVE_SERIES_MS);
    if (traits !== this.#traits || period !== this.#period) this.#passed = new WeakSet();
    this.#traits = traits;
    if (period === this.#period) return this;
    this.#period = period;
    for (const [name, group] of this.#groups) {
      for (const [hash, last] of group) if (last < period - 1) group.delete(hash);
      if (group.size === 0) this.#groups.delete(name);
    }
    return this;
  }

  /** Counts the series unless it is rejected. */
  check(series: Series): Rejection | undefined {
    if (this.#passed.has(series)) return undefined;
    const { measureName } = series.form;
    const dimensions = series.dimensions().filter(({ name }) => name !== SLOT_DIMENSION);
    const [job] = JOB_NAMES.flatMap(
      (each) => dimensions.find(({ name }) => name === each)?.value ?? [],
    );
    const hash = hash53(
      [measureName, ...dimensions.map(({ name, value }) => `${name}=${value}`).sort()].join('\0'),
    );
    const { seriesPerMetric, seriesPerJob } = this.#traits;
    const limits = [
      { kind: 'metric', name: measureName, max: seriesPerMetric },
      { kind: 'job', name: job, max: job === undefined ? undefined : seriesPerJob },
    ].flatMap(({ kind, name, max }) => {
      const key = `${kind} '${name}'`;
      return max ? { kind, key, max, group: this.#groups.get(key) ?? (new Map() as Group) } : [];
    });
    const full = limits.find(({ group, max }) => group.size >= max && !group.has(hash));
    if (full !== undefined) {
      const reason = `The ${full.key} has ${full.max} active series, which is the series_per_${full.kind} of its table.`;
      return { kind: 'limit', reason };
    }
    for (const { key, group } of limits) this.#groups.set(key, group.set(hash, this.#period));
    this.#passed.add(series);
    return undefined;
  }
}
