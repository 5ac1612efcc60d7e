/** Parses PromQL by precedence climbing, and checks its types on the way. */
import { validation } from '../../base/errors.ts';
import { PROMQL_LENGTH_MAX } from '../../base/limits/promql.ts';
import { PRECEDENCE, rightPrecedence } from '../functions/operators.ts';
import type { Matcher } from '../matchers.ts';
import { type Binary, type Expression, type Grouping, operandsOf, type Steps } from './ast.ts';
import { Cursor, METRIC_NAME, WORD } from './cursor.ts';
import { DurationParser } from './durations.ts';
import { MatcherParser } from './matcher-parser.ts';
import {
  AGGREGATIONS,
  experimental,
  FUNCTIONS,
  missingFunction,
  native,
  type Signature,
} from './signatures.ts';
import { binaryError, callError, isNumeric } from './type-errors.ts';

const OPERATOR = /[=!<>]=|[-+*/%^<>]|(?:and|or|unless|atan2)(?![\w:])/iy;
/** Prometheus's default evaluation interval. */
const SUBQUERY_STEP_MS = 60_000;

/**
 * Throws ValidationException. Without `steps`, the tree can be inspected but not evaluated, because
 * `start()`, `step()` and the like are unknown.
 */
export function parsePromql(text: string, steps?: Steps): Expression {
  const cursor = cursorOf(text);
  if (cursor.isAtEnd) throw cursor.error('no expression found in input');
  const root = new Parser(cursor, steps).expression();
  if (!cursor.isAtEnd) throw cursor.unexpected();
  // A chain of operators is parsed in a loop, but is evaluated recursively.
  for (let level = [root], depth = 1; level.length > 0; level = level.flatMap(operandsOf))
    cursor.checkDepth(depth++);
  return root;
}

/** Parses a selector without modifiers. Throws ValidationException. */
export function parseSelector(text: string): readonly Matcher[] {
  const cursor = cursorOf(text);
  const matchers = new MatcherParser(cursor).parse(cursor.take(METRIC_NAME), 0);
  if (!cursor.isAtEnd) throw cursor.unexpected();
  return matchers;
}

function cursorOf(text: string): Cursor {
  if (text.length <= PROMQL_LENGTH_MAX) return new Cursor(text);
  throw validation(`the expression has more than ${PROMQL_LENGTH_MAX} characters`);
}

class Parser {
  readonly #cursor: Cursor;
  readonly #steps: Steps | undefined;
  readonly #durations: DurationParser;
  readonly #matchers: MatcherParser;
  #selectors = 0;

  constructor(cursor: Cursor, steps: Steps | undefined) {
    this.#cursor = cursor;
    this.#steps = steps;
    this.#durations = new DurationParser(cursor, steps);
    this.#matchers = new MatcherParser(cursor);
  }

  /** Reads operators of at least this precedence. */
  expression(lowest = 0): Expression {
    const cursor = this.#cursor;
    return cursor.nested(() => {
      for (let left = this.#unary(); ;) {
        const operator = cursor.peek(OPERATOR)?.toLowerCase();
        if (operator === undefined || PRECEDENCE.get(operator)! < lowest) return left;
        cursor.take(OPERATOR);
        left = this.#binary(left, operator);
      }
    });
  }

  #binary(left: Expression, operator: string): Binary {
    const cursor = this.#cursor;
    if (/^[<>]$/.test(operator) && cursor.peek('/'))
      throw cursor.error(native(`operator "${operator}/"`));
    const isBool = cursor.takeKeyword('bool') !== undefined;
    const matching = this.#grouping('on', 'ignoring');
    const group = matching && cursor.takeKeyword('group_left', 'group_right');
    const copied = group && cursor.peek('(') ? this.#labelNames() : [];
    const fill = cursor.peek(/fill(_left|_right)?(?=\s*\()/iy);
    if (fill !== undefined) throw cursor.error(experimental(`modifier "${fill}"`));
    const right = this.expression(rightPrecedence(operator));
    const node: Binary = {
      kind: 'binary',
      type: left.type === 'scalar' ? right.type : left.type,
      at: left.at,
      operator,
      left,
      right,
      isBool,
      matching: matching ?? { names: [], isListed: false },
      ...(group && { many: { side: group === 'group_left' ? 'left' : 'right', copied } }),
    };
    const error = binaryError(node);
    if (error !== undefined) throw cursor.error(error, left.at);
    return node;
  }

  #unary(): Expression {
    const cursor = this.#cursor;
    const { at } = cursor;
    const sign = cursor.take(/[-+]/y);
    if (sign === undefined) return this.#postfixed();
    const input = this.expression(PRECEDENCE.get('^'));
    if (!isNumeric(input)) {
      const allowed = 'only allowed on expressions of type scalar or instant vector';
      throw cursor.error(`unary expression ${allowed}, got "${input.type}"`, at);
    }
    return sign === '+' ? input : { kind: 'negation', type: input.type, at, input };
  }

  /** Reads an operand with its ranges and modifiers. Parentheses leave no node, but end a selector. */
  #postfixed(): Expression {
    const cursor = this.#cursor;
    let isEnclosed = cursor.take('(') !== undefined;
    let node = isEnclosed ? this.expression() : this.#primary();
    if (isEnclosed) cursor.expect(')');
    for (; ; isEnclosed = false) {
      const word = cursor.take(/[[@]/y) ?? cursor.takeKeyword('offset', 'anchored', 'smoothed');
      if (word === undefined) return node;
      node = word === '[' ? this.#ranged(node, isEnclosed) : this.#shifted(node, word, isEnclosed);
    }
  }

  #ranged(input: Expression, isEnclosed: boolean): Expression {
    const cursor = this.#cursor;
    const { at } = input;
    const range = { type: 'range vector', at, rangeMs: this.#durations.positive() } as const;
    if (cursor.take(':')) {
      const stepMs = cursor.peek(']') ? SUBQUERY_STEP_MS : this.#durations.positive();
      cursor.expect(']');
      if (input.type === 'instant vector') return { ...range, kind: 'subquery', input, stepMs };
      const message = `subquery is only allowed on instant vector, got ${input.type} instead`;
      throw cursor.error(message, at);
    }
    cursor.expect(']');
    if (isEnclosed || input.kind !== 'selector' || input.rangeMs !== undefined)
      throw cursor.error('ranges only allowed for vector selectors', at);
    if (input.offsetMs || input.fixedMs !== undefined)
      throw cursor.error(
        `no ${input.offsetMs ? 'offset' : '@'} modifiers allowed before range`,
        at,
      );
    return { ...input, ...range };
  }

  #shifted(node: Expression, word: string, isEnclosed: boolean): Expression {
    const cursor = this.#cursor;
    if (word !== '@' && word !== 'offset') throw cursor.error(experimental(`modifier "${word}"`));
    if (isEnclosed || (node.kind !== 'selector' && node.kind !== 'subquery')) {
      const operands = 'an instant vector selector or range vector selector or a subquery';
      throw cursor.error(`${word} modifier must be preceded by ${operands}`, node.at);
    }
    if ((word === '@' ? node.fixedMs : node.offsetMs) !== undefined)
      throw cursor.error(`${word} may not be set multiple times`, node.at);
    if (word === '@') return { ...node, fixedMs: this.#fixedTime() };
    return { ...node, offsetMs: this.#durations.offset() };
  }

  #fixedTime(): number {
    const cursor = this.#cursor;
    const bound = cursor.takeKeyword('start', 'end');
    if (bound !== undefined) {
      cursor.expect('(');
      cursor.expect(')');
      return this.#steps?.[bound === 'start' ? 'startMs' : 'endMs'] ?? Number.NaN;
    }
    const sign = cursor.take(/[-+]/y) === '-' ? -1 : 1;
    const seconds = cursor.takeNumber();
    if (seconds === undefined) throw cursor.unexpected('a timestamp');
    const ms = sign * Math.round(seconds * 1000);
    if (!Number.isSafeInteger(ms)) throw cursor.error('timestamp out of bounds for @ modifier');
    return ms;
  }

  #primary(): Expression {
    const cursor = this.#cursor;
    const { at } = cursor;
    const value = cursor.takeNumber() ?? cursor.takeString();
    if (typeof value === 'number') return { kind: 'number', type: 'scalar', at, value };
    if (typeof value === 'string') return { kind: 'string', type: 'string', at, value };
    const name = cursor.take(METRIC_NAME);
    if (name === undefined && !cursor.peek('{')) throw cursor.unexpected();
    if (name !== undefined && cursor.peek(/\(|(?:by|without)\b/iy)) return this.#call(name, at);
    const matchers = this.#matchers.parse(name, at);
    return { kind: 'selector', type: 'instant vector', at, id: this.#selectors++, matchers };
  }

  #call(written: string, at: number): Expression {
    const name = AGGREGATIONS.has(written.toLowerCase()) ? written.toLowerCase() : written;
    const signature = AGGREGATIONS.get(name) ?? FUNCTIONS.get(name);
    if (signature === undefined) throw this.#cursor.error(missingFunction(name), at);
    const node = { type: signature.result ?? 'instant vector', at, name } as const;
    if (FUNCTIONS.has(name)) return { ...node, kind: 'call', args: this.#args(node, signature) };
    const before = this.#grouping('by', 'without');
    const args = this.#args(node, signature);
    const grouping = before ?? this.#grouping('by', 'without') ?? { names: [], isListed: true };
    return { ...node, kind: 'aggregation', grouping, parameter: args.at(-2), input: args.at(-1)! };
  }

  #args({ name, at }: { readonly name: string; readonly at: number }, signature: Signature) {
    this.#cursor.expect('(');
    const args = this.#cursor.list(')', () => this.expression());
    const error = callError(name, signature, args);
    if (error !== undefined) throw this.#cursor.error(error, at);
    return args;
  }

  #grouping(listing: string, excluding: string): Grouping | undefined {
    const word = this.#cursor.takeKeyword(listing, excluding);
    return word ? { names: this.#labelNames(), isListed: word === listing } : undefined;
  }

  #labelNames(): readonly string[] {
    const cursor = this.#cursor;
    cursor.expect('(');
    return cursor.list(')', () => {
      const name = cursor.takeString() ?? cursor.take(WORD);
      if (!name) throw cursor.unexpected('a label name');
      return name;
    });
  }
}
