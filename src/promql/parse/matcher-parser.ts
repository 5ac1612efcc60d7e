/** Reads the label matchers of selectors, and limits their patterns. */
import { PROMQL_PATTERN_SIZE_MAX } from '../../base/limits/promql.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { isPattern, type Matcher, patternSize, valueTest } from '../matchers.ts';
import { type Cursor, WORD } from './cursor.ts';

export class MatcherParser {
  readonly #cursor: Cursor;
  #patternSize = 0;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  /** `metric` is the name before the braces, and `at` the offset of the selector. */
  parse(metric: string | undefined, at: number): readonly Matcher[] {
    const cursor = this.#cursor;
    const matchers = cursor.take('{') ? cursor.list('}', () => this.#matcher()) : [];
    if (metric !== undefined) {
      const other = matchers.find(({ name }) => name === NAME_LABEL)?.value;
      if (other !== undefined)
        throw cursor.error(`metric name must not be set twice: "${metric}" or "${other}"`, at);
      matchers.unshift({ name: NAME_LABEL, match: '=', value: metric });
    }
    const tests = matchers.map((matcher) => this.#compile(matcher, at));
    if (tests.every((test) => test('')))
      throw cursor.error('vector selector must contain at least one non-empty matcher', at);
    return matchers;
  }

  #matcher(): Matcher {
    const cursor = this.#cursor;
    const quoted = cursor.takeString();
    const name = quoted ?? cursor.take(WORD);
    if (name === undefined) throw cursor.unexpected('a label name or "}"');
    const match = cursor.take(/=~|!~|!=|=/y) as Matcher['match'] | undefined;
    if (match === undefined) {
      if (quoted === undefined) throw cursor.unexpected('a label matching operator');
      return { name: NAME_LABEL, match: '=', value: quoted };
    }
    const value = cursor.takeString();
    if (value === undefined) throw cursor.unexpected('a string');
    return { name, match, value };
  }

  #compile(matcher: Matcher, at: number): (value: string) => boolean {
    if (isPattern(matcher)) this.#patternSize += patternSize(matcher.value);
    if (this.#patternSize > PROMQL_PATTERN_SIZE_MAX)
      throw this.#cursor.error('the regular expressions are too large', at);
    try {
      return valueTest(matcher);
    } catch (error) {
      throw this.#cursor.error((error as Error).message, at);
    }
  }
}
