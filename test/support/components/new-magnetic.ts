/** A magnetic store for tests, in a directory that is removed when the process exits. */
import { rmSync } from 'node:fs';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { newTemporaryDirectory } from '../../../src/host/files/scratch-directory.ts';
import { createRegistry } from '../../../src/host/metrics/metrics.ts';
import { systemRandom } from '../../../src/host/random.ts';
import {
  MagneticStore,
  type MagneticStoreOptions,
  magneticMetrics,
  type ObjectHold,
  type ObjectPin,
} from '../../../src/magnetic/api.ts';
import { InMemoryObjects } from '../../../src/substrate/objects/api.ts';

/** With these limits, even a tiny object is fetched in parts, between which its file has holes. */
export const SMALL_RANGES = { blockBytesMin: 8, wholeBytesMax: 0 };

const directories: string[] = [];
process.once('exit', () => {
  for (const directory of directories) rmSync(directory, { recursive: true, force: true });
});

export async function newMagnetic(
  options: Partial<
    Pick<MagneticStoreOptions, 'manifestLimits' | 'objects' | 'fileBytesMax' | 'rangeLimits'>
  > = {},
): Promise<MagneticStore> {
  const directory = await newTemporaryDirectory();
  directories.push(directory);
  return MagneticStore.open({
    objects: new InMemoryObjects(nodeDisk),
    directory,
    fileBytesMax: 2 ** 30,
    disk: nodeDisk,
    random: systemRandom,
    metrics: magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 })),
    logger: { warn: () => {} },
    ...options,
  });
}

/** Pins objects in a store that has no catalog. */
export function pinOf(magnetic: MagneticStore, ...args: Parameters<ObjectHold['pin']>): ObjectPin {
  const held = magnetic.borrow(args[0]);
  try {
    return held.pin(...args);
  } finally {
    held.release();
  }
}
