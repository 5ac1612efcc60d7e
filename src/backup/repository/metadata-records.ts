/** What the backup has to know about the records of the metadata log. */
import {
  type CatalogRecord,
  catalogModel,
  manifestOf,
  recordsIn,
  type SingleRecord,
} from '../../catalog/api.ts';
import { parseRecord } from '../../substrate/metadata/api.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import { tileObjectFromJson } from '../../tiles/api.ts';
import type { CopiedObject } from './checkpoint.ts';

/** Records that a server writes by itself, and that change nothing that a user could see. */
const MAINTENANCE: ReadonlySet<string> = new Set<CatalogRecord['kind']>([
  'generation-opened',
  'generation-frozen',
  'tile-cut',
  'tile-sealed',
  'tile-divided',
  'tiles-merged',
  'tiles-offloaded',
  'manifest-inlined',
  'manifest-dropped',
  'format-marked',
  'shards-fixed',
  'shards-added',
  'shard-owned',
]);

function recordsOf({ index, payload }: LogEntry): readonly SingleRecord[] {
  return recordsIn(parseRecord(payload, index) as CatalogRecord);
}

/** Returns the objects and manifests that the records add to the tile index. */
export function addedObjects(records: readonly LogEntry[]): readonly CopiedObject[] {
  return records.flatMap(recordsOf).flatMap((record): CopiedObject | readonly CopiedObject[] => {
    if (record.kind === 'tiles-offloaded') return manifestOf(record);
    if (record.kind !== 'tile-sealed' && record.kind !== 'rows-changed') return [];
    const tiles = record.kind === 'tile-sealed' ? [record] : record.tiles;
    return tiles.flatMap(({ added, deleted = [] }) =>
      [...added, ...deleted.map(([, object]) => object)].map(tileObjectFromJson),
    );
  });
}

export function isUserChange(entry: LogEntry): boolean {
  return recordsOf(entry).some((record) => {
    // Other kinds are the metadata log's own marks. Garbage collection writes changes of no tiles.
    if (!(record.kind in catalogModel.versions)) return false;
    if (record.kind !== 'rows-changed') return !MAINTENANCE.has(record.kind);
    return record.tiles.length > 0 && record.refreshCommitted === undefined;
  });
}

/** Whether the record says that permanently deleted rows have left the server's own files. */
export function completesErasure(entry: LogEntry): boolean {
  return recordsOf(entry).some(
    (record) =>
      record.kind === 'rows-changed' && record.erasure !== undefined && !record.erasure.by,
  );
}
