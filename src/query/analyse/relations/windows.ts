/**
 * OVER and the WINDOW clause.
 */
import type * as ast from '../../parse/ast.ts';
import { coerce, literal } from '../build.ts';
import { analysisError } from '../errors.ts';
import { instantOf } from '../expressions/instants.ts';
import { operation } from '../expressions/operators.ts';
import { frameOffsets } from '../tree.ts';
import type { Expression, Frame, FrameBound, SortKey } from '../typed.ts';
import {
  BIGINT,
  BOOLEAN,
  DOUBLE,
  displayType,
  hasTrait,
  type SqlType,
  TIMESTAMP,
} from '../types.ts';
import { sortKeys } from './ordering.ts';

export interface Window {
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortKey[];
  readonly frame?: Frame;
}

type Analyse = (node: ast.Expression) => Expression;

export function windowSpecification(
  written: ast.Window | ast.WindowReference | undefined,
  named: ReadonlyMap<string, ast.Window> | undefined,
  analyse: Analyse,
): Window {
  if (written === undefined) return { partitionBy: [], orderBy: [] };
  if (written.kind === 'window-reference') return baseWindow(written.name, named, analyse);
  const base = written.base && baseWindow(written.base, named, analyse);
  const partitionBy = written.partitionBy.map((node) => partitionKey(node, analyse));
  const sorted = sortKeys(written.orderBy, (key) => instantOf(analyse(key)));
  const measured = written.frame && frameOf(written.frame, sorted, written.at, analyse);
  const { orderBy, frame } = measuredAlike(sorted, measured);
  return {
    partitionBy: partitionBy.length > 0 ? partitionBy : (base?.partitionBy ?? []),
    orderBy: orderBy.length > 0 ? orderBy : (base?.orderBy ?? []),
    ...((frame ?? base?.frame) && { frame: frame ?? (base?.frame as Frame) }),
  };
}

function baseWindow(
  { name, at }: ast.Identifier,
  named: ReadonlyMap<string, ast.Window> | undefined,
  analyse: Analyse,
): Window {
  const written = named?.get(name.toLowerCase());
  if (written === undefined) throw analysisError(at, `Cannot resolve WINDOW name ${name}`);
  // A window can refer only to those before it.
  const before = new Map(named);
  before.delete(name.toLowerCase());
  return windowSpecification(written, before, analyse);
}

function partitionKey(node: ast.Expression, analyse: Analyse): Expression {
  const expression = analyse(node);
  if (hasTrait(expression.type, 'comparable')) return expression;
  const type = displayType(expression.type);
  const reason = 'and therefore cannot be used in window function PARTITION BY';
  throw analysisError(node.at, `${type} is not comparable, ${reason}`);
}

function frameOf(
  { unit, start, end }: ast.WindowFrame,
  orderBy: readonly SortKey[],
  at: ast.Position,
  analyse: Analyse,
): Frame {
  const last: ast.FrameBound = end ?? { kind: 'current-row', at };
  if (start.kind === 'unbounded-following') {
    throw analysisError(at, 'Window frame start cannot be UNBOUNDED FOLLOWING');
  }
  if (last.kind === 'unbounded-preceding') {
    throw analysisError(at, 'Window frame end cannot be UNBOUNDED PRECEDING');
  }
  if (start.kind === 'current-row' && last.kind === 'preceding') {
    throw analysisError(at, 'Window frame starting from CURRENT ROW cannot end with PRECEDING');
  }
  if (
    start.kind === 'following' &&
    last.kind !== 'following' &&
    last.kind !== 'unbounded-following'
  ) {
    throw analysisError(at, 'Window frame starting from FOLLOWING cannot end with PRECEDING');
  }
  const bound = (edge: ast.FrameBound): FrameBound => {
    if (!('offset' in edge)) return { kind: edge.kind };
    return { kind: edge.kind, offset: frameOffset(edge, unit, orderBy, analyse) };
  };
  return { unit, start: bound(start), end: bound(last) };
}

/**
 * Coerces the sort key and the offset of a RANGE frame to types that can be added: doubles for a
 * double offset, timestamps for an interval.
 */
function measuredAlike(
  orderBy: readonly SortKey[],
  frame: Frame | undefined,
): { readonly orderBy: readonly SortKey[]; readonly frame: Frame | undefined } {
  const offsets = frameOffsets(frame);
  if (frame?.unit !== 'range' || offsets.length === 0) return { orderBy, frame };
  const sorted = orderBy[0]?.expression.type.kind;
  if (sorted === 'date') {
    return { orderBy: orderBy.map((key) => along(key, TIMESTAMP)), frame };
  }
  if (!offsets.some((offset) => offset.type.kind === 'double')) {
    return { orderBy: orderBy.map((key) => along(key, wideType(key.expression.type))), frame };
  }
  const bound = (edge: FrameBound): FrameBound =>
    'offset' in edge ? { ...edge, offset: coerce(edge.offset, DOUBLE) } : edge;
  return {
    orderBy: orderBy.map((key) => along(key, DOUBLE)),
    frame: { ...frame, start: bound(frame.start), end: bound(frame.end) },
  };
}

/** Integers are widened to bigints, because the sum of key and distance may not be an integer. */
function wideType(type: SqlType): SqlType {
  return type.kind === 'integer' ? BIGINT : type;
}

function along(key: SortKey, type: SqlType): SortKey {
  return { ...key, expression: coerce(key.expression, type) };
}

type MeasuredBound = Extract<ast.FrameBound, { readonly offset: ast.Expression }>;

/**
 * The offset of a frame. ROWS and GROUPS count rows or groups; RANGE measures a distance along the
 * only sort key.
 */
function frameOffset(
  { offset: node, kind: direction }: MeasuredBound,
  unit: Frame['unit'],
  orderBy: readonly SortKey[],
  analyse: Analyse,
): Expression {
  const offset = analyse(node);
  const [key, second] = orderBy;
  const type = offset.type.kind;
  if (unit === 'groups' && key === undefined) {
    throw analysisError(
      node.at,
      'Window frame of type GROUPS PRECEDING or FOLLOWING requires ORDER BY',
    );
  }
  if (unit !== 'range') {
    if (type === 'integer' || type === 'bigint') return coerce(offset, BIGINT);
    throw analysisError(
      node.at,
      `Window frame offset must be of type bigint (actual: ${displayType(offset.type)})`,
    );
  }
  if (key === undefined || second !== undefined) {
    throw analysisError(
      node.at,
      'Window frame of type RANGE PRECEDING or FOLLOWING requires single sort item in ORDER BY',
    );
  }
  const sorted = key.expression.type;
  if (['date', 'timestamp', 'timestamptz', 'interval-day-second'].includes(sorted.kind)) {
    if (type === 'interval-day-second') return offset;
    if (type === 'interval-year-month' && sorted.kind !== 'interval-day-second') {
      return spanOfMonths(offset, key, direction, node.at);
    }
  } else if (sorted.kind === 'interval-year-month') {
    if (type === 'interval-year-month') return offset;
  } else if (['integer', 'bigint', 'double'].includes(sorted.kind)) {
    if (type === 'double') return offset;
    if (type === 'integer' || type === 'bigint') return coerce(offset, wideType(sorted));
  }
  const types = `${displayType(offset.type)} and ${displayType(sorted)}`;
  throw analysisError(node.at, `Window frame offset does not fit the sort item: ${types}`);
}

/** Months differ in length, so their duration is computed from the time of each row. */
function spanOfMonths(
  months: Expression,
  key: SortKey,
  direction: MeasuredBound['kind'],
  at: ast.Position,
): Expression {
  const { expression } = key;
  const time = expression.type.kind === 'date' ? coerce(expression, TIMESTAMP) : expression;
  const isBack = (direction === 'preceding') !== key.descending;
  const edge = operation(isBack ? '-' : '+', [time, months], at);
  const span = operation('-', isBack ? [time, edge] : [edge, time], at);
  const none = literal(0n, span.type);
  const isMissing: Expression = { kind: 'is-null', type: BOOLEAN, value: time };
  const branches = [{ when: isMissing, result: none }];
  return { kind: 'case', type: span.type, branches, otherwise: span };
}
