/**
 * Aggregates all tiles and objects of a scan in one thread and into a single block. Its strings
 * then stay ordinals from the first row to the result, also those of its sub-queries.
 */

import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import { keyType, valueKeysOf } from '../../../operators/api.ts';
import { RowSelection } from '../../kernel/rows/row-selection.ts';
import type { TextSet } from '../../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../../kernel/vector-run.ts';
import { scanObject } from '../../read/object-scan.ts';
import { ordinalsFor } from '../../read/scan-ordinals.ts';
import type { OpenAggregate } from './group-blocks.ts';

/** The cost of a row that may have a new string. Memory is checked once in each turn. */
const ROW_CELLS = 32;

/** `sets` has the keys of its sub-queries. Resolves with undefined if its memory runs out. */
export async function wholeGroups(
  { aggregate, kernel, tiles, thread, reading }: OpenAggregate,
  sets: ReadonlyMap<number, TextSet>,
): Promise<VectorRun | undefined> {
  const { input, blockBytesMax = Infinity } = aggregate;
  const ordinals = ordinalsFor(input.splits, thread);
  ordinals.sets = sets;
  const known = valueKeysOf(kernel)
    .filter((key) => keyType(key) === 'varchar')
    .map(({ column, functions }) => ordinals.of(column, functions).table.count);
  const run = new VectorRun(kernel, ordinals, 1 + Math.max(0, ...known));
  run.expectMany(aggregate.share);
  run.meter = reading.meter;
  for (const object of input.splits.filter((split) => split.kind === 'object')) {
    for await (const group of scanObject({ read: kernel }, object, { thread, reading, ordinals })) {
      group.feed(run);
      if (run.bytes > blockBytesMax) return undefined;
    }
  }
  let pausedAt = 0;
  for (const tile of tiles) {
    const selection = new RowSelection(tile, kernel, ordinals);
    for (let slice = 0; slice < tile.reader.sliceCount; slice++) {
      const rows = selection.rowsOf(slice);
      if (rows !== undefined) run.add(rows);
      run.rowsRead += tile.reader.rowUntil(slice) - tile.reader.rowFrom(slice);
      if ((run.rowsRead - pausedAt) * ROW_CELLS < KERNEL_CELLS_PER_TURN) continue;
      pausedAt = run.rowsRead;
      if (run.bytes > blockBytesMax) return undefined;
      await reading.turn();
    }
  }
  return run;
}
