/**
 * Builds the scheduler of scheduled queries, which query and write through the same paths as
 * clients.
 */

import type { CreatorOf } from '../../base/caller.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { Ingest } from '../../ingest/api.ts';
import { type QueryNotifications, QueryScheduler, type WriteAtomically } from '../../jobs/api.ts';
import type { ReportSink } from '../../magnetic/api.ts';
import type { QueryService, ViewObjects } from '../../query/execute/api.ts';
import type { Platform } from '../platform.ts';

export interface ScheduleDeps {
  readonly config: Config;
  readonly platform: Platform;
  readonly catalog: Catalog;
  readonly ingest: Ingest;
  readonly writeAtomically: WriteAtomically;
  readonly queries: QueryService;
  readonly viewObjects: ViewObjects;
  /** Whether this process is responsible for running them. */
  readonly isOurs: () => boolean;
  readonly workers?: () => number;
  readonly reports: ReportSink;
  readonly notifications: QueryNotifications;
  readonly creatorOf: CreatorOf;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: Registry;
}

export function newSchedules({ config, platform, ...deps }: ScheduleDeps) {
  return new QueryScheduler({
    ...deps,
    queryWorkers: config.queryWorkers,
    random: platform.random,
    timers: platform.timers,
  });
}
