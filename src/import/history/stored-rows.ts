/**
 * Asks a table about its appended rows, each of which names its file in the hidden column
 * `ts:source`. This finds the imports that have no record, and rows that are no samples of a record.
 */
import { SOURCE_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { BuiltRecord } from '../../codecs/columns/api.ts';
import type { ImportTable } from './import-table.ts';
import { type NamedValue, namedValues, type RowValues, rowValues } from './row-values.ts';

/** Both ends belong to it. */
export type TimeSpan = readonly [first: bigint, last: bigint];

export interface StoredSource {
  /** Empty for rows that were not imported, or imported by release 0.5.0. */
  readonly source: string;
  readonly times: TimeSpan;
}

export interface StoredRow extends RowValues {
  readonly source: string;
}

interface Column {
  readonly name: string;
  readonly type: string;
}

const SOURCE = quotedName(SOURCE_COLUMN_NAME);
/** With these limits, the statement that compares rows stays short. */
const COMPARED_VALUES_MAX = 32;
const COMPARED_TEXT_CHARS_MAX = 200;
const SIMILAR_ROWS_MAX = 10_000;

export class StoredRows {
  readonly #table: ImportTable;
  readonly #name: string;
  readonly #hasTime: boolean;
  #columns: Promise<readonly Column[]> | undefined;

  constructor(table: ImportTable, hasTime: boolean) {
    this.#table = table;
    this.#name = `${quotedName(table.database)}.${quotedName(table.table)}`;
    this.#hasTime = hasTime;
  }

  /** False if the table has never appended a row, if its server is too old, or if the user may only write. */
  async hasSources(): Promise<boolean> {
    try {
      await this.#table.query(`SELECT ${SOURCE} FROM ${this.#name} LIMIT 0`);
      return true;
    } catch (error) {
      const { name, message } = error as Error;
      if (name === 'AccessDeniedException' || message.includes(SOURCE_COLUMN_NAME)) return false;
      throw error;
    }
  }

  /** Returns the sources of the rows with these times. Their times are those within the span. */
  async sourcesIn([first, last]: TimeSpan): Promise<readonly StoredSource[]> {
    const rows = await this.#table.query(
      this.#hasTime
        ? `SELECT ${SOURCE}, to_nanoseconds(min(time)), to_nanoseconds(max(time)) FROM ${this.#name}
            WHERE time BETWEEN ${timeOf(first)} AND ${timeOf(last)} GROUP BY 1`
        : `SELECT DISTINCT ${SOURCE}, 0, 0 FROM ${this.#name}`,
    );
    return rows.map(([source, min, max]) => ({
      source: source ?? '',
      times: [BigInt(min!), BigInt(max!)],
    }));
  }

  /** Counts the rows of a file that have these times. */
  async countOf(file: string, span: TimeSpan): Promise<number> {
    const sql = `SELECT count(*) FROM ${this.#name} WHERE ${this.#isOf(file, span)}`;
    return Number((await this.#table.query(sql))[0]?.[0]);
  }

  rowsOf(file: string, span: TimeSpan): Promise<readonly StoredRow[]> {
    return this.#select(this.#isOf(file, span));
  }

  /** Returns imported rows that agree with one of the records wherever both have a value. */
  async similarTo(records: readonly BuiltRecord[]): Promise<readonly StoredRow[]> {
    const names = new Set((await this.#valueColumns()).map(({ name }) => name.toLowerCase()));
    const conditions = records.flatMap((record) => {
      const common = comparedValues(record).filter(({ Name }) => names.has(Name.toLowerCase()));
      const agree = common.map((each) => `coalesce(${hasValue(each)}, true)`);
      return common.length === 0 ? [] : `(${[this.#hasKeyOf(record), ...agree].join(' AND ')})`;
    });
    if (conditions.length === 0) return [];
    return await this.#select(`${this.#hasTimeOf(records)} AND ${SOURCE} IS NOT NULL
      AND (${conditions.join(' OR ')}) LIMIT ${SIMILAR_ROWS_MAX}`);
  }

  /** Returns the sources that have a row equal to one of these, each with the index of such a one. */
  async sourcesOf(records: readonly BuiltRecord[]): Promise<ReadonlyMap<string, number>> {
    const conditions = records.map((record) => this.#equalTo(record));
    const cases = conditions.map((condition, at) => `WHEN ${condition} THEN ${at}`);
    const found = `SELECT ${SOURCE} AS source, CASE ${cases.join(' ')} END AS sample FROM ${this.#name}
      WHERE ${this.#hasTimeOf(records)}`;
    try {
      const rows = await this.#table.query(
        `SELECT source, min(sample) FROM (${found}) WHERE sample IS NOT NULL GROUP BY 1`,
      );
      return new Map(rows.map(([source, at]) => [source ?? '', Number(at)]));
    } catch (error) {
      // No stored row has a value in a column that the table lacks.
      if (/Column .* does not exist/.test((error as Error).message)) return new Map();
      throw error;
    }
  }

  /** Returns a record of a file in the form in which the table's rows are returned. */
  comparable(record: BuiltRecord): RowValues {
    if (!this.#hasTime) return rowValues(0n, '', namedValues(record));
    return rowValues(BigInt(record.Time), record.MeasureName, namedValues(record));
  }

  #isOf(file: string, [first, last]: TimeSpan): string {
    const times = this.#hasTime ? `time BETWEEN ${timeOf(first)} AND ${timeOf(last)}` : 'true';
    return `starts_with(${SOURCE}, ${quotedText(file)}) AND ${times}`;
  }

  #equalTo(record: BuiltRecord): string {
    return [this.#hasKeyOf(record), ...comparedValues(record).map(hasValue)].join(' AND ');
  }

  #hasKeyOf({ Time, MeasureName }: BuiltRecord): string {
    if (!this.#hasTime) return 'true';
    return `time = ${timeOf(BigInt(Time))} AND measure_name = ${quotedText(MeasureName)}`;
  }

  #hasTimeOf(records: readonly BuiltRecord[]): string {
    const times = records.map(({ Time }) => timeOf(BigInt(Time)));
    return this.#hasTime ? `time IN (${times.join(', ')})` : 'true';
  }

  /** Resolves with the table's dimensions and measures. */
  #valueColumns(): Promise<readonly Column[]> {
    this.#columns ??= this.#table
      .query(`DESCRIBE ${this.#name}`)
      .then((rows) =>
        rows
          .filter(([, , kind]) => kind !== 'TIMESTAMP' && kind !== 'MEASURE_NAME')
          .map(([name, type]) => ({ name: name!, type: type! })),
      );
    return this.#columns;
  }

  /** Without a time column, all rows have the time 0 and an empty measure name. */
  async #select(condition: string): Promise<readonly StoredRow[]> {
    const columns = await this.#valueColumns();
    const selected = columns.map(({ name, type }) =>
      type === 'timestamp' ? `to_nanoseconds(${quotedName(name)})` : quotedName(name),
    );
    const key = this.#hasTime ? 'to_nanoseconds(time), measure_name' : "0, ''";
    const rows = await this.#table.query(
      `SELECT ${[SOURCE, key, ...selected].join(', ')} FROM ${this.#name} WHERE ${condition}`,
    );
    return rows.map(([source, time, measureName, ...cells]) => {
      const texts = columns.map(({ name, type }, at) => {
        return { Name: name, Type: type, Value: cells[at] ?? '' };
      });
      return { source: source ?? '', ...rowValues(BigInt(time!), measureName ?? '', texts) };
    });
  }
}

function comparedValues(record: BuiltRecord): readonly NamedValue[] {
  return namedValues(record).slice(0, record.Dimensions.length + COMPARED_VALUES_MAX);
}

/** The column may have another type than the value, so both are converted. */
function hasValue({ Name, Type, Value }: NamedValue): string {
  const text = `CAST(${quotedName(Name)} AS varchar)`;
  if (Type === 'TIMESTAMP') return `${text} = CAST(${timeOf(BigInt(Value))} AS varchar)`;
  if (Type === 'DOUBLE')
    return `TRY_CAST(${text} AS double) = TRY_CAST(${quotedText(Value)} AS double)`;
  if (Value.length <= COMPARED_TEXT_CHARS_MAX) return `${text} = ${quotedText(Value)}`;
  const start = [...Value.slice(0, 2 * COMPARED_TEXT_CHARS_MAX)].slice(0, COMPARED_TEXT_CHARS_MAX);
  return `starts_with(${text}, ${quotedText(start.join(''))})`;
}

function timeOf(nanos: bigint): string {
  return `from_nanoseconds(${nanos})`;
}
