/**
 * Runs the query of a rule, and divides each row into labels and values. In SQL, the strings and
 * dimensions of a row are its labels. In PromQL, a row is a sample with the labels of its series.
 */
import { validation } from '../../base/errors.ts';
import { RULE_EVALUATION_MS_MAX } from '../../base/limits/alerts.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import type { PromqlSource, RuleEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { parseNumber, queryRequest, shortened, type TemplateRow } from '../../promql/api.ts';
import { type QueryResult, type ResultRow, scalarText } from '../../query/execute/api.ts';
import { readMetrics, resultPages, type SeriesReader } from '../../statements/api.ts';

export interface RuleReader extends SeriesReader {
  readonly clock: Clock;
}

export type Measure = string | number | bigint | boolean | undefined;

export interface RuleRow extends TemplateRow {
  /** The columns that are not labels. */
  readonly measures: ReadonlyMap<string, Measure>;
}

export interface Sample {
  readonly labels: ReadonlyMap<string, string>;
  readonly value: number;
}

/** The member `data` of the response to an instant query. */
type InstantResult =
  | { resultType: 'vector'; result: { metric: Record<string, string>; value: [number, string] }[] }
  | { resultType: 'scalar'; result: [number, string] }
  | { resultType: 'matrix' | 'string' };

/** Returns the rows of an alert's query. Throws ServiceError, also if there are more than `rowsMax`. */
export async function alertRows(
  rule: RuleEntry,
  { atMs, rowsMax }: { readonly atMs: number; readonly rowsMax: number },
  reader: RuleReader,
): Promise<readonly RuleRow[]> {
  if (rule.promql === undefined) return await sqlRows(rule, rowsMax, reader);
  const samples = await samplesOf(rule.promql, { atMs, rowsMax }, reader);
  return samples.map((sample) => ({ ...sample, measures: new Map([['value', sample.value]]) }));
}

/** Evaluates an instant query. Throws ServiceError, also if it has more than `rowsMax` samples. */
export async function samplesOf(
  { database, table, expression, offsetMs }: PromqlSource,
  { atMs, rowsMax }: { readonly atMs: number; readonly rowsMax: number },
  reader: RuleReader,
): Promise<readonly Sample[]> {
  // PromQL reads a missing table as an empty one, and the rule would never fire.
  reader.catalog.table({ database, table });
  const ms = atMs - offsetMs;
  const query = queryRequest(expression, { startMs: ms, endMs: ms, stepMs: 0 });
  const request = { ...query, table: { database, table }, binMsMax: Infinity, limit: rowsMax + 1 };
  const body = await readMetrics(request, { ...reader, queueMsMax: RULE_EVALUATION_MS_MAX });
  const data: InstantResult = JSON.parse(new TextDecoder().decode(body)).data;
  if (data.resultType === 'scalar')
    return [{ labels: new Map(), value: parseNumber(data.result[1])! }];
  if (data.resultType !== 'vector')
    throw validation(`the result is a ${data.resultType}, not a vector`);
  if (data.result.length > rowsMax) throw tooManyRows(rowsMax);
  return data.result.map(({ metric, value: [, text] }) => {
    return { labels: new Map(Object.entries(metric)), value: parseNumber(text)! };
  });
}

async function sqlRows(
  { sql, schema, keys }: RuleEntry,
  rowsMax: number,
  { queries, caller, signal }: RuleReader,
): Promise<readonly RuleRow[]> {
  const statement = { sql, schema, caller, signal: signal(), queueMsMax: RULE_EVALUATION_MS_MAX };
  const all: RuleRow[] = [];
  for await (const { columns, rows } of resultPages(queries, statement)) {
    if (all.length + rows.length > rowsMax) throw tooManyRows(rowsMax);
    all.push(...rows.map((row) => ruleRow(row, columns, keys)));
  }
  return all;
}

function ruleRow(
  row: ResultRow,
  columns: QueryResult['columns'],
  keys: readonly string[],
): RuleRow {
  const labels = new Map<string, string>();
  const measures = new Map<string, Measure>();
  for (const [at, { name, type }] of columns.entries()) {
    const cell = row[at] ?? null;
    const text = scalarText(cell, type);
    if (type.kind === 'varchar' || keys.includes(name)) {
      if (name !== NAME_LABEL) labels.set(name, shortened(text ?? ''));
    } else if (text === undefined) measures.set(name, undefined);
    else if (type.kind === 'integer' || type.kind === 'bigint') measures.set(name, BigInt(text));
    else
      measures.set(
        name,
        type.kind === 'double' || type.kind === 'boolean' ? (cell as Measure) : text,
      );
  }
  const isNumber = (each: Measure) => typeof each === 'number' || typeof each === 'bigint';
  const value = measures.get('value') ?? [...measures.values()].find(isNumber);
  return { labels, measures, value, columns: new Map<string, Measure>([...labels, ...measures]) };
}

function tooManyRows(rowsMax: number): Error {
  return validation(`the query returns more than ${rowsMax} rows, which is the limit of the rule`);
}
