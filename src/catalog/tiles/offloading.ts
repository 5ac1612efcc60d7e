/** Builds and reads the operation by which a manifest replaces tiles (tiles/manifest.ts). */
import type { Nanos } from '../../base/brand.ts';
import {
  entriesOf,
  type Manifest,
  manifestFromJson,
  manifestToJson,
  type TileIndex,
} from '../../tiles/api.ts';
import type { TilesOffloaded } from '../operations.ts';
import type { ReadSet } from './read-set.ts';

export function offloadOperation(
  manifest: Manifest,
  read: ReadSet,
  replaced: readonly Manifest[],
): TilesOffloaded {
  const { spaceLo, spaceHi, timeLo, timeHi } = manifest.rectangle;
  return {
    kind: 'tiles-offloaded',
    read,
    rectangle: [`${spaceLo}`, `${spaceHi}`, `${timeLo}`, `${timeHi}`],
    manifest: manifestToJson(manifest),
    replaced: replaced.map(({ key }) => key),
  };
}

export function manifestOf({ read, rectangle: bounds, manifest }: TilesOffloaded): Manifest {
  const rectangle = {
    spaceLo: BigInt(bounds[0]),
    spaceHi: BigInt(bounds[1]),
    timeLo: BigInt(bounds[2]) as Nanos,
    timeHi: BigInt(bounds[3]) as Nanos,
  };
  return manifestFromJson(manifest, { table: read.table, rectangle });
}

/**
 * Whether the operation's rectangle still has exactly the tiles and manifests that its author read,
 * and no generations. The versions of tiles cover neither.
 */
export function isSpanUnchanged(index: TileIndex, operation: TilesOffloaded): boolean {
  const span = index.spanAt(operation.read.table, manifestOf(operation).rectangle);
  if (span === undefined) return false;
  const { tiles, manifests } = entriesOf(span);
  return (
    tiles.every(({ active, frozen }) => active === undefined && frozen.length === 0) &&
    tiles.map(({ id }) => id).join() === operation.read.tiles.map(([id]) => id).join() &&
    manifests.map(({ key }) => key).join() === operation.replaced.join()
  );
}
