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
  trades: [
    { name: 'price', type: 'Float64' },
    { name: 'size', type: 'Int64' },
  ],
  quotes: [
    { name: 'bid', type: 'Float64' },
    { name: 'ask', type: 'Float64' },
    { name: 'depth', type: 'Int64' },
  ],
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

/** ClickHouse's lag() returns 0 instead of NULL in the first row, unless its argument is nullable. */
const withNullLags = (sql: string) => sql.replace(/(lag|lead)\((\w+)\)/g, '$1(toNullable($2))');
const analysis = (name: string, keys: number, sql: string): MarketQuery => ({
  name,
  keys,
  sql,
  clickHouse: withNullLags(sql)
    .replace(/date_diff\('second', (.+?), (.+?)\) AS/, "age('second', $1, $2) AS")
    .replace('+ 15m', '+ INTERVAL 15 MINUTE')
    .replace('stddev(', 'stddevSamp('),
});

const ANALYSES: readonly MarketQuery[] = [
  analysis(
    'sessions',
    0,
    `SELECT count(*), avg(n), max(n) FROM (SELECT symbol, session, count(*) AS n FROM (
       SELECT symbol, sum(is_first) OVER (${BY_SYMBOL}) AS session FROM (
         SELECT symbol, time,
           CASE WHEN time <= lag(time) OVER (${BY_SYMBOL}) + 15m THEN 0 ELSE 1 END AS is_first
         FROM bench.quotes)) GROUP BY symbol, session)`,
  ),
  analysis(
    'sum of rises',
    1,
    `SELECT symbol, sum(greatest(bid - earlier, 0)) FROM (SELECT symbol, bid,
       lag(bid) OVER (${BY_SYMBOL}) AS earlier FROM bench.quotes) GROUP BY symbol`,
  ),
  analysis(
    'distance between rows',
    1,
    `SELECT symbol, sum(sqrt(power(bid - x, 2) + power(ask - y, 2))) FROM (SELECT symbol, bid, ask,
       lag(bid) OVER (${BY_SYMBOL}) AS x, lag(ask) OVER (${BY_SYMBOL}) AS y
       FROM bench.quotes) GROUP BY symbol`,
  ),
  analysis(
    'rows far from their mean',
    1,
    `SELECT symbol, count(*) FROM (SELECT symbol, bid, avg(bid) OVER (PARTITION BY symbol) AS mean,
       stddev(bid) OVER (PARTITION BY symbol) AS deviation FROM bench.quotes)
     WHERE abs(bid - mean) > 2 * deviation GROUP BY symbol`,
  ),
  analysis(
    'time in each state',
    1,
    `SELECT depth, sum(seconds) FROM (SELECT depth,
       date_diff('second', time, lead(time) OVER (${BY_SYMBOL})) AS seconds
       FROM bench.quotes) GROUP BY depth`,
  ),
];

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
    sql: `SELECT max(abs(ln(price / earlier))) FROM (SELECT price, lag(price, 1, price)
      OVER (${BY_SYMBOL}) AS earlier FROM bench.trades)`,
  },
  ...ANALYSES,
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
