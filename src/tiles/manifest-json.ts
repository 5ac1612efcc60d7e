/**
 * The JSON encodings of a manifest (manifest.ts):
 *
 *     entry      in records and snapshots. Times are decimal strings, and absent without objects:
 *                { m: [key, bytes, CRC-32, tiles, objects, rows, bytes of the objects,
 *                      oldest time, newest time, first end] }
 *     contents   the object: { v: 1, numbers: [list, …], texts: [list, …], nodes: [node, …] }
 *
 * Nodes and lists are those of tile-index-json.ts. Neither encoding has the manifest's rectangle,
 * which follows from its place in the tile tree.
 */
import type { Nanos } from '../base/brand.ts';
import type { Manifest } from './manifest.ts';

export interface ManifestJson {
  readonly m: readonly [
    key: string,
    bytes: number,
    crc32: number,
    tiles: number,
    objects: number,
    rows: number,
    objectBytes: number,
    ...times: string[],
  ];
}

export function manifestToJson({ key, bytes, crc32, totals }: Manifest): ManifestJson {
  const { tiles, objects, rows, times } = totals;
  const bounds = times === undefined ? [] : [times.oldest, times.newest, times.firstEnd];
  return { m: [key, bytes, crc32, tiles, objects, rows, totals.bytes, ...bounds.map(String)] };
}

export function manifestFromJson(
  json: ManifestJson,
  { table, rectangle }: Pick<Manifest, 'table' | 'rectangle'>,
): Manifest {
  const [key, bytes, crc32, tiles, objects, rows, objectBytes, ...bounds] = json.m;
  const [oldest, newest, firstEnd] = bounds.map((time) => BigInt(time) as Nanos);
  const hasTimes = oldest !== undefined && newest !== undefined && firstEnd !== undefined;
  const times = hasTimes ? { oldest, newest, firstEnd } : undefined;
  const totals = { tiles, objects, rows, bytes: objectBytes, times };
  return { table, rectangle, key, bytes, crc32, totals };
}
