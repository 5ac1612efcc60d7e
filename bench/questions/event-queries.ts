/**
 * Generates random queries for a table of web requests. The shapes take turns, so that even a short
 * run covers all of them; their columns, filters and time ranges are random. Every LIMIT follows a
 * total order, so that all systems return the same rows.
 */
import type { Random } from '../lib/random.ts';
import type { Dialect } from './dialects.ts';
import {
  ERRORS,
  type EventTable,
  eventAt,
  PLANS,
  SECTIONS,
  type WebEvent,
  WORDS,
} from './event-table.ts';
import type { RandomQuery } from './workload.ts';

type Text = (dialect: Dialect) => string;

/** approx_percentile may differ by 0.8 %. */
const PERCENTILE_TOLERANCE = 0.0081;
/** Four times the standard error of approx_distinct. */
const DISTINCT_TOLERANCE = 0.092;
const WIDE_COLUMNS = ['url', 'visitor', 'agent', 'attributes', 'message', 'referrer', 'pod'];

export function randomEventQueries(
  random: Random,
  table: EventTable,
  count: number,
): readonly RandomQuery[] {
  const shapes = new QueryGenerator(random, table).shapes();
  return Array.from({ length: Math.ceil(count / shapes.length) })
    .flatMap(() => shapes.map((shape) => shape()))
    .slice(0, count);
}

class QueryGenerator {
  readonly #random: Random;
  readonly #table: EventTable;

  constructor(random: Random, table: EventTable) {
    this.#random = random;
    this.#table = table;
  }

  shapes(): readonly (() => RandomQuery)[] {
    return [
      () => this.#lookup(),
      () => this.#topRows(),
      () => this.#matching(this.#like()),
      () => this.#matching(this.#regularExpression()),
      () => this.#mostFrequent(plain(this.#random.of(['url', 'visitor', 'pod', 'referrer']))),
      () => this.#json(),
      () => this.#mostFrequent(this.#urlComponent()),
      () => this.#distinct(),
      () => this.#percentiles(),
      () => this.#semiJoin(),
      () => this.#errorRate(),
      () => this.#latestMatches(),
    ];
  }

  /** All rows with one value of a high-cardinality column. */
  #lookup(): RandomQuery {
    const traceId = (): string => `'${this.#event().traceId}'`;
    const condition = this.#random.of([
      `trace_id = ${traceId()}`,
      `trace_id = ${traceId()}`,
      `trace_id IN (${traceId()}, ${traceId()}, ${traceId()})`,
      `order_id = ${this.#orderId()}`,
      `visitor = '${this.#event().visitor}'`,
    ]);
    return this.#rows(() => ` WHERE ${condition}`, 'time', 100);
  }

  #topRows(): RandomQuery {
    const order = `${this.#random.of(['latency', 'size'])} DESC, time`;
    return this.#rows(this.#where(), order, this.#random.of([10, 20, 100]));
  }

  #latestMatches(): RandomQuery {
    const error = plain(`error = '${this.#random.of(ERRORS)}'`);
    return this.#rows(this.#where(this.#random.of([error, this.#like()])), 'time DESC', 50);
  }

  #rows(where: Text, order: string, limit: number): RandomQuery {
    const columns = ['time', 'trace_id', 'latency', ...this.#random.some(WIDE_COLUMNS, 3)];
    return {
      keys: columns.length,
      sql: (d) =>
        `SELECT ${columns.join(', ')} FROM ${d.table}${where(d)} ORDER BY ${order} LIMIT ${limit}`,
    };
  }

  #matching(condition: Text): RandomQuery {
    return grouped([plain(this.#group())], plain('count(*), avg(latency)'), this.#where(condition));
  }

  #mostFrequent(key: Text): RandomQuery {
    const where = this.#where();
    const limit = this.#random.of([10, 50]);
    // The systems disagree on whether a missing value is NULL or empty, so both are excluded.
    return {
      keys: 1,
      sql: (d) =>
        `SELECT k1, count(*) AS a1, sum(size) FROM (SELECT ${key(d)} AS k1, size ` +
        `FROM ${d.table}${where(d)}) s WHERE k1 <> '' GROUP BY k1 ORDER BY a1 DESC, k1 LIMIT ${limit}`,
    };
  }

  #json(): RandomQuery {
    const path = this.#random.of([['plan'], ['experiment', 'name'], ['experiment', 'variant']]);
    const plan = this.#random.of(PLANS);
    return this.#random.chance(0.6)
      ? this.#mostFrequent((d) => d.json('attributes', path))
      : this.#matching((d) => `${d.json('attributes', ['plan'])} = '${plan}'`);
  }

  #distinct(): RandomQuery {
    const column = this.#random.of(['visitor', 'visitor', 'url', 'trace_id']);
    const keys = [this.#random.chance(0.7) ? plain(this.#group()) : this.#bin()];
    const where = this.#where();
    if (this.#random.chance(0.4)) return grouped(keys, plain(`count(DISTINCT ${column})`), where);
    const query = grouped(keys, (d) => d.approxDistinct(column), where);
    return { ...query, relativeTolerance: DISTINCT_TOLERANCE };
  }

  #percentiles(): RandomQuery {
    const levels = this.#random.some([0.5, 0.9, 0.99], this.#random.whole(1, 3));
    const query = grouped(
      [this.#bin()],
      (d) => levels.map((level) => d.percentile('latency', level)).join(', '),
      this.#where(plain(`service = '${this.#event().service}'`)),
    );
    return { ...query, relativeTolerance: PERCENTILE_TOLERANCE };
  }

  /** The requests of the visitors or pages that also have a rare kind of request. */
  #semiJoin(): RandomQuery {
    const column = this.#random.of(['visitor', 'visitor', 'url']);
    const rare = this.#random.of([
      `error = '${this.#random.of(ERRORS)}'`,
      'order_id IS NOT NULL',
      'latency > 1000',
    ]);
    return this.#matching((d) => `${column} IN (SELECT ${column} FROM ${d.table} WHERE ${rare})`);
  }

  #errorRate(): RandomQuery {
    const failed = this.#random.of(['status >= 500', 'error IS NOT NULL']);
    const keys = [plain(this.#random.of(['service', 'region'])), this.#bin(48)];
    return grouped(keys, (d) => `count(*), ${d.countIf(failed)}`, this.#where());
  }

  #like(): Text {
    const random = this.#random;
    return plain(
      random.of([
        `url LIKE '%/${random.of(SECTIONS)}/${random.whole(1, 9)}%'`,
        `url LIKE 'https://shop.%source=%'`,
        `message LIKE '%${random.of(WORDS)} ${random.of(WORDS)}%'`,
        `lower(agent) LIKE '%${random.of(['android', 'iphone', 'linux'])}%'`,
        `trace_id LIKE '${this.#event().traceId.slice(0, 3)}%'`,
      ]),
    );
  }

  #regularExpression(): Text {
    const random = this.#random;
    const [column, pattern] = random.of<readonly [string, string]>([
      ['url', `/(${random.some(SECTIONS, 2).join('|')})/[0-9]*${random.whole(0, 9)}$`],
      ['url', '[?&]page=1[0-9]'],
      ['message', `${random.of(WORDS)} .* in [0-9]{1,3} ms$`],
      ['agent', '(?i)(android|iphone).*chrome/1[0-2]'],
    ]);
    return (d) => d.matches(column, pattern);
  }

  #urlComponent(): Text {
    return this.#random.of<Text>([
      (d) => d.urlHost('referrer'),
      (d) => d.urlHost('url'),
      (d) => d.urlPath('url'),
      (d) => d.urlParameter('url', 'source'),
      (d) => d.extract('url', '[a-z]/([a-z]+)/'),
    ]);
  }

  #group(): string {
    return this.#random.of(['service', 'service', 'region', 'status']);
  }

  /** The shortest usual bin that divides the time range into at most `binsMax` bins. */
  #bin(binsMax = 500): Text {
    const rangeMinutes = (this.#table.untilMs - this.#table.fromMs) / 60_000;
    const minutes = [5, 15, 60, 360].find((width) => rangeMinutes / width <= binsMax) ?? 1440;
    return (d) => d.bin(minutes);
  }

  /** A WHERE clause with the given conditions, and sometimes a further one and a time range. */
  #where(...required: readonly Text[]): Text {
    const random = this.#random;
    const conditions = [...required];
    if (random.chance(0.3)) {
      const { region } = this.#event();
      conditions.push(plain(random.of([`region = '${region}'`, 'status = 200', 'latency > 20'])));
    }
    const share = random.of([1, 1, 1, 0.5, 0.1]);
    if (share < 1) {
      const { fromMs, untilMs } = this.#table;
      const lengthMs = Math.floor(share * (untilMs - fromMs));
      const startMs = random.whole(fromMs, untilMs - lengthMs);
      conditions.push(
        (d) => `time >= ${d.timestamp(startMs)} AND time < ${d.timestamp(startMs + lengthMs)}`,
      );
    }
    return (d) =>
      conditions.length === 0 ? '' : ` WHERE ${conditions.map((text) => text(d)).join(' AND ')}`;
  }

  #event(): WebEvent {
    return eventAt(this.#table, this.#random.whole(0, this.#table.rows - 1));
  }

  /** Returns an order id that exists, unless the table is too small to have any. */
  #orderId(): number {
    for (let attempt = 0; attempt < 1000; attempt++) {
      const { orderId } = this.#event();
      if (orderId !== undefined) return orderId;
    }
    return 0;
  }
}

function plain(text: string): Text {
  return () => text;
}

function grouped(keys: readonly Text[], aggregates: Text, where: Text): RandomQuery {
  return {
    keys: keys.length,
    sql: (d) => {
      const by = keys.map((key) => key(d)).join(', ');
      return `SELECT ${by}, ${aggregates(d)} FROM ${d.table}${where(d)} GROUP BY ${by}`;
    },
  };
}
