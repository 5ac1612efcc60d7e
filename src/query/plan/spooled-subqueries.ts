/**
 * Prepares a DELETE or UPDATE that has sub-queries. Such a statement evaluates its condition for
 * one object (a Parquet file of the table) at a time, in SQL that can read only local files. So the
 * parts of the sub-queries that do not depend on the changed row are computed beforehand, and
 * written to one temporary *spool file* (analyse/statements/spooled-rows.ts):
 *
 *     DELETE FROM t WHERE EXISTS (SELECT 1 FROM s WHERE s.time = t.time AND s.x > 0)
 *
 * One query computes all such parts, so that they share a snapshot. It is their UNION ALL, in which
 * each part has columns of its own, and a boolean *mark* column that is true in its rows.
 *
 * execute/prepare/plan-statement.ts calls spoolSubqueries(). statements/mutate/spool-file.ts writes
 * the file, and adds the bounds on the time.
 */

import { validation } from '../../base/errors.ts';
import { SPOOLED_SUBQUERIES_MAX } from '../../base/limits/query.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { AnalysedChange, AnalysedQuery } from '../analyse/api.ts';
import { conjunction, literal } from '../analyse/build.ts';
import { fieldText } from '../analyse/functions/sql-text.ts';
import { isSpooled, spooledName, spooledScan } from '../analyse/statements/spooled-rows.ts';
import { columnsMadeIn, mapInputs, ownColumnsOf, refersTo, walk } from '../analyse/tree.ts';
import type { Column, ColumnId, Expression, Relation, Scan, ScanId } from '../analyse/typed.ts';
import { BOOLEAN, physicalType, TIMESTAMP } from '../analyse/types.ts';
import { columnOf, type NewColumn } from './new-expressions.ts';
import { conjunctsOf } from './predicate.ts';
import { scansOf } from './scan-plan.ts';
import { trim } from './trim.ts';

interface SpooledChange {
  /** The query that fills the file. Its column names are those of the file. */
  readonly query: AnalysedQuery;
  /** The statement, whose sub-queries read only the file. */
  readonly change: AnalysedChange;
}

/** A relation whose rows go into the file. `name` is the name of a column in the file. */
interface Part {
  readonly relation: Relation;
  readonly columns: readonly { readonly column: Column; readonly name: string }[];
}

/**
 * Splits the statement into the query that fills the file, and a statement that reads it. Returns
 * undefined if the statement needs no other rows than those that it changes. Throws
 * ValidationException if it has too many sub-queries.
 */
export function spoolSubqueries(change: AnalysedChange): SpooledChange | undefined {
  let { lastColumn } = change;
  const newColumn: NewColumn = (type) => ({ id: ++lastColumn, type });
  const target = targetOf(change.rows);
  const computed = new Map<ScanId, Relation>();

  // Replaces each largest independent subtree with a read of its own rows from the file.
  const spooled = (relation: Relation): Relation => {
    if (relation.kind === 'single-row') return relation;
    if (!isIndependent(relation)) return mapInputs(withEarlyFilter(relation), spooled);
    const mark = newColumn(BOOLEAN);
    const scan = spooledScan(target.scan + computed.size + 1, [mark, ...columnsIn(relation)]);
    const additions = [{ column: mark, expression: literal(true, BOOLEAN) }];
    computed.set(scan.scan, { kind: 'extend', input: relation, additions });
    return { kind: 'filter', input: scan, condition: columnOf(mark) };
  };
  // Descends to the scan of the changed table, which stays, and spools the sub-queries on the way.
  const own = (relation: Relation): Relation =>
    mapInputs(relation, (each) =>
      ('input' in relation && each === relation.input ? own : spooled)(each),
    );
  const rows = own(change.rows);
  if (computed.size === 0) return undefined;

  const outputs = change.values.map(({ column }) => column.id);
  const read = scansOf(trim(rows, outputs)).filter(isSpooled);
  if (read.length === 0) return undefined;
  if (read.length > SPOOLED_SUBQUERIES_MAX) {
    const verb = change.kind.toUpperCase();
    throw validation(`${verb} cannot have more than ${SPOOLED_SUBQUERIES_MAX} sub-queries`);
  }
  const parts = read.map(({ scan, columns }) => ({
    relation: computed.get(scan)!,
    columns: columns.map(({ column }) => ({ column, name: spooledName(column) })),
  }));
  const { relation, columns } = unionOf(parts, newColumn);
  const shown = columns.map((each) => ({ ...each, type: each.column.type, aliased: false }));
  return {
    query: { kind: 'query', relation, columns: shown, lastColumn, parameters: [] },
    change: { ...change, rows, lastColumn },
  };
}

/** The scan of the changed table, which lies below the filters and the computed columns. */
function targetOf(rows: Relation): Scan {
  return 'input' in rows ? targetOf(rows.input) : (rows as Scan);
}

/** Whether the relation uses no column, and so no named query, from outside itself. */
function isIndependent(relation: Relation): boolean {
  const made = columnsMadeIn(relation);
  return !refersTo(relation, (column) => !made.has(column));
}

/**
 * Moves the conditions that need no outer column into a filter of their own, below the others. That
 * filter is independent, so it is applied before the rows are written to the file.
 */
function withEarlyFilter(relation: Relation): Relation {
  if (relation.kind !== 'filter' || !isIndependent(relation.input)) return relation;
  const { input } = relation;
  const made = columnsMadeIn(input);
  const isEarly = (condition: Expression): boolean => {
    const alone: Relation = { kind: 'filter', input: { kind: 'single-row' }, condition };
    const inner = columnsMadeIn(alone);
    return !refersTo(alone, (column) => !made.has(column) && !inner.has(column));
  };
  const conditions = conjunctsOf(relation.condition);
  const early = conjunction(conditions.filter(isEarly));
  if (early === undefined) return relation;
  const condition = conjunction(conditions.filter((each) => !isEarly(each)))!;
  return { kind: 'filter', input: { kind: 'filter', input, condition: early }, condition };
}

/**
 * Returns all columns that the relation or its inputs produce. trim() later removes those that the
 * statement does not read.
 */
function columnsIn(root: Relation): readonly Column[] {
  const columns = new Map<ColumnId, Column>();
  walk(root, {
    relation(each) {
      for (const column of ownColumnsOf(each)) columns.set(column.id, column);
    },
  });
  return [...columns.values()];
}

/** Returns the rows of all parts, with NULL in the columns of the others. The tree is balanced. */
function unionOf(parts: readonly Part[], newColumn: NewColumn): Part {
  if (parts.length === 1) return parts[0]!;
  const half = parts.length >> 1;
  const a = unionOf(parts.slice(0, half), newColumn);
  const b = unionOf(parts.slice(half), newColumn);
  const padded = ({ relation: input, columns }: Part, other: Part) => {
    const additions = other.columns.map(({ column: { type } }) => ({
      column: newColumn(type),
      expression: literal(null, type),
    }));
    const relation: Relation = { kind: 'extend', input, additions };
    return { relation, own: idsOf(columns), padding: idsOf(additions) };
  };
  const [left, right] = [padded(a, b), padded(b, a)];
  const columns = [...a.columns, ...b.columns].map(({ column, name }) => ({
    column: newColumn(column.type),
    name,
  }));
  const relation: Relation = {
    kind: 'set',
    operator: 'union',
    all: true,
    columns: columns.map(({ column }) => column),
    left: left.relation,
    leftColumns: [...left.own, ...left.padding],
    right: right.relation,
    rightColumns: [...right.padding, ...right.own],
  };
  return { relation, columns };
}

function idsOf(columns: readonly { readonly column: Column }[]): readonly ColumnId[] {
  return columns.map(({ column }) => column.id);
}

// --- pruning by time ---

/** A column of times in the file that limits the times of the changed rows. */
interface TimeBound {
  /** SQL for the times, over the columns of the file. */
  readonly text: string;
  /**
   * With `min`, no changed row is earlier than the least of these times. With `max`, none is later
   * than the greatest.
   */
  readonly aggregate: 'min' | 'max';
}

/**
 * Finds the bounds in conditions of these forms, where `t` is the time of the changed row:
 *
 *     t IN (…)     (t, x) IN (…)     t >= (SELECT …)     EXISTS (… WHERE t = time AND …)
 */
export function timeBoundsOf({ rows }: AnalysedChange): readonly TimeBound[] {
  const time = timeOf(rows);
  if (time === undefined) return [];
  const spooled = new Map(
    scansOf(rows)
      .filter(isSpooled)
      .flatMap(({ columns }) => columns.map(({ column, source }) => [column.id, source.name])),
  );
  const isTime = (value: Expression | undefined) =>
    value?.kind === 'column' && value.column === time.id;
  const nameOf = (value: Expression | undefined): string | undefined => {
    if (value?.kind === 'scalar-subquery') return spooled.get(value.query.column.id);
    return value?.kind === 'column' ? spooled.get(value.column) : undefined;
  };
  const boundsIn = (condition: Expression): readonly TimeBound[] => {
    switch (condition.kind) {
      case 'exists':
        return conditionsOf(condition.query.relation).flatMap(boundsIn);
      case 'quantified': {
        const { value, operator, quantifier, query } = condition;
        const name = spooled.get(query.column.id);
        if (name === undefined || quantifier !== 'any') return [];
        if (isTime(value)) return compared(operator, name);
        const at = value.kind === 'row' && operator === '=' ? value.values.findIndex(isTime) : -1;
        return at < 0 ? [] : compared('=', fieldText(name, at, physicalType(TIMESTAMP)));
      }
      case 'operation': {
        const [left, right] = condition.operands;
        if (isTime(left)) return compared(condition.operator, nameOf(right));
        return isTime(right) ? compared(MIRRORED[condition.operator], nameOf(left)) : [];
      }
      case 'between':
        return isTime(condition.value)
          ? [...compared('>=', nameOf(condition.low)), ...compared('<=', nameOf(condition.high))]
          : [];
      default:
        return [];
    }
  };
  return conditionsOf(rows).flatMap(boundsIn);
}

const MIRRORED: Readonly<Record<string, string>> = {
  '=': '=',
  '<': '>',
  '<=': '>=',
  '>': '<',
  '>=': '<=',
};

/** Returns the bounds that follow from `t operator text`. */
function compared(operator: string | undefined, text: string | undefined): readonly TimeBound[] {
  if (text === undefined) return [];
  const bounds: TimeBound[] = [];
  if (operator === '=' || operator === '>' || operator === '>=')
    bounds.push({ text, aggregate: 'min' });
  if (operator === '=' || operator === '<' || operator === '<=')
    bounds.push({ text, aggregate: 'max' });
  return bounds;
}

/** Returns conditions without which the relation has no rows. */
function conditionsOf(relation: Relation): readonly Expression[] {
  switch (relation.kind) {
    case 'filter':
      return [...conjunctsOf(relation.condition), ...conditionsOf(relation.input)];
    case 'project':
    case 'extend':
    case 'distinct':
    case 'sort':
      return conditionsOf(relation.input);
    default:
      return [];
  }
}

function timeOf(rows: Relation): Column | undefined {
  return targetOf(rows).columns.find(({ source }) => source.kind === 'time')?.column;
}

/**
 * Adds a condition on the time, by which the statement skips objects. `values[i]` is the minimum or
 * maximum in the file for `bounds[i]`. It is NULL if the file has no such time, and then no row can
 * match.
 */
export function withTimeBounds(
  change: AnalysedChange,
  bounds: readonly TimeBound[],
  values: readonly (bigint | null)[],
): AnalysedChange {
  const time = timeOf(change.rows);
  if (time === undefined || bounds.length === 0) return change;
  const [earliest, latest]: readonly [bigint, bigint] = [
    ALL_TIMES.fromTime,
    ALL_TIMES.untilTime - 1n,
  ];
  let [first, last] = [earliest, latest];
  for (const [at, { aggregate }] of bounds.entries()) {
    const value = values[at] ?? null;
    if (value === null) [first, last] = [latest, earliest];
    else if (aggregate === 'min') first = larger(first, value);
    else last = smaller(last, value);
  }
  const [low, high] = [literal(first, TIMESTAMP), literal(last, TIMESTAMP)];
  const condition = { kind: 'between', type: BOOLEAN, value: columnOf(time), low, high } as const;
  const bounded = (rows: Relation): Relation =>
    'input' in rows
      ? { ...rows, input: bounded(rows.input) }
      : { kind: 'filter', input: rows, condition };
  return { ...change, rows: bounded(change.rows) };
}
