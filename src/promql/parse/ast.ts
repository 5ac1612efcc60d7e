/**
 * The tree of an expression whose types have been checked. It is plain data, so it can be sent to a
 * query worker. Times and durations are in milliseconds, and `at` is an offset in the text.
 */
import type { Matcher } from '../matchers.ts';

export type ValueType = 'scalar' | 'string' | 'instant vector' | 'range vector';

/** The times at which an expression is evaluated. The step of an instant query is 0. */
export interface Steps {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

interface Node<Kind extends string> {
  readonly kind: Kind;
  readonly type: ValueType;
  readonly at: number;
}

/** The modifiers `offset` and `@`. */
export interface Shift {
  readonly offsetMs?: number;
  readonly fixedMs?: number;
}

export interface Selector extends Node<'selector'>, Shift {
  /** Selectors are numbered from 0, in the order of the text. */
  readonly id: number;
  readonly matchers: readonly Matcher[];
  /** Present if it is a range vector. */
  readonly rangeMs?: number;
}

export interface Subquery extends Node<'subquery'>, Shift {
  readonly input: Expression;
  readonly rangeMs: number;
  readonly stepMs: number;
}

export interface Call extends Node<'call'> {
  readonly name: string;
  readonly args: readonly Expression[];
}

/** `by` and `on` list the labels that count; `without` and `ignoring` those that do not. */
export interface Grouping {
  readonly names: readonly string[];
  readonly isListed: boolean;
}

export interface Aggregation extends Node<'aggregation'> {
  readonly name: string;
  readonly grouping: Grouping;
  readonly parameter: Expression | undefined;
  readonly input: Expression;
}

export interface Binary extends Node<'binary'> {
  readonly operator: string;
  readonly left: Expression;
  readonly right: Expression;
  readonly isBool: boolean;
  readonly matching: Grouping;
  /** `group_left` or `group_right`, with the labels that it copies from the other side. */
  readonly many?: { readonly side: 'left' | 'right'; readonly copied: readonly string[] };
}

export interface StringLiteral extends Node<'string'> {
  readonly value: string;
}

export type Expression =
  | (Node<'number'> & { readonly value: number })
  | (Node<'negation'> & { readonly input: Expression })
  | StringLiteral
  | Selector
  | Subquery
  | Call
  | Aggregation
  | Binary;

export function operandsOf(node: Expression): readonly Expression[] {
  if (node.kind === 'call') return node.args;
  if (node.kind === 'binary') return [node.left, node.right];
  if (node.kind === 'aggregation' && node.parameter) return [node.parameter, node.input];
  return 'input' in node ? [node.input] : [];
}

/** Only a literal can have the type of a string. */
export function stringOf(node: Expression | undefined): string {
  return (node as StringLiteral).value;
}
