/**
 * What outlives the members of a simulated cell: time, network, NATS servers, object store, the
 * target of the backup, and the engine that all members use.
 */
import './at-once.ts';
import { type Engine, openEngine } from '../../../src/engine/api.ts';
import { nodeDisk } from '../../../src/host/node-disk.ts';
import type { Random } from '../../../src/host/random.ts';
import { newTemporaryDirectory, removeDirectory } from '../../../src/host/scratch-directory.ts';
import { registerFunctions } from '../../../src/query/functions/register-functions.ts';
import { type Buckets, DirectoryBuckets } from '../../../src/substrate/buckets/api.ts';
import type { Notification } from '../../../src/substrate/notifications/api.ts';
import { InMemoryObjects, type Objects } from '../../../src/substrate/objects/api.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { type BugName, INJECTED_BUGS, type InjectedBug } from './injected-bugs.ts';
import { SimNats } from './sim-nats.ts';
import { SimNetwork } from './sim-network.ts';
import { SimTime } from './sim-time.ts';

const MB = 1024 * 1024;

/** What members tell the outside. */
export interface CellEars {
  /** Told of everything that members log, and of errors that nobody expects. */
  readonly log: (member: string, level: string, what: unknown, text?: string) => void;
  /** Told what members tell users of their scheduled queries. */
  readonly notify: (member: string, notification: Notification) => void;
}

export interface CellGround extends CellEars {
  readonly time: SimTime;
  readonly network: SimNetwork;
  readonly nats: SimNats;
  readonly objects: Objects;
  /** Where the backup is. */
  readonly backup: Objects;
  readonly random: Random;
  readonly engine: Engine;
  readonly folder: string;
  /** The users' buckets, which all members share. */
  readonly buckets: Buckets;
  /** The zone of the leader of the metadata. */
  leaderZone: string;
  /** One in so many requests to an object store is throttled, times out or is answered late; 0 for none. */
  readonly storeFaults: { throttleOneIn: number; timeoutOneIn: number; lateOneIn: number };
  /** The set names the members whose disks are full, and has `nats` if the servers' are. */
  readonly full: Set<string>;
  /** The bug that is injected into all members. */
  readonly bug: InjectedBug | undefined;
}

export interface GroundOptions extends CellEars {
  readonly seed: number;
  readonly bug?: BugName | undefined;
}

export async function newGround({ seed, bug, log, notify }: GroundOptions): Promise<CellGround> {
  const folder = await newTemporaryDirectory();
  const engine = await openEngine({
    memoryLimitBytes: 2048 * MB,
    threads: 1,
    tempDirectory: `${folder}/spill`,
    allowedDirectories: [folder],
  });
  registerFunctions(engine);
  const time = new SimTime();
  const random = seededRandom(seed + 2);
  await nodeDisk.makeDirectory(`${folder}/buckets`);
  const buckets = await DirectoryBuckets.open({
    disk: nodeDisk,
    random,
    hasCapacity: () => true,
    folder: `${folder}/buckets`,
  });
  const injected = bug && INJECTED_BUGS[bug];
  const shared = { engine, folder, bug: injected, time, random, buckets, log, notify };
  return newCell(shared, new SimNetwork(time, seededRandom(seed + 1)));
}

/** A new cell with the time, the engine and the backup of another one. */
export function besides(ground: CellGround, seed: number): CellGround {
  const network = new SimNetwork(ground.time, seededRandom(seed));
  return { ...newCell(ground, network), backup: ground.backup };
}

function newCell(
  shared: CellEars & Pick<CellGround, 'engine' | 'folder' | 'bug' | 'buckets' | 'time' | 'random'>,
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

export async function leaveGround({ engine, folder }: CellGround): Promise<void> {
  await engine.close();
  await removeDirectory(folder);
}
