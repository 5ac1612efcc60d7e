/** Reads duration expressions, such as `5m * 2` and `max_of(step(), 1m)`, and computes them at once. */
import { ARITHMETIC, PRECEDENCE, rightPrecedence } from '../functions/operators.ts';
import type { Steps } from './ast.ts';
import type { Cursor } from './cursor.ts';

/** The seconds that fit in 64 bits of nanoseconds. */
const SECONDS_MAX = 2 ** 63 / 1e9;

export class DurationParser {
  readonly #cursor: Cursor;
  readonly #steps: Steps | undefined;

  /** Without `steps`, durations that depend on them are NaN. */
  constructor(cursor: Cursor, steps: Steps | undefined) {
    this.#cursor = cursor;
    this.#steps = steps;
  }

  /** Reads a range, or the step of a subquery, in milliseconds. */
  positive(): number {
    const { at } = this.#cursor;
    const ms = this.#milliseconds(this.#expression(0));
    if (ms <= 0) throw this.#cursor.error('duration must be greater than 0', at);
    return ms;
  }

  /** An operator after an offset belongs to it only if it begins with a parenthesis. */
  offset(): number {
    if (this.#cursor.peek('(')) return this.#milliseconds(this.#expression(0));
    const sign = this.#cursor.take(/[-+]/y) === '-' ? -1 : 1;
    return this.#milliseconds(sign * this.#primary());
  }

  #milliseconds(seconds: number): number {
    if (this.#steps !== undefined && !(Math.abs(seconds) <= SECONDS_MAX))
      throw this.#cursor.error('duration out of range');
    return Math.trunc(Math.round(seconds * 1e6) / 1000);
  }

  #expression(lowest: number): number {
    const cursor = this.#cursor;
    const operand = (precedence: number) => cursor.nested(() => this.#expression(precedence));
    const sign = cursor.take(/[-+]/y);
    let value = sign ? Number(`${sign}1`) * operand(PRECEDENCE.get('^')!) : this.#primary();
    for (;;) {
      const operator = cursor.peek(/[-+*/%^]/y);
      if (operator === undefined || PRECEDENCE.get(operator)! < lowest) return value;
      cursor.take(operator);
      value = ARITHMETIC.get(operator)!(value, operand(rightPrecedence(operator)));
    }
  }

  #primary(): number {
    const cursor = this.#cursor;
    const number = cursor.takeNumber();
    if (number !== undefined && number > SECONDS_MAX) throw cursor.error('duration out of range');
    if (number !== undefined) return number;
    const name = cursor.takeKeyword('step', 'range', 'min_of', 'max_of') ?? '';
    if (!cursor.take('(')) throw cursor.unexpected('a number or duration');
    const args = cursor.list(')', () => cursor.nested(() => this.#expression(0)));
    const { startMs = 0, endMs = Number.NaN, stepMs = Number.NaN } = this.#steps ?? {};
    switch (`${name}/${args.length}`) {
      case '/1':
        return args[0]!;
      case 'step/0':
        return stepMs / 1000;
      case 'range/0':
        return (endMs - startMs) / 1000;
      case 'min_of/2':
        return Math.min(...args);
      case 'max_of/2':
        return Math.max(...args);
      default:
        throw cursor.error('wrong number of arguments in a duration');
    }
  }
}
