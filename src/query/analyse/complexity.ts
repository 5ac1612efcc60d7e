/**
 * Limits the complexity of a typed tree (base/limits/query.ts): the depth and width of types, the
 * number of columns in a SELECT, and how often operands are repeated.
 *
 * If the analysis uses an operand twice, such as the value of NULLIF, both uses share one node. But
 * a tree walk visits that node twice, and 2ⁿ times if n such operands are nested. So a repeated
 * operand is counted once per visit.
 */
import {
  ROW_FIELDS_MAX,
  SELECT_COLUMNS_MAX,
  SET_PARTS_MAX,
  TREE_NODES_MAX,
  TYPE_DEPTH_MAX,
} from '../../base/limits/query.ts';
import { analysisError, type Location } from './errors.ts';
import { expressionsOf, inputsOf, operandsOf, subqueryOf } from './tree.ts';
import type { Expression, Relation } from './typed.ts';
import { innerTypes, type SqlType } from './types.ts';

interface TypeSize {
  readonly depth: number;
  /** The number of fields of all rows within the type. */
  readonly fields: number;
}

const SCALAR: TypeSize = { depth: 1, fields: 0 };
const typeSizes = new WeakMap<SqlType, TypeSize>();

function sizeOf(type: SqlType): TypeSize {
  const inner = innerTypes(type);
  if (inner.length === 0) return SCALAR;
  const known = typeSizes.get(type);
  if (known !== undefined) return known;
  let depth = 1;
  let fields = type.kind === 'row' ? inner.length : 0;
  for (const each of inner) {
    const size = sizeOf(each);
    depth = Math.max(depth, 1 + size.depth);
    fields += size.fields;
  }
  typeSizes.set(type, { depth, fields });
  return { depth, fields };
}

/** Throws ValidationException for a type that is nested too deep or is too wide. */
export function checkType(type: SqlType, at: Location): void {
  const { depth, fields } = sizeOf(type);
  if (depth > TYPE_DEPTH_MAX) {
    throw analysisError(at, `Types cannot be nested deeper than ${TYPE_DEPTH_MAX} levels`);
  }
  if (fields > ROW_FIELDS_MAX) {
    throw analysisError(at, `A row cannot have more than ${ROW_FIELDS_MAX} fields`);
  }
}

/** Throws ValidationException for a list of columns that is too long. */
export function checkColumns(count: number, at: Location): void {
  if (count <= SELECT_COLUMNS_MAX) return;
  throw analysisError(at, `A SELECT cannot have more than ${SELECT_COLUMNS_MAX} columns`);
}

/**
 * `operations` is the number of UNION, INTERSECT and EXCEPT in the statement. Throws
 * ValidationException if there are too many.
 */
export function checkSetOperations(operations: number, at: Location): void {
  if (operations < SET_PARTS_MAX) return;
  const operators = 'UNION, INTERSECT and EXCEPT';
  throw analysisError(
    at,
    `A query cannot have more than ${SET_PARTS_MAX} parts joined by ${operators}`,
  );
}

const nodeCounts = new WeakMap<Expression, number>();

/** The number of nodes that a walk over the expression and its sub-queries visits. */
function nodesIn(expression: Expression): number {
  const known = nodeCounts.get(expression);
  if (known !== undefined) return known;
  const query = subqueryOf(expression);
  let count = query === undefined ? 1 : nodesOf(query.relation);
  for (const operand of operandsOf(expression)) count += nodesIn(operand);
  nodeCounts.set(expression, count);
  return count;
}

function nodesOf(relation: Relation): number {
  let count = 1;
  for (const expression of expressionsOf(relation)) count += nodesIn(expression);
  for (const input of inputsOf(relation)) count += nodesOf(input);
  return count;
}

/** Counts the operands that one statement repeats. */
export class Repetitions {
  #nodes = 0;

  /**
   * Counts `times` additional uses of an expression. Throws ValidationException if the total is too
   * large.
   */
  add(expression: Expression, times: number, at: Location): void {
    this.#nodes += nodesIn(expression) * times;
    if (this.#nodes <= TREE_NODES_MAX) return;
    throw analysisError(
      at,
      'The query repeats its expressions too often; compute them once in a sub-query instead',
    );
  }
}
