/**
 * Reads time series from vectors into columns, for the time series functions.
 *
 *     LIST of STRUCT(time BIGINT, value T)   ──►   Points: high[], low[], row[]
 *
 * A time is stored as two 32-bit halves, so comparisons are exact and need no BigInt per point.
 * Points without a time or a value are skipped. Of several points with the same time, the last
 * wins. Rows of a vector often share a list (one series with many times), which is then read once.
 *
 * The requested times come in any order and may contain NULLs. They are sorted first, because a
 * series is in ascending order, and NULLs are dropped.
 */
import { assertDefined } from '../../base/assert.ts';
import { type VectorView, type ViewOf, viewOf } from '../../engine/api.ts';

/** Columns of the same length, of which only the first `count` entries are filled. */
export interface Times {
  readonly high: Int32Array;
  readonly low: Uint32Array;
  readonly count: number;
}

export interface Points extends Times {
  /** Where each value is in the column of values. */
  readonly rows: Int32Array;
}

export class PointsReader {
  readonly values: VectorView;
  readonly #view: ViewOf<'list'>;
  readonly #points: ViewOf<'struct'>;
  readonly #times: ViewOf<'bigint'>;
  #offset = -1;
  #length = -1;
  #last: Points = { high: new Int32Array(0), low: new Uint32Array(0), rows: EMPTY, count: 0 };

  constructor(view: VectorView | undefined) {
    this.#view = viewOf(view, 'list');
    this.#points = viewOf(this.#view.child, 'struct');
    this.#times = viewOf(this.#points.fields[0], 'bigint');
    this.values = assertDefined(this.#points.fields[1], 'the values of the points');
  }

  /** The points of a row, which stay valid until the next call. */
  at(row: number): Points {
    const offset = this.#view.offset(row);
    const length = this.#view.length(row);
    if (offset === this.#offset && length === this.#length) return this.#last;
    this.#offset = offset;
    this.#length = length;
    this.#last = this.#read(offset, length);
    return this.#last;
  }

  #read(offset: number, length: number): Points {
    const high = new Int32Array(length);
    const low = new Uint32Array(length);
    const rows = new Int32Array(length);
    const cells = this.#times.cells32;
    const whole = this.#points.allValid && this.#times.allValid && this.values.allValid;
    let count = 0;
    for (let at = offset; at < offset + length; at++) {
      if (!whole && (this.#times.isNull(at) || this.values.isNull(at))) continue;
      const [l, h] = [cells[2 * at]! >>> 0, cells[2 * at + 1]!];
      if (count > 0 && high[count - 1] === h && low[count - 1] === l) count--;
      high[count] = h;
      low[count] = l;
      rows[count] = at;
      count++;
    }
    return { high, low, rows, count };
  }
}

const EMPTY = new Int32Array(0);

/** The values of a numeric column as doubles, indexed by row. */
export function numbersOf(view: VectorView): { readonly [row: number]: number } {
  switch (view.kind) {
    case 'double':
      return view.doubles;
    case 'integer':
      return view.ints;
    default: {
      const { cells32 } = viewOf(view, 'bigint');
      const doubles = new Float64Array(view.rows);
      for (let row = 0; row < view.rows; row++) {
        doubles[row] = cells32[2 * row + 1]! * 2 ** 32 + (cells32[2 * row]! >>> 0);
      }
      return doubles;
    }
  }
}

/** The times of an array, in ascending order, without NULLs. */
export function requestedTimes(view: ViewOf<'list'>, row: number): Times {
  const child = viewOf(view.child, 'bigint');
  const offset = view.offset(row);
  const length = view.length(row);
  const high = new Int32Array(length);
  const low = new Uint32Array(length);
  let count = 0;
  let ascending = true;
  for (let at = offset; at < offset + length; at++) {
    if (!child.allValid && child.isNull(at)) continue;
    high[count] = child.cells32[2 * at + 1]!;
    low[count] = child.cells32[2 * at]!;
    if (count > 0 && isAfter(high[count - 1]!, low[count - 1]!, high[count]!, low[count]!)) {
      ascending = false;
    }
    count++;
  }
  return ascending ? { high, low, count } : sorted({ high, low, count });
}

function sorted({ high, low, count }: Times): Times {
  const order = new Int32Array(count).map((_, at) => at);
  order.sort((a, b) => high[a]! - high[b]! || low[a]! - low[b]!);
  return {
    high: order.map((at) => high[at]!),
    low: Uint32Array.from(order, (at) => low[at]!),
    count,
  };
}

function isAfter(high: number, low: number, thanHigh: number, thanLow: number): boolean {
  return high === thanHigh ? low > thanLow : high > thanHigh;
}

/** The nanoseconds from one time to another, rounded to a double once. */
export function nanosBetween(a: Times, from: number, b: Times, to: number): number {
  return (b.high[to]! - a.high[from]!) * 2 ** 32 + (b.low[to]! - a.low[from]!);
}

/**
 * Calls `visit` for each requested time in order, with the index of the last point at or before it,
 * or -1 if all points are later. Both lists are ascending, so many times take one pass over the
 * points; a single time takes a binary search.
 */
export function forEachRequested(
  points: Points,
  requested: Times,
  visit: (index: number, point: number) => void,
): void {
  let next = requested.count === 1 ? firstAfter(points, requested) : 0;
  for (let index = 0; index < requested.count; index++) {
    const [high, low] = [requested.high[index]!, requested.low[index]!];
    while (next < points.count && !isAfter(points.high[next]!, points.low[next]!, high, low))
      next++;
    visit(index, next - 1);
  }
}

function firstAfter(points: Points, requested: Times): number {
  const [high, low] = [requested.high[0]!, requested.low[0]!];
  let [from, until] = [0, points.count];
  while (from < until) {
    const middle = (from + until) >>> 1;
    if (isAfter(points.high[middle]!, points.low[middle]!, high, low)) until = middle;
    else from = middle + 1;
  }
  return from;
}

/** Whether the point is exactly at the requested time. False for point -1, which means none. */
export function isAt(points: Points, point: number, requested: Times, index: number): boolean {
  return (
    point >= 0 &&
    points.low[point] === requested.low[index] &&
    points.high[point] === requested.high[index]
  );
}
