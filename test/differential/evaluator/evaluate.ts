/**
 * A plain evaluator of the queries that the grammar generates, over the rows of a dataset. It
 * shares only the parser with Tessera, so it finds what the reference mode cannot: errors of the
 * analyser, the planner, the generated SQL and DuckDB.
 */
import { parseStatement } from '../../../src/query/parse/api.ts';
import { type Dataset, MEASURES, type MeasureName, type Row, typedValue } from '../dataset.ts';
import type { Result } from '../results.ts';
import { compileQuery } from './queries.ts';
import { type Relation, Scope } from './scope.ts';
import { shown, Time, Unsupported, type Value } from './values.ts';

const NAMES = Object.keys(MEASURES) as MeasureName[];

export class Evaluator {
  readonly #table: Relation;

  /** Every table that a query names has the rows of the dataset. */
  constructor(dataset: Dataset) {
    const names = ['host', 'region', 'measure_name', 'time', 'measure_value::double', ...NAMES];
    const rows = dataset.rows.map(valuesOf);
    this.#table = { fields: names.map((name) => ({ name })), rows: () => rows };
  }

  /** Returns what the evaluator lacks instead, if it cannot run the query. */
  query(sql: string, nowMs: number): Result | { readonly lacks: string } {
    const statement = parseStatement(sql);
    if (statement.kind !== 'query-statement') return { lacks: statement.kind };
    try {
      const scope = new Scope({ nowMs, table: this.#table, named: new Map() });
      const rows = compileQuery(statement.query, scope).rows({ row: [], outer: undefined });
      return { rows: rows.map((row) => row.map(shown)) };
    } catch (error) {
      if (error instanceof Unsupported) return { lacks: error.message };
      throw new Error(`the evaluator has failed for ${sql}`, { cause: error });
    }
  }
}

function valuesOf({ host, region, measureName, timeMs, value, measures }: Row): Value[] {
  const measureOf = (name: MeasureName): Value => {
    const text = measures[name];
    if (text === undefined) return null;
    return MEASURES[name] === 'TIMESTAMP'
      ? new Time(Number(text))
      : typedValue(MEASURES[name], text);
  };
  const scalar = value === undefined ? null : Number(value);
  return [host, region ?? null, measureName, new Time(timeMs), scalar, ...NAMES.map(measureOf)];
}
