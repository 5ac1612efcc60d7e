/** Starts the sealing thread of a member or a worker. */
import type { ObjectWriter } from '../platform.ts';
import type { WorkerPoolDeps } from './query-workers.ts';

/** `loadThread` is the number of a thread of bulk loads. */
export function newSealer(deps: WorkerPoolDeps, loadThread?: number): ObjectWriter {
  const { config, platform, spillDir, magnetic, memory, disk } = deps;
  return platform.startSealer({
    settings: {
      memoryBytesMax: config.sealMemoryBytesMax,
      allowedDirectories: magnetic.engineDirs,
      tempDir: `${spillDir}/${loadThread === undefined ? 'seal' : `load-${loadThread}`}`,
      spillLimit: disk.sealingLimit,
    },
    memory,
    isForLoads: loadThread !== undefined,
  });
}
