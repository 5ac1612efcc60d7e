/**
 * Makes subplans (parts of a query with their own SQL or PromQL) self-contained before
 * query/execute/service/run-exchanges.ts sends them to other processes. Their scans may refer to
 * tiles in this process's memory, which no other process can read. Each such tile gets an *image*:
 * a copy of its rows that can be sent. local-splits.ts loads the images on arrival.
 */
import { assert } from '../../base/assert.ts';
import type { SnapshotDescriptor } from '../../memory/api.ts';
import {
  type FragmentsRequest,
  mapSplits,
  NO_FILTER,
  type Scan,
  type Subtree,
  scansIn,
  type TileSplit,
  tileSplitsIn,
  withScans,
} from '../../operators/api.ts';
import type { RemoteReaders } from './send-fragments.ts';

/**
 * Adds an image to each tile, with the series that pass the filter of its scan. A tile that several
 * subplans read whole is copied once. The result does not depend on the statement's memory.
 */
export async function withTileImages(
  request: FragmentsRequest,
  readHere: RemoteReaders['readHere'],
  signal: AbortSignal,
): Promise<readonly Subtree[]> {
  const keyOf = ({ filter }: Scan, split: TileSplit) =>
    filter.seriesFilters.length > 0 ? split : split.tile;
  // Each copy is made by a local scan of that one tile. Because the tile is marked as `sent`, the
  // scan returns its image (runFragment() in execute/execute.ts).
  const packs = new Map<TileSplit | SnapshotDescriptor, Scan>();
  for (const scan of request.fragments.flatMap(scansIn)) {
    const filter = { ...NO_FILTER, seriesFilters: scan.filter.seriesFilters };
    const pack = { kind: 'scan', scanId: scan.scanId, filter, columns: [] } as const;
    for (const split of tileSplitsIn(scan.splits))
      packs.set(keyOf(scan, split), { ...pack, splits: [split] });
  }
  if (packs.size === 0) return request.fragments;
  const response = await readHere({ ...request, fragments: [...packs.values()] }, signal);
  assert(response.kind === 'read', 'tiles of a snapshot can be packed');
  const images = new Map(
    [...packs.keys()].map((key, at) => [key, response.results[at]!.tiles[0]!.image!]),
  );
  return request.fragments.map((fragment) =>
    withScans(fragment, (scan) => {
      const tile = (split: TileSplit) => ({ ...split, image: images.get(keyOf(scan, split))! });
      return { ...scan, splits: mapSplits(scan.splits, { tile }) };
    }),
  );
}
