/**
 * Stores the same rows in several tables, each of which has another history. A query has to return
 * the same result from all of them.
 */
import { type Tile, UNSPLIT } from '../../src/tiles/api.ts';
import type { Database } from './database.ts';
import { type Dataset, DIMENSIONS, MEASURES, type MeasureName, type Row } from './dataset.ts';

const RECORDS_PER_REQUEST = 100;

class TableWriter {
  readonly #database: Database;
  readonly #table: string;

  constructor(database: Database, table: string) {
    this.#database = database;
    this.#table = table;
  }

  /** `names` has the columns that are written under another name. */
  async write(rows: readonly Row[], { version = 1, names = {} as Record<string, string> } = {}) {
    const nameOf = (name: string): string => names[name] ?? name;
    for (let from = 0; from < rows.length; from += RECORDS_PER_REQUEST) {
      const Records = rows
        .slice(from, from + RECORDS_PER_REQUEST)
        .map((row) => recordOf(row, nameOf));
      const request = { DatabaseName: 'iot', TableName: this.#table, Records };
      const answer = await this.#database.world.post(
        JSON.stringify({ ...request, CommonAttributes: { Version: version } }),
      );
      if (!('RecordsIngested' in (answer as object))) throw new Error(JSON.stringify(answer));
    }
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

function recordOf(row: Row, nameOf: (name: string) => string): object {
  const { host, region, measureName, timeMs, measures, value } = row;
  const dimensions = Object.entries({ host, ...(region && { region }) });
  const record = {
    Dimensions: dimensions.map(([name, Value]) => ({ Name: nameOf(name), Value })),
    MeasureName: measureName,
    Time: String(timeMs),
  };
  if (value !== undefined) return { ...record, MeasureValueType: 'DOUBLE', MeasureValue: value };
  const MeasureValues = Object.entries(measures).map(([name, Value]) => {
    return { Name: nameOf(name), Value, Type: MEASURES[name as MeasureName] ?? 'BIGINT' };
  });
  return { ...record, MeasureValueType: 'MULTI', MeasureValues };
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
} satisfies Record<string, (table: TableWriter, dataset: Dataset) => Promise<void>>;

/** The name of a layout is also that of its table in the database `iot`. */
export type Layout = keyof typeof HISTORIES;
export const LAYOUTS = Object.keys(HISTORIES) as readonly Layout[];

export async function loadLayouts(database: Database, dataset: Dataset): Promise<void> {
  const { catalog, clock } = database.world;
  clock.set(dataset.endMs);
  for (const [index, layout] of LAYOUTS.entries()) {
    await catalog.own.createTable({
      database: 'iot',
      table: layout,
      retention: { memoryHours: 30 * 24, magneticDays: 365 },
      ...(index % 2 === 1 && { partitionKey: { kind: 'dimension', name: 'host' } }),
    });
    await HISTORIES[layout](new TableWriter(database, layout), dataset);
  }
  await database.settle();
  const isDivided = ({ objects }: Tile): boolean =>
    objects.filter(({ series }) => series && series.slot !== UNSPLIT).length > 1;
  for (const table of ['retiled', 'corrected'] satisfies Layout[]) {
    const { id } = catalog.own.table({ database: 'iot', table });
    if (!catalog.state.tiles.resident(id).some(isDivided))
      throw new Error(`${table} is not divided by series`);
  }
}
