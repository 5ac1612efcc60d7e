/**
 * Builders for typed expressions that several constructs share. They add coercions where types
 * differ.
 */

import { losesDigits } from '../functions/api.ts';
import type { Position } from '../parse/ast.ts';
import type { Expression, LiteralValue } from './typed.ts';
import { BOOLEAN, DOUBLE, physicalType, type SqlType, sameType } from './types.ts';

export function literal(value: LiteralValue, type: SqlType, at?: Position): Expression {
  return { kind: 'literal', type, value, at };
}

/** The double that is nearest to a number in SQL syntax, of which `scale` decimals are exact. */
export function nearestDouble(text: string, at?: Position, scale?: number): Expression {
  const nearest = { kind: 'literal', type: DOUBLE, value: Number(text), at } as const;
  return losesDigits(text, scale)
    ? { ...nearest, roundedFrom: text.replace(/^[+-]/, '') }
    : nearest;
}

/**
 * The expression as a value of another type, which it must be coercible to
 * (expressions/coercion.ts).
 */
export function coerce(expression: Expression, type: SqlType): Expression {
  if (sameType(expression.type, type) && physicalType(expression.type) === physicalType(type)) {
    return expression;
  }
  if (expression.kind === 'literal') {
    if (expression.type.kind === 'bigint' && type.kind === 'double' && expression.value !== null) {
      return nearestDouble(String(expression.value), expression.at);
    }
    const value = coerceLiteral(expression.value, expression.type, type);
    if (value !== undefined) return literal(value, type, expression.at);
  }
  return { kind: 'cast', mode: 'coerce', type, value: expression };
}

/** Coerces numbers and NULL immediately. String to time may fail, so it stays a cast. */
function coerceLiteral(value: LiteralValue, from: SqlType, to: SqlType): LiteralValue | undefined {
  if (value === null) return null;
  if (from.kind === 'integer' && to.kind === 'bigint') return BigInt(Number(value));
  if (from.kind === 'integer' && to.kind === 'double') return Number(value);
  return undefined;
}

export function not(value: Expression): Expression {
  return { kind: 'not', type: BOOLEAN, value };
}

export function isNull(value: Expression): Expression {
  return { kind: 'is-null', type: BOOLEAN, value };
}

/** All operands joined by AND in one flat expression, or undefined if there are none. */
export function conjunction(operands: readonly Expression[]): Expression | undefined {
  const flat = operands.flatMap((each) => (each.kind === 'and' ? each.operands : [each]));
  const [first] = flat;
  if (first === undefined || flat.length === 1) return first;
  return { kind: 'and', type: { kind: 'boolean' }, operands: flat };
}
