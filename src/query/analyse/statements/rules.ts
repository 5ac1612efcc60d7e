/**
 * Analyses the statements that create, pause and drop alerts and recording rules. It checks their
 * intervals, their properties and the columns of their query. Templates and PromQL are checked
 * later, in statements/ddl/rule-changes.ts and resolve/rule-access.ts. The catalog decides whether
 * a name is free.
 */

import {
  ALERT_ROWS_MAX,
  RECORDED_SERIES_MAX,
  RULE_CHARS_MAX,
  RULE_EVERY_MS_MIN,
  RULE_INTERVAL_MS_MAX,
  RULE_NAME_CHARS_MAX,
} from '../../../base/limits/alerts.ts';
import type { PromqlSource, RuleChange, RuleGroup, Templates } from '../../../catalog/api.ts';
import type * as ast from '../../parse/api.ts';
import { analysisError } from '../errors.ts';
import { resolveTableName, unknownDatabase } from '../relations/from.ts';
import type { OutputColumn } from '../relations/result-columns.ts';
import type { SchemaLookup } from '../schema-lookup.ts';
import { displayType } from '../types.ts';
import { existingTable } from './definitions.ts';
import { hoursOf } from './table-properties.ts';

export interface AnalysedRuleChange {
  readonly kind: 'rule-change';
  /** The tables that a new rule reads are added when it is authorized (resolve/analyse-allowed.ts). */
  readonly change: RuleChange;
  /** The names of the result columns of a new rule. A rule of PromQL has none. */
  readonly columns: readonly string[];
  /** The warning about the query of a new rule. */
  readonly warning?: string;
}

interface RuleQuery {
  readonly columns: readonly OutputColumn[];
  readonly parameters: readonly unknown[];
}

const COMMON = ['labels', 'row_limit', 'query_offset', 'rule_name'];
const OF_GROUPS = ['rule_file', 'rule_group', 'rule_position'];
const OF_ALERTS = ['severity', 'message', 'annotations', 'notify'];
const NESTED_TYPES: ReadonlySet<string> = new Set(['array', 'map', 'row', 'timeseries']);

/** Returns the database and the name of a rule. Throws ValidationException. */
export function ruleNameOf({ parts, at }: ast.QualifiedName, lookup: SchemaLookup) {
  const names = parts.map(({ name }) => name);
  const place = resolveTableName(names, lookup);
  if (place === undefined) throw analysisError(at, 'Write the name of a rule as database.name');
  return { database: place.database, name: place.table };
}

/** Throws ValidationException. */
export function analyseRuleChange(
  statement: Extract<ast.RuleStatement, { readonly rule: unknown }>,
  analyseQuery: (node: ast.Query) => RuleQuery,
  lookup: SchemaLookup,
): AnalysedRuleChange {
  const kind = 'rule-change';
  const named = ruleNameOf(statement.rule, lookup);
  const { database, name } = named;
  const { at } = statement.rule;
  if (lookup.database(database) === undefined)
    throw unknownDatabase(database, `${database}.${name}`, at);
  if (statement.kind !== 'create-rule') {
    const change: RuleChange =
      statement.kind === 'drop-rule'
        ? { kind: statement.kind, ...named, ifExists: statement.ifExists }
        : { kind: statement.kind, ...named, isPaused: statement.isPaused };
    return { kind, change, columns: [] };
  }
  if (name.length > RULE_NAME_CHARS_MAX || !/^\P{Cc}+$/u.test(name) || !name.isWellFormed())
    throw analysisError(at, `A rule's name has 1 to ${RULE_NAME_CHARS_MAX} printable characters`);
  const properties = new Properties(statement);
  const promql = promqlOf(statement, properties, lookup);
  const columns = promql ? [] : checkedColumns(analyseQuery(statement.query), statement.query.at);
  const keys = columns.filter((column) => isTypedDimension(column, lookup));
  const rule = {
    ...definitionOf(statement, properties),
    promql,
    schema: lookup.schema?.(),
    keys: keys.map((column) => column.name),
    reads: [],
  };
  if (JSON.stringify(rule).length > RULE_CHARS_MAX)
    throw analysisError(statement.at, `A rule can have at most ${RULE_CHARS_MAX} characters`);
  const change = { kind: statement.kind, ...named, rule, ifExists: statement.ifExists };
  return { kind, change, columns: columns.map((column) => column.name) };
}

function definitionOf(statement: ast.CreateRule, properties: Properties) {
  const { isRecording, every, pendingFor, keepFiringFor, sql } = statement;
  return {
    kind: isRecording ? 'recording' : 'alert',
    everyMs: intervalMs(every, 'EVERY', RULE_EVERY_MS_MIN),
    forMs: intervalMs(pendingFor, 'FOR'),
    keepFiringMs: intervalMs(keepFiringFor, 'KEEP FIRING FOR'),
    sql,
    labels: properties.templates('labels', { name: 'severity', property: 'severity' }),
    annotations: properties.templates('annotations', { name: 'summary', property: 'message' }),
    notify: properties.names('notify'),
    rowsMax: properties.count('row_limit', 1, isRecording ? RECORDED_SERIES_MAX : ALERT_ROWS_MAX),
    title: properties.text('rule_name') || undefined,
    group: groupOf(properties),
  } as const;
}

function intervalMs(value: ast.Expression | undefined, clause: string, minMs = 0): number {
  if (value === undefined) return 0;
  const ms = Math.round(hoursOf(value) * 3_600_000);
  if (ms >= minMs && ms <= RULE_INTERVAL_MS_MAX) return ms;
  const range = `from ${minMs / 1000}s to ${RULE_INTERVAL_MS_MAX / 86_400_000}d`;
  throw analysisError(value.at, `${clause} takes an interval ${range}, such as 30s or 5m`);
}

function groupOf(properties: Properties): RuleGroup | undefined {
  const name = properties.text('rule_group');
  const file = properties.text('rule_file');
  const position = properties.count('rule_position', 0, 2 ** 31);
  if (name !== undefined) return { file: file ?? '', name, position: position ?? 0 };
  if (file === undefined && position === undefined) return undefined;
  throw analysisError(properties.at, 'rule_file and rule_position need a rule_group');
}

/** Returns the expression if the query is exactly `SELECT * FROM promql(table, 'expression')`. */
function promqlOf(
  { query, isRecording }: ast.CreateRule,
  properties: Properties,
  lookup: SchemaLookup,
): PromqlSource | undefined {
  const call = bareRelation(query);
  const [text, more] = call?.kind === 'promql' ? call.arguments : [];
  const offset = properties.value('query_offset');
  if (call?.kind === 'promql' && text?.kind === 'string-literal' && more === undefined) {
    const { database, table } = existingTable(call.table, lookup).ref;
    return {
      database,
      table,
      expression: text.value,
      offsetMs: intervalMs(offset, 'query_offset'),
    };
  }
  if (!isRecording && offset === undefined) return undefined;
  const needs = "needs a query of the form SELECT * FROM promql(table, 'expression')";
  throw analysisError(
    query.at,
    isRecording
      ? `A recording rule ${needs}. A scheduled query or a materialized view stores the result of SQL`
      : `query_offset ${needs}`,
  );
}

/** Returns the relation of `SELECT * FROM relation`, unless the query has any other clause. */
function bareRelation({ body, orderBy, ...clauses }: ast.Query): ast.Relation | undefined {
  if (body.kind !== 'select' || clauses.with || clauses.limit || clauses.offset) return undefined;
  const [item, more] = body.items;
  const hasClause = body.where ?? body.groupBy ?? body.having ?? body.qualify ?? orderBy[0];
  const isAll = item?.kind === 'select-all' && item.columns.length === 0 && more === undefined;
  return isAll && !hasClause ? body.from : undefined;
}

function checkedColumns({ columns, parameters }: RuleQuery, at: ast.Position) {
  if (parameters.length > 0) throw analysisError(at, 'An alert cannot have parameters');
  const seen = new Set<string>();
  for (const [position, { name, type }] of columns.entries()) {
    const isLabel = type.kind === 'varchar';
    if (isLabel && name === `_col${position}`)
      throw analysisError(at, `Column ${position + 1} of the alert needs a name: add one with AS`);
    if (seen.has(name)) throw analysisError(at, `Column name '${name}' specified more than once`);
    if (NESTED_TYPES.has(type.kind))
      throw analysisError(
        at,
        `An alert cannot have a column of type ${displayType(type)} ('${name}')`,
      );
    seen.add(name);
  }
  return columns;
}

function isTypedDimension({ origin, type }: OutputColumn, lookup: SchemaLookup): boolean {
  if (origin === undefined || type.kind === 'varchar') return false;
  const table = lookup.table(origin.table.database, origin.table.table);
  return table?.columns.find(({ name }) => name === origin.name)?.kind === 'dimension';
}

/** The entries of WITH (…). Each reader returns undefined if its property is not set. */
class Properties {
  readonly at: ast.Position;
  readonly #values = new Map<string, ast.Expression | undefined>();

  constructor({ properties, isRecording, at }: ast.CreateRule) {
    this.at = at;
    const allowed = [...(isRecording ? [] : OF_ALERTS), ...COMMON, ...OF_GROUPS];
    for (const property of properties) {
      const name = property.name.name.toLowerCase();
      if (!allowed.includes(name)) {
        const known = allowed.join(', ');
        throw analysisError(
          property.at,
          `The property '${name}' does not exist. Use one of: ${known}`,
        );
      }
      if (this.#values.has(name))
        throw analysisError(property.at, `The property '${name}' is set more than once`);
      this.#values.set(name, property.value);
    }
  }

  value(name: string): ast.Expression | undefined {
    return this.#values.get(name);
  }

  text(name: string): string | undefined {
    const value = this.value(name);
    if (value === undefined || value.kind === 'string-literal') return value?.value;
    throw this.#invalid(name, 'a string');
  }

  count(name: string, min: number, max: number): number | undefined {
    const value = this.value(name);
    if (value === undefined) return undefined;
    const count = value.kind === 'integer-literal' ? Number(value.text) : Number.NaN;
    if (count >= min && count <= max) return count;
    throw this.#invalid(name, `a whole number from ${min} to ${max}`);
  }

  names(name: string): readonly string[] | undefined {
    const value = this.value(name);
    if (value === undefined) return undefined;
    const names = (value.kind === 'array' ? value.items : [value]).map((item) => {
      if (item.kind === 'string-literal') return item.value;
      throw this.#invalid(name, "a name or an array of names, such as ARRAY['ops', 'chat']");
    });
    return [...new Set(names)];
  }

  /** Reads a JSON object of templates, and adds the one that has a property of its own. */
  templates(shared: string, own: { readonly name: string; readonly property: string }): Templates {
    const entries = entriesOf(this.text(shared) ?? '{}');
    if (entries === undefined)
      throw this.#invalid(shared, `a JSON object of strings, such as '{"team": "cooling"}'`);
    const single = this.text(own.property);
    if (single === undefined) return entries;
    if (entries.some(([name]) => name === own.name))
      throw this.#invalid(shared, `without '${own.name}', which ${own.property} sets`);
    return [[own.name, single], ...entries];
  }

  #invalid(name: string, expected: string): Error {
    return analysisError(
      this.value(name)?.at ?? this.at,
      `The property '${name}' must be ${expected}`,
    );
  }
}

function entriesOf(json: string): Templates | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
  const entries = Object.entries(parsed);
  const isValid = entries.every(([name, value]) => name !== '' && typeof value === 'string');
  return isValid ? entries : undefined;
}
