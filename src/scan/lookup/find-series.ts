/**
 * Finds the series of one object that pass some filters, through its series index.
 *
 *     filters ─► postings, united and intersected ─► candidates ─► their keys ─► tested exactly
 *
 * Postings cannot answer NOT and IS NULL, so such conditions take part only in the test.
 */

import { assertDefined } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { TableEntry } from '../../catalog/api.ts';
import { scanDictionary } from '../../engine/api.ts';
import {
  countUpTo,
  type IndexedSeries,
  keyColumnsOf,
  type SeriesIndex,
  type TermSearch,
} from '../../magnetic/api.ts';
import type { SealedSeries } from '../../memory/api.ts';
import {
  equalityOf,
  keyColumnOf,
  type SeriesFilter,
  type TextCondition,
} from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { SeriesSource } from '../kernel/rows/open-tile.ts';
import { seriesTest } from '../kernel/rows/series-filter.ts';
import { matcherOf } from '../kernel/rows/text-test.ts';
import type { Pacer } from './pacer.ts';

export interface FoundSeries extends Pick<IndexedSeries, 'from' | 'until'> {
  readonly definition: SealedSeries['definition'];
}

/** Series in ascending order, or undefined for all. */
type Candidates = Int32Array | undefined;

/** With so few candidates, testing their keys costs less than reading more postings. */
const FEW_SERIES = 16;

/** Whether postings can narrow the series that pass the filter. */
export function isSearchable(filter: SeriesFilter): boolean {
  if (filter.kind === 'and') return filter.operands.some(isSearchable);
  if (filter.kind === 'or') return filter.operands.every(isSearchable);
  return filter.kind === 'text' && equalityOf(filter.condition)?.isNegated !== true;
}

export class SeriesFinder {
  readonly #table: TableEntry;
  readonly #filters: readonly SeriesFilter[];
  readonly #pacer: Pacer;
  readonly #searches = new Map<TextCondition, TermSearch>();
  readonly #test: ReturnType<typeof seriesTest>;
  /** The test remembers its results for each source by this number. */
  #sources = 0;

  constructor(table: TableEntry, filters: readonly SeriesFilter[], pacer: Pacer) {
    this.#table = table;
    this.#filters = filters;
    this.#pacer = pacer;
    this.#test = seriesTest(filters);
  }

  /** Resolves with undefined if there are more than `countMax` candidates. */
  async candidates(index: SeriesIndex, countMax: number): Promise<Candidates> {
    const found = await this.#candidates(index, { kind: 'and', operands: this.#filters });
    if ((found?.length ?? index.size) > countMax) return undefined;
    return found ?? Int32Array.from({ length: index.size }, (_, series) => series);
  }

  /** Resolves with the candidates that pass the filters, in the order of their rows. */
  async find(
    index: SeriesIndex,
    { dimensions: ids }: TileObject,
    candidates: Int32Array,
  ): Promise<readonly FoundSeries[]> {
    const all = await index.series(candidates, keyColumnsOf(ids));
    const source = this.#sourceOf(all, ids);
    const names = this.#table.schema.dimensions;
    return all
      .filter((_, series) => this.#test(source, series) === true)
      .map(({ values, from, until }) => {
        const dimensions = [];
        for (let at = 0; at < ids.length; at++) {
          const value = values[at];
          if (value !== undefined)
            dimensions.push({ id: ids[at]!, name: names[ids[at]!] ?? '', value });
        }
        const measureName = assertDefined(values.at(-1), 'a measure name');
        return { definition: { dimensions, measureName }, from, until };
      });
  }

  #sourceOf(all: readonly IndexedSeries[], ids: readonly number[]): SeriesSource {
    const texts: string[] = [];
    const codeOf = (text: string | undefined) => (text === undefined ? -1 : texts.push(text) - 1);
    const reader = {
      measureCode: (series: number) => codeOf(all[series]!.values.at(-1)),
      dimensionCode: (series: number, id: number) => codeOf(all[series]!.values[ids.indexOf(id)]),
      dictionary: scanDictionary(texts),
    };
    return { index: this.#sources++, reader };
  }

  /** Each list of postings is narrowed to the candidates so far, before the lists are united. */
  async #candidates(
    index: SeriesIndex,
    filter: SeriesFilter,
    among?: Candidates,
  ): Promise<Candidates> {
    if (!isSearchable(filter)) return undefined;
    if (filter.kind === 'text') {
      const search = this.#searchOf(filter.condition);
      const pause = (tested: number) => this.#pacer.after(tested * TERM_WORK);
      const lists = await index.postings(keyColumnOf(filter.column), search, pause);
      return unionOf(among ? lists.map((list) => intersectionOf(among, list)) : lists);
    }
    const operands = 'operands' in filter ? filter.operands.filter(isSearchable) : [];
    const found: Int32Array[] = [];
    for (const operand of operands) {
      const earlier = (filter.kind === 'and' ? found.pop() : undefined) ?? among;
      found.push(
        assertDefined(await this.#candidates(index, operand, earlier), 'searchable series'),
      );
      if (filter.kind === 'and' && found[0]!.length <= FEW_SERIES) break;
    }
    return unionOf(found);
  }

  #searchOf(condition: TextCondition): TermSearch {
    let search = this.#searches.get(condition);
    if (search === undefined) {
      const terms = equalityOf(condition)?.texts;
      search = terms ? { terms } : { prefix: prefixOf(condition), matches: matcherOf(condition) };
      this.#searches.set(condition, search);
    }
    return search;
  }
}

/** Testing a term takes about as long as decoding this many bytes. */
const TERM_WORK = 100;

/** Returns a string with which all matches begin. */
function prefixOf(condition: TextCondition): string {
  if (condition.kind === 'regexp') {
    // A quantifier applies to the last character, and an alternative need not have the prefix.
    const prefix = /^\^([\w-]+)(?![?*{])/.exec(condition.pattern)?.[1];
    return condition.pattern.includes('|') ? '' : (prefix ?? '');
  }
  if (condition.kind !== 'like') return '';
  const end = [...condition.pattern].findIndex((char) =>
    `%_${condition.escape ?? ''}`.includes(char),
  );
  return end < 0 ? condition.pattern : [...condition.pattern].slice(0, end).join('');
}

function unionOf(lists: readonly Int32Array[]): Int32Array {
  if (lists.length === 1) return lists[0]!;
  const all = new Int32Array(sumOf(lists, ({ length }) => length));
  let filled = 0;
  for (const list of lists) {
    all.set(list, filled);
    filled += list.length;
  }
  return all.sort().filter((series, at) => series !== all[at - 1]);
}

function intersectionOf(a: Int32Array, b: Int32Array): Int32Array {
  const [few, many] = a.length < b.length ? [a, b] : [b, a];
  return few.filter((series) => many[countUpTo(many, (each) => each < series)] === series);
}
