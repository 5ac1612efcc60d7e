/**
 * Finds the DimensionSet of a `Dimensions` array by its bytes, and decodes it once per series:
 *
 *   follower   The set that mostly follows the one before is tried first, without scanning.
 *   look up    Then the array's end is sought, and the set by its bytes (base/bytes/bytes-cache.ts).
 *   decode     A new array is parsed, strictly. An unusual one is left to the general reader.
 */
import { BytesCache } from '../../../base/bytes/bytes-cache.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../../base/limits/write.ts';
import { seriesCaches } from '../../../host/memory/series-cache-limits.ts';
import { DimensionSet } from '../../../ingest/api.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LEFT_BRACKET = 0x5b;
const RIGHT_BRACKET = 0x5d;

export class DimensionCache {
  /** The end of the array that was found last. */
  end = 0;
  readonly #known = new BytesCache<DimensionSet>(seriesCaches, (set, account) =>
    set.chargeTo(account),
  );

  /**
   * The set whose array starts at `at`, or undefined if the general reader must see it. `view` has
   * the same bytes.
   */
  find(bytes: Buffer, view: DataView, at: number): DimensionSet | undefined {
    const follower = this.#known.follower(view, at);
    if (follower !== undefined) {
      this.end = this.#known.end;
      return follower;
    }
    // The next closing bracket may be inside a string. But then no known set has these bytes, as
    // each one has those of a whole JSON array.
    this.end = bytes.indexOf(RIGHT_BRACKET, at) + 1;
    const known = this.end > at ? this.#known.lookUp(view, at, this.end) : undefined;
    return known ?? this.#decode(bytes, view, at);
  }

  #decode(bytes: Buffer, view: DataView, at: number): DimensionSet | undefined {
    const near = this.end;
    this.end = endOfArray(bytes, at);
    if (this.end < 0) return undefined;
    const known = this.end === near ? undefined : this.#known.lookUp(view, at, this.end);
    if (known !== undefined) return known;
    const set = decode(bytes.toString('utf8', at, this.end));
    if (set === undefined) return undefined;
    this.#known.remember(set, view, at, this.end);
    return set;
  }
}

/** The position after the array that begins at `start`; -1 if the array does not end. */
function endOfArray(bytes: Uint8Array, start: number): number {
  const length = bytes.length;
  let depth = 0;
  for (let at = start; at < length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) {
      at++;
      while (at < length && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1;
    } else if (byte === LEFT_BRACKET) depth++;
    else if (byte === RIGHT_BRACKET && --depth === 0) return at + 1;
  }
  return -1;
}

/**
 * Decodes an array; undefined when it is not plainly a list of dimensions within the framework's
 * constraints.
 */
function decode(json: string): DimensionSet | undefined {
  const elements = parseArray(json);
  if (elements === undefined || elements.length > DIMENSIONS_PER_RECORD_MAX) return undefined;
  const isEscaped = json.includes('\\');
  const names: string[] = [];
  const values: string[] = [];
  for (const element of elements) {
    if (typeof element !== 'object' || element === null || Array.isArray(element)) return undefined;
    const { Name, Value, DimensionValueType } = element as Record<string, unknown>;
    if (typeof Name !== 'string' || Name === '' || typeof Value !== 'string') return undefined;
    if (DimensionValueType !== undefined && DimensionValueType !== 'VARCHAR') return undefined;
    const members = DimensionValueType === undefined ? 2 : 3;
    if (Object.keys(element).length !== members) return undefined;
    // Only an escape can make one surrogate without the other.
    if (isEscaped && /\p{Surrogate}/u.test(Name + Value)) return undefined;
    names.push(Name);
    values.push(Value);
  }
  return DimensionSet.of(names, values);
}

function parseArray(json: string): readonly unknown[] | undefined {
  try {
    return JSON.parse(json) as readonly unknown[];
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
