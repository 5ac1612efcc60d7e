/** The parts on which generated queries (database.ts) and forced paths (both-ways.ts) both run. */
import type { LogIndex, ShardId } from '../../src/base/brand.ts';
import { type Engine, openEngine } from '../../src/engine/api.ts';
import { nodeDisk } from '../../src/host/node-disk.ts';
import type { MagneticStore, MagneticStoreOptions } from '../../src/magnetic/api.ts';
import { registerFunctions } from '../../src/query/functions/register-functions.ts';
import type { RemoteReaders } from '../../src/scan/api.ts';
import { InMemoryObjects } from '../../src/substrate/objects/api.ts';
import { newMagnetic } from '../support/new-magnetic.ts';
import { SPILL_FOLDER } from '../support/spill-folder.ts';

export interface Store {
  readonly engine: Engine;
  readonly magnetic: MagneticStore;
  /** Reads the same objects through a disk cache that is smaller than each of them. */
  readonly uncached: MagneticStore;
}

export async function openStore(
  limits: { readonly memoryLimitBytes: number; readonly threads: number },
  manifestLimits?: MagneticStoreOptions['manifestLimits'],
): Promise<Store> {
  const shared = {
    objects: new InMemoryObjects(nodeDisk),
    ...(manifestLimits && { manifestLimits }),
  };
  const magnetic = await newMagnetic(shared);
  const uncached = await newMagnetic({ ...shared, fileBytesMax: 1 });
  const allowedDirectories = [...magnetic.engineDirs, ...uncached.engineDirs];
  const engine = await openEngine({ ...limits, tempDirectory: SPILL_FOLDER, allowedDirectories });
  registerFunctions(engine);
  return { engine, magnetic, uncached };
}

/** A cluster in which other members hold all hot rows, and `readers` read objects for this one. */
export function otherMembers(
  read: RemoteReaders['readHere'],
  readers: readonly string[],
): RemoteReaders {
  return {
    readers,
    pass: async () => new Map([[0 as ShardId, 0 as LogIndex]]),
    isHeld: () => false,
    holdersOf: () => (readers.length > 0 ? readers : ['holder']),
    send: (_name, request, signal) => read(request, signal),
    readHere: read,
  };
}
