/**
 * The state that the statements should produce, as plain rows. It is derived from SQL and the
 * guides alone, and must not import or imitate the implementation.
 */
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
/** A retention that covers every row of a run. */
export const REVEALING_DAYS = 3650;

export type Type = 'bigint' | 'double' | 'varchar' | 'boolean' | 'timestamp';
/** A timestamp is a number of milliseconds. */
export type Value = string | number | boolean | null;
/** The values of a row by column name. A missing entry is NULL. */
export type Cells = Readonly<Record<string, Value>>;

export interface Column {
  name: string;
  type: Type;
  readonly role: 'time' | 'measure-name' | 'dimension' | 'measure';
  comment?: string | null;
}

export interface Row {
  cells: Cells;
  /** The id of the INSERT that the row still belongs to. */
  insertId?: string | undefined;
  /** Whether the server was free to discard the row, and no query has shown it since. */
  mayBeGone?: boolean;
}

export interface DeletedRow extends Row {
  readonly deleteId: string;
  readonly deletedMs: number;
}

export interface Retention {
  readonly memoryHours: number;
  /** The property that `days` was last set with. */
  readonly property: 'retention' | 'magnetic_retention';
  readonly days: number;
}

interface Stored {
  /** The qualified name. */
  name: string;
  /** The columns in their declared order. */
  columns: Column[];
  /** The rows include expired ones until the deadline for their deletion. */
  rows: Row[];
  retention: Retention;
  /** The times of all rows that expiry was ever free to delete. */
  readonly expiredTimes: Set<number>;
  /** The period for deleting expired rows does not start before this time. */
  graceFromMs: number;
  /** When a statement last deleted rows that had expired. */
  expiredDeletedMs?: number;
  droppedMs?: number | undefined;
  /** Whether a change since the DROP prevents UNDELETE TABLE. */
  undeleteRefusal?: Refusal;
  comment?: string | null;
}

export interface Table extends Stored {
  readonly kind: 'multi' | 'single';
  /** The types of the measure names of single-measure records. */
  readonly measures: Map<string, Type>;
  deleted: DeletedRow[];
  readonly insertIds: string[];
  readonly deleteIds: string[];
  readonly droppedColumns: string[];
  hasErased?: boolean;
  hasMagneticWrites: boolean;
  readonly partitionKey: { readonly column: Column; isRequired: boolean } | undefined;
}

/** A materialized view, with the columns `time`, `k` (the key), `total` and `n`. */
export interface View extends Stored {
  readonly kind: 'view';
  readonly source: Relation;
  readonly widthMs: number;
  readonly key: string;
  readonly aggregate: 'sum' | 'max' | 'count';
  readonly argument: string;
  /** The only measure name that the view selects, if it has such a condition. */
  readonly measure: string | undefined;
  /** The server's `final_before`, which is adopted once it has passed the checks. */
  finalBeforeMs: number;
  /** The starts of the bins that are known to be final. */
  readonly finalBins: Set<number>;
}

export type Relation = Table | View;

export interface PlainView {
  name: string;
  readonly sourceName: string;
  readonly columns: readonly Column[];
}

/** Whether a statement must be refused, must succeed, or may do either. */
export type Refusal = boolean | 'may';

export class Model {
  nowMs = 0;
  readonly databases = new Set<string>();
  /** Every relation, dropped or not, comes after its source. */
  readonly relations: Relation[] = [];
  /** The dropped relations, oldest first. */
  dropped: Relation[] = [];
  plainViews: PlainView[] = [];

  live(): Relation[] {
    return this.relations.filter(isLive);
  }

  tables(): Table[] {
    return this.live().filter((relation) => relation.kind !== 'view');
  }

  views(): View[] {
    return this.live().filter((relation) => relation.kind === 'view');
  }

  /** The materialized views of a relation, including dropped ones that can be restored. */
  viewsOf(source: Relation): View[] {
    return this.relations
      .filter((relation) => relation.kind === 'view')
      .filter((view) => view.source === source && this.isUndoable(view.droppedMs ?? this.nowMs));
  }

  /** The relation, followed by the views that read it directly or indirectly. */
  family(relation: Relation): Relation[] {
    const views = this.viewsOf(relation).filter(isLive);
    return [relation, ...views.flatMap((view) => this.family(view))];
  }

  names(): string[] {
    return [...this.live(), ...this.plainViews].map(({ name }) => name);
  }

  isFree(name: string): boolean {
    return this.databases.has(databaseOf(name)) && !this.names().includes(name);
  }

  isUndoable(doneMs: number): boolean {
    return this.nowMs - doneMs < DAY_MS;
  }

  visible<R extends Row>(relation: Relation, rows: readonly R[]): R[] {
    return rows.filter((row) => timeOf(row) >= this.nowMs - retentionMs(relation));
  }
}

export const isLive = (relation: Relation) => relation.droppedMs === undefined;
export const databaseOf = (name: string) => name.split('.')[0]!;
export const timeOf = (row: Row) => Number(row.cells['time']);
export const binOf = (timeMs: number, widthMs: number) => Math.floor(timeMs / widthMs) * widthMs;
export const valueColumn = (type: Type) => `measure_value::${type}`;
export const cell = (row: Row, name: string) => row.cells[name] ?? null;

export function columnsOf(relation: Relation, role: Column['role']): Column[] {
  return relation.columns.filter((column) => column.role === role);
}

/** The columns of `SELECT *`, which has `measure_name` even if the table did not declare it. */
export function allColumns(relation: Relation): Column[] {
  const { kind, columns } = relation;
  if (kind === 'view' || columnsOf(relation, 'measure-name').length > 0) return columns;
  return [...columns, { name: 'measure_name', type: 'varchar', role: 'measure-name' }];
}

export function retentionMs({ retention }: Relation): number {
  const { memoryHours, property, days } = retention;
  const rest = property === 'retention' ? Math.ceil(days - memoryHours / 24) : days;
  return memoryHours * HOUR_MS + Math.max(1, rest) * DAY_MS;
}

/** How old a row can be when it is written. */
export function writableMs(table: Table): number {
  if (table.hasMagneticWrites) return retentionMs(table);
  // As in Timestream, the ingestion window of the memory store is longer than its retention.
  return table.retention.memoryHours * HOUR_MS + 25 * MINUTE_MS;
}

export function lacksRequiredKey(relation: Relation, row: Row): boolean {
  if (relation.kind === 'view' || !relation.partitionKey?.isRequired) return false;
  return cell(row, relation.partitionKey.column.name) === null;
}

export function textOf(columns: readonly Column[], row: Row): string {
  return columns.map(({ name }) => `${name}=${cell(row, name)}`).join(' ');
}

export function keyOf(relation: Relation, row: Row): string {
  const columns = allColumns(relation).filter(({ role }) => role !== 'measure');
  return textOf(columns, row);
}

export function hasEqualKeys(relation: Relation, rows: readonly Row[]): boolean {
  return new Set(rows.map((row) => keyOf(relation, row))).size < rows.length;
}

export function hasValue(relation: Relation, row: Row, role: Column['role']): boolean {
  return columnsOf(relation, role).some(({ name }) => cell(row, name) !== null);
}

export function anyOf(...refusals: readonly Refusal[]): Refusal {
  return refusals.includes(true) || (refusals.includes('may') && 'may');
}

/** A violation that depends on rows that may be gone allows a refusal, but does not require it. */
export function refusalBy(rows: readonly Row[], violates: (rows: readonly Row[]) => boolean) {
  return anyOf(violates(rows.filter((row) => !row.mayBeGone)), violates(rows) && 'may');
}

/** The rows that an INSERT adds, or undefined if it must be refused. */
export function insertedRows(model: Model, table: Table, rows: readonly Row[]): Row[] | undefined {
  const stored = new Map(table.rows.map((row) => [keyOf(table, row), row]));
  const added: Row[] = [];
  for (const row of rows) {
    if (table.kind !== 'multi' && !hasValue(table, row, 'measure')) return undefined;
    if (timeOf(row) < model.nowMs - writableMs(table)) return undefined;
    if (lacksRequiredKey(table, row)) return undefined;
    const other = stored.get(keyOf(table, row));
    if (other && textOf(table.columns, other) !== textOf(table.columns, row)) return undefined;
    if (!other) added.push(row);
    stored.set(keyOf(table, row), row);
  }
  return added;
}

export function store(table: Table, rows: readonly Row[], insertId: string | undefined): void {
  if (insertId !== undefined) table.insertIds.push(insertId);
  for (const row of rows) {
    table.rows.push({ cells: row.cells, insertId });
    if (table.kind === 'multi') continue;
    const { type } = columnsOf(table, 'measure').find(({ name }) => cell(row, name) !== null)!;
    table.measures.set(String(cell(row, 'measure_name')), type);
  }
}

/** The result of the view's query over all rows of its source, including expired ones. */
export function queryRows(view: View): Row[] {
  const groups = new Map<string, { time: number; k: Value; values: Value[] }>();
  for (const row of view.source.rows) {
    const [time, k] = [binOf(timeOf(row), view.widthMs), cell(row, view.key)];
    if (view.measure !== undefined && cell(row, 'measure_name') !== view.measure) continue;
    const group = groups.get(`${time} ${k}`) ?? { time, k, values: [] };
    group.values.push(cell(row, view.argument));
    groups.set(`${time} ${k}`, group);
  }
  return [...groups.values()].map(({ time, k, values }) => ({
    cells: { time, k, total: aggregateOf(view, values), n: values.length },
  }));
}

function aggregateOf({ aggregate }: View, values: readonly Value[]): Value {
  const numbers = values.filter((value) => value !== null).map(Number);
  if (aggregate === 'count') return numbers.length;
  if (numbers.length === 0) return null;
  return aggregate === 'max' ? Math.max(...numbers) : numbers.reduce((sum, value) => sum + value);
}
