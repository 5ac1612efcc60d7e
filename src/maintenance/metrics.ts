/** The metrics of background maintenance. */
import { Counter, Gauge, Histogram } from 'prom-client';
import type { Registry } from '../host/metrics/metrics.ts';
import type { TileObject } from '../tiles/api.ts';
import type { TileTask } from './policy/tile-policy.ts';

export type WorkKind = TileTask['kind'] | 'relieve';

/** When the object store is unavailable, the tiles of all tables fail. */
const FAILING_TABLES_MAX = 100;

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
  /** Tiles that have a task waiting. */
  readonly due: number;
  readonly kept: number;
  readonly clockAheadMs: number;
  /** Age of the oldest unsealed rows, capped at the process uptime. */
  readonly oldestMs: number;
}

export function tileTaskMetrics(
  registry: Registry,
  usage: () => TileTaskUsage,
  failing: () => ReadonlyMap<string, number>,
): TileTaskMetrics {
  const registers = [registry];
  usageGauges(registers, usage);
  new Gauge({
    name: 'tessera_tiles_failing',
    help: `Tiles whose last maintenance task has failed, by table; for at most ${FAILING_TABLES_MAX} tables.`,
    labelNames: ['table'],
    registers,
    collect() {
      this.reset();
      for (const [table, tiles] of [...failing()].slice(0, FAILING_TABLES_MAX))
        this.set({ table }, tiles);
    },
  });
  const duration = new Histogram({
    name: 'tessera_tile_work_seconds',
    help: 'Duration of tile maintenance tasks, by kind.',
    labelNames: ['kind'],
    buckets: [0.001, 0.01, 0.1, 0.5, 1, 5, 10, 60, 300],
    registers,
  });
  const failures = new Counter({
    name: 'tessera_tile_work_failed_total',
    help: 'Failed tile maintenance tasks, by kind. Failed tasks are retried.',
    labelNames: ['kind'],
    registers,
  });
  const counter = (name: string, help: string): Counter =>
    new Counter({ name: `tessera_${name}_total`, help, registers });
  const rowsRead = counter('seal_rows_read', 'Rows read by seals and compactions.');
  const rowsWritten = counter('seal_rows_written', 'Rows written by seals and compactions.');
  const bytesReplaced = counter('seal_replaced_bytes', 'Bytes of objects replaced by rewrites.');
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
    help: 'Number of tiles across all tables.',
    registers,
    collect() {
      this.set(usage().tiles);
    },
  });
  new Gauge({
    name: 'tessera_tiles_watched',
    help: 'Tiles that the maintenance scheduler is watching, such as those with hot rows.',
    registers,
    collect() {
      this.set(usage().watched);
    },
  });
  new Gauge({
    name: 'tessera_tile_work_due',
    help: 'Tile maintenance tasks that are due and have not started.',
    registers,
    collect() {
      this.set(usage().due);
    },
  });
  new Gauge({
    name: 'tessera_tiles_expiry_deferred',
    help: 'Tiles past their retention that the clock-skew guard keeps from expiring.',
    registers,
    collect() {
      this.set(usage().kept);
    },
  });
  new Gauge({
    name: 'tessera_memory_oldest_seconds',
    help: 'Time the oldest unsealed rows have been in memory, capped at the process uptime.',
    registers,
    collect() {
      this.set(usage().oldestMs / 1000);
    },
  });
  new Gauge({
    name: 'tessera_clock_ahead_seconds',
    help: 'How far the system clock is ahead of the trusted time; 0 while it is trusted.',
    registers,
    collect() {
      this.set(usage().clockAheadMs / 1000);
    },
  });
}
