/** What a simulated member does by itself, as src/server/writing.ts starts it. */
import type { Catalog } from '../../../src/catalog/api.ts';
import { createRegistry, type Registry } from '../../../src/host/metrics.ts';
import { Ingest } from '../../../src/ingest/api.ts';
import {
  type MagneticStore,
  magneticMetrics,
  objectReports,
  RejectedReports,
} from '../../../src/magnetic/api.ts';
import type { ChangeRows, QueryService } from '../../../src/query/execute/api.ts';
import { EarlierRows, type ResidentObjects, type Rivals } from '../../../src/scan/api.ts';
import { isFirst, type Rows } from '../../../src/server/rows.ts';
import {
  QueryNotifications,
  rowChanges,
  ScheduleKeeper,
  TileKeeper,
} from '../../../src/tasks/api.ts';
import type { Sealer } from '../../../src/tasks/sealer.ts';
import { shardOf } from '../../../src/tiles/api.ts';
import { writeRecords } from '../../../src/wire/api.ts';
import { OWNER } from '../../support/new-catalog.ts';
import { InPlaceSealer } from '../in-place-sealer.ts';
import { CONTEXT } from './api-route.ts';
import { checkRoom, diskOf } from './sim-disk.ts';
import type { MemberAround } from './sim-member.ts';
import { slippedChanges, slippedClock, slippedSchedules, slippedSealer } from './slips.ts';

interface WorkParts {
  readonly catalog: Catalog;
  readonly rows: Rows;
  readonly magnetic: MagneticStore;
  readonly residents: ResidentObjects;
  readonly rivals: Rivals;
  readonly queries: QueryService;
  readonly registry: Registry;
}

export interface SimWork {
  readonly ingest: Ingest;
  readonly schedules: ScheduleKeeper;
  readonly notifications: QueryNotifications;
  readonly changeRows: ChangeRows;
  /** Begins the background work, which needs all rows to be recovered. */
  begin(): void;
}

export function startWork(around: MemberAround, parts: WorkParts): SimWork {
  const { ground, process, objects, logger } = around;
  const { random, slip } = ground;
  const { catalog, rows, magnetic, residents, rivals, queries, registry } = parts;
  const { memory, shards } = rows;
  const { clock, longClock, timers } = process;
  const onFailed = (err: unknown): void => logger.warn({ err }, 'rows could not be compared');
  const ingest = new Ingest({
    ...{ catalog, memory, clock, shards },
    earlier: new EarlierRows({ memory, magnetic, residents, rivals, onFailed }),
    ...(rows.peers && { others: rows.peers }),
  });
  const keeper = newKeeper(around, { ...parts, ingest });
  const notifications = new QueryNotifications({
    queues: [{ add: (notification) => ground.notify(around.name, notification) }],
    ...{ random, region: CONTEXT.region },
  });
  const write = writeRecords({ ingest });
  const schedules = new ScheduleKeeper({
    ...{ queries, notifications, random, timers, logger, registry },
    catalog: slippedSchedules(catalog, slip),
    clock: longClock,
    isOurs: () => isFirst(memory) || slip === 'a run of a schedule does not notice another one',
    creatorOf: () => OWNER,
    reports: objectReports(objects),
    write: async (request) => {
      const signal = new AbortController().signal;
      await write(Buffer.from(JSON.stringify(request)), { ...CONTEXT, signal: () => signal });
    },
  });
  const changeRows = rowChanges({
    ...{ catalog, memory, magnetic, keeper, clock, timers, keepsDeleted: true },
    reached: () => {},
    isOwned: (tile) => memory.isOwned(shardOf(tile, shards)),
    olderMembers: rows.olderMembers,
    told: async () => await rows.catalogBarrier?.pass(),
  });
  return {
    ...{ ingest, notifications, schedules },
    changeRows: slippedChanges(changeRows, slip),
    begin() {
      keeper.start();
      schedules.start();
    },
  };
}

function newKeeper(
  { ground, name, process, objects, logger, folder }: MemberAround,
  { catalog, rows, magnetic, residents, ingest }: WorkParts & { readonly ingest: Ingest },
): TileKeeper {
  const { engine, random, settings, slip } = ground;
  const { memory, shards } = rows;
  const { longClock, timers } = process;
  const sealer = sealerIn({ ground, name }, new InPlaceSealer(engine, memory.slabs));
  return new TileKeeper({
    ...{ catalog, ingest, memory, magnetic, residents, settings, timers, logger },
    clock: slippedClock(longClock, slip),
    keptIn: { disk: diskOf({ ground, name }), folder },
    isOwned: (tile) => memory.isOwned(shardOf(tile, shards)),
    sealer: slippedSealer(sealer, slip),
    reports: new RejectedReports({
      ...{ sink: objectReports(objects), clock: longClock, random, logger },
      metrics: magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 })),
    }),
    reached: () => {},
  });
}

function sealerIn(member: Pick<MemberAround, 'ground' | 'name'>, sealer: InPlaceSealer): Sealer {
  return {
    async seal(order) {
      const result = await member.ground.time.during(() => sealer.seal(order));
      const drafts = result.written.map(({ draft }) => draft);
      checkRoom(member, drafts);
      return result;
    },
    stop: () => sealer.stop(),
  };
}
