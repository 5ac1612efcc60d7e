import { beforeAll, describe, expect, it } from 'vitest';
import { OWNER, START_MS } from '../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import { prepareAtOnce } from '../../../test/support/sql/prepare-at-once.ts';
import type { GenerationId, TileId } from '../../base/brand.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { Fragment } from '../../operators/api.ts';
import {
  type Aggregate,
  type FragmentResult,
  scanOf,
  THRESHOLDS,
  type TileSplit,
} from '../../operators/api.ts';
import { TileDictionaries } from '../../scan/api.ts';
import { runFragment } from '../../scan/execute/execute.ts';
import { openNeededRows } from '../../scan/execute/search/search-rows.ts';
import type { PreparedQuery } from '../execute/prepare/open-statement.ts';
import { InPlaceRun } from '../execute/run/in-place-run.ts';
import { nearBins } from './near-bins.ts';
import { afterExchanges, exchangesOf, type Output, type PhysicalPlan } from './physical-plan.ts';
import { fitsInPlace, withLocalExchanges } from './placement.ts';

let world: IngestWorld;
let logs: IngestWorld;
let magnetic: MagneticStore;

beforeAll(async () => {
  world = await newIngest();
  logs = await newIngest();
  magnetic = await newMagnetic();
  for (let from = 0; from < 3000; from += 100) {
    await world.write(
      Array.from({ length: 100 }, (_, i) => ({
        Dimensions: [{ Name: 'host', Value: `h${i % 5}` }],
        MeasureName: 'cpu',
        MeasureValue: String(from + i),
        Time: String(START_MS - 3_600_000 + (from + i) * 10),
      })),
    );
  }
});

function prepared(sql: string, { catalog, memory, clock } = world): PreparedQuery {
  const parts = { catalog: catalog.own, memory, magnetic, clock, caller: OWNER };
  const statement = prepareAtOnce(sql, parts);
  if (statement.kind !== 'query') throw new Error(`${sql} is no query`);
  return statement;
}

function isInPlace(sql: string, source = world): boolean {
  const { physical, release } = prepared(sql, source);
  release();
  return fitsInPlace(physical, THRESHOLDS);
}

const outputOf = ({ root }: PhysicalPlan) => root as Output;
const splitsOf = (plan: PhysicalPlan) => scanOf(outputOf(plan).input).splits;

function runOf(physical: PhysicalPlan, release: () => void): InPlaceRun {
  const thread = {
    engine: undefined,
    slabs: world.memory.slabs,
    dictionaries: new TileDictionaries(),
  };
  if (!fitsInPlace(physical, THRESHOLDS)) throw new Error('the statement is too large');
  return new InPlaceRun(thread, physical, { release });
}

const LINE = 'measure_value::varchar';
const VALUE = 'measure_value::double';

describe('the cost of filters decides between the main thread and a worker', () => {
  beforeAll(async () => {
    for (let from = 0; from < 5000; from += 100) {
      await logs.write(
        Array.from({ length: 100 }, (_, i) => ({
          Dimensions: [{ Name: 'host', Value: `h${i % 5}` }],
          MeasureName: 'log',
          MeasureValueType: 'VARCHAR',
          MeasureValue: `line ${from + i}`,
          Time: String(START_MS - 3_600_000 + from + i),
        })),
      );
    }
  });

  it.each([
    [`SELECT count(*) FROM iot.sensors WHERE ${LINE} LIKE '%timeout%'`, false],
    [`SELECT time FROM iot.sensors WHERE ${LINE} LIKE '%timeout%' LIMIT 1`, false],
    [`SELECT count(*) FROM iot.sensors WHERE ${LINE} LIKE '%timeout%' AND host = 'h1'`, true],
    [`SELECT count(*) FROM iot.sensors WHERE ${LINE} LIKE '%a_a_a_b%' AND host = 'h1'`, false],
    ["SELECT count(*) FROM iot.sensors WHERE host LIKE '%1%'", true],
  ])('%s', (sql, expected) => {
    expect(isInPlace(sql, logs)).toBe(expected);
  });

  it.each([
    'SELECT sum(CASE WHEN # THEN 1 ELSE 0 END) FROM iot.sensors WHERE $',
    'SELECT count_if(#) FROM iot.sensors WHERE $',
    'SELECT count(*) FILTER (WHERE #) FROM iot.sensors WHERE $',
    'SELECT count(*) FROM iot.sensors WHERE $ AND CASE WHEN # THEN 1 ELSE 0 END = 1',
    'SELECT time FROM iot.sensors WHERE $ AND CASE WHEN # THEN 1 ELSE 0 END = 1 LIMIT 1',
  ])('a pattern costs as much inside an expression: %s', (form) => {
    const sql = (pattern: string) =>
      form.replace('$', "host = 'h1'").replace('#', `${LINE} LIKE '${pattern}'`);
    expect(isInPlace(sql('%timeout%'), logs)).toBe(true);
    expect(isInPlace(sql('%a_a_a_b%'), logs)).toBe(false);
  });

  it('patterns on the series of a window need a worker if they are slow', () => {
    const sql = (pattern: string) =>
      `SELECT max(earlier) FROM (
        SELECT lag(${VALUE}) OVER (PARTITION BY host ORDER BY time) AS earlier FROM iot.sensors
        WHERE time < from_milliseconds(${START_MS - 3_600_000 + 500}) AND host LIKE '${pattern}')`;
    expect(isInPlace(sql('%1%'))).toBe(true);
    expect(isInPlace(sql(`%${'a_'.repeat(2000)}%`))).toBe(false);
  });

  it('few rows need a worker if their tile has long strings', () => {
    const sql = `SELECT count(*) FROM iot.sensors WHERE ${LINE} LIKE '%timeout%' AND host = 'h1'`;
    const { physical, release } = prepared(sql, logs);
    const { dictionary } = (splitsOf(physical)[0] as TileSplit).tile;
    expect(dictionary.longestBytes).toBe('line 4999'.length);
    Object.assign(dictionary, { longestBytes: 2 ** 20 });
    expect(fitsInPlace(physical, THRESHOLDS)).toBe(false);
    release();
  });

  it('a thousand conditions on few rows need a worker', () => {
    const conditions = Array.from({ length: 1000 }, (_, at) => `${VALUE} = ${at}`).join(' OR ');
    expect(isInPlace(`SELECT count(*) FROM iot.sensors WHERE ${conditions}`)).toBe(false);
  });
});

describe('a statement runs in place', () => {
  it.each([
    `SELECT avg(${VALUE}) FROM iot.sensors WHERE host = 'h1'`,
    `SELECT host, bin(time, 1m), max(${VALUE}) FROM iot.sensors GROUP BY host, bin(time, 1m)`,
    `SELECT host, round(avg(${VALUE}), 2) AS a FROM iot.sensors GROUP BY host ORDER BY a DESC`,
    `SELECT 100 - max(${VALUE}) / 3e1 FROM iot.sensors`,
    `SELECT time, host FROM iot.sensors WHERE ${VALUE} > 2900`,
    'SELECT time, host FROM iot.sensors ORDER BY time DESC LIMIT 10',
  ])('when it is small: %s', (sql) => {
    expect(isInPlace(sql)).toBe(true);
  });

  it.each([
    `SELECT sin(avg(${VALUE})) FROM iot.sensors`,
    'SELECT host FROM iot.sensors ORDER BY host LIMIT 1',
    `SELECT a.host FROM iot.sensors a JOIN iot.sensors b ON a.time = b.time`,
    'SELECT 1 + 1',
  ])('never when it needs SQL: %s', (sql) => {
    expect(isInPlace(sql)).toBe(false);
  });

  it('also when rows of two generations compete', async () => {
    const { catalog, table } = world;
    const [tile] = catalog.state.tiles.within(table().id);
    await catalog.commit(({ next }) => ({
      kind: 'generation-opened',
      tile: tile?.id ?? (0 as TileId),
      generation: next.tile as number as GenerationId,
    }));
    const late = { MeasureName: 'cpu', MeasureValue: '-1', Time: String(START_MS - 3_600_000) };
    const Dimensions = [{ Name: 'host', Value: 'h0' }];
    await world.write([{ ...late, Dimensions, Version: 2 }]);
    const contested = prepared(`SELECT min(${VALUE}), count(*) FROM iot.sensors`);
    const { physical } = contested;
    expect(splitsOf(physical)).toMatchObject([
      { kind: 'tile' },
      { kind: 'overlap', tiles: { length: 2 } },
    ]);
    const run = runOf(physical, contested.release);
    const { rows } = await run.page({ rowsMax: 2, bytesMax: 10_000 });
    expect(JSON.parse(Buffer.from(rows).toString())).toEqual({
      Data: [{ ScalarValue: '-1.0' }, { ScalarValue: '3000' }],
    });
  });

  it('never when it gives many cells', () => {
    expect(isInPlace(`SELECT time, host, measure_name, ${VALUE} FROM iot.sensors`)).toBe(false);
  });
});

describe('versions of the oldest rows are not compared', () => {
  beforeAll(async () => {
    const { catalog, table } = world;
    const [tile] = catalog.state.tiles.within(table().id);
    await catalog.commit(({ next }) => ({
      kind: 'generation-opened',
      tile: tile?.id ?? (0 as TileId),
      generation: next.tile as number as GenerationId,
    }));
    const late = { MeasureName: 'cpu', MeasureValue: '-2', Time: String(START_MS - 3_600_000) };
    await world.write([{ ...late, Dimensions: [{ Name: 'host', Value: 'h0' }], Version: 3 }]);
  });

  it.each([
    ['DESC', ['tile']],
    ['ASC', ['overlap', 'tile']],
  ])('for rows, unless they may be wanted: %s', async (direction, expected) => {
    const sql = `SELECT time FROM iot.sensors ORDER BY time ${direction} LIMIT 5`;
    const { physical, release } = prepared(sql);
    const thread = { slabs: world.memory.slabs, dictionaries: new TileDictionaries() };
    const opened: string[] = [];
    const scan = scanOf(outputOf(physical).input);
    // Opening a tile reads its slices, whereas ranking the sources needs only statistics.
    const watched = (source: TileSplit, kind: string): TileSplit => ({
      ...source,
      tile: Object.defineProperty({ ...source.tile }, 'slices', {
        get() {
          if (!opened.includes(kind)) opened.push(kind);
          return source.tile.slices;
        },
      }),
    });
    const splits = scan.splits.map((source) =>
      source.kind === 'overlap'
        ? { ...source, tiles: source.tiles.map((tile) => watched(tile, 'overlap')) }
        : watched(source as TileSplit, 'tile'),
    );
    const reading = { turn: async () => {}, signal: new AbortController().signal };
    await openNeededRows({ ...scan, splits }, { ...thread, engine: undefined }, reading);
    release();
    expect(opened).toEqual(expected);
  });

  it.each([
    ['DESC', ['tile']],
    ['ASC', ['tile', 'overlap']],
  ])('for bins, unless they may be wanted: %s', (direction, expected) => {
    const { physical, release } = prepared(
      `SELECT bin(time, 1s), count(*) FROM iot.sensors GROUP BY 1 ORDER BY 1 ${direction} LIMIT 2`,
    );
    const { input, result } = outputOf(physical);
    const [near] = nearBins(input as Aggregate, result);
    release();
    expect(near?.aggregate.input.splits.map(({ kind }) => kind)).toEqual(expected);
  });
});

describe('a search with a limit', () => {
  it('is divided among threads for an identifier, and returns the same rows', async () => {
    const ids = await newIngest();
    for (let from = 0; from < 1000; from += 100) {
      await ids.write(
        Array.from({ length: 100 }, (_, i) => ({
          Dimensions: [{ Name: 'host', Value: `h${i % 9}` }],
          MeasureName: 'order',
          MeasureValue: String(500_000 + ((from + i) % 70)),
          Time: String(START_MS - 3_600_000 + from + i),
        })),
      );
    }
    const searchFor = (value: number) =>
      prepared(`SELECT * FROM iot.sensors WHERE ${VALUE} = ${value} ORDER BY time LIMIT 5`, ids);
    const placement = {
      readers: { threads: 2, groupsBytesMax: 2 ** 20 },
      thresholds: { ...THRESHOLDS, parallelCellsMin: 100 },
      memory: ids.memory,
    };
    const placed = (plan: PhysicalPlan) => ({
      ...plan,
      root: withLocalExchanges(plan.root, placement),
    });
    expect(exchangesOf(placed(searchFor(500).physical))).toHaveLength(0);

    const whole = searchFor(500_003).physical;
    const own = exchangesOf(placed(whole)).flatMap(({ fragments }) => fragments);
    expect(own).toHaveLength(2);
    const dictionaries = new TileDictionaries();
    const thread = { engine: undefined, slabs: ids.memory.slabs, dictionaries };
    const context = { turn: async () => {}, signal: new AbortController().signal, readings: [] };
    const found: FragmentResult[] = [];
    for (const fragment of own)
      found.push((await runFragment(fragment as Fragment, thread, context))!);
    const divided = afterExchanges(placed(whole), () => found);
    const pageOf = (each: PhysicalPlan) => {
      const run = new InPlaceRun(thread, each as PhysicalPlan<Output>, { release: () => {} });
      return run.page({ rowsMax: 100, bytesMax: 100_000 });
    };
    const [actual, expected] = [await pageOf(divided), await pageOf(whole)];
    expect(actual.rowCount).toBe(5);
    expect(actual.rows).toEqual(expected.rows);
  });
});

describe('a run in place', () => {
  const PAGE = { rowsMax: 2, bytesMax: 10_000 };

  it('gives page after page, and its snapshots back after the last', async () => {
    const { physical } = prepared('SELECT time FROM iot.sensors ORDER BY time LIMIT 5');
    let released = 0;
    const run = runOf(physical, () => {
      released += 1;
    });
    const pages = [await run.page(PAGE), await run.page(PAGE)];
    expect(released).toBe(0);
    pages.push(await run.page(PAGE));
    await new Promise(setImmediate);
    expect(pages.map(({ rowCount, last }) => [rowCount, last])).toEqual([
      [2, false],
      [2, false],
      [1, true],
    ]);
    expect(released).toBe(1);
  });

  it('can be cancelled between pages', async () => {
    const { physical } = prepared('SELECT time FROM iot.sensors ORDER BY time LIMIT 5');
    let released = 0;
    const run = runOf(physical, () => {
      released += 1;
    });
    await run.page(PAGE);
    run.cancel();
    run.cancel();
    await new Promise(setImmediate);
    expect(released).toBe(1);
    await expect(run.page(PAGE)).rejects.toThrow('cancelled');
  });

  it('is not disturbed by others in the same thread', async () => {
    const own = prepared(`SELECT ${VALUE} FROM iot.sensors WHERE ${VALUE} <> 7`);
    const run = runOf(own.physical, own.release);
    let rows = 0;
    for (let isLast = false; !isLast;) {
      const page = await run.page({ rowsMax: 1000, bytesMax: 1_000_000 });
      rows += page.rowCount;
      isLast = page.last;
      const other = prepared(`SELECT ${VALUE} FROM iot.sensors WHERE ${VALUE} > 2990`);
      await runOf(other.physical, other.release).page(PAGE);
    }
    expect(rows).toBe(2999);
  });
});
