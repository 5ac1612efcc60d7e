/**
 * Filters series by their dimensions and measure name, in SQL's three-valued logic: a filter is
 * true, false, or undefined for NULL. The rows of a series count if all filters are true.
 */
import { assert, assertNever } from '../../../base/assert.ts';
import { likeMatcher } from '../../../base/like-matcher.ts';
import type { KernelColumn, SeriesFilter, TextCondition } from '../scan-kernel.ts';
import type { SeriesSource } from './open-tile.ts';

export type SeriesTest = (tile: SeriesSource, series: number) => boolean | undefined;

export function seriesTest(filters: readonly SeriesFilter[]): SeriesTest {
  return filters.length === 0 ? () => true : testOf({ kind: 'and', operands: filters });
}

/** Returns the code of the series' string in the dictionary of its source, or -1 for NULL. */
export function seriesCode(tile: SeriesSource, series: number, column: KernelColumn): number {
  switch (column.kind) {
    case 'measure_name':
      return tile.reader.measureCode(series);
    case 'dimension':
      return tile.reader.dimensionCode(series, column.dimensionId);
    default:
      assert(false, `a ${column.kind} column does not belong to the series`);
  }
}

function testOf(filter: SeriesFilter): SeriesTest {
  switch (filter.kind) {
    case 'text': {
      const { column } = filter;
      const test = new TextTest(filter.condition);
      return (tile, series) => {
        const code = seriesCode(tile, series, column);
        return code < 0 ? undefined : test.matches(tile, code);
      };
    }
    case 'is-null': {
      const { column } = filter;
      return (tile, series) => seriesCode(tile, series, column) < 0;
    }
    case 'not': {
      const test = testOf(filter.operand);
      return (tile, series) => {
        const result = test(tile, series);
        return result === undefined ? undefined : !result;
      };
    }
    case 'and':
      return combined(filter.operands.map(testOf), false);
    case 'or':
      return combined(filter.operands.map(testOf), true);
    default:
      return assertNever(filter, 'series filter');
  }
}

/** The first operand that is false decides an AND, and the first that is true decides an OR. */
function combined(tests: readonly SeriesTest[], deciding: boolean): SeriesTest {
  return (tile, series) => {
    let isKnown = true;
    for (const test of tests) {
      const result = test(tile, series);
      if (result === deciding) return deciding;
      if (result === undefined) isKnown = false;
    }
    return isKnown ? !deciding : undefined;
  };
}

/** The cached result for a string: 0 if untested, or one of these. */
export const NO_MATCH = 1;
export const MATCH = 2;

/** Tests strings against a condition, once for each code of a tile's dictionary. */
export class TextTest {
  readonly #matches: (text: string) => boolean;
  /** The cached results for each tile, by dictionary code. */
  readonly #results: Uint8Array[] = [];

  constructor(condition: TextCondition) {
    this.#matches = matcherOf(condition);
  }

  matches(tile: SeriesSource, code: number): boolean {
    return (this.answersOf(tile)[code] || this.#evaluate(tile, code)) === MATCH;
  }

  /** Returns the cached results for a tile. The array is valid until another string is tested. */
  answersOf({ index }: SeriesSource): Uint8Array {
    this.#results[index] ??= new Uint8Array(64);
    return this.#results[index];
  }

  #evaluate(tile: SeriesSource, code: number): number {
    let results = this.answersOf(tile);
    if (code >= results.length) {
      const more = new Uint8Array(2 * code + 1);
      more.set(results);
      results = more;
      this.#results[tile.index] = more;
    }
    const result = this.#matches(tile.reader.dictionary.text(code)) ? MATCH : NO_MATCH;
    results[code] = result;
    return result;
  }
}

function matcherOf(condition: TextCondition): (text: string) => boolean {
  if (condition.kind === 'like') return likeMatcher(condition);
  if (condition.kind === 'in') {
    const texts = new Set(condition.texts);
    return (text) => texts.has(text);
  }
  const { operator, text: constant } = condition;
  if (operator === '=') return (text) => text === constant;
  if (operator === '<>') return (text) => text !== constant;
  const bytes = Buffer.from(constant);
  return (text) => {
    const sign = Buffer.compare(Buffer.from(text), bytes);
    return operator.includes(sign < 0 ? '<' : sign > 0 ? '>' : '=');
  };
}
