/**
 * Applies a condition on dimensions or the measure name to the series of an object that has no
 * summary to list them. decode-object.ts passes the position of each series' first row, and only
 * the columns of the condition are read there. The full keys of the series that fail are thus never
 * built.
 */
import { type ObjectReader, readKeyAt } from '../../magnetic/api.ts';
import { keyColumnOf, type SeriesFilter } from '../../operators/api.ts';
import { matcherOf } from '../kernel/rows/text-test.ts';

/** Returns 0 for each of these rows that is known to fail the filter, and 1 for the others. */
export async function mayPass(
  filter: SeriesFilter,
  file: ObjectReader,
  positions: Int32Array,
): Promise<Uint8Array> {
  const passes = new Uint8Array(positions.length);
  if (filter.kind === 'or') {
    for (const operand of filter.operands)
      for (const [at, own] of (await mayPass(operand, file, positions)).entries())
        passes[at]! |= own;
    return passes;
  }
  // readKeyAt() calls back only for values that are not NULL, so the initial value is the result
  // for NULL. Conditions other than these two kinds are not evaluated, and all rows may pass.
  if (filter.kind !== 'text') passes.fill(1);
  if (filter.kind !== 'text' && filter.kind !== 'is-null') return passes;
  const matches = filter.kind === 'text' ? matcherOf(filter.condition) : () => false;
  await readKeyAt(file, { key: keyColumnOf(filter.column), positions }, (at, text) => {
    passes[at] = Number(matches(text));
  });
  return passes;
}
