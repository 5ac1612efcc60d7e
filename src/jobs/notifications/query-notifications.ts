/**
 * Publishes scheduled query events in Timestream's format: a JSON body whose type and ARN are also
 * message attributes.
 *
 * The process that changes or runs a query publishes the event, so a cluster sends it once.
 */
import {
  type ArnScope,
  type RunStatus,
  type ScheduledQueryEntry,
  type ScheduledRun,
  scheduledQueryArn,
} from '../../catalog/api.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { Notification } from '../../substrate/notifications/api.ts';

/** An event: the fields of the JSON body, except for the ARN. */
export type ScheduledQueryEvent =
  | { readonly type: 'SCHEDULED_QUERY_CREATING' | 'SCHEDULED_QUERY_DELETED' }
  | { readonly type: 'SCHEDULED_QUERY_UPDATED'; readonly state: 'ENABLED' | 'DISABLED' }
  | {
      readonly type: RunStatus;
      readonly nextInvocationEpochSecond?: number;
      readonly scheduledQueryRunSummary: object;
    };

export interface QueryNotificationsOptions {
  readonly queues: readonly { add(notification: Notification): void }[];
  readonly random: Random;
  /** The fallback region for ARNs, if there is no request and the topic ARN has no region. */
  readonly region: string;
  /** Called for a new query that names an SNS topic, if the server sends no notifications. */
  readonly onUnheard?: (id: string) => void;
}

const ID_BYTES = 16;
const TOPIC_REGION = /^arn:[^:]*:sns:([a-z0-9-]+):/;

export class QueryNotifications {
  readonly #options: QueryNotificationsOptions;

  constructor(options: QueryNotificationsOptions) {
    this.#options = options;
  }

  /**
   * `scope` is the query's account, and the region of the request which has changed the query, if
   * there was one.
   */
  notify(
    { id, definition }: ScheduledQueryEntry,
    event: ScheduledQueryEvent,
    { accountId, region }: Pick<ArnScope, 'accountId'> & Partial<ArnScope>,
  ): void {
    const { queues, random, onUnheard } = this.#options;
    const { topicArn } = definition.notificationConfiguration.snsConfiguration;
    if (queues.length === 0) {
      if (event.type === 'SCHEDULED_QUERY_CREATING' && TOPIC_REGION.test(topicArn)) onUnheard?.(id);
      return;
    }
    const scope = { accountId, region: region ?? this.#regionOf(topicArn) };
    const queryArn = scheduledQueryArn(scope, id);
    const { type, ...rest } = event;
    const notification = {
      id: randomHex(random, ID_BYTES),
      topicArn,
      queryArn,
      type,
      body: JSON.stringify({ type, arn: queryArn, ...rest }),
    };
    for (const queue of queues) queue.add(notification);
  }

  /**
   * A query has no region of its own; clients see it in the region they call. That is most likely
   * the region of its topic.
   */
  #regionOf(topicArn: string): string {
    return TOPIC_REGION.exec(topicArn)?.[1] ?? this.#options.region;
  }
}

/** `nextMs` is the time of the next scheduled run, or undefined after a manual run. */
export function eventOfRun(run: ScheduledRun, nextMs: number | undefined): ScheduledQueryEvent {
  const { invocationMs, triggerMs, runStatus, executionStats, errorReport, failureReason } = run;
  return {
    type: runStatus,
    ...(nextMs !== undefined && { nextInvocationEpochSecond: Math.floor(nextMs / 1000) }),
    scheduledQueryRunSummary: {
      invocationEpochSecond: Math.floor(invocationMs / 1000),
      triggerTimeMillis: triggerMs,
      runStatus,
      // Tessera meters nothing.
      executionStats: { ...executionStats, dataWrites: 0, bytesMetered: 0 },
      ...(errorReport && { errorReportLocation: { s3ReportLocation: errorReport } }),
      ...(failureReason !== undefined && { failureReason }),
    },
  };
}
