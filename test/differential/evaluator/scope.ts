/** Resolves names for the evaluator. Expressions and queries become functions of a position. */
import type { Query } from '../../../src/query/parse/api.ts';
import { type Row, Unsupported, type Value } from './values.ts';

/** The current row of a query, and those of the queries around it. */
export interface Position {
  readonly row: Row;
  readonly outer: Position | undefined;
  /** The rows of the current group. `row` is then one of them, with NULL for absent keys. */
  readonly group?: readonly Position[];
  /** The columns of the keys that the group's grouping set lacks. */
  readonly absent?: readonly number[];
  /** The results of the query's window calls. */
  windows?: Value[];
}

export type Evaluate = (position: Position) => Value;

export interface Field {
  readonly table?: string | undefined;
  readonly name: string;
}

export interface Relation {
  readonly fields: readonly Field[];
  rows(outer: Position): readonly Row[];
}

/** What is the same for all parts of a statement. */
export interface Statement {
  readonly nowMs: number;
  readonly table: Relation;
  readonly named: Map<string, Query>;
}

export class Scope {
  readonly statement: Statement;
  readonly fields: readonly Field[];
  /** Reads each column of the enclosing scopes that has been resolved through this one. */
  readonly outerColumns: Evaluate[] = [];
  readonly #outer: Scope | undefined;

  constructor(statement: Statement, fields: readonly Field[] = [], outer?: Scope) {
    this.statement = statement;
    this.fields = fields;
    this.#outer = outer;
  }

  inner(fields: readonly Field[] = []): Scope {
    return new Scope(this.statement, fields, this);
  }

  /** Returns -1 if this scope itself has no such column. */
  indexOf({ table, name }: Field): number {
    return this.fields.findIndex(
      (each) => each.name === name && (table === undefined || each.table === table),
    );
  }

  resolve(field: Field): Evaluate {
    const at = this.indexOf(field);
    if (at >= 0) return ({ row }) => row[at]!;
    if (this.#outer === undefined) throw new Unsupported(`the column ${field.name}`);
    const read = this.#outer.resolve(field);
    this.outerColumns.push(read);
    return ({ outer }) => read(outer!);
  }
}
