/**
 * Asks a table about its appended rows, each of which names its file in the hidden column
 * `ts:source`. This finds the imports that have no record, and rows that are no samples of a record.
 */
import { SOURCE_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { BuiltRecord, ValueType } from '../../codecs/columns/api.ts';
import { SINGLE_MEASURE } from '../infer/mapping.ts';
import type { ImportTable } from './import-table.ts';

/** Both ends belong to it. */
export type TimeSpan = readonly [first: bigint, last: bigint];

export interface StoredSource {
  /** Empty for rows that were not imported, or imported by release 0.5.0. */
  readonly source: string;
  readonly times: TimeSpan;
}

const SOURCE = quotedName(SOURCE_COLUMN_NAME);
/** With these limits, the statement that compares rows stays short. */
const COMPARED_VALUES_MAX = 32;
const COMPARED_TEXT_CHARS_MAX = 200;

export class StoredRows {
  readonly #table: ImportTable;
  readonly #name: string;
  readonly #hasTime: boolean;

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

  /** Counts the rows of a file whose times lie strictly within the span. */
  async countBetween(file: string, [first, last]: TimeSpan): Promise<number> {
    const rows = await this.#table.query(
      `SELECT count(*) FROM ${this.#name} WHERE starts_with(${SOURCE}, ${quotedText(file)})
        AND time > ${timeOf(first)} AND time < ${timeOf(last)}`,
    );
    return Number(rows[0]?.[0]);
  }

  /** Returns the sources that have a row equal to one of these, each with the index of such a one. */
  async sourcesOf(records: readonly BuiltRecord[]): Promise<ReadonlyMap<string, number>> {
    const conditions = records.map((record) => this.#equalTo(record));
    const cases = conditions.map((condition, at) => `WHEN ${condition} THEN ${at}`);
    const times = records.map(({ Time }) => timeOf(BigInt(Time)));
    const found = `SELECT ${SOURCE} AS source, CASE ${cases.join(' ')} END AS sample FROM ${this.#name}
      ${this.#hasTime ? `WHERE time IN (${times.join(', ')})` : ''}`;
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

  #equalTo(record: BuiltRecord): string {
    const { Time, MeasureName, MeasureValueType, MeasureValue: Value = '' } = record;
    const Type = MeasureValueType as ValueType;
    const measures = record.MeasureValues ?? [
      { Name: SINGLE_MEASURE + Type.toLowerCase(), Type, Value },
    ];
    const values = [
      ...record.Dimensions.map((dimension) => ({ ...dimension, Type: 'VARCHAR' as const })),
      ...measures.slice(0, COMPARED_VALUES_MAX),
    ];
    const key = [`time = ${timeOf(BigInt(Time))}`, `measure_name = ${quotedText(MeasureName)}`];
    return [...(this.#hasTime ? key : ['true']), ...values.map(hasValue)].join(' AND ');
  }
}

/** The column may have another type than the value, so both are converted. */
function hasValue({
  Name,
  Type,
  Value,
}: NonNullable<BuiltRecord['MeasureValues']>[number]): string {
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
