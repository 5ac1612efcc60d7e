/** A table of the source and its copy on the target: their columns, and the SQL that reads them. */
import { QUERIED_LOAD_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { StoredType } from '../../base/types.ts';
import { TableKind } from '../../catalog/api.ts';
import type { Mapping, TableColumn } from '../../import/api.ts';
import type { TableName } from '../demo/write.ts';
import type { TableSettings } from '../transfer/export-manifest.ts';
import { timeLiteral } from '../transfer/export-slices.ts';
import { exactMapping } from '../transfer/table-description.ts';
import { qualified } from '../transfer/target-table.ts';
import type { Side, Sides } from './sides.ts';

/** A range of time in nanoseconds. The end is exclusive. */
export interface Span {
  readonly from: bigint;
  readonly until: bigint;
}

export const ALL_TIME: Span = { from: -(2n ** 63n), until: 2n ** 63n };
/** The ids of the loads of all migrations begin with this, which tells their rows from others. */
export const LOAD_PREFIX = 'MIGRATION';
/**
 * The id of the load that has stored a row of the target. It is NULL once a client has changed it.
 */
export const LOAD_OF_ROW = quotedName(QUERIED_LOAD_COLUMN_NAME);

const TIME: TableColumn = { name: 'time', type: 'timestamp', isDimension: true };
const MEASURE_NAME: TableColumn = { name: 'measure_name', type: 'varchar', isDimension: true };

const HOUR_MS = 3_600_000;

export class ColumnsChanged extends Error {
  override readonly name = 'ColumnsChanged';
}

export class TablePair {
  readonly name: TableName;
  readonly sides: Sides;
  readonly settings: TableSettings;
  readonly kind: TableKind;
  /**
   * The columns of both sides. Those that identify a row count as dimensions, and the time is
   * first.
   */
  columns: readonly TableColumn[] = [];
  /** A table that is missing, or that Timestream has never had a row for, has no entry. */
  readonly #own = new Map<Side, readonly TableColumn[]>();

  constructor(name: TableName, settings: TableSettings, sides: Sides) {
    this.name = name;
    this.settings = settings;
    this.sides = sides;
    this.kind = TableKind.fromJson(settings);
  }

  /** Reads the columns that one side has now. Resolves with whether they have changed. */
  async describe(side: Side): Promise<boolean> {
    const described = await side.rows(`DESCRIBE ${qualified(this.name)}`);
    const isFixed = ([, , role]: (typeof described)[number]) =>
      role === 'TIMESTAMP' || role === 'MEASURE_NAME';
    if (this.kind.hasTime && !described.some(isFixed)) return false;
    const named = described
      .filter((row) => !isFixed(row))
      .map(([name, type, role]): TableColumn => {
        return { name: name!, type: type as StoredType, isDimension: role === 'DIMENSION' };
      });
    const before = this.#own.get(side);
    const own = [...(this.kind.hasTime ? [TIME, MEASURE_NAME] : []), ...named];
    if (own.length === before?.length && own.every((column) => includes(before, column)))
      return false;
    this.#own.set(side, own);
    this.columns = [...this.columns, ...own.filter((column) => !includes(this.columns, column))];
    return true;
  }

  /**
   * Throws ColumnsChanged if the source has got a column. The rows that have been read until now
   * may then lack it, and must neither be written nor count as compared.
   */
  async requireSameColumns(): Promise<void> {
    if (await this.describe(this.sides.source)) throw new ColumnsChanged();
  }

  /** The time for which the source keeps a row. */
  get retentionMs(): number {
    const { retention } = this.settings;
    if (retention === undefined || !this.kind.hasTime) return Infinity;
    const { MemoryStoreRetentionPeriodInHours: hours, MagneticStoreRetentionPeriodInDays: days } =
      retention;
    return (hours! + 24 * days!) * HOUR_MS;
  }

  /** Whether the table can be queried on this side. */
  existsOn(side: Side): boolean {
    return this.#own.has(side);
  }

  /** Returns those of the columns that this side has. */
  columnsOn(side: Side, columns = this.columns): readonly TableColumn[] {
    return columns.filter((column) => includes(this.#own.get(side) ?? [], column));
  }

  /** Returns the SQL that follows FROM in a query of these rows. */
  rowsSql({ from, until }: Span, ...others: readonly string[]): string {
    const conditions = [
      ...(this.kind.hasTime && from > ALL_TIME.from ? [`time >= ${timeLiteral(from)}`] : []),
      ...(this.kind.hasTime && until < ALL_TIME.until ? [`time < ${timeLiteral(until)}`] : []),
      ...others,
    ];
    const where = conditions.length === 0 ? '' : ` WHERE ${conditions.join(' AND ')}`;
    return qualified(this.name) + where;
  }

  /** The columns of the source besides the time and the measure name. */
  get namedColumns(): readonly TableColumn[] {
    return this.columnsOn(this.sides.source).filter(
      (each) => each !== TIME && each !== MEASURE_NAME,
    );
  }

  get dimensions(): readonly TableColumn[] {
    return this.namedColumns.filter(({ isDimension }) => isDimension);
  }

  /** In staged files, a column is named by its position, which any file format can hold. */
  aliasOf(column: TableColumn): string {
    return `c${this.columns.findIndex((each) => includes([each], column))}`;
  }

  /** The select list of staged files. */
  get stagedColumns(): string {
    const own = this.columnsOn(this.sides.source);
    return own.map((each) => `${quotedName(each.name)} AS ${this.aliasOf(each)}`).join(', ');
  }

  /** Maps the columns of staged files to those of the table. */
  get mapping(): Mapping {
    const own = this.columnsOn(this.sides.source);
    const time = this.kind.hasTime ? TIME.name : undefined;
    return exactMapping(this.name, this.namedColumns, time, (name) =>
      this.aliasOf(own.find((each) => each.name === name)!),
    );
  }
}

function includes(columns: readonly TableColumn[], { name, type, isDimension }: TableColumn) {
  return columns.some(
    (each) => each.name === name && each.type === type && each.isDimension === isDimension,
  );
}
