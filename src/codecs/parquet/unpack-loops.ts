/**
 * Runs the loops of unpack-loops.wat. WebAssembly reaches only its own memory, so a page is copied
 * in and its values are copied out, which takes a fraction of the time that the loops save.
 *
 *     dictionary │ input │ output
 *
 * The memory keeps bytes of earlier pages, so callers must not let a loop read beyond the input.
 */

import { assert } from '../../base/assert.ts';
import { instantiate, type WasmExports } from '../../base/bytes/webassembly.ts';
import { WASM } from './unpack-loops.generated.ts';

interface Loops extends WasmExports {
  fill(low: number, high: number, to: number, end: number): void;
  unpack(bit: number, width: number, to: number, end: number): void;
  lookUp(bit: number, width: number, entries: number, to: number, end: number): number;
  addDeltas(bit: number, width: number, low: number, high: number, to: number, end: number): void;
  unite4(from: number, plane: number, to: number, end: number): void;
  unite8(from: number, plane: number, to: number, end: number): void;
}

/** A row group has fewer distinct values than indexes of this width can tell apart. */
export const INDEX_BITS_MAX = 17;
/** The address of the input. */
export const INPUT = 8 << INDEX_BITS_MAX;

const OVERHANG_BYTES = 64;
const PAGE_BYTES = 65_536;
/** The memory never shrinks. Real pages need three megabytes. */
const MEMORY_BYTES_MAX = 128 * 1024 * 1024;

class Workspace {
  readonly loops = instantiate<Loops>(WASM);
  /** The address of the output. */
  output = 0;
  #bytes = new Uint8Array(0);
  #dictionary: Int32Array | undefined;

  load(input: Uint8Array, outputBytes: number): this {
    this.output = INPUT + Math.ceil(input.length / OVERHANG_BYTES) * OVERHANG_BYTES;
    const end = this.output + outputBytes + OVERHANG_BYTES;
    if (end > this.#bytes.length) {
      assert(end <= MEMORY_BYTES_MAX, 'a page of an object is too large');
      const { memory } = this.loops;
      memory.grow(Math.ceil((end - memory.buffer.byteLength) / PAGE_BYTES));
      this.#bytes = new Uint8Array(memory.buffer);
    }
    this.#bytes.set(input, INPUT);
    return this;
  }

  /** The dictionary must not change, because it is copied only once for consecutive pages. */
  useDictionary(halves: Int32Array): void {
    if (halves === this.#dictionary) return;
    new Int32Array(this.#bytes.buffer, 0, INPUT / 4).set(halves);
    this.#dictionary = halves;
  }

  /** Copies a range of the output, counted in 32-bit integers, to the same range of `into`. */
  store(into: Int32Array, from = 0, until = into.length): void {
    into.set(new Int32Array(this.#bytes.buffer, this.output + from * 4, until - from), from);
  }
}

let workspace: Workspace | undefined;

/** Returns the thread's workspace, with this input and room for the output. */
export function workspaceFor(input: Uint8Array, outputBytes: number): Workspace {
  workspace ??= new Workspace();
  return workspace.load(input, outputBytes);
}
