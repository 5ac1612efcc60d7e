/** What the backup has to know about the records of the metadata log. */
import {
  differencesIn,
  manifestOf,
  type Operation,
  objectsIn,
  operationsOfEntry,
} from '../../catalog/api.ts';
import type { LogEntry } from '../../substrate/wal/api.ts';
import type { CopiedObject } from './checkpoint.ts';

/** Operations that a server appends by itself, and that change nothing that a user could see. */
const MAINTENANCE: ReadonlySet<Operation['kind']> = new Set<Operation['kind']>([
  'generation-opened',
  'generation-frozen',
  'tile-cut',
  'tile-sealed',
  'tile-divided',
  'stripes-ended',
  'tiles-merged',
  'tiles-offloaded',
  'manifest-inlined',
  'manifest-dropped',
  'format-marked',
  'shards-fixed',
  'shards-added',
  'shard-owned',
  'changes-staged',
  'insert-opened',
  'table-locked',
  'transaction-ended',
  'refresh-started',
  'refresh-failed',
  'bins-reopened',
  'commits-fenced',
  'erasure-progressed',
]);

/** Returns the objects and manifests that the records add to the tile index, or stage. */
export function addedObjects(records: readonly LogEntry[]): readonly CopiedObject[] {
  return records.flatMap(operationsOfEntry).flatMap((operation): readonly CopiedObject[] => {
    if (operation.kind === 'tiles-offloaded') return [manifestOf(operation)];
    const isStaging = operation.kind === 'changes-staged';
    return (isStaging ? operation.tiles : differencesIn(operation)).flatMap(objectsIn);
  });
}

export function isUserChange(entry: LogEntry): boolean {
  return operationsOfEntry(entry).some((operation) => {
    if (operation.kind !== 'mutation-committed') return !MAINTENANCE.has(operation.kind);
    const hasTiles = operation.tiles.length > 0 || operation.staged !== undefined;
    return hasTiles && operation.effect?.kind !== 'view-refreshed';
  });
}

/** Whether the record says that permanently deleted rows have left the server's own files. */
export function completesErasure(entry: LogEntry): boolean {
  return operationsOfEntry(entry).some(
    (operation) => operation.kind === 'erasure-progressed' && !operation.progress.by,
  );
}
