/** Everything that a mapping is derived from: the user's flags, the table and the files. */
import type { StoredType } from '../../base/types.ts';
import type { TimeHints } from '../time/guess-time.ts';
import type { SourceColumn } from './column-profile.ts';
import type { NamedOrFixed } from './mapping.ts';
import type { DecimalMark } from './number-text.ts';
import type { KeptRow } from './table-profile.ts';

/** A column of an existing table. */
export interface TableColumn {
  readonly name: string;
  readonly isDimension: boolean;
  readonly type: StoredType;
  /** The names that the column had before it was renamed, which writes may still use. */
  readonly formerNames?: readonly string[];
}

export interface MappingHints {
  readonly time: TimeHints;
  /** Whether the rows have no time. The dimensions are their key then. */
  readonly isLookup?: boolean | undefined;
  readonly decimal?: DecimalMark | undefined;
  /** Dimension columns, by their names in the file, and dimensions with a constant value. */
  readonly dimensions: Readonly<Record<string, NamedOrFixed>>;
  readonly measures: Readonly<Record<string, StoredType | undefined>>;
  readonly skipped: readonly string[];
  readonly measureName?: string | undefined;
  /** Strings that mean a missing value, such as `-999` or `unavailable`. */
  readonly missing?: readonly string[] | undefined;
  /** Built-in markers and sentinels that are ordinary values in these files. */
  readonly notMissing?: readonly string[] | undefined;
}

export interface MappingInput {
  readonly columns: readonly SourceColumn[];
  /** The sample rows kept by a TableProfile, used to check the timestamps of whole series. */
  readonly rows?: readonly KeptRow[];
  /** The time zone stated in the lines above the header. */
  readonly zone?: string | undefined;
  /** The file's field separator; empty if it has none. */
  readonly separator: string;
  readonly table: readonly TableColumn[];
  /** The measure name of all records, unless a column provides it. */
  readonly measureName: string;
  readonly hints: MappingHints;
  /** Whether the file marks nulls explicitly, so that `NULL` and spaces are ordinary strings. */
  readonly isExact?: boolean;
}

/** Whether the list has the name. Flags and tables match column names case-insensitively. */
export function isIn(names: readonly string[], name: string): boolean {
  return names.some((each) => each.toLowerCase() === name.toLowerCase());
}

/** Whether a flag makes the column a dimension or a measure. */
export function hasRoleFlag(name: string, { dimensions, measures }: MappingHints): boolean {
  return isIn([...Object.keys(dimensions), ...Object.keys(measures)], name);
}

/** Finds a column by its current or a former name. An exact spelling is preferred. */
export function tableColumnOf(
  name: string,
  table: readonly TableColumn[],
): TableColumn | undefined {
  return (
    table.find((column) => column.name === name || column.formerNames?.includes(name)) ??
    table.find((column) => isIn([column.name], name)) ??
    table.find(({ formerNames = [] }) => isIn(formerNames, name))
  );
}

/** Adds former names to a table's columns. `renamed` maps each former name to the current one. */
export function withFormerNames(
  columns: readonly TableColumn[],
  renamed: Readonly<Record<string, string>> = {},
): readonly TableColumn[] {
  return columns.map((column) => ({
    ...column,
    formerNames: Object.keys(renamed).filter((former) => renamed[former] === column.name),
  }));
}
