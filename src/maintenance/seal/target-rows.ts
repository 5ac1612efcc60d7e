/**
 * Finds the rows of an input that belong to one tile after an UPDATE of their dimensions. Their
 * coordinates are computed as for a write, so later writes of a moved series reach the same tile.
 */

import { viewOf } from '../../engine/api.ts';
import type { KeyColumn } from '../../magnetic/api.ts';
import { spaceOf } from '../../memory/api.ts';
import type { Rectangle } from '../../tiles/api.ts';
import type { RowSource } from './row-source.ts';

export interface TargetTile {
  readonly rectangle: Rectangle;
  /** The names that the dimensions have in the keys of series, by their ids. */
  readonly seriesKeys: readonly string[];
  /** Undefined if the partition key names a dimension that no row has had yet. */
  readonly partitionKey: KeyColumn | undefined;
}

/** The keys of this many series are in memory at once. */
const SERIES_AT_ONCE = 8192;

/** Returns a flag for each row, which is 1 if the row is not known to lie in the tile. */
export async function rowsOutside(
  target: TargetTile,
  source: RowSource,
  keys: readonly KeyColumn[],
): Promise<Uint8Array> {
  const { runStarts, isExcluded } = source;
  const { spaceLo, spaceHi, timeLo, timeHi } = target.rectangle;
  const flags = new Uint8Array(runStarts.at(-1)!).fill(1);
  const selected = runStarts
    .subarray(1)
    .map((_, run) => run)
    .filter((run) => isExcluded?.subarray(runStarts[run], runStarts[run + 1]).includes(0) ?? true);
  for (let from = 0; from < selected.length; from += SERIES_AT_ONCE) {
    const runs = selected.subarray(from, from + SERIES_AT_ONCE);
    for (const [at, space] of (await coordinatesOf(runs, { target, source, keys })).entries()) {
      const run = runs[at]!;
      if (spaceLo <= space && space < spaceHi) flags.fill(0, runStarts[run], runStarts[run + 1]);
    }
  }
  await source.read({ kind: 'time' }, (from, values) => {
    const { bigints: times } = viewOf(values, 'bigint');
    for (let row = 0; row < values.rows; row++)
      if (times[row]! < timeLo || times[row]! >= timeHi) flags[from + row] = 1;
  });
  return flags;
}

async function coordinatesOf(
  runs: Int32Array,
  input: { target: TargetTile; source: RowSource; keys: readonly KeyColumn[] },
): Promise<readonly bigint[]> {
  const { seriesKeys, partitionKey } = input.target;
  const series = Array.from(runs, () => ({
    dimensions: [] as { id: number; name: string; value: string }[],
    measureName: '',
    partitionKey: '',
  }));
  for (const key of input.keys) {
    const isPartitionKey = partitionKey !== undefined && idOf(key) === idOf(partitionKey);
    const id = idOf(key);
    await input.source.readKey(key, runs, (at, value) => {
      const own = series[at]!;
      if (id === undefined) own.measureName = value;
      else own.dimensions.push({ id, name: seriesKeys[id]!, value });
      if (isPartitionKey) own.partitionKey = value;
    });
  }
  return series
    .map(spaceOf)
    .map(({ high, low }) => (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0));
}

function idOf(key: KeyColumn): number | undefined {
  return key.kind === 'dimension' ? key.dimensionId : undefined;
}
