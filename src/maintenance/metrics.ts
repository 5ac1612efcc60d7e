/** The metrics of background maintenance. */
import { Counter, Gauge, Histogram } from 'prom-client';
import type { Registry } from '../host/metrics.ts';
import type { TileObject } from '../tiles/api.ts';
import type { TileNeed } from './tile-needs.ts';

export type WorkKind = TileNeed['kind'] | 'relieve';

export interface TileTaskMetrics {
  done(kind: WorkKind, seconds: number): void;
  failed(kind: WorkKind): void;
  sealed(seal: SealedRows): void;
}

/** The rows that a seal or a compaction has read and written. */
export interface SealedRows {
  readonly hotRows: number;
  readonly replaced: readonly TileObject[];
  readonly added: readonly TileObject[];
}

export interface TileTaskUsage {
  readonly tiles: number;
  readonly watched: number;
  readonly kept: number;
  readonly clockAheadMs: number;
  /** For how long the oldest unsealed rows have been in memory, since the start at most. */
  readonly oldestMs: number;
}

export function tileTaskMetrics(registry: Registry, usage: () => TileTaskUsage): TileTaskMetrics {
  const registers = [registry];
  usageGauges(registers, usage);
  const duration = new Histogram({
    name: 'tessera_tile_work_seconds',
    help: 'Duration of background work on a tile, by what was done.',
    labelNames: ['kind'],
    buckets: [0.001, 0.01, 0.1, 0.5, 1, 5, 10, 60, 300],
    registers,
  });
  const failures = new Counter({
    name: 'tessera_tile_work_failed_total',
    help: 'Background work on a tile that failed, by what was to be done; it is tried again.',
    labelNames: ['kind'],
    registers,
  });
  const counter = (name: string, help: string): Counter =>
    new Counter({ name: `tessera_${name}_total`, help, registers });
  const rowsRead = counter('seal_rows_read', 'Rows read to be written as objects.');
  const rowsWritten = counter('seal_rows_written', 'Rows written as objects.');
  const bytesReplaced = counter('seal_replaced_bytes', 'Bytes of objects that others replaced.');
  return {
    done: (kind, seconds) => duration.observe({ kind }, seconds),
    failed: (kind) => failures.inc({ kind }),
    sealed({ hotRows, replaced, added }) {
      const rowsOf = (objects: readonly TileObject[]): number =>
        objects.reduce((sum, { rows }) => sum + rows, 0);
      rowsRead.inc(hotRows + rowsOf(replaced));
      rowsWritten.inc(rowsOf(added));
      bytesReplaced.inc(replaced.reduce((sum, { bytes }) => sum + bytes, 0));
    },
  };
}

function usageGauges(registers: Registry[], usage: () => TileTaskUsage): void {
  new Gauge({
    name: 'tessera_tiles',
    help: 'Tiles of all tables.',
    registers,
    collect() {
      this.set(usage().tiles);
    },
  });
  new Gauge({
    name: 'tessera_tiles_watched',
    help: 'Tiles that have hot rows, or that background work looks at for another reason.',
    registers,
    collect() {
      this.set(usage().watched);
    },
  });
  new Gauge({
    name: 'tessera_tiles_kept_by_doubt',
    help: 'Tiles past their retention that are kept until the clock is believed.',
    registers,
    collect() {
      this.set(usage().kept);
    },
  });
  new Gauge({
    name: 'tessera_memory_oldest_seconds',
    help: 'For how long the oldest rows that are not sealed have been in memory, since the process began at most.',
    registers,
    collect() {
      this.set(usage().oldestMs / 1000);
    },
  });
  new Gauge({
    name: 'tessera_clock_ahead_seconds',
    help: 'What the clock is ahead of the time that is believed; 0 when it is believed itself.',
    registers,
    collect() {
      this.set(usage().clockAheadMs / 1000);
    },
  });
}
