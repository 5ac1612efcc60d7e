/**
 * Generates random analytical queries for a table of metrics. Each query is assembled from randomly
 * chosen clauses, in one of these shapes:
 *
 *   groups        SELECT keys, aggregates … WHERE … GROUP BY keys [HAVING …]
 *   top           the same, ordered by an aggregate, with a LIMIT
 *   newest        the latest state of each device, counted or averaged
 *   groupsTwice   a nested aggregation: per dimension value and time bin, then across the bins
 *   steps         differences between a device's consecutive rows, with a window function
 *   search        the few rows that satisfy several conditions
 *   besideAll     each group compared with the whole table, with a join
 *
 * Syntax that differs between systems comes from a Dialect (dialects.ts).
 */

import type { Random } from '../lib/random.ts';
import type { Dialect } from './dialects.ts';
import { type Measure, type MetricTable, STATES } from './metric-table.ts';
import type { RandomQuery } from './workload.ts';

type Text = (dialect: Dialect) => string;

/** Values go from 0 to 101, and approx_percentile may differ by 0.8 %. */
const PERCENTILE_TOLERANCE = 0.81;

export function randomMetricQuery(random: Random, table: MetricTable): RandomQuery {
  return new QueryGenerator(random, table).query();
}

class QueryGenerator {
  readonly #random: Random;
  readonly #table: MetricTable;
  #isApproximate = false;

  constructor(random: Random, table: MetricTable) {
    this.#random = random;
    this.#table = table;
  }

  query(): RandomQuery {
    const forms = [
      () => this.#groups(),
      () => this.#groups(),
      () => this.#groups(),
      () => this.#top(),
      () => this.#newest(),
      () => this.#groupsTwice(),
      () => this.#steps(),
      () => this.#search(),
      () => this.#besideAll(),
    ];
    const query = this.#random.of(forms)();
    return this.#isApproximate ? { ...query, tolerance: PERCENTILE_TOLERANCE } : query;
  }

  #groups(): RandomQuery {
    const keys = this.#keys(this.#random.whole(0, 2));
    const aggregates = this.#aggregates(this.#random.whole(1, 3));
    const where = this.#where();
    const least = this.#random.whole(1, 100);
    const having = keys.length > 0 && this.#random.chance(0.15);
    return {
      keys: keys.length,
      sql: (d) =>
        grouped(d, keys, aggregates, where) + (having ? ` HAVING count(*) > ${least}` : ''),
    };
  }

  #top(): RandomQuery {
    const keys = this.#keys(this.#random.whole(1, 2));
    const aggregates: Text[] = [() => 'count(*)', ...this.#aggregates(this.#random.whole(0, 2))];
    const where = this.#where();
    const limit = this.#random.of([5, 10, 50]);
    const order = ['a1 DESC', ...keys.map((_, at) => `k${at + 1}`)].join(', ');
    return {
      keys: keys.length,
      sql: (d) => `${grouped(d, keys, aggregates, where)} ORDER BY ${order} LIMIT ${limit}`,
    };
  }

  #newest(): RandomQuery {
    const measure = this.#measure(({ share }) => share === 1);
    const where = this.#where();
    const isNumber = measure.type === 'double';
    return {
      keys: isNumber ? 0 : 1,
      sql: (d) => {
        const each =
          `SELECT device, ${d.newest(measure.name)} AS newest FROM ${d.table}` +
          `${where(d)} GROUP BY device`;
        return isNumber
          ? `SELECT count(*), avg(newest), max(newest) FROM (${each}) s`
          : `SELECT newest, count(*) FROM (${each}) s GROUP BY newest`;
      },
    };
  }

  #groupsTwice(): RandomQuery {
    const dimension = this.#random.of(this.#table.dimensions).name;
    const inner = this.#random.of(['avg', 'max', 'min', 'sum']);
    const outer = this.#random.of(['avg', 'max', 'min']);
    const { name } = this.#number();
    const minutes = this.#bin();
    const where = this.#where();
    return {
      keys: 1,
      sql: (d) =>
        `SELECT k1, ${outer}(a1), count(*) FROM (SELECT ${dimension} AS k1, ${d.bin(minutes)} AS k2, ` +
        `${inner}(${name}) AS a1 FROM ${d.table}${where(d)} ` +
        `GROUP BY ${dimension}, ${d.bin(minutes)}) s GROUP BY k1`,
    };
  }

  #steps(): RandomQuery {
    const { name } = this.#number();
    const where = this.#where();
    return {
      keys: 1,
      sql: (d) =>
        `SELECT device, max(step), avg(step) FROM (SELECT device, ${name} - lag(${name}) ` +
        `OVER (PARTITION BY device ORDER BY time) AS step FROM ${d.table}${where(d)}) s ` +
        'GROUP BY device',
    };
  }

  #search(): RandomQuery {
    const columns = this.#random.some(this.#table.measures, 3).map(({ name }) => name);
    const where = this.#where(3);
    return {
      keys: 2 + columns.length,
      sql: (d) =>
        `SELECT time, device, ${columns.join(', ')} FROM ${d.table}${where(d)} ` +
        `ORDER BY time${this.#table.isRegular ? '' : ' DESC'}, device LIMIT 100`,
    };
  }

  #besideAll(): RandomQuery {
    const dimension = this.#random.of(this.#table.dimensions).name;
    const { name } = this.#number();
    const where = this.#where();
    return {
      keys: 1,
      sql: (d) =>
        `SELECT g.k1, g.a1 - w.a1 FROM (SELECT ${dimension} AS k1, avg(${name}) AS a1 ` +
        `FROM ${d.table}${where(d)} GROUP BY ${dimension}) g ` +
        `CROSS JOIN (SELECT avg(${name}) AS a1 FROM ${d.table}) w`,
    };
  }

  #keys(count: number): readonly Text[] {
    const random = this.#random;
    const dimension = (): Text => plain(random.of(this.#table.dimensions).name);
    const bin = (): Text => {
      const minutes = this.#bin();
      return (d) => d.bin(minutes);
    };
    const computed = (): Text => {
      const { name } = this.#number();
      const width = random.of([2, 5, 20]);
      return random.of([
        plain(`floor(${name} / ${width}) * ${width}`),
        plain(`CASE WHEN ${name} > 70 THEN 'high' WHEN ${name} > 30 THEN 'middle' ELSE 'low' END`),
        plain(`upper(substr(${random.of(this.#table.dimensions).name}, 1, 3))`),
        (d) => d.hour,
      ]);
    };
    const stored = (): Text => plain(random.of(['state', 'error_code', 'good', 'message']));
    const makers = [dimension, dimension, dimension, bin, computed, stored];
    return random.some(makers, count).map((make) => make());
  }

  #bin(): number {
    return this.#random.of([5, 15, 30, 60, 120, 360, 1440]);
  }

  #aggregates(count: number): readonly Text[] {
    return Array.from({ length: count }, () => this.#aggregate());
  }

  #aggregate(): Text {
    const [a, b] = [this.#number().name, this.#number().name];
    const condition = this.#condition();
    const percentile = this.#random.of([0.5, 0.9, 0.99]);
    const counted = this.#random.of([...this.#table.dimensions.map(({ name }) => name), 'message']);
    const approximate: Text = (d) => d.percentile(a, percentile);
    const chosen = this.#random.of<Text>([
      ...['count(*)', `avg(${a})`, `avg(${a})`, `sum(${a})`, `max(${a})`, `min(${a})`].map(plain),
      ...[`corr(${a}, ${b})`, `sum(${a} * ${b})`, `avg(abs(${a} - ${b}))`].map(plain),
      plain(`count(DISTINCT ${counted})`),
      plain('avg(CASE WHEN good THEN 1.0 ELSE 0.0 END)'),
      (d) => d.deviation(a),
      (d) => d.countIf(condition(d)),
      (d) => `avg(CASE WHEN ${condition(d)} THEN ${a} END)`,
      approximate,
    ]);
    this.#isApproximate ||= chosen === approximate;
    return chosen;
  }

  /** A WHERE clause with an optional time range and further random conditions. */
  #where(least = 0): Text {
    const share = this.#random.of([1, 1, 1, 0.5, 0.1, 0.02]);
    const at = this.#random.next() * (1 - share);
    const conditions = Array.from({ length: Math.max(least, this.#random.whole(0, 2)) }, () =>
      this.#condition(),
    );
    return (d) => {
      const { fromMs, untilMs } = this.#table;
      const timestamp = (fraction: number): string =>
        d.timestamp(Math.floor(fromMs + fraction * (untilMs - fromMs)));
      const texts = conditions.map((condition) => condition(d));
      if (share < 1) texts.push(`time >= ${timestamp(at)} AND time < ${timestamp(at + share)}`);
      return texts.length === 0 ? '' : ` WHERE ${texts.join(' AND ')}`;
    };
  }

  #condition(): Text {
    const random = this.#random;
    const { name, values } = random.of(this.#table.dimensions);
    const number = this.#number().name;
    const bound = random.whole(5, 95);
    const value = (): string => `'${name}-${random.whole(0, values - 1)}'`;
    const text = random.of([
      `${name} = ${value()}`,
      `${name} IN (${value()}, ${value()}, ${value()})`,
      `${name} <> ${value()}`,
      `${name} LIKE '%${random.whole(0, 9)}'`,
      `${number} > ${bound}`,
      `${number} BETWEEN ${bound} AND ${bound + 5}`,
      `${number} + 1 < ${bound}`,
      `${this.#random.of(this.#table.measures).name} IS NOT NULL`,
      'error_code <> 0',
      `message LIKE '${random.of(['err', 'warn'])}%'`,
      `state = '${random.of(STATES)}'`,
      'good',
      'NOT good',
    ]);
    return plain(text);
  }

  #number(): Measure {
    return this.#measure(({ form }) => form === 'level' || form === 'exact');
  }

  #measure(which: (measure: Measure) => boolean): Measure {
    return this.#random.of(this.#table.measures.filter(which));
  }
}

function plain(text: string): Text {
  return () => text;
}

function grouped(
  d: Dialect,
  keys: readonly Text[],
  aggregates: readonly Text[],
  where: Text,
): string {
  const texts = keys.map((key) => key(d));
  const items = [
    ...texts.map((text, at) => `${text} AS k${at + 1}`),
    ...aggregates.map((aggregate, at) => `${aggregate(d)} AS a${at + 1}`),
  ];
  const by = texts.length === 0 ? '' : ` GROUP BY ${texts.join(', ')}`;
  return `SELECT ${items.join(', ')} FROM ${d.table}${where(d)}${by}`;
}
