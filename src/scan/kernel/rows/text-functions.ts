/**
 * Evaluates string functions such as url_extract_host() and json_extract_scalar() for filters and
 * GROUP BY keys that run without SQL. It uses the same code as the SQL functions of these names.
 * texts/text-ordinals.ts calls it with a code, the index of a string in a dictionary. The functions
 * are expensive, so results are cached both by code and by input string.
 */

import { assertNever } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { expressionAtStart, groupOf, translateJavaRegexp } from '../../../base/text/java-regexp.ts';
import { readPath, scalarAt } from '../../../base/text/json-value.ts';
import { urlComponent, urlParameter } from '../../../base/text/url.ts';
import type { ScanDictionary } from '../../../engine/api.ts';
import type { TextFunction } from '../../../operators/api.ts';

type TextTransform = (text: string) => string | null;

/** The size of the cache by code. It is a power of two, and larger than a vector of rows. */
const RECENT = 2 * CHUNK_ROWS_MAX;
/** The cache by string is measured in characters: the overhead of an entry, and the total limit. */
const ENTRY_CHARS = 64;
const MEMOIZED_CHARS_MAX = 4 * 1024 * 1024;

/** The results of applying some functions to the strings of a scan. */
export class DerivedTexts {
  readonly #steps: readonly TextTransform[];
  /**
   * The results for the first strings seen. Frequent strings tend to be among them, and occur in
   * every dictionary.
   */
  readonly #byText = new Map<string, string | null>();
  #chars = 0;
  /**
   * A direct-mapped cache for the codes of the current dictionary. A GROUP BY key often needs the
   * results that a filter has just computed for the same rows.
   */
  readonly #recentCodes = new Int32Array(RECENT).fill(-1);
  readonly #recent = new Array<string | null>(RECENT).fill(null);
  #dictionary: ScanDictionary | undefined;

  constructor(functions: readonly TextFunction[]) {
    this.#steps = functions.map(stepOf);
  }

  of(dictionary: ScanDictionary, code: number): string | null {
    if (dictionary !== this.#dictionary) {
      this.#dictionary = dictionary;
      this.#recentCodes.fill(-1);
    }
    const at = code & (RECENT - 1);
    if (this.#recentCodes[at] !== code) {
      this.#recentCodes[at] = code;
      this.#recent[at] = this.#ofText(dictionary.text(code));
    }
    return this.#recent[at]!;
  }

  #ofText(text: string): string | null {
    let result = this.#byText.get(text);
    if (result !== undefined) return result;
    result = text;
    for (const step of this.#steps) if (result !== null) result = step(result);
    this.#chars += ENTRY_CHARS + text.length;
    if (this.#chars <= MEMOIZED_CHARS_MAX) this.#byText.set(text, result);
    return result;
  }
}

/** Lets all parts of a scan that apply the same functions share one DerivedTexts and its caches. */
export class SharedDerivedTexts {
  #byFunctions: Map<string, DerivedTexts> | undefined;

  of(functions: readonly TextFunction[] | undefined): DerivedTexts | undefined {
    if (functions === undefined) return undefined;
    const key = JSON.stringify(functions);
    this.#byFunctions ??= new Map();
    const texts = this.#byFunctions.get(key) ?? new DerivedTexts(functions);
    this.#byFunctions.set(key, texts);
    return texts;
  }
}

function stepOf(each: TextFunction): TextTransform {
  switch (each.name) {
    case 'url_extract_protocol':
      return urlComponent('protocol');
    case 'url_extract_host':
      return urlComponent('host');
    case 'url_extract_path':
      return urlComponent('path');
    case 'url_extract_query':
      return urlComponent('query');
    case 'url_extract_fragment':
      return urlComponent('fragment');
    case 'url_extract_parameter':
      return (text) => urlParameter(text, each.argument);
    case 'json_extract_scalar': {
      const steps = readPath(each.argument);
      // An escape can produce a lone surrogate, which SQL receives as a replacement character.
      return (text) => scalarAt(text, steps)?.toWellFormed() ?? null;
    }
    case 'regexp_extract': {
      const regexp = translateJavaRegexp(each.pattern);
      return (text) => {
        const match = expressionAtStart(regexp, text).exec(text);
        return match && groupOf(match, each.group);
      };
    }
    case 'ascii_lower':
      return asciiLower;
    default:
      return assertNever(each, 'text function');
  }
}

/**
 * SQL maps each character on its own, whereas JavaScript turns U+0130 into two. No other character
 * that they treat differently becomes ASCII.
 */
function asciiLower(text: string): string {
  return text.replaceAll('\u0130', 'i').toLowerCase();
}
