/**
 * Estimates the size of a value, and checks that memory is available before the value is built
 * (query/functions/size-functions.ts).
 *
 * Estimates are cheap: the bytes of a string, or the length of an array times the cell size. Nested
 * arrays are not counted, because their memory was checked when they were built.
 */
import { VALUE_BYTES_UNCHECKED } from '../../../base/limits/query.ts';
import { elementOf, innerTypes, type SqlType } from '../types.ts';
import { bound, freshName, isCheap } from './sql-text.ts';

/** The size of a vector cell, which for a string or an array holds a pointer to the rest. */
const CELL_BYTES = 16;

type Shape = 'text' | 'array' | 'fixed';

function shapeOf(type: SqlType): Shape {
  switch (type.kind) {
    case 'varchar':
    case 'json':
    case 'varbinary':
      return 'text';
    case 'array':
    case 'timeseries':
    case 'map':
      return 'array';
    case 'row':
      return innerTypes(type).some((field) => shapeOf(field) !== 'fixed') ? 'array' : 'fixed';
    default:
      return 'fixed';
  }
}

/** Whether values of the type have no fixed size. */
export function hasAnySize(type: SqlType): boolean {
  return shapeOf(type) !== 'fixed';
}

/** The size of a value in bytes, as SQL of type BIGINT that contains `value` only once. */
export function sizeText(value: string, type: SqlType): string {
  switch (type.kind) {
    case 'varchar':
    case 'json':
      return `strlen(${value})`;
    case 'varbinary':
      return `octet_length(${value})`;
    case 'array':
    case 'timeseries':
      return `len(${value}) * ${CELL_BYTES}`;
    case 'map':
      return `CAST(cardinality(${value}) AS BIGINT) * ${2 * CELL_BYTES}`;
    default:
      return `CAST(${CELL_BYTES} AS BIGINT)`;
  }
}

/** Like sizeText, but includes the strings in an array, which requires visiting every element. */
export function fullSizeText(array: string, type: SqlType): string {
  if (shapeOf(elementOf(type)) !== 'text') return sizeText(array, type);
  const item = freshName('item', array);
  const bytes = `list_transform(${array}, lambda ${item}: ${sizeText(item, elementOf(type))})`;
  return `(len(${array}) * ${CELL_BYTES} + CAST(coalesce(list_sum(${bytes}), 0) AS BIGINT))`;
}

/**
 * An argument that decides the size of a value, or NULL if it is not allowed. A CASE around the
 * call is not enough, because DuckDB folds constants even in a branch that is never taken.
 */
export function sizeArgument(argument: string, isAllowed: string): string {
  return `CASE WHEN ${isAllowed} THEN ${argument} END`;
}

/** Evaluates `text` only if there is memory for a result of `type` and size `bytes` (a BIGINT). */
export function withMemoryCheck(bytes: string, text: string, type: SqlType): string {
  return withExactMemoryCheck(bytes, bytes, text, type);
}

/** Like `withMemoryCheck`, but computes the exact size only if the upper bound `most` is large. */
export function withExactMemoryCheck(
  most: string,
  exact: string,
  text: string,
  type: SqlType,
): string {
  const hasMemory = `CASE WHEN ${most} > ${VALUE_BYTES_UNCHECKED} THEN ${memoryCheckName(type)}(${exact}) ELSE true END`;
  return `(CASE WHEN ${hasMemory} THEN ${text} END)`;
}

/**
 * Like `withMemoryCheck`, for a value assembled from parts. Long expressions among the parts are
 * not measured.
 */
export function withMemoryCheckFor(
  parts: readonly { readonly text: string; readonly type: SqlType }[],
  text: string,
  type: SqlType,
): string {
  const sizes = parts
    .filter((part) => hasAnySize(part.type) && isCheap(part.text) && !isLiteral(part.text))
    .map((part) => `coalesce(${sizeText(part.text, part.type)}, 0)`);
  return sizes.length === 0 ? text : withMemoryCheck(sizes.join(' + '), text, type);
}

/** Matches checks that do not depend on an element yet, and the quoted texts to be skipped. */
const PLAIN_CHECKS = /'[^']*'|"[^"]*"|\bfn_(?:text|array)_room\((?!\w+ IS NULL, )/g;

/**
 * Checks the memory for a lambda's result. Small results are checked too, because there is one per
 * element. The checks inside the body also get the element as an argument. DuckDB would otherwise
 * compute a large constant once, and copy it for each element without asking.
 */
export function withMemoryCheckEach(parameter: string, body: string, type: SqlType): string {
  if (!hasAnySize(type)) return body;
  const element = `${parameter} IS NULL, `;
  const each = body.replace(PLAIN_CHECKS, (word) => (word.endsWith('(') ? word + element : word));
  return bound(each, (made) => {
    const hasMemory = `${memoryCheckName(type)}(${element}coalesce(${sizeText(made, type)}, 0))`;
    return `(CASE WHEN ${hasMemory} THEN ${made} END)`;
  });
}

function memoryCheckName(type: SqlType): string {
  return shapeOf(type) === 'text' ? 'fn_text_room' : 'fn_array_room';
}

function isLiteral(text: string): boolean {
  return /^\(*(?:CAST\()?'(?:[^']|'')*'/.test(text) || /^\(*NULL/.test(text);
}
