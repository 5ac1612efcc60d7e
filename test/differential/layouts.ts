/**
 * Stores the same rows in several tables, each of which has another history. A query has to return
 * the same result from all of them.
 */

import {
  BatchWriter,
  DimensionSet,
  DOUBLE,
  MeasureShape,
  SCALAR_SHAPES,
  typeCode,
} from '../../src/ingest/api.ts';
import { type Tile, UNSPLIT } from '../../src/tiles/api.ts';
import type { Random } from '../fuzz/random.ts';
import { scaled } from '../harness/scale.ts';
import { ACCOUNT } from '../support/components/new-catalog.ts';
import type { Database } from './database.ts';
import {
  type Dataset,
  DIMENSIONS,
  MEASURES,
  type MeasureName,
  type Row,
  typedValue,
} from './dataset.ts';

class TableWriter {
  readonly #database: Database;
  readonly #table: string;

  constructor(database: Database, table: string) {
    this.#database = database;
    this.#table = table;
  }

  /** Opens an INSERT that never ends, and resolves with its id. */
  async openInsert(name: string, { isUpsert = false } = {}): Promise<string> {
    const { catalog, clock } = this.#database.world;
    const { id: table } = catalog.own.table({ database: 'iot', table: this.#table });
    const id = `${this.#table} ${name}`;
    const insert = { id, table, member: '', sealed: [], ...(isUpsert && { isUpsert }) };
    await catalog.commit(() => ({ kind: 'insert-opened', insert, atMs: clock.nowMs() }));
    return id;
  }

  /**
   * `names` has the columns that are written under another name, and `insert` is the id of the
   * statement that the rows belong to.
   */
  async write(
    rows: readonly Row[],
    { version = 1, names = {} as Record<string, string>, insert = '' } = {},
  ) {
    const nameOf = (name: string): string => names[name] ?? name;
    // WriteRecords would refuse NaN, so the rows are written as INSERT and imports write them.
    const writer = new BatchWriter({
      database: 'iot',
      table: this.#table,
      version: BigInt(version),
      settings: { load: insert, isInsert: insert !== '' },
      schemaOf: (table) =>
        this.#database.world.catalog.own.findTable({ database: 'iot', table })?.schema,
      write: async (batch) => {
        const outcome = await this.#database.world.ingest.write(batch, ACCOUNT);
        if (outcome.kind !== 'ingested') throw new Error(outcome.rejected[0]?.reason);
      },
    });
    for (const [at, row] of rows.entries()) {
      addRow(writer, row, nameOf, at);
      // The columns of a table are in the order in which they first arrive.
      if (writer.batch.records === 0) await writer.settled();
    }
    await writer.settled();
  }

  /** Writes these measures of the rows in line protocol, which amends the rows that exist. */
  amend(rows: readonly Row[], names: readonly MeasureName[]): Promise<void> {
    const lines = rows.flatMap(({ host, region, measureName, timeMs, measures }) => {
      const fields = names.flatMap((name) => {
        const text = measures[name];
        if (text === undefined) return [];
        if (MEASURES[name] === 'VARCHAR') return `${name}=${JSON.stringify(text)}`;
        return `${name}=${text}${MEASURES[name] === 'BIGINT' ? 'i' : ''}`;
      });
      const tags = `host=${host}${region ? `,region=${region}` : ''}`;
      return fields.length === 0 ? [] : `${measureName},${tags} ${fields.join()} ${timeMs}`;
    });
    return this.#database.writeLines(this.#table, lines);
  }

  seal(options: Parameters<Database['seal']>[1] = { cut: true }): Promise<void> {
    return this.#database.seal(this.#table, options);
  }

  compact(slots?: readonly string[]): Promise<void> {
    return this.#database.compact(this.#table, slots);
  }

  async offload(): Promise<void> {
    if ((await this.#database.offload(this.#table)) === 0) throw new Error('there is no manifest');
  }

  refresh(view: string): Promise<void> {
    return this.#database.refresh(view);
  }

  execute(sql: string): Promise<void> {
    return this.#database.execute(sql.replace('$table', `iot.${this.#table}`));
  }
}

const SHAPES = new Map<string, MeasureShape>();

function addRow(writer: BatchWriter, row: Row, nameOf: (name: string) => string, at: number): void {
  const { host, region, measureName, timeMs, measures, value } = row;
  const dimensions = { [nameOf('host')]: host, ...(region && { region }) };
  const set = DimensionSet.of(Object.keys(dimensions), Object.values(dimensions));
  const typeOf = (name: string) => MEASURES[name as MeasureName] ?? 'BIGINT';
  const { batch } = writer;
  batch.time.i64[batch.records] = BigInt(timeMs) * 1_000_000n;
  if (value !== undefined) batch.addValue(Number(value));
  for (const [name, text] of Object.entries(measures))
    batch.addValue(typedValue(typeOf(name), text));
  const names = Object.keys(measures);
  const key = names.map(nameOf).join();
  if (!SHAPES.has(key))
    SHAPES.set(key, new MeasureShape(names.map(nameOf), names.map(typeOf).map(typeCode)));
  const shape = value === undefined ? SHAPES.get(key)! : SCALAR_SHAPES[DOUBLE]!;
  writer.add(set.seriesOf(measureName), shape, at);
}

function bySpan({ rows, startMs, spanMs }: Dataset): readonly (readonly Row[])[] {
  return [0, 1, 2].map((span) =>
    rows.filter(({ timeMs }) => Math.floor((timeMs - startMs) / spanMs) === span),
  );
}

/** Returns the row with values that must appear in no result. */
function stale(row: Row): Row {
  if (row.value !== undefined) return { ...row, value: '-1000' };
  return { ...row, measures: { d: '-1000', n: '-1000', s: 'stale', counter: '-1000' } };
}

const HISTORIES = {
  /** All rows are in one generation of the memory store. */
  async hot(table, { rows }) {
    await table.write(rows);
  },

  /** Each span is one object with a summary. */
  async sealed(table, dataset) {
    for (const rows of bySpan(dataset)) {
      await table.write(rows);
      await table.seal();
    }
  },

  /** The older rows are in one object, and the newest are hot. */
  async tiered(table, dataset) {
    const [first = [], second = [], third = []] = bySpan(dataset);
    await table.write([...first, ...second]);
    await table.seal();
    await table.write(third);
  },

  /** Hot rows fill gaps in an object, and replace some of its rows by newer versions. */
  async late(table, { rows }) {
    const isReplaced = (at: number): boolean => at % 23 === 0;
    const isLate = (at: number): boolean => at % 29 === 1;
    await table.write(
      rows.flatMap((row, at) => (isReplaced(at) ? stale(row) : isLate(at) ? [] : row)),
    );
    await table.seal({ cut: false });
    await table.write(rows.filter((_, at) => isReplaced(at) || isLate(at)).reverse(), {
      version: 2,
    });
  },

  /** One host is loaded after the others were sealed, so its rows share only times with theirs. */
  async backfilled(table, { rows }) {
    await table.write(rows.filter(({ host }) => host !== 'b'));
    await table.seal({ cut: false });
    await table.write(rows.filter(({ host }) => host === 'b'));
  },

  /** Objects have deletion lists, which also remove their first and last rows and a whole series. */
  async deleted(table, dataset) {
    for (const rows of bySpan(dataset)) {
      const some = [...rows.filter((_, at) => at % 40 === 0), ...rows.slice(-1)];
      const cpu = some.filter(({ value }) => value === undefined).map(stale);
      await table.write([
        ...rows,
        ...cpu.map((row) => ({ ...row, timeMs: row.timeMs + 100 })),
        ...cpu.map((row) => ({ ...row, host: 'gone', timeMs: row.timeMs - 100 })),
      ]);
      await table.seal();
    }
    await table.execute("DELETE FROM $table WHERE s = 'stale'");
  },

  /** Columns were renamed, converted or dropped, and UPDATEs have corrected values and a host. */
  async renamed(table, dataset) {
    const [first = [], second = [], third = []] = bySpan(dataset);
    const before = [...first, ...second].map((row) => {
      if (row.value !== undefined) return { ...row, host: 'misnamed' };
      const counter = String(Number(row.measures.counter) + (row.host === 'b' ? 7 : 0));
      return { ...row, measures: { ...row.measures, counter, noise: '1' } };
    });
    await table.write(before, { names: { host: 'machine', d: 'd_old', n: 'n_old' } });
    await table.seal();
    await table.execute("UPDATE $table SET counter = counter - 7 WHERE machine = 'b'");
    await table.execute("UPDATE $table SET machine = 'a' WHERE machine = 'misnamed'");
    await table.execute('ALTER TABLE $table ALTER COLUMN big SET DATA TYPE varchar');
    await table.execute('ALTER TABLE $table ALTER COLUMN big SET DATA TYPE bigint');
    await table.execute('ALTER TABLE $table RENAME COLUMN machine TO host');
    await table.execute('ALTER TABLE $table RENAME COLUMN d_old TO d');
    await table.execute('ALTER TABLE $table RENAME COLUMN n_old TO n');
    await table.execute('ALTER TABLE $table DROP COLUMN noise');
    await table.write(third);
  },

  /** Older tiles are in a manifest, which late rows and an UPDATE have each inlined once. */
  async offloaded(table, dataset) {
    const [first = [], second = [], third = []] = bySpan(dataset);
    const isLate = (_: Row, at: number): boolean => at % 31 === 1;
    const shifted = (row: Row): Row =>
      row.value === undefined && row.host === 'b'
        ? {
            ...row,
            measures: { ...row.measures, counter: String(Number(row.measures.counter) + 7) },
          }
        : row;
    for (const rows of [first.filter((row, at) => !isLate(row, at)), second]) {
      await table.write(rows.map(shifted));
      await table.seal();
    }
    await table.offload();
    await table.write(first.filter(isLate).map(shifted));
    await table.seal();
    await table.offload();
    await table.execute("UPDATE $table SET counter = counter - 7 WHERE host = 'b'");
    await table.compact();
    await table.offload();
    await table.write(third);
  },

  /**
   * A plain view over a materialized one, whose bins are so short that each group is one row. They
   * are stored, stale after an UPDATE, or computed from hot rows.
   */
  async viewed(table, dataset) {
    const [first = [], second = [], third = []] = bySpan(dataset);
    const isWrong = (row: Row, at: number) => at < 100 && row.value === undefined;
    const wrong = (row: Row): Row => ({
      ...row,
      measures: { ...row.measures, counter: `-${Number(row.measures.counter) + 1}` },
    });
    for (const rows of [first.map((row, at) => (isWrong(row, at) ? wrong(row) : row)), second]) {
      await table.write(rows);
      await table.seal();
    }
    await table.write(third);
    const keys = [...DIMENSIONS, 'measure_name'].join(', ');
    const values = ['time', 'measure_value::double', ...Object.keys(MEASURES)];
    await table.execute('ALTER TABLE $table RENAME TO viewed_rows');
    await table.execute(`CREATE MATERIALIZED VIEW iot.viewed_bins AS
      SELECT ${keys}, bin(time, 1s) AS start, ${values.map((name) => `max(${name}) AS "${name}"`).join(', ')}
      FROM iot.viewed_rows GROUP BY 1, 2, 3, 4`);
    await table.refresh('viewed_bins');
    const end = `from_milliseconds(${first[99]?.timeMs})`;
    await table.execute(
      `UPDATE iot.viewed_rows SET counter = -counter - 1 WHERE counter < 0 AND time <= ${end}`,
    );
    await table.execute(
      `CREATE VIEW $table AS SELECT ${keys}, ${values.join(', ')} FROM iot.viewed_bins`,
    );
  },

  /** Objects are divided by series. Some of their rows were then replaced, and gaps were filled. */
  async retiled(table, dataset) {
    const isReplaced = (at: number): boolean => at % 23 === 0;
    const isLate = (at: number): boolean => at % 29 === 1;
    const spans = bySpan(dataset);
    for (const rows of spans) {
      await table.write(
        rows.flatMap((row, at) => (isReplaced(at) ? stale(row) : isLate(at) ? [] : row)),
      );
      await table.seal({ cut: false });
    }
    await table.compact(['0', '1', '2']);
    await table.write(
      spans.flatMap((rows) => rows.filter((_, at) => isReplaced(at) || isLate(at))),
      { version: 2 },
    );
    await table.seal();
  },

  /** Each span is a window of its own, whose objects are read through their series indexes. */
  async indexed(table, dataset) {
    for (const rows of bySpan(dataset)) {
      await table.write(rows);
      await table.seal();
    }
    await table.compact(['0', '1']);
  },

  /** Only one host has late and newer rows, which are hot, and overlap all objects of a wide tile. */
  async corrected(table, { rows }) {
    const isReplaced = ({ host }: Row, at: number): boolean => host === 'b' && at % 23 === 0;
    const isLate = ({ host }: Row, at: number): boolean => host === 'b' && at % 29 === 1;
    await table.write(
      rows.flatMap((row, at) => (isReplaced(row, at) ? stale(row) : isLate(row, at) ? [] : row)),
    );
    await table.seal({ cut: false, slots: ['0', '1'] });
    await table.write(
      rows.filter((row, at) => isReplaced(row, at) || isLate(row, at)),
      { version: 2 },
    );
  },

  /**
   * Lines add measures to some rows and correct others: to rows in an object, in the same
   * generation, and to rows that earlier lines have amended.
   */
  async amended(table, { rows }) {
    const isAmended = (row: Row, at: number): boolean => row.value === undefined && at % 7 < 2;
    const incomplete = rows.map((row, at): Row => {
      const { n: _n, s: _s, b: _b, ...others } = row.measures;
      return isAmended(row, at) ? { ...row, measures: { ...others, d: '-1000' } } : row;
    });
    const [amended, half] = [rows.filter(isAmended), rows.length >> 1];
    await table.write(incomplete.slice(0, half));
    await table.seal({ cut: false });
    await table.write(incomplete.slice(half));
    await table.amend(amended, ['n', 'b']);
    await table.seal({ cut: false });
    await table.amend(amended, ['s']);
    await table.amend(amended.toReversed(), ['d', 'b']);
  },

  /**
   * Two statements have not committed. They have added rows and series and replaced rows: in
   * re-tiled objects, in an object with a deletion list, and among the hot rows.
   */
  async uncommitted(table, dataset) {
    const insert = await table.openInsert('insert');
    const upsert = await table.openInsert('upsert', { isUpsert: true });
    for (const [span, rows] of bySpan(dataset).entries()) {
      const some = (step: number) =>
        [...rows.filter((_, at) => at % step === 0), ...rows.slice(-1)].map(stale);
      const moved = (ms: number, host?: string) =>
        some(17).map((row) => ({ ...row, host: host ?? row.host, timeMs: row.timeMs + ms }));
      await table.write(rows);
      if (span === 1) await table.write(moved(50, 'gone'));
      await table.write([...moved(100), ...moved(-100, 'unseen')], { insert });
      await table.write(some(23), { insert: upsert, version: 2 });
      if (span < 2) await table.seal();
      if (span === 0) await table.compact(['0', '1']);
      if (span === 1) await table.execute("DELETE FROM $table WHERE host = 'gone'");
    }
  },
} satisfies Record<string, (table: TableWriter, dataset: Dataset) => Promise<void>>;

/** The name of a layout is also that of its table in the database `iot`. */
export type Layout = keyof typeof HISTORIES;
export const LAYOUTS = Object.keys(HISTORIES) as readonly Layout[];

/** Returns this run's share of the layouts: `hot`, and others that the test's seed selects. */
export function someLayouts(random: Random): readonly Layout[] {
  const layouts = [...LAYOUTS];
  while (layouts.length > scaled(LAYOUTS.length, 5))
    layouts.splice(1 + random.below(layouts.length - 1), 1);
  return layouts;
}

export async function loadLayouts(
  database: Database,
  dataset: Dataset,
  layouts = LAYOUTS,
): Promise<void> {
  const { catalog, clock } = database.world;
  clock.set(dataset.endMs);
  for (const layout of layouts) {
    await catalog.own.createTable({
      database: 'iot',
      table: layout,
      retention: { memoryHours: 30 * 24, magneticDays: 365 },
      ...(LAYOUTS.indexOf(layout) % 2 === 1 && {
        partitionKey: { kind: 'dimension', name: 'host' },
      }),
    });
    await HISTORIES[layout](new TableWriter(database, layout), dataset);
  }
  await database.settle();
  const isDivided = ({ objects }: Tile): boolean =>
    objects.filter(({ series }) => series && series.slot !== UNSPLIT).length > 1;
  for (const table of layouts.filter((each) => each === 'retiled' || each === 'corrected')) {
    const { id } = catalog.own.table({ database: 'iot', table });
    if (!catalog.state.tiles.resident(id).some(isDivided))
      throw new Error(`${table} is not divided by series`);
  }
}
