/** What the steps of the generator share: the model, the server and the random choices. */
import { seededRandom } from '../support/seeded-random.ts';
import {
  binOf,
  cell,
  columnsOf,
  DAY_MS,
  HOUR_MS,
  MINUTE_MS,
  Model,
  type Row,
  type Table,
  type Type,
  timeOf,
  type Value,
  writableMs,
} from './model.ts';
import type { Server } from './server.ts';

/** Runs statements, applies them to the model, and checks the outcome. */
export type Step = (context: Context) => Promise<void>;

export const DIMENSION_VALUES = ['a', 'b', 'c'];

export interface Condition {
  readonly sql: string;
  readonly matches: (row: Row) => boolean;
}

export class Context {
  readonly model = new Model();
  readonly server: Server;
  readonly integer: (below: number) => number;
  #names = 0;

  constructor(server: Server, seed: number) {
    this.server = server;
    this.integer = seededRandom(seed).integer;
  }

  oneIn(count: number): boolean {
    return this.integer(count) === 0;
  }

  pick<const T>(items: readonly T[]): T {
    return items[this.integer(items.length)]!;
  }

  /** Mostly picks an item on which a statement has an effect. */
  prefer<T>(items: readonly T[], isUseful: (item: T) => boolean): T {
    const useful = items.filter(isUseful);
    return this.pick(useful.length === 0 || this.oneIn(6) ? items : useful);
  }

  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.flatMap(() => rest.splice(this.integer(rest.length), 1));
  }

  newName(prefix: string): string {
    return `${prefix}${++this.#names}`;
  }

  /** Most objects have no comment. */
  comment(): string | null {
    return this.oneIn(4) ? this.newName('note') : null;
  }

  /** Some names are in use, or belong to a dropped relation. */
  relationName(prefix: string): string {
    const { relations, plainViews, databases } = this.model;
    if (relations.length > 1 && this.oneIn(8)) return this.pick([...relations, ...plainViews]).name;
    return `${this.pick([...databases])}.${this.newName(prefix)}`;
  }

  table(kind?: Table['kind']): Table {
    const tables = this.model.tables().filter((table) => table.kind === (kind ?? table.kind));
    return this.prefer(tables, ({ rows }) => rows.length > 0);
  }

  /** Doubles are multiples of a quarter, so that sums are exact in any order. */
  value(type: Type): Value {
    const number = this.integer(100);
    return {
      bigint: number,
      double: number / 4,
      varchar: number < 8 ? 'text' : String(number),
      boolean: number < 50,
      timestamp: binOf(this.model.nowMs, HOUR_MS) - number * HOUR_MS,
    }[type];
  }

  /** A time for which the table accepts rows. */
  time(table: Table): number {
    const gridMs = 10 * MINUTE_MS;
    const spanMs = this.pick([3 * HOUR_MS, 2 * DAY_MS, 20 * DAY_MS]);
    const ageMs = this.integer(Math.min(spanMs, writableMs(table) - gridMs));
    return binOf(this.model.nowMs - ageMs, gridMs);
  }

  /** The condition matches at least one of the rows, if there are any. */
  condition(table: Table, rows: readonly Row[]): Condition {
    if (rows.length === 0 || this.oneIn(12)) return { sql: 'true', matches: () => true };
    const sample = this.pick(rows);
    const { name, type } = this.pick([...table.columns, ...columnsOf(table, 'dimension')]);
    const byValue = equals(name, type, cell(sample, name));
    const [timeMs, isBefore] = [timeOf(sample), this.oneIn(2)];
    const byTime: Condition = {
      sql: `time ${isBefore ? '<=' : '>='} ${literal(timeMs, 'timestamp')}`,
      matches: (row) => (isBefore ? timeOf(row) <= timeMs : timeOf(row) >= timeMs),
    };
    return this.pick([byValue, byValue, byTime, both(byValue, byTime)]);
  }

  /** Moves the clock. Even the default of a millisecond finishes the work that is due. */
  async advance(byMs = 1): Promise<void> {
    this.model.nowMs += byMs;
    await this.server.advanceTo(this.model.nowMs);
  }
}

export function literal(value: Value, type: Type): string {
  if (value === null) return 'NULL';
  if (type === 'varchar') return `'${value}'`;
  if (type === 'double') return Number(value).toFixed(2);
  if (type !== 'timestamp') return String(value);
  return `TIMESTAMP '${new Date(Number(value)).toISOString().slice(0, 19).replace('T', ' ')}'`;
}

export function commentClause({ comment }: { readonly comment?: string | null }): string {
  return comment ? ` COMMENT '${comment}'` : '';
}

export function equals(name: string, type: Type, value: Value): Condition {
  return {
    sql: `${name} ${value === null ? 'IS' : '='} ${literal(value, type)}`,
    matches: (row) => cell(row, name) === value,
  };
}

export function both(left: Condition, right: Condition): Condition {
  return {
    sql: `${left.sql} AND ${right.sql}`,
    matches: (row) => left.matches(row) && right.matches(row),
  };
}

export function nameList(columns: readonly { readonly name: string }[]): string {
  return columns.map(({ name }) => name).join(', ');
}
