/** Every metric of the magnetic store. Gauges are read from the tile index when they are scraped. */
import { Counter, Gauge } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';

export interface MagneticUsage {
  readonly objects: number;
  readonly bytes: number;
  readonly manifests?: number;
  readonly offloadedTiles?: number;
}

export interface MagneticMetrics {
  readonly objectsWritten: Counter;
  readonly bytesWritten: Counter;
  readonly objectsFetched: Counter;
  readonly bytesFetched: Counter;
  readonly storeReads: Counter<'priority' | 'attempt'>;
  readonly storeWaitSeconds: Counter<'priority'>;
  readonly rangesRead: Counter;
  readonly rangeBytesRead: Counter;
  readonly manifestsRead: Counter;
  readonly objectsRetired: Counter;
  readonly objectsDeleted: Counter;
  readonly objectsLost: Gauge;
  readonly objectsSetAside: Gauge;
  readonly deletionsFailed: Counter;
  readonly recordsRejected: Counter;
  readonly reportsFailed: Counter;
}

export function magneticMetrics(registry: Registry, usage: () => MagneticUsage): MagneticMetrics {
  const registers = [registry];
  const gauges: readonly (readonly [name: string, help: string, value: keyof MagneticUsage])[] = [
    ['objects', 'Objects that belong to tiles.', 'objects'],
    ['bytes', 'Bytes of the objects that belong to tiles.', 'bytes'],
    ['manifests', 'Manifests, which hold the cold part of the tile index.', 'manifests'],
    ['offloaded_tiles', 'Tiles that are in manifests instead of memory.', 'offloadedTiles'],
  ];
  for (const [name, help, value] of gauges) {
    new Gauge({
      name: `tessera_magnetic_${name}`,
      help,
      registers,
      collect() {
        this.set(usage()[value] ?? 0);
      },
    });
  }
  const counter = (name: string, help: string): Counter =>
    new Counter({ name: `tessera_magnetic_${name}_total`, help, registers });
  return {
    objectsWritten: counter('objects_written', 'Objects put into the magnetic store.'),
    bytesWritten: counter('written_bytes', 'Bytes of the objects put into the magnetic store.'),
    objectsFetched: counter(
      'objects_fetched',
      'Objects of which some or all was downloaded into the disk cache; 0 if objects are stored locally.',
    ),
    bytesFetched: counter(
      'fetched_bytes',
      'Bytes of objects that were downloaded into the disk cache.',
    ),
    storeReads: new Counter({
      name: 'tessera_magnetic_store_reads_total',
      help: 'Ranged reads sent to the object store, for a query or for background work. A repeat is sent if the first attempt is slow.',
      labelNames: ['priority', 'attempt'],
      registers,
    }),
    storeWaitSeconds: new Counter({
      name: 'tessera_magnetic_store_wait_seconds_total',
      help: 'Time for which queries and background tasks had at least one of these reads outstanding.',
      labelNames: ['priority'],
      registers,
    }),
    rangesRead: counter(
      'ranges_read',
      'Ranges that lookups have read from local files, because the block cache lacked them.',
    ),
    rangeBytesRead: counter('range_bytes_read', 'Bytes of these ranges.'),
    manifestsRead: counter(
      'manifests_read',
      'Manifests read for statements, late rows and maintenance, because they were not cached.',
    ),
    objectsRetired: counter('objects_retired', 'Objects that became unreferenced.'),
    objectsDeleted: counter(
      'objects_deleted',
      'Unreferenced objects deleted by the garbage collector.',
    ),
    objectsLost: new Gauge({
      name: 'tessera_magnetic_objects_lost',
      help:
        'Objects of tiles that were damaged, missing or unreadable when they were last needed; ' +
        'queries that need them fail.',
      registers,
    }),
    objectsSetAside: new Gauge({
      name: 'tessera_magnetic_objects_set_aside',
      help: 'Unreferenced objects that are kept for a grace period of some days before deletion.',
      registers,
    }),
    deletionsFailed: counter('deletions_failed', 'Failed object deletions; they are retried.'),
    recordsRejected: counter(
      'records_rejected',
      'Late records dropped for a version that is too low, after they had been acknowledged.',
    ),
    reportsFailed: counter('reports_failed', 'Reports of rejected records that could not be put.'),
  };
}
