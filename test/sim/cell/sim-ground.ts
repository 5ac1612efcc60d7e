/**
 * The environment that outlives the members of a simulated cell: time, network, NATS servers,
 * object store, backup target, and the engine that all members share.
 */
import './at-once.ts';

import type { CallCell } from '../../../src/cells/api.ts';
import { type Engine, openEngine } from '../../../src/engine/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import {
  newTemporaryDirectory,
  removeDirectory,
} from '../../../src/host/files/scratch-directory.ts';
import type { Random } from '../../../src/host/random.ts';
import { registerFunctions } from '../../../src/query/functions/register-functions.ts';
import { type Buckets, DirectoryBuckets } from '../../../src/substrate/buckets/api.ts';
import type { Notification } from '../../../src/substrate/notifications/api.ts';
import { InMemoryObjects, type RangedObjects } from '../../../src/substrate/objects/api.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { type BugName, INJECTED_BUGS, type InjectedBug } from './injected-bugs.ts';
import { SimNats } from './sim-nats.ts';
import { SimNetwork } from './sim-network.ts';
import type { SimProcess } from './sim-process.ts';
import { SimTime } from './sim-time.ts';

export const CELLS = ['one', 'two'] as const;

const MB = 1024 * 1024;

/** Listeners for the output of members. */
export interface CellEars {
  /** Called with everything that members log, and with unexpected errors. */
  readonly log: (member: string, level: string, what: unknown, text?: string) => void;
  /** Called with the notifications of scheduled queries and alerts. */
  readonly notify: (member: string, notification: Notification) => void;
}

export interface CellGround extends CellEars {
  readonly avoidsBulkLoads?: boolean | undefined;
  /** Present if there are two cells. The cells file assigns all accounts to the first. */
  readonly cell?: (typeof CELLS)[number];
  readonly callCell?: (cell: string, from: SimProcess) => CallCell;
  readonly time: SimTime;
  readonly network: SimNetwork;
  readonly nats: SimNats;
  readonly objects: RangedObjects;
  /** The backup target. */
  readonly backup: RangedObjects;
  readonly random: Random;
  readonly engine: Engine;
  readonly directory: string;
  /** The users' buckets, which all members share. */
  readonly buckets: Buckets;
  /** The zone of the leader of the metadata. */
  leaderZone: string;
  /** One in N object store requests is throttled, times out or responds late; 0 for none. */
  readonly storeFaults: { throttleOneIn: number; timeoutOneIn: number; lateOneIn: number };
  /** The members whose disks are full, plus `nats` if the NATS servers' disks are. */
  readonly full: Set<string>;
  /** The bug that is injected into all members. */
  readonly bug: InjectedBug | undefined;
}

export interface GroundOptions extends CellEars {
  readonly seed: number;
  readonly bug?: BugName | undefined;
  /** Whether every INSERT takes the write path. By default, all but the smallest write objects. */
  readonly avoidsBulkLoads?: boolean;
}

export async function newGround(options: GroundOptions): Promise<CellGround> {
  const { seed, bug, log, notify, avoidsBulkLoads } = options;
  const directory = await newTemporaryDirectory();
  const engine = await openEngine({
    memoryLimitBytes: 2048 * MB,
    threads: 1,
    tempDirectory: `${directory}/spill`,
    allowedDirectories: [directory],
  });
  registerFunctions(engine);
  const time = new SimTime();
  const random = seededRandom(seed + 2);
  await nodeDisk.makeDirectory(`${directory}/buckets`);
  const buckets = await DirectoryBuckets.open({
    disk: nodeDisk,
    random,
    hasCapacity: () => true,
    directory: `${directory}/buckets`,
  });
  const injected = bug && INJECTED_BUGS[bug];
  const shared = { engine, directory, bug: injected, time, random, buckets, log, notify };
  return { ...newCell(shared, new SimNetwork(time, seededRandom(seed + 1))), avoidsBulkLoads };
}

/** A new cell with the time, the engine and the backup of another one. */
export function besides(ground: CellGround, seed: number): CellGround {
  const network = new SimNetwork(ground.time, seededRandom(seed));
  return { ...newCell(ground, network), backup: ground.backup };
}

function newCell(
  shared: CellEars &
    Pick<CellGround, 'engine' | 'directory' | 'bug' | 'buckets' | 'time' | 'random'>,
  network: SimNetwork,
): CellGround {
  const isFenced = shared.bug?.isUnfenced !== true;
  return {
    ...shared,
    network,
    nats: new SimNats({ isFenced }),
    objects: new InMemoryObjects(nodeDisk),
    backup: new InMemoryObjects(nodeDisk),
    leaderZone: 'a',
    storeFaults: { throttleOneIn: 0, timeoutOneIn: 0, lateOneIn: 0 },
    full: new Set(),
  };
}

export async function leaveGround({ engine, directory }: CellGround): Promise<void> {
  await engine.close();
  await removeDirectory(directory);
}
