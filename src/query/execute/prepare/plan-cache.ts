/**
 * The plan cache. It reuses a logical plan for statements that differ only in their constants, such
 * as those of a dashboard panel that queries a different host or hour each time. plan-statement.ts
 * consults it before parsing. The key is the statement's *fingerprint*, its text with placeholders
 * for the constants, which the code also calls its `form`.
 *
 *     sql ─► fingerprint ─► cached plan? ─► bind the new constants in its conditions ─► plan
 *                             └ none, or the table has changed ─► parse, analyse, plan; cache
 *
 * A reused plan is identical to one that is planned from scratch (see PlanTemplate).
 */

import { LRUCache } from 'lru-cache';
import { assertDefined } from '../../../base/assert.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import {
  PLAN_CACHE_CHARS_MAX,
  PLAN_CACHE_CONSTANTS_MAX,
  PLAN_CACHE_ENTRIES_MAX,
} from '../../../base/limits/query.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import { CacheCounts } from '../../../host/metrics/cache-counts.ts';
import type { ScanKernel } from '../../../operators/api.ts';
import type { AnalysedQuery, ColumnRef } from '../../analyse/api.ts';
import { mapOperands, operandsOf, walk, walkExpression } from '../../analyse/tree.ts';
import type { Expression, ExpressionOf, LiteralValue } from '../../analyse/typed.ts';
import type { Position } from '../../parse/ast.ts';
import { type Filters, filtersOfUndecided } from '../../plan/kernel-filter.ts';
import type { KernelInput } from '../../plan/kernel-input.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { QueryPlan } from '../../plan/plan-query.ts';
import { pruningAndRest, type ScanPlan } from '../../plan/scan-plan.ts';
import type { CatalogLookup, Use } from '../../resolve/catalog-lookup.ts';

/** The constants of one statement, in the order of its text. */
type Constants = readonly Pick<FingerprintConstant, 'kind' | 'text'>[];

export interface CachedPlan {
  readonly query: AnalysedQuery;
  readonly plan: QueryPlan;
}

export interface FoundQuery extends CachedPlan {
  /** Permissions to check again on each reuse. */
  readonly uses: readonly Use[];
}

/**
 * A plan for all statements that differ only in the constants of their conditions.
 *
 *     form of   … WHERE host = 'a' AND time > from_milliseconds(5) …
 *     bound     'b', 9   ──►   the plan of   … WHERE host = 'b' AND time > from_milliseconds(9) …
 *
 * A plan is cacheable only if it has one scan, needs no SQL, and depends on the query time or on
 * randomness nowhere but in the scan's own conditions. Only kernel-filter.ts and predicate.ts read
 * these conditions, so reading them again with other constants gives the same plan as planning from
 * scratch. A constant that does not appear verbatim in a condition, such as a bin width or the
 * argument of an aggregate, is fixed: a statement must have the same value to use the template.
 */
interface PlanTemplate extends FoundQuery {
  /** The table's schema when the statement was analysed. */
  readonly schema: TableEntry['schema'];
  readonly input: KernelInput;
  /** The literals in the conditions that get new values, each with the index of its constant. */
  readonly free: ReadonlyMap<Expression, number>;
  /** The constants that a statement must match to use the template, by index. */
  readonly fixed: ReadonlyMap<number, string>;
}

/** Maximum number of plans per fingerprint, for example with different bin widths. */
const VARIANTS_MAX = 8;
/** A rough estimate of a plan's size in the heap, per character of its fingerprint. */
const PLAN_BYTES_PER_CHAR = 64;

const COUNTS = new CacheCounts('plan_cache');

export class PlanCache {
  readonly #templates = new LRUCache<string, readonly PlanTemplate[]>({
    max: PLAN_CACHE_ENTRIES_MAX,
    disposeAfter: COUNTS.disposeAfter,
  });

  get bytes(): number {
    let chars = 0;
    for (const [text, variants] of this.#templates) chars += text.length * variants.length;
    return chars * PLAN_BYTES_PER_CHAR;
  }

  clear(): void {
    this.#templates.clear();
  }

  /**
   * Looks a statement up. On a hit, `known` has the plan with this statement's constants. On a
   * miss, pass `form` to keep() after planning. It is undefined if the statement must not be
   * cached.
   */
  find(
    sql: string,
    lookup: CatalogLookup,
    context: PlanContext,
  ): { readonly form: Fingerprint | undefined; readonly known?: FoundQuery } {
    const found = this.#find(sql, lookup, context);
    COUNTS.found(found.known);
    return found;
  }

  #find(sql: string, lookup: CatalogLookup, context: PlanContext): ReturnType<PlanCache['find']> {
    const form = fingerprintOf(sql);
    const template =
      form && this.#templates.get(form.text)?.find((each) => fits(each, form.constants));
    if (form === undefined || template === undefined) return { form };
    const { query, uses, schema, input } = template;
    if (lookup.entry(input.scan.table)?.schema !== schema) {
      this.#templates.delete(form.text);
      return { form };
    }
    const plan = boundPlan(template, form.constants, context);
    // If the constants cannot be bound, no `form` is returned, so the statement's plan is not
    // cached. It could not serve other statements either.
    return plan ? { form, known: { query, plan, uses } } : { form: undefined };
  }

  /** Returns the table of the cached plans for statements like this one, if there are any. */
  tableOf(sql: string): KernelInput['scan']['table'] | undefined {
    const form = fingerprintOf(sql);
    return form && this.#templates.peek(form.text)?.[0]?.input.scan.table;
  }

  /** Caches the plan if it is reusable. */
  keep(sql: string, form: Fingerprint, { query, plan }: CachedPlan, lookup: CatalogLookup): void {
    const input = rebindableInput(plan);
    const schema = input && lookup.entry(input.scan.table)?.schema;
    if (input === undefined || schema === undefined) return;
    const constants = constantsIn(input, form.constants, positionsOf(sql, form.constants));
    const template = { query, plan, uses: lookup.uses, schema, input, ...constants };
    const variants = this.#templates.get(form.text) ?? [];
    this.#templates.set(form.text, [template, ...variants].slice(0, VARIANTS_MAX));
  }
}

/**
 * Returns the input whose conditions are read again for each statement, or undefined if anything
 * else in the plan could differ from one statement to the next.
 */
function rebindableInput(plan: QueryPlan): KernelInput | undefined {
  const { relation, scans, direct, directRows, rewrite, ...columns } = plan;
  const { outputs: _outputs, lastColumn: _last, ...rest } = columns;
  noOtherFields(rest);
  const [scan, ...others] = scans;
  if (scan !== undefined) listBoundFields(scan);
  const input = directRows?.input ?? (direct && scan?.kernel?.input);
  if (input === undefined || others.length > 0 || rewrite !== undefined) return undefined;
  const rebound = new Set<Expression>();
  for (const condition of input.conditions) {
    walkExpression(condition, { expression: (each) => rebound.add(each) });
  }
  let isReusable = true;
  const expression = (each: Expression): void => {
    const volatility = 'overload' in each ? each.overload.volatility : 'immutable';
    if (volatility === 'immutable' || (volatility === 'stable' && rebound.has(each))) return;
    isReusable = false;
  };
  walk(relation, { expression });
  if (scan?.kernel !== undefined) walk(scan.kernel.relation, { expression });
  return isReusable ? input : undefined;
}

/** Fails to compile if a scan or a kernel has a field that boundPlan() does not handle. */
function listBoundFields(scan: ScanPlan): void {
  const { scan: _id, table: _table, columns: _columns, kernel, ...others } = scan;
  // Only plans with SQL have `lastRows` or `seriesFilters`, and those are not cached.
  const { top: _top, lastRows: _lastRows, seriesFilters: _bySeries, ...ofConditions } = others;
  // These fields follow from the conditions, and are computed again.
  const { input: _input, filters: _filters, pruning: _pruning, ...rest } = ofConditions;
  noOtherFields(rest);
  if (kernel === undefined) return;
  const { keys: _keys, aggregates: _aggregates, ...filters } = kernel.kernel;
  const { time: _range, seriesFilters: _series, rowFilters: _rows, ...restOfKernel } = filters;
  noOtherFields(restOfKernel);
}

/**
 * Divides the statement's constants into free and fixed ones. A constant is free if a literal in
 * the scan's conditions has its position in the text, and its value.
 */
function constantsIn(
  { conditions }: KernelInput,
  constants: Constants,
  positions: readonly Position[],
): Pick<PlanTemplate, 'free' | 'fixed'> {
  const indexByPosition = new Map(positions.map((at, number) => [positionKey(at), number]));
  const free = new Map<Expression, number>();
  /** Constants that the analyser converted differently than constantIn() would. */
  const converted = new Set<number>();
  for (const literal of conditions.flatMap(literalsIn)) {
    const number = literal.at && indexByPosition.get(positionKey(literal.at));
    if (number === undefined) continue;
    if (Object.is(constantIn(constants[number]!, literal), literal.value))
      free.set(literal, number);
    else converted.add(number);
  }
  const found = new Set([...free.values()].filter((number) => !converted.has(number)));
  const fixed = constants.flatMap(({ text }, at) => (found.has(at) ? [] : [[at, text] as const]));
  return { free, fixed: new Map(fixed) };
}

/** Whether these constants match the template's fixed constants. */
function fits({ fixed }: PlanTemplate, constants: Constants): boolean {
  for (const [number, text] of fixed) if (constants[number]?.text !== text) return false;
  return true;
}

/**
 * Returns the template's plan with new constants, whose pruning and filters are derived again.
 * Returns undefined if only SQL can evaluate a resulting condition, or report its error.
 */
function boundPlan(
  { plan, input: planned, free }: PlanTemplate,
  values: Constants,
  context: PlanContext,
): QueryPlan | undefined {
  const rewrite = (expression: Expression): Expression => {
    if (expression.kind !== 'literal') return mapOperands(expression, rewrite);
    const number = free.get(expression);
    const constant = number === undefined ? undefined : values[number];
    return constant === undefined ? expression : literalOf(constant, expression);
  };
  const input = planned.with(planned.conditions.map(rewrite));
  const { skipped, rest } = pruningAndRest(input, context);
  const filters = filtersOfUndecided(rest, input, context);
  if (filters === undefined) return undefined;
  const { scan: id, table, columns, kernel, top } = assertDefined(plan.scans[0], 'a scan');
  const scan: Mutable<ScanPlan> = { scan: id, table, columns, input, top, pruning: skipped };
  if (plan.directRows !== undefined) {
    return { ...plan, scans: [scan], directRows: { ...plan.directRows, filters }, rewrite };
  }
  const planKernel = assertDefined(kernel, 'a kernel');
  scan.kernel = { ...planKernel, kernel: withFilters(planKernel.kernel, filters) };
  return { ...plan, scans: [scan], rewrite };
}

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** Replaces the filters. The kernel's other fields do not depend on the scan's conditions. */
function withFilters(kernel: ScanKernel<ColumnRef>, filters: Filters): ScanKernel<ColumnRef> {
  const { keys, aggregates } = kernel;
  const { time, seriesFilters, rowFilters } = filters;
  return { time, seriesFilters, rowFilters, keys, aggregates };
}

/** Returns the literal with a new value. The type of a string includes its length. */
function literalOf(constant: Constants[number], literal: ExpressionOf<'literal'>): Expression {
  const { type } = literal;
  const isMeasured = type.kind === 'varchar' && 'length' in type;
  return {
    ...literal,
    value: constantIn(constant, literal),
    type: isMeasured ? { ...type, length: [...constant.text].length } : type,
  };
}

function positionKey({ line, column }: Position): string {
  return `${line}:${column}`;
}

function literalsIn(expression: Expression): readonly ExpressionOf<'literal'>[] {
  return expression.kind === 'literal' ? [expression] : operandsOf(expression).flatMap(literalsIn);
}

/** Converts the constant to the literal's type, as the analyser does (analyse/build.ts). */
function constantIn(constant: Constants[number], { type }: Expression): LiteralValue {
  if (constant.kind === 'string') return constant.text;
  return type.kind === 'bigint' ? BigInt(constant.text) : Number(constant.text);
}

export interface FingerprintConstant {
  /** Part of the fingerprint. A number's type depends on whether it fits in 32 bits. */
  readonly kind: 'integer' | 'bigint' | 'string';
  /** The text without quotes. Doubled quotes inside are single. */
  readonly text: string;
  /** The offset of the first character in the statement. */
  readonly offset: number;
}

/**
 * The fingerprint of a statement: its text with placeholders for the plain constants, which are
 * listed separately.
 *
 *     … WHERE host = 'a' AND cpu > 90          text       … WHERE host = ¬ AND cpu > ¤
 *     … WHERE host = 'b' AND cpu > 75          constants  'a', 90        'b', 75
 *
 * Repeated statements mostly differ only in these constants, so much of the planning can be reused.
 * Plain constants are integers and strings. Everything else stays in the fingerprint verbatim:
 * decimal numbers, intervals, prefixed strings, comments and quoted names.
 *
 * One regular expression finds the tokens that can hold constants, much faster than the lexer. It
 * never finds a constant where the lexer finds none, and it does not validate the statement.
 */
export interface Fingerprint {
  readonly text: string;
  readonly constants: readonly FingerprintConstant[];
}

/** Placeholders for constants. A statement that contains one of them has no fingerprint. */
const MARKS = { integer: '¤', bigint: '¦', string: '¬' } as const;
const HAS_MARKS = /[¤¦¬]/;

const INT32_MAX = 2 ** 31 - 1;
/**
 * Matches strings, quoted names, comments, and standalone integers that fit in 64 bits. The last
 * alternative matches the start of an unterminated string, name or comment.
 */
const TOKENS = new RegExp(
  [
    `'[^']*(?:''[^']*)*'`,
    `"[^"]*(?:""[^"]*)*"`,
    String.raw`--[^\n]*|/\*[\s\S]*?\*/`,
    String.raw`(?<![\w@:.])\d{1,18}(?![\w@:.])`,
    String.raw`['"]|/\*`,
  ].join('|'),
  'g',
);
/**
 * Matches the character before the quote of a prefixed string, such as X'…' or U&'…'. Such a string
 * is no plain constant.
 */
const PREFIX = /[\w@:&]/;

/** Returns undefined if the statement is too long or too unusual to cache. */
export function fingerprintOf(sql: string): Fingerprint | undefined {
  if (sql.length > PLAN_CACHE_CHARS_MAX || HAS_MARKS.test(sql)) return undefined;
  const constants: FingerprintConstant[] = [];
  let text = '';
  let copied = 0;
  // exec() is used because matchAll() would copy the regular expression on each call.
  TOKENS.lastIndex = 0;
  for (let match = TOKENS.exec(sql); match !== null; match = TOKENS.exec(sql)) {
    const { 0: token, index } = match;
    if (token === "'" || token === '"' || token === '/*') return undefined;
    const constant = constantOf(token, index, sql);
    if (constant === undefined) continue;
    if (constants.length === PLAN_CACHE_CONSTANTS_MAX) return undefined;
    constants.push(constant);
    text += sql.slice(copied, index) + MARKS[constant.kind];
    copied = index + token.length;
  }
  return { text: text + sql.slice(copied), constants };
}

function constantOf(token: string, offset: number, sql: string): FingerprintConstant | undefined {
  switch (token[0]) {
    case "'": {
      if (PREFIX.test(sql[offset - 1] ?? '')) return undefined;
      const text = token.slice(1, -1);
      return {
        kind: 'string',
        text: text.includes("'") ? text.replaceAll("''", "'") : text,
        offset,
      };
    }
    case '"':
    case '-':
    case '/':
      return undefined;
    default:
      return { kind: Number(token) <= INT32_MAX ? 'integer' : 'bigint', text: token, offset };
  }
}

/** The positions of the constants in the statement, counted as the parser counts. */
export function positionsOf(
  sql: string,
  constants: readonly FingerprintConstant[],
): readonly Position[] {
  return constants.map(({ offset }) => {
    const before = sql.slice(0, offset);
    const lineStart = before.lastIndexOf('\n') + 1;
    const line = before.split('\n').length;
    return { line, column: [...before.slice(lineStart)].length + 1 };
  });
}
