/** Finds the objects that records of the metadata log give to tiles. */
import type { CatalogRecord } from '../catalog/api.ts';
import type { LogEntry } from '../substrate/log/api.ts';
import { parseRecord } from '../substrate/metadata/api.ts';
import { tileObjectFromJson } from '../tiles/api.ts';
import type { CopiedObject } from './object-copies.ts';

export function namedObjects(records: readonly LogEntry[]): readonly CopiedObject[] {
  return records.flatMap(({ index, payload }) => {
    const record = parseRecord(payload, index) as CatalogRecord;
    if (record.kind !== 'tile-sealed' && record.kind !== 'rows-changed') return [];
    const tiles = record.kind === 'tile-sealed' ? [record] : record.tiles;
    return tiles.flatMap(({ added, deleted = [] }) =>
      [...added, ...deleted.map(([, object]) => object)].map(tileObjectFromJson),
    );
  });
}
