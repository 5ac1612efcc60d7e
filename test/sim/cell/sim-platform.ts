/**
 * The ports of src/server/platform.ts for a simulated member. Work that production gives to other
 * threads runs in this one, on an engine that all members share, while simulated time stands still.
 */

import { readRows } from '../../../src/engine/api.ts';
import { MemoryBudget } from '../../../src/host/memory/memory-budget.ts';
import { fetchBy, type PinObject, type ReadableObject } from '../../../src/magnetic/api.ts';
import type { MemoryStore } from '../../../src/memory/api.ts';
import type { Work } from '../../../src/query/execute/run/thread-run.ts';
import type { ObjectWriter, Platform, QueryWorkers } from '../../../src/server/platform.ts';
import { RestrictedBuckets } from '../../../src/substrate/buckets/api.ts';
import type { Receiver } from '../../../src/substrate/notifications/api.ts';
import { withBase } from '../../../src/tiles/api.ts';
import { SMALL_LOADS } from '../../support/components/bulk-loads.ts';
import { InProcessWorkers } from '../../support/components/in-process-workers.ts';
import { SMALL_RANGES } from '../../support/components/new-magnetic.ts';
import { InPlaceSealer } from '../in-place-sealer.ts';
import { checkRoom, diskOf } from './sim-disk.ts';
import type { CellGround } from './sim-ground.ts';
import type { SimPlace } from './sim-network.ts';
import type { SimProcess } from './sim-process.ts';
import { StoreClient } from './sim-store.ts';

/** Writing an object takes up to this long, so that other work can overtake it. */
const SEAL_MS_MAX = 200;

export interface MemberContext {
  readonly ground: CellGround;
  readonly name: string;
  readonly zone: string;
  readonly process: SimProcess;
  /** Called when the member terminates itself after a fatal error. */
  readonly exit: () => void;
}

export function simPlatform(context: MemberContext, place: SimPlace): Platform {
  const { ground, name, process } = context;
  const noLimit = new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT);
  return {
    clock: process.clock,
    timers: process.timers,
    random: ground.random,
    disk: diskOf(context),
    rangeLimits: SMALL_RANGES,
    bulkLimits: {
      ...SMALL_LOADS,
      ...(ground.avoidsBulkLoads && { rowsMin: Number.POSITIVE_INFINITY }),
    },
    // The members share one process, so none has a resident size of its own.
    memoryBudget: new MemoryBudget({
      limitBytes: Number.POSITIVE_INFINITY,
      process: { residentBytes: () => 0, heapBytes: () => 0, codeBytes: () => 0 },
      threads: { usage: () => [], request() {} },
      heap: { tune() {}, collect() {} },
      timers: process.timers,
    }),
    // A simulated disk fills up without warning, so that writes to it really fail.
    watchDisk: async () => ({
      isShort: false,
      isLow: false,
      totalBytes: 0,
      shareWith: async () => {},
      spillLimit: noLimit,
      sealingLimit: noLimit,
    }),
    startQueryWorkers: ({ memory }) => queryWorkers(context, memory),
    startSealer({ memory }) {
      const sealer = objectWriter(context, memory);
      return ground.bug?.wrapSealer?.(sealer) ?? sealer;
    },
    warmUp: async () => {},
    memberClient: (headers) => (url, body, signal, own) =>
      place.post(url, body, signal, { headers: { ...headers, ...own?.headers } }),
    openBuckets: async () =>
      Object.assign(new RestrictedBuckets(ground.buckets, () => true), { close() {} }),
    async openBackupTarget() {
      const target = { ground, name, process, objects: ground.backup, place: 'backup' };
      return { objects: new StoreClient(target), stagingDir: undefined, close() {} };
    },
    openReceivers: async () => [receiverOf(context)],
    openDestination: async () => receiverOf(context),
    exit: context.exit,
  };
}

function queryWorkers({ ground, process }: MemberContext, memory: MemoryStore): QueryWorkers {
  const workers = new InProcessWorkers(ground.engine, memory, {
    workers: 1,
    during: (work) => ground.time.during(work),
    pinning: (work, pinObject, run) => withFetched(streamedFiles(work), pinObject, run),
    pinsInThread: (pinObject) => waitingAside(ground, pinObject),
    onKilled: (close) => process.onEnd(close),
  });
  const done = async (): Promise<void> => {};
  return Object.assign(workers, { isIdle: true, giveWay: done, started: done, stop: done });
}

function waitingAside({ time }: CellGround, pinObject: PinObject): PinObject {
  return (path, parts) => {
    const { fetch, release } = pinObject(path, parts);
    return { fetch: fetch && (() => time.aside(fetch)), release };
  };
}

/** Fetches whole files before `run`, because the engine would go on polling a scan that waits. */
async function withFetched<T>(
  paths: readonly string[],
  pinObject: PinObject,
  run: () => Promise<T>,
): Promise<T> {
  const releases: (() => void)[] = [];
  try {
    for (const path of paths) releases.push(await fetchBy(pinObject)(path));
    return await run();
  } finally {
    for (const release of releases) release();
  }
}

function streamedFiles(work: Work): readonly string[] {
  const root = 'root' in work ? work.root : work;
  const inputs = root.kind === 'sql' || root.kind === 'subplan' ? root.inputs : [];
  return inputs
    .flatMap((input) => ('streamedRows' in input ? input.splits : []))
    .flatMap((split) => (split.kind === 'object' ? withBase<ReadableObject>(split.resident) : []))
    .map(({ path }) => path);
}

function objectWriter(context: MemberContext, memory: MemoryStore): ObjectWriter {
  const { engine, time } = context.ground;
  const sealer = new InPlaceSealer(engine, memory.slabs);
  return {
    async seal(order, pinObject) {
      const pins = pinObject && waitingAside(context.ground, pinObject);
      const result = await context.process.hear(time.during(() => sealer.seal(order, pins)));
      await context.process.timers.sleep(context.ground.random.integer(SEAL_MS_MAX));
      const staging = result.written.map(({ staged }) => staged);
      checkRoom(context, staging);
      return result;
    },
    spill: (job) => context.process.hear(time.during(() => sealer.spill(job))),
    async run(statement) {
      const [[rows] = []] = await time.during(() => readRows(engine, statement));
      return Number(rows);
    },
    async select(statement) {
      const rows = await time.during(() => readRows(engine, statement));
      return rows.map(([first]) => Number(first));
    },
    stop: () => sealer.stop(),
  };
}

function receiverOf({ ground, name }: MemberContext): Receiver {
  return {
    name: 'webhook',
    wants: () => true,
    async send(notification) {
      ground.notify(name, notification);
      return { kind: 'taken' };
    },
  };
}
