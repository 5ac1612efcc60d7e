/**
 * Splits records into the batches of a LoadRows request. All rows of a batch have the same columns.
 */
import type { BuiltRecord } from '../record-builder.ts';
import { RowColumns } from './row-columns.ts';

/** Rows with the same columns. */
export interface RowPart {
  /** The columns and their data model, as JSON object members. */
  readonly model: string;
  readonly rows: string;
  /** For each line, the index of the record that starts on it; undefined for continuation lines. */
  readonly lines: readonly (number | undefined)[];
}

interface OpenPart {
  rows: string;
  readonly lines: (number | undefined)[];
}

/** A request is limited to 5 MB, and a character takes up to three bytes. */
const PART_CHARS_MAX = 1_000_000;
const BREAK = /\r\n?|\n/g;

export class RowParts {
  readonly #byName: boolean;
  /** Column sets, keyed by record type and, with `byName`, by measure name. */
  readonly #columns = new Map<string, RowColumns[]>();

  /** `byName` gives each measure name its own column sets, because their attributes differ. */
  constructor(byName: boolean) {
    this.#byName = byName;
  }

  of(records: readonly BuiltRecord[]): readonly RowPart[] {
    const parts: RowPart[] = [];
    const open = new Map<RowColumns, OpenPart>();
    const close = (columns: RowColumns, model: string) => {
      const part = open.get(columns);
      if (part !== undefined) parts.push({ ...part, model });
      open.delete(columns);
    };
    for (const [at, record] of records.entries()) {
      const columns = this.#columnsOf(record, close);
      const row = columns.rowOf(record);
      let part = open.get(columns);
      if (part === undefined) {
        part = { rows: '', lines: [] };
        open.set(columns, part);
      }
      part.rows += row;
      part.lines.push(at);
      // The last line break terminates the row.
      const breaks = row.includes('"') ? (row.match(BREAK)?.length ?? 1) - 1 : 0;
      for (let line = 0; line < breaks; line++) part.lines.push(undefined);
      if (part.rows.length > PART_CHARS_MAX) close(columns, columns.model);
    }
    for (const columns of open.keys()) close(columns, columns.model);
    return parts;
  }

  /** Finds the record's column set. If that adds columns, the set's open batch is closed first. */
  #columnsOf(record: BuiltRecord, close: (columns: RowColumns, model: string) => void): RowColumns {
    const { MeasureValueType: type, MeasureName } = record;
    const key = this.#byName && type === 'MULTI' ? `${type} ${MeasureName}` : type;
    let sets = this.#columns.get(key);
    if (sets === undefined) {
      sets = [];
      this.#columns.set(key, sets);
    }
    for (const columns of sets) {
      const { model } = columns;
      const found = columns.learn(record);
      if (found === 'more') close(columns, model);
      if (found !== undefined) return columns;
    }
    const columns = new RowColumns(type);
    columns.learn(record);
    sets.push(columns);
    return columns;
  }
}
