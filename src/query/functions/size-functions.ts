/**
 * Functions that can produce large values from small arguments check for memory first.
 * `fn_text_room(bytes)`, or `fn_array_room(bytes)` for arrays, returns true. It fails if one value
 * would be too large, or if all values of the vector together would exceed the process's free
 * memory.
 *
 *     CASE WHEN fn_text_room(strlen(a) + strlen(b)) THEN a || b END
 *
 * The overload with a boolean first stops the engine from checking only once when the size is
 * the same for all rows, because the value is still copied for each row.
 */
import { ARRAY_BYTES_MAX, TEXT_BYTES_MAX } from '../../base/limits/query.ts';
import { ARRAY_TOO_LARGE, TEXT_TOO_LARGE } from '../../base/too-large.ts';
import type { ScalarFunction } from '../../engine/api.ts';

/** Throws if the process cannot allocate this many more bytes. */
export type CheckMemory = (bytes: number) => void;

function memoryCheckFunction(
  name: string,
  limit: { readonly bytesMax: number; readonly failure: string },
  checkMemory: CheckMemory,
): ScalarFunction {
  return {
    name,
    parameters: ['bigint'],
    result: 'boolean',
    nulls: 'propagate',
    run(args, rows, out) {
      const sizes = args.at(-1);
      if (sizes?.kind !== 'bigint') throw new TypeError('sizes are whole numbers');
      let sum = 0;
      for (let row = 0; row < rows; row++) {
        if (sizes.isNull(row)) continue;
        const bytes = Number(sizes.bigints[row]);
        if (bytes > limit.bytesMax) throw new Error(limit.failure);
        sum += bytes;
      }
      checkMemory(sum);
      out.bytes.fill(1, 0, rows);
    },
  };
}

export function sizeFunctions(checkMemory: CheckMemory): readonly ScalarFunction[] {
  const functions = [
    memoryCheckFunction(
      'fn_text_room',
      { bytesMax: TEXT_BYTES_MAX, failure: TEXT_TOO_LARGE },
      checkMemory,
    ),
    memoryCheckFunction(
      'fn_array_room',
      { bytesMax: ARRAY_BYTES_MAX, failure: ARRAY_TOO_LARGE },
      checkMemory,
    ),
  ];
  return functions.flatMap((each) => [
    each,
    { ...each, parameters: ['boolean', 'bigint'] as const },
  ]);
}
