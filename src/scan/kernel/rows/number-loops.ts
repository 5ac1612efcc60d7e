/**
 * Runs arithmetic on the numbers of a vector (up to 1,024 rows) in WebAssembly (number-loops.wat),
 * which has 64-bit integers and needs no bounds check for each value. Expressions
 * (calculations.ts), CASE (row-values.ts) and states/integer-sums.ts use it.
 *
 * Each method copies its input into WebAssembly memory, which only pays for long vectors. That
 * memory is shared by the whole thread, so a result is valid only until the next call.
 */
import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import type { Arithmetic } from '../../../operators/api.ts';
import type { BoundValues, RowRange } from './column-view.ts';
import { WASM } from './number-loops.generated.ts';
import type { VectorRows } from './open-tile.ts';
import { LOOP_ROWS_MIN } from './select-loops.ts';

type Operator = Exclude<Arithmetic, '%'>;
type IntegerOperator = Exclude<Operator, '*'>;
type Loops = WasmExports &
  Record<Operator | 'scatter' | 'sumHalves', (...addresses: number[]) => void> &
  Record<`integer ${IntegerOperator}`, (...addresses: number[]) => number>;

/** The byte address of the second operand, which number-loops.wat also has. The first is at 0. */
const SECOND = 8448;

class NumberLoops {
  readonly #loops = instantiate<Loops>(WASM);
  readonly #ints = new Int32Array(this.#loops.memory.buffer);
  readonly #doubles = new Float64Array(this.#loops.memory.buffer);

  /** Returns the results from position `from` on, which are valid until the next call. */
  calculate(
    operator: Operator,
    left: BoundValues,
    right: BoundValues,
    { from, until }: RowRange,
  ): Float64Array {
    const own = this.#doubles;
    own.set(left.doubles.subarray(left.base + from, left.base + until));
    own.set(right.doubles.subarray(right.base + from, right.base + until), SECOND / 8);
    this.#loops[operator](0, 8 * (until - from));
    return own.subarray(0, until - from);
  }

  /** Like calculate(), but returns undefined if any row overflows, even one that is NULL. */
  calculateIntegers(
    operator: IntegerOperator,
    left: BoundValues,
    right: BoundValues,
    { from, until }: RowRange,
  ): Int32Array | undefined {
    const own = this.#ints;
    own.set(left.ints.subarray(2 * (left.base + from), 2 * (left.base + until)));
    own.set(right.ints.subarray(2 * (right.base + from), 2 * (right.base + until)), SECOND / 4);
    const fits = this.#loops[`integer ${operator}`](0, 8 * (until - from));
    return fits ? own.subarray(0, 2 * (until - from)) : undefined;
  }

  /** Writes one constant, the first 64 bits of `value`, into `cells` at each selected row. */
  scatter({ order, from, until }: VectorRows, value: Int32Array, cells: Int32Array): void {
    const own = this.#ints;
    own.set(cells);
    own.set(order.subarray(from, until), SECOND / 4);
    own[SECOND / 2] = value[0]!;
    own[SECOND / 2 + 1] = value[1]!;
    this.#loops.scatter(SECOND, SECOND + 4 * (until - from), 2 * SECOND);
    cells.set(own.subarray(0, cells.length));
  }

  /**
   * Sums the low and the high 32 bits of some bigints separately. The two sums are the first
   * elements of the result.
   */
  sumHalves({ ints, base }: BoundValues, from: number, until: number): Float64Array {
    this.#ints.set(ints.subarray(2 * (base + from), 2 * (base + until)));
    this.#loops.sumHalves(0, 8 * (until - from));
    return this.#doubles;
  }
}

let loops: NumberLoops | undefined;

/** Returns the thread's instance, or undefined if JavaScript is faster for so few rows. */
export function numberLoops(rows: number): NumberLoops | undefined {
  if (rows < LOOP_ROWS_MIN) return undefined;
  loops ??= new NumberLoops();
  return loops;
}
