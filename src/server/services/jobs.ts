/**
 * Builds the jobs that users define: scheduled queries with their notifications, alerts, the
 * refreshes of views, and batch loads. They query and write through the same paths as clients.
 */

import type { CreatorOf } from '../../base/caller.ts';
import {
  BatchLoadScheduler,
  LoadStreams,
  NotificationQueue,
  notificationCounter,
  QueryNotifications,
  QueryScheduler,
  RuleScheduler,
} from '../../jobs/api.ts';
import type { ChangeDeps, QueryService } from '../../statements/api.ts';
import { viewObjects } from '../../views/api.ts';
import type { ServerDeps } from '../deps.ts';
import { isFirst } from '../storage/rows.ts';
import type { Stores } from '../storage/stores.ts';
import type { Supervisor } from '../supervisor.ts';
import type { Writing } from './writing.ts';

export interface Jobs {
  readonly schedules: QueryScheduler;
  readonly notifications: QueryNotifications;
  readonly rules: RuleScheduler;
  readonly loadStreams: LoadStreams;
  /** Does all background work that is due now, including the maintenance of tiles. */
  settle(): Promise<void>;
}

interface JobDeps {
  readonly stores: Stores;
  readonly writing: Writing;
  readonly changes: ChangeDeps;
  readonly queries: QueryService;
  readonly creatorOf: CreatorOf;
  /** Whether this cell serves the account. */
  readonly isHere: (accountId: string) => boolean;
}

export async function openJobs(
  context: ServerDeps,
  { stores, writing, changes, ...others }: JobDeps,
  supervisor: Supervisor,
): Promise<Jobs> {
  const { config, platform } = context;
  const { rows, buckets } = stores;
  const { memory } = rows;
  const { ingest, tileScheduler: scheduler, erasures, offloader, reports, losses } = writing;
  const notifications = await openNotifications(context, supervisor);
  const deps = { ...context, ...changes, ...others, ingest, timers: platform.timers };
  const schedules = new QueryScheduler({
    ...deps,
    isOurs: rows.runsSchedules,
    isPaused: config.pausesSchedules,
    queryWorkers: config.queryWorkers,
    random: platform.random,
    workers: () => rows.others?.workers.length ?? 0,
    viewObjects: viewObjects({ ...stores, memory, scheduler }),
    notifications,
    reports,
  });
  const destinations = config.notifications.destinations.map(async (destination) => {
    return { ...destination, receiver: await platform.openDestination(destination) };
  });
  const rules = new RuleScheduler({
    ...deps,
    isOurs: () => !config.pausesSchedules && rows.runsSchedules(),
    queryWorkers: config.queryWorkers,
    wallClock: platform.clock,
    destinations: await Promise.all(destinations),
  });
  const loads = new BatchLoadScheduler({ ...deps, buckets, isOurs: () => isFirst(memory) });
  supervisor.add('work', 'scheduled queries', schedules);
  supervisor.add('work', 'rules', rules);
  supervisor.add('work', 'batch loads', loads);
  const loadStreams = new LoadStreams({ ...changes, ingest, timers: platform.timers });
  supervisor.add('work', 'load streams', loadStreams);
  return {
    schedules,
    rules,
    loadStreams,
    notifications,
    async settle() {
      await loads.settle();
      await schedules.settle();
      await rules.settle();
      await erasures.settle();
      await schedules.settleViews(() => offloader.settle(() => scheduler.settle()));
      await losses.flush();
    },
  };
}

/** Without a configured receiver nothing is sent, so by default the server makes no connections. */
async function openNotifications(
  { config, logger, registry, platform }: ServerDeps,
  supervisor: Supervisor,
): Promise<QueryNotifications> {
  if (config.pausesSchedules) logger.warn('scheduled queries and notifications are paused');
  const receivers = config.pausesSchedules ? [] : await platform.openReceivers();
  const counter = notificationCounter(registry);
  const { clock, timers, random } = platform;
  const queues = receivers.map(
    (receiver) => new NotificationQueue({ clock, timers, receiver, logger, counter }),
  );
  // A queue is flushed when it stops, with a short timeout.
  const stop = () => Promise.all(queues.map((queue) => queue.stop()));
  supervisor.add('work', 'notifications', { stop });
  const onUnheard = (query: string): void =>
    logger.warn(
      { query },
      'a new scheduled query names an SNS topic, but this server sends no notifications; see sns-endpoint and notify-webhook',
    );
  return new QueryNotifications({ queues, random, region: config.region, onUnheard });
}
