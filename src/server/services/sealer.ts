/** Starts the sealing thread of a member or a worker. */
import type { ObjectWriter } from '../platform.ts';
import type { WorkerPoolDeps } from './query-workers.ts';

export function newSealer(deps: WorkerPoolDeps): ObjectWriter {
  const { config, platform, spillDir, magnetic, memory, disk } = deps;
  return platform.startSealer({
    settings: {
      memoryBytesMax: config.sealMemoryBytesMax,
      allowedDirectories: magnetic.engineDirs,
      tempDir: `${spillDir}/seal`,
      spillLimit: disk.sealingLimit,
    },
    memory,
  });
}
