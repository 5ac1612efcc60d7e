/** Trades and quotes of five days, with irregular times and skewed symbols, and queries on them. */
import { Random } from '../lib/random.ts';
import { END_MS } from '../lib/tsbs/cpu-data.ts';

export const HOURS = 120;
export const SYMBOLS = 2000;
export const SECTORS = 11;
const HOUR_MS = 3_600_000;

/** Prices walk in cents, and times have microseconds. Each time occurs once in a table. */
export function* marketLines(table: 'trades' | 'quotes', rows: number): Generator<string> {
  const random = new Random(rows);
  const cents = Array.from({ length: SYMBOLS }, (_, symbol) => 2000 + ((symbol * 7919) % 30_000));
  const stepUs = Math.floor((HOURS * HOUR_MS * 1000) / rows);
  const lots = () => `${100 * random.magnitude(1, 50)}i`;
  for (let row = 0; row < rows; row++) {
    const symbol = Math.floor(SYMBOLS * random.next() ** 2);
    const price = Math.max(100, cents[symbol]! + random.whole(-2, 2));
    cents[symbol] = price;
    const timeUs = (END_MS - HOURS * HOUR_MS) * 1000 + row * stepUs + random.whole(0, stepUs - 1);
    const fields =
      table === 'trades'
        ? `price=${price / 100},size=${lots()}`
        : `bid=${price / 100},ask=${(price + random.whole(1, 4)) / 100},depth=${lots()}`;
    yield `tick,symbol=S${symbol} ${fields} ${timeUs}000\n`;
  }
}

export const CLICKHOUSE_COLUMNS = {
  trades: 'price Float64, size Int64',
  quotes: 'bid Float64, ask Float64, depth Int64',
};

export interface MarketQuery {
  readonly name: string;
  readonly sql: string;
  /** The number of leading columns that identify a row of the result. */
  readonly keys: number;
  /** Null if ClickHouse would compare all pairs of rows of a symbol. */
  readonly clickHouse?: string | null;
}

const hoursAgo = (hours: number) =>
  `TIMESTAMP '${new Date(END_MS - hours * HOUR_MS).toISOString().slice(0, 19).replace('T', ' ')}'`;
const ASOF = 'bench.trades t ASOF JOIN bench.quotes q ON t.symbol = q.symbol AND t.time >= q.time';
const BY_SYMBOL = 'PARTITION BY symbol ORDER BY time';
const NEAR = 't.symbol = q.symbol AND q.time BETWEEN t.time - 1s AND t.time';
const busiest = (order: string, minutes: string) =>
  `SELECT max(v) FROM (SELECT sum(size) OVER (PARTITION BY symbol ORDER BY ${order}
   RANGE BETWEEN ${minutes} PRECEDING AND CURRENT ROW) AS v FROM bench.trades)`;

export const QUERIES: readonly MarketQuery[] = [
  { name: 'ASOF JOIN', keys: 0, sql: `SELECT count(*), avg(t.price - q.bid) FROM ${ASOF}` },
  {
    name: 'ASOF JOIN, by symbol',
    keys: 1,
    sql: `SELECT t.symbol, sum(t.size * (q.ask - q.bid)) FROM ${ASOF} GROUP BY t.symbol`,
  },
  {
    name: 'ASOF JOIN, one hour',
    keys: 0,
    sql: `SELECT count(*), avg(t.price - q.bid) FROM ${ASOF}
      WHERE t.time >= ${hoursAgo(10)} AND t.time < ${hoursAgo(9)}`,
  },
  {
    name: 'running maximum',
    keys: 1,
    sql: `SELECT symbol, max(peak - bid) FROM (SELECT symbol, bid, max(bid) OVER (${BY_SYMBOL}) AS peak
      FROM bench.quotes WHERE time >= ${hoursAgo(24)}) GROUP BY symbol`,
  },
  {
    name: 'moving average',
    keys: 0,
    sql: `SELECT max(price - mean) FROM (SELECT price, avg(price) OVER (${BY_SYMBOL}
      ROWS BETWEEN 19 PRECEDING AND CURRENT ROW) AS mean FROM bench.trades)`,
  },
  {
    name: 'sum over five minutes',
    keys: 0,
    sql: busiest('time', '5m'),
    clickHouse: busiest('toUnixTimestamp64Micro(time)', '300000000'),
  },
  {
    name: 'lag, below SQL',
    keys: 0,
    sql: `SELECT sum(abs(ln(price / earlier))) FROM (SELECT price, lag(price, 1, price)
      OVER (${BY_SYMBOL}) AS earlier FROM bench.trades)`,
  },
  {
    name: 'join within a second',
    keys: 0,
    sql: `SELECT count(*), avg(q.bid) FROM bench.trades t JOIN bench.quotes q ON ${NEAR}`,
    clickHouse: null,
  },
  {
    name: 'EXISTS within a second',
    keys: 0,
    sql: `SELECT count(*) FROM bench.trades t WHERE EXISTS (SELECT 1 FROM bench.quotes q WHERE ${NEAR})`,
    clickHouse: null,
  },
  {
    name: 'join with a lookup table',
    keys: 1,
    sql: `SELECT s.sector, count(*), avg(q.bid) FROM bench.quotes q
      JOIN bench.symbols s ON q.symbol = s.symbol GROUP BY s.sector`,
  },
];
