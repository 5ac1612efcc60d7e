/** Computes with long vectors of numbers in WebAssembly (number-loops.wat), as select-loops.ts does. */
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

/** The address of the second vector. The first is at 0. */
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

  /** Sets the cells of the selected rows to the first cell of `value`. */
  scatter({ order, from, until }: VectorRows, value: Int32Array, cells: Int32Array): void {
    const own = this.#ints;
    own.set(cells);
    own.set(order.subarray(from, until), SECOND / 4);
    own[SECOND / 2] = value[0]!;
    own[SECOND / 2 + 1] = value[1]!;
    this.#loops.scatter(SECOND, SECOND + 4 * (until - from), 2 * SECOND);
    cells.set(own.subarray(0, cells.length));
  }

  /** Returns an array that begins with the sums of the low and of the high halves. */
  sumHalves({ ints, base }: BoundValues, from: number, until: number): Float64Array {
    this.#ints.set(ints.subarray(2 * (base + from), 2 * (base + until)));
    this.#loops.sumHalves(0, 8 * (until - from));
    return this.#doubles;
  }
}

let loops: NumberLoops | undefined;

/** Returns undefined if the rows are too few. */
export function numberLoops(rows: number): NumberLoops | undefined {
  if (rows < LOOP_ROWS_MIN) return undefined;
  loops ??= new NumberLoops();
  return loops;
}
