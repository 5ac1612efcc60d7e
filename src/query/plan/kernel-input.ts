/**
 * Flattens a chain of filters, projections and computed columns over one scan into three things:
 * the scan, the list of conditions on its rows, and the definitions of the computed columns.
 *
 * The planner's rules use this form to ask "which stored column is this expression?", however many
 * sub-queries have renamed it. Most of them build a kernel, a loop that filters and aggregates the
 * rows of a scan without DuckDB, and the chain is that kernel's input.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Column, ColumnId, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import { conjunctsOf, isMeasure, sourcesOf } from './predicate.ts';

/** A scan, with the conditions and computed columns of the relations directly above it. */
export class KernelInput {
  readonly scan: RelationOf<'scan'>;
  /** The conditions in evaluation order, which matters because one may guard the next. */
  readonly conditions: readonly Expression[];
  /** The column of the table that each column of the scan reads. */
  readonly sources: ReadonlyMap<ColumnId, ColumnRef>;
  readonly #definitions: ReadonlyMap<ColumnId, Expression>;

  constructor(
    scan: RelationOf<'scan'>,
    conditions: readonly Expression[],
    definitions: ReadonlyMap<ColumnId, Expression>,
    sources = sourcesOf(scan),
  ) {
    this.scan = scan;
    this.#definitions = definitions;
    this.sources = sources;
    this.conditions = conditions;
  }

  /** Returns undefined if the relation has anything but filters and columns over one scan. */
  static of(relation: Relation): KernelInput | undefined {
    const conditions: Expression[] = [];
    const definitions = new Map<ColumnId, Expression>();
    let at = relation;
    while (at.kind !== 'scan') {
      if (at.kind === 'project' || at.kind === 'extend') addDefinitions(at, definitions);
      else if (at.kind === 'filter') {
        const { kind: _kind, input: _input, condition, ...rest } = at;
        noOtherFields(rest);
        conditions.unshift(...conjunctsOf(condition));
      } else return undefined;
      at = at.input;
    }
    const { kind: _kind, scan: _id, table: _table, columns: _columns, ...rest } = at;
    noOtherFields(rest);
    return new KernelInput(at, conditions, definitions);
  }

  /** Returns the same input with other conditions. */
  with(conditions: readonly Expression[]): KernelInput {
    return new KernelInput(this.scan, conditions, this.#definitions, this.sources);
  }

  /** Returns the definition of a computed column, or else a reference to the column. */
  column({ id, type }: Column): Expression {
    return this.resolve({ kind: 'column', column: id, type });
  }

  /**
   * If the expression is a computed column, returns its definition. Operands are not resolved, and
   * any other expression is returned as it is.
   */
  resolve(expression: Expression): Expression {
    return resolved(expression, this.#definitions);
  }

  /** Returns the table's column if the expression is just that column, under any name. */
  sourceOf(expression: Expression | undefined): ColumnRef | undefined {
    const resolved = expression && this.resolve(expression);
    return resolved?.kind === 'column' ? this.sources.get(resolved.column) : undefined;
  }

  /** Returns the measure if the expression is a double measure, or a bigint one cast to double. */
  doubleOf(expression: Expression | undefined): ColumnRef | undefined {
    const resolved = expression && this.resolve(expression);
    if (resolved?.type.kind !== 'double') return undefined;
    const isCast = resolved.kind === 'cast' && resolved.mode !== 'try';
    const source = this.sourceOf(isCast ? resolved.value : resolved);
    if (source === undefined || !isMeasure(source)) return undefined;
    return source.type.kind === (isCast ? 'bigint' : 'double') ? source : undefined;
  }
}

/** Adds the columns that a relation computes. Neither kind of relation changes the set of rows. */
export function addDefinitions(
  relation: RelationOf<'project' | 'extend'>,
  definitions: Map<ColumnId, Expression>,
): void {
  if (relation.kind === 'project') {
    const { kind: _kind, input: _input, columns: _columns, ...rest } = relation;
    noOtherFields(rest);
    return;
  }
  const { kind: _kind, input: _input, additions, ...rest } = relation;
  noOtherFields(rest);
  for (const { column, expression } of additions) definitions.set(column.id, expression);
}

/** Replaces a column by its definition, if it has one. */
export function resolved(
  expression: Expression,
  definitions: ReadonlyMap<ColumnId, Expression>,
): Expression {
  let result = expression;
  while (result.kind === 'column') {
    const definition = definitions.get(result.column);
    if (definition === undefined) return result;
    result = definition;
  }
  return result;
}

/** Whether the column has the same value in all rows of a series. */
export function belongsToSeries({ kind }: ColumnRef): boolean {
  return kind === 'dimension' || kind === 'measure_name';
}

/** Returns the list if all its elements are defined, and otherwise undefined. */
export function complete<T extends object>(
  parts: readonly (T | undefined)[],
): readonly T[] | undefined {
  const known = parts.filter((part) => part !== undefined);
  return known.length === parts.length ? known : undefined;
}
