/**
 * Opens the engine room of a process as its settings say, its decoded objects, and the reader of
 * parts for other processes.
 */
import { availableParallelism } from 'node:os';
import { SUMMARIES_KEPT_BYTES_MAX, SUMMARIES_KEPT_SHARE_MAX } from '../base/limits/query.ts';
import type { Config } from '../host/config/config.ts';
import { plannedBytes } from '../host/config/memory-plan.ts';
import type { DiskMetrics } from '../host/disk-space.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics.ts';
import { systemMemory } from '../host/process-memory.ts';
import type { MagneticStore } from '../magnetic/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import type { ReadParts } from '../nodes/api.ts';
import { roomMetrics } from '../query/execute/api.ts';
import {
  PartRunner,
  type PartRunnerOptions,
  partRunnerMetrics,
  ResidentObjects,
} from '../scan/api.ts';
import { diskMetrics } from './metrics.ts';
import type { DiskUsage, Platform, QueryWorkers } from './platform.ts';

/** How many engines there are besides those of query workers: the sealing thread has one. */
const SEALING_ENGINES = 1;
/**
 * The share of the memory store's free memory that decoded objects may take. The rest is for writes
 * that come before they have given it back.
 */
const SPARE_MEMORY_SHARE = 1 / 2;

export interface RoomParts {
  readonly config: Config;
  readonly platform: Platform;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly spillFolder: string;
  readonly disk: DiskUsage;
}

/** Watches the space on the disk for as long as the process runs. */
export function watchDisk(
  {
    config,
    logger,
    registry,
    platform,
  }: Pick<RoomParts, 'config' | 'logger' | 'registry' | 'platform'>,
  spillFolder: string,
  metrics: DiskMetrics = diskMetrics(registry),
): Promise<DiskUsage> {
  return platform.watchDisk({
    spillFolder,
    spillBytesMax: config.spillBytesMax,
    engines: config.queryWorkers + SEALING_ENGINES,
    timers: platform.timers,
    logger,
    metrics,
  });
}

export function openRoom(parts: RoomParts): QueryWorkers {
  const { config, logger, registry, memory, magnetic, spillFolder, disk, platform } = parts;
  const workers = config.queryWorkers;
  return platform.startQueryWorkers({
    workers,
    settings: {
      memoryBytesMax: Math.floor(config.queryMemoryBytesMax / workers),
      summaryBytesMax: Math.min(
        SUMMARIES_KEPT_BYTES_MAX,
        Math.floor(config.objectCacheBytesMax * SUMMARIES_KEPT_SHARE_MAX),
      ),
      threads: Math.max(1, Math.floor(availableParallelism() / workers)),
      threadsMax: availableParallelism(),
      spillFolder,
      spillLimit: disk.spillLimit,
      allowedDirectories: magnetic.engineFolders,
    },
    memory,
    logger,
    timers: platform.timers,
    processMemory: { ...systemMemory, bytesMax: plannedBytes(config) },
    metrics: roomMetrics(registry),
  });
}

export function openResidents(
  { config, logger, memory, magnetic, platform }: RoomParts,
  room: QueryWorkers,
): ResidentObjects {
  return new ResidentObjects({
    ...{ memory, magnetic, bytesMax: config.objectCacheBytesMax },
    ...(config.objectCacheGrows && {
      spare: { bytes: () => memory.freeBytes * SPARE_MEMORY_SHARE, timers: platform.timers },
    }),
    decode: (object, lent) => room.decode(object, lent),
    isIdle: () => room.isIdle,
    onFailed: (err) => logger.warn({ err }, 'an object could not be decoded; SQL reads it'),
  });
}

export function partReader(
  { registry, platform }: Pick<RoomParts, 'registry' | 'platform'>,
  around: Omit<PartRunnerOptions, 'read' | 'threads' | 'timers' | 'metrics'> & {
    readonly room: QueryWorkers;
  },
): ReadParts {
  const { room } = around;
  const runner = new PartRunner({
    ...around,
    read: (part, signal) => room.read(part, signal),
    threads: room.workers,
    timers: platform.timers,
    metrics: partRunnerMetrics(registry),
  });
  return (request, signal) => runner.run(request, signal);
}
