/** The simulation's queries, which run in this thread, and the results that the model expects. */

import type { Random } from '../../src/host/random.ts';
import type { Fragment } from '../../src/operators/api.ts';
import { type Exchange, type FragmentResult, THRESHOLDS } from '../../src/operators/api.ts';
import { ThreadRun } from '../../src/query/execute/run/thread-run.ts';
import { afterExchanges, exchangesOf } from '../../src/query/physical/physical-plan.ts';
import { TileDictionaries } from '../../src/scan/api.ts';
import { runFragment } from '../../src/scan/execute/execute.ts';
import { OWNER } from '../support/components/new-catalog.ts';
import { prepareAtOnce } from '../support/sql/prepare-at-once.ts';
import { type ReadonlyRow, rowOf, rowText, type SimRecord, timeText } from './sim-record.ts';
import type { Ground, World } from './world.ts';

export interface OpenQuery {
  readonly sql: string;
  /** The rows as sorted strings, without NULLs. Can be called only once. */
  rows(): Promise<readonly string[]>;
}

/** Makes small objects take the path of large ones, through the column cache. */
const BY_COLUMNS = { readsFragments: true, thresholds: { ...THRESHOLDS, fileRowsMin: 1 } };

/** Opens a query, which sees the rows as they are at this moment. */
export function openQuery(
  { queryEngine, clock }: Ground,
  { catalog, memory, magnetic, objectCache, lastValueCache }: World,
  query: { readonly sql: string; readonly kernels: boolean },
): OpenQuery {
  const { sql, kernels } = query;
  const prepared = prepareAtOnce(kernels ? sql : `/*+ NO_FAST_PATHS */ ${sql}`, {
    catalog: catalog.own,
    caller: OWNER,
    memory,
    magnetic,
    clock,
    objectCache,
    lastValueCache,
    ...(sql.length % 3 > 0 && BY_COLUMNS),
  });
  if (prepared.kind !== 'query') throw new Error(`${sql} is no query`);
  const names = prepared.columns.map(({ name }) => name);
  return {
    sql,
    async rows() {
      const dictionaries = new TileDictionaries();
      const room = { engine: queryEngine, slabs: memory.slabs, dictionaries };
      const read = new Map<Exchange, FragmentResult[]>();
      const context = { turn: async () => {}, signal: new AbortController().signal, readings: [] };
      for (const exchange of exchangesOf(prepared.physical)) {
        const results: FragmentResult[] = [];
        for (const each of exchange.fragments)
          results.push((await runFragment(each as Fragment, room, context))!);
        read.set(exchange, results);
      }
      const run = new ThreadRun(
        room,
        afterExchanges(prepared.physical, (each) => read.get(each)!),
      );
      const page = await run.page({ rowsMax: 1e6, bytesMax: 2 ** 28 });
      await run.close();
      prepared.release();
      if (page.kind !== 'page') throw new Error(`${sql}: ${JSON.stringify(page)}`);
      const parsed = JSON.parse(`[${Buffer.from(page.page.rows).toString()}]`) as {
        readonly Data: readonly { readonly ScalarValue?: string }[];
      }[];
      return parsed.map(({ Data }) => rowText(namedRow(names, Data))).sort();
    },
  };
}

function namedRow(
  names: readonly string[],
  data: readonly { readonly ScalarValue?: string }[],
): ReadonlyRow {
  const cells = data.flatMap(({ ScalarValue }, at) =>
    ScalarValue === undefined ? [] : [[names[at] ?? '', ScalarValue] as const],
  );
  return Object.fromEntries(cells);
}

export interface ModelQuery {
  readonly sql: string;
  /** The expected rows in the form of OpenQuery.rows(). */
  expected(records: readonly SimRecord[]): readonly string[];
}

export function everything(table: string): ModelQuery {
  return {
    sql: `SELECT * FROM sim.${table}`,
    expected: (records) => records.map((record) => rowText(rowOf(record))).sort(),
  };
}

export interface Condition {
  readonly sql: string;
  readonly holds: (record: SimRecord) => boolean;
}

/** A random query of a table with the dimensions `host` and `region`, and a string measure. */
export function randomQuery(random: Random, table: string, nowNanos: bigint): ModelQuery {
  const conditions = [...CONDITIONS, stringCondition]
    .filter(() => random.integer(3) === 0)
    .map((make) => make(random, nowNanos));
  const where = conditions.length === 0 ? '' : ` WHERE ${texts(conditions).join(' AND ')}`;
  const from = ` FROM sim.${table}${where}`;
  const matching = (records: readonly SimRecord[]) =>
    records.filter((record) => conditions.every(({ holds }) => holds(record)));
  const shape = random.integer(8);
  if (shape === 7) return sharingHosts(table, from, matching);
  if (shape === 6) return newestRows(from, matching);
  if (shape >= 4) return lastRows(from, shape === 5, matching);
  if (shape === 0) {
    const { expected } = everything(table);
    return { sql: `SELECT *${from}`, expected: (records) => expected(matching(records)) };
  }
  const keys = [[], ['measure_name'], ['host', 'measure_name'], ['region', 'host']][shape - 1]!;
  const group = keys.length === 0 ? '' : ` GROUP BY ${keys.join(', ')}`;
  const list = [...keys, 'count(*) AS n', 'min(time) AS first', 'count(region) AS r'].join(', ');
  return {
    sql: `SELECT ${list}, max(time) AS last${from}${group}`,
    expected: (records) => grouped(matching(records), keys),
  };
}

type Matching = (records: readonly SimRecord[]) => readonly SimRecord[];

function newestRows(from: string, matching: Matching): ModelQuery {
  return {
    sql: `SELECT time, measure_name${from} ORDER BY time DESC, measure_name LIMIT 5`,
    expected: (records) =>
      matching(records)
        .toSorted((a, b) => Number(b.time - a.time) || (a.measureName < b.measureName ? -1 : 1))
        .slice(0, 5)
        .map(({ time, measureName }) =>
          rowText({ time: timeText(time), measure_name: measureName }),
        )
        .sort(),
  };
}

/** Counts all rows of the hosts that have a matching one. */
function sharingHosts(table: string, from: string, matching: Matching): ModelQuery {
  const hostsOf = (records: readonly SimRecord[]) =>
    records.flatMap(({ dimensions }) => dimensions['host'] ?? []);
  return {
    sql: `SELECT count(*) AS n FROM sim.${table} WHERE host IN (SELECT host${from})`,
    expected(records) {
      const hosts = new Set(hostsOf(matching(records)));
      return [rowText({ n: `${hostsOf(records).filter((host) => hosts.has(host)).length}` })];
    },
  };
}

/**
 * A query for the newest rows of each host and measure name, or for their time. Series that differ
 * in other dimensions may be tied, so rank() returns all of them.
 */
export function lastRows(
  from: string,
  isRanked: boolean,
  matching = (records: readonly SimRecord[]) => records,
): ModelQuery {
  const keys = ['host', 'measure_name'];
  const values = isRanked ? ['region', 'measure_value::bigint', 'measure_value::varchar'] : [];
  const names = [...keys, 'time', ...values];
  const rank = `rank() OVER (PARTITION BY ${keys} ORDER BY time DESC)`;
  const textOf = (record: SimRecord, columns: readonly string[]): string => {
    const cells = Object.entries(rowOf(record)).filter(([name]) => columns.includes(name));
    return rowText(Object.fromEntries(cells));
  };
  return {
    sql: isRanked
      ? `SELECT ${names} FROM (SELECT *, ${rank} AS n${from}) WHERE n = 1`
      : `SELECT ${keys}, max(time) AS time${from} GROUP BY ${keys}`,
    expected(records) {
      const inOrder = matching(records).toSorted((a, b) => Number(a.time - b.time));
      const newest = new Map(inOrder.map((record) => [textOf(record, keys), record]));
      const isTied = (record: SimRecord) => newest.get(textOf(record, keys))?.time === record.time;
      const rows = isRanked ? inOrder.filter(isTied) : [...newest.values()];
      return rows.map((record) => textOf(record, names)).sort();
    },
  };
}

/** A random condition of a DELETE, which may also be about a measure. */
export function randomCondition(random: Random, nowNanos: bigint): Condition {
  const all = [...CONDITIONS, positiveCount];
  const some = all.filter(() => random.integer(3) === 0).map((make) => make(random, nowNanos));
  const [first = positiveCount(), ...others] = some;
  const conditions = [first, ...others];
  return {
    sql: texts(conditions).join(' AND '),
    holds: (record) => conditions.every(({ holds }) => holds(record)),
  };
}

/** The strings are serial numbers, most of them with a prefix. */
function stringCondition(random: Random): Condition {
  const column = 'measure_value::varchar';
  const numbers = Array.from({ length: 200 }, () => String(random.integer(2000)));
  const choices: readonly (readonly [string, (text: string) => boolean])[] = [
    [`${column} IN ('${numbers.join("', '")}')`, (text) => numbers.includes(text)],
    [`regexp_like(${column}, '^long.*[0-4]$')`, (text) => /^long.*[0-4]$/.test(text)],
    [`json_extract_scalar(${column}, '$') IS NOT NULL`, (text) => /^\d+$/.test(text)],
  ];
  const [sql, holds] = choices[random.integer(choices.length)]!;
  return { sql, holds: ({ value }) => value.type === 'VARCHAR' && holds(`${value.read}`) };
}

function positiveCount(): Condition {
  return { sql: 'measure_value::bigint > 0', holds: isPositive };
}

/** Whether the record is a single measure that is a positive whole number. */
export function isPositive({ value: { type, sent } }: SimRecord): boolean {
  return type === 'BIGINT' && BigInt(`${sent}`) > 0n;
}

const texts = (conditions: readonly Condition[]) => conditions.map(({ sql }) => sql);

const CONDITIONS: readonly ((random: Random, nowNanos: bigint) => Condition)[] = [
  (random, nowNanos) => {
    const ms = Number(nowNanos / 1_000_000n) - random.integer(72 * 60) * 60_000;
    const time = BigInt(ms) * 1_000_000n;
    return { sql: `time >= from_milliseconds(${ms})`, holds: (record) => record.time >= time };
  },
  (random, nowNanos) => {
    const ms = Number(nowNanos / 1_000_000n) - random.integer(72 * 60) * 60_000;
    const time = BigInt(ms) * 1_000_000n;
    return { sql: `time < from_milliseconds(${ms})`, holds: (record) => record.time < time };
  },
  (random) => {
    const names = [`stats${random.integer(4)}`, `count${random.integer(4)}`];
    return {
      sql: `measure_name IN ('${names.join("', '")}')`,
      holds: ({ measureName }) => names.includes(measureName),
    };
  },
  (random) => {
    const host = `h${random.integer(10)}`;
    return { sql: `host = '${host}'`, holds: ({ dimensions }) => dimensions['host'] === host };
  },
  (random) =>
    random.integer(2) === 0
      ? { sql: "region = 'eu'", holds: ({ dimensions }) => dimensions['region'] === 'eu' }
      : {
          sql: 'region IS NULL',
          holds: ({ dimensions }) => dimensions['region'] === undefined,
        },
];

function grouped(records: readonly SimRecord[], keys: readonly string[]): readonly string[] {
  const groups = new Map<string, { row: ReadonlyRow; records: SimRecord[] }>();
  if (keys.length === 0) groups.set('', { row: {}, records: [] });
  for (const record of records) {
    const all = rowOf(record);
    const row = Object.fromEntries(
      keys.flatMap((key) => (all[key] === undefined ? [] : [[key, all[key]]])),
    );
    const key = keys.length === 0 ? '' : rowText(row);
    const group = groups.get(key) ?? { row, records: [] };
    groups.set(key, group);
    group.records.push(record);
  }
  return [...groups.values()]
    .map(({ row, records: own }) => {
      const times = own.map(({ time }) => time).sort((a, b) => (a < b ? -1 : 1));
      const [first, last] = [times[0], times.at(-1)];
      return rowText({
        ...row,
        n: `${own.length}`,
        r: `${own.filter(({ dimensions }) => dimensions['region'] !== undefined).length}`,
        ...(first !== undefined && { first: timeText(first) }),
        ...(last !== undefined && { last: timeText(last) }),
      });
    })
    .sort();
}
