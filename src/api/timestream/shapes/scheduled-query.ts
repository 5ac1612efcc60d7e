/**
 * Scheduled queries, in requests and responses. The catalog stores the same structure with
 * camelCase keys.
 */

import { QUERY_STRING_BYTES_MAX } from '../../../base/limits/query.ts';
import { nextRun, parseSchedule } from '../../../base/time/schedule.ts';
import {
  type ArnScope,
  type ScheduledQueryDefinition,
  type ScheduledQueryEntry,
  type ScheduledRun,
  scheduledQueryArn,
} from '../../../catalog/api.ts';
import type { JsonObject } from '../../../http/json.ts';
import { epochSeconds } from './epoch-seconds.ts';
import { choice, list, required, structure, text } from './shape.ts';
import { keptForm, wireForm } from './stored-form.ts';

const NAME_PATTERN = "[a-zA-Z0-9|!\\-_*'\\(\\)]([a-zA-Z0-9]|[!\\-_*'\\(\\)\\/.])+";
const COLUMN = text({ min: 1 });
const SCALAR_TYPE = choice(['BIGINT', 'BOOLEAN', 'DOUBLE', 'VARCHAR', 'TIMESTAMP']);

const ATTRIBUTES = list(
  structure({
    SourceColumn: required(COLUMN),
    MeasureValueType: required(SCALAR_TYPE),
    TargetMultiMeasureAttributeName: COLUMN,
  }),
  { min: 1 },
);

const MIXED_MAPPING = structure({
  MeasureValueType: required(choice(['BIGINT', 'BOOLEAN', 'DOUBLE', 'VARCHAR', 'MULTI'])),
  MeasureName: COLUMN,
  SourceColumn: COLUMN,
  TargetMeasureName: COLUMN,
  MultiMeasureAttributeMappings: ATTRIBUTES,
});

const TARGET = structure({
  DatabaseName: required(text({ min: 1 })),
  TableName: required(text({ min: 1 })),
  TimeColumn: required(COLUMN),
  DimensionMappings: required(
    list(
      structure({
        Name: required(COLUMN),
        DimensionValueType: required(choice(['VARCHAR'])),
      }),
    ),
  ),
  MeasureNameColumn: COLUMN,
  MultiMeasureMappings: structure({
    TargetMultiMeasureName: COLUMN,
    MultiMeasureAttributeMappings: required(ATTRIBUTES),
  }),
  MixedMeasureMappings: list(MIXED_MAPPING, { min: 1 }),
});

const REPORTS = structure({
  BucketName: required(text({ min: 3, max: 63, pattern: '[a-z0-9][\\.\\-a-z0-9]{1,61}[a-z0-9]' })),
  ObjectKeyPrefix: text({ min: 1, max: 896, pattern: NAME_PATTERN }),
  EncryptionOption: choice(['SSE_S3', 'SSE_KMS']),
});

/** The members of CreateScheduledQuery that define the query. */
export const DEFINITION = {
  Name: required(text({ min: 1, max: 64, pattern: NAME_PATTERN })),
  QueryString: required(text({ min: 1, max: QUERY_STRING_BYTES_MAX })),
  ScheduleConfiguration: required(
    structure({ ScheduleExpression: required(text({ min: 1, max: 256 })) }),
  ),
  NotificationConfiguration: required(
    structure({
      SnsConfiguration: required(structure({ TopicArn: required(text({ min: 1, max: 2048 })) })),
    }),
  ),
  ScheduledQueryExecutionRoleArn: required(text({ min: 1, max: 2048 })),
  ErrorReportConfiguration: required(structure({ S3Configuration: required(REPORTS) })),
  TargetConfiguration: structure({ TimestreamConfiguration: required(TARGET) }),
  KmsKeyId: text({ min: 1, max: 2048 }),
};

export const SCHEDULED_QUERY_ARN = required(text({ min: 1, max: 2048 }));

/** Converts a parsed DEFINITION to the catalog's representation. */
export function definitionFrom(definition: object): ScheduledQueryDefinition {
  return keptForm(definition);
}

/** The caller's account and region, and the time of the response. */
export interface Telling extends ArnScope {
  readonly nowMs: number;
}

/** An item of ListScheduledQueries. */
export function renderListed(query: ScheduledQueryEntry, telling: Telling): JsonObject {
  const { errorReportConfiguration, targetConfiguration } = query.definition;
  const target = targetConfiguration?.timestreamConfiguration;
  return {
    ...renderState(query, telling),
    ErrorReportConfiguration: renderReports(errorReportConfiguration),
    TargetDestination: target && {
      TimestreamDestination: { DatabaseName: target.databaseName, TableName: target.tableName },
    },
    LastRunStatus: query.lastRun?.runStatus,
  };
}

export function renderDescribed(query: ScheduledQueryEntry, telling: Telling): JsonObject {
  return {
    ...wireForm(query.definition),
    ErrorReportConfiguration: renderReports(query.definition.errorReportConfiguration),
    ...renderState(query, telling),
    LastRunSummary: query.lastRun && renderRun(query.lastRun),
    RecentlyFailedRuns: query.failedRuns.map(renderRun),
  };
}

/** Includes the default encryption, as Timestream does, because Terraform diffs the response. */
function renderReports({
  s3Configuration,
}: ScheduledQueryDefinition['errorReportConfiguration']): JsonObject {
  return { S3Configuration: { EncryptionOption: 'SSE_S3', ...wireForm(s3Configuration) } };
}

function renderState(query: ScheduledQueryEntry, telling: Telling): JsonObject {
  const { id, definition, isEnabled, createdMs, lastRun } = query;
  const next = isEnabled ? nextOf(query, telling.nowMs) : undefined;
  return {
    Arn: scheduledQueryArn(telling, id),
    Name: definition.name,
    CreationTime: epochSeconds(createdMs),
    State: isEnabled ? 'ENABLED' : 'DISABLED',
    PreviousInvocationTime: lastRun && epochSeconds(lastRun.invocationMs),
    NextInvocationTime: next === undefined ? undefined : epochSeconds(next),
  };
}

function nextOf({ definition, createdMs }: ScheduledQueryEntry, afterMs: number) {
  const schedule = parseSchedule(definition.scheduleConfiguration.scheduleExpression);
  return schedule && nextRun(schedule, { afterMs, createdMs });
}

function renderRun(run: ScheduledRun): JsonObject {
  const { executionStats, errorReport } = run;
  return {
    InvocationTime: epochSeconds(run.invocationMs),
    TriggerTime: epochSeconds(run.triggerMs),
    RunStatus: run.runStatus,
    // Tessera meters nothing.
    ExecutionStats: { ...wireForm(executionStats), BytesMetered: 0, DataWrites: 0 },
    ErrorReportLocation: errorReport && { S3ReportLocation: wireForm(errorReport) },
    FailureReason: run.failureReason,
  };
}
