/**
 * The catalog entries of scheduled queries. The client's definition is stored in the API's
 * structure, with camelCase field names, so DescribeScheduledQuery returns it unchanged. Times are
 * milliseconds since the epoch.
 */
import type { Tags } from '../tables/entries.ts';

export interface ScheduledQueryDefinition {
  readonly name: string;
  readonly queryString: string;
  readonly scheduleConfiguration: { readonly scheduleExpression: string };
  readonly notificationConfiguration: {
    readonly snsConfiguration: { readonly topicArn: string };
  };
  readonly scheduledQueryExecutionRoleArn: string;
  readonly errorReportConfiguration: { readonly s3Configuration: ReportLocation };
  readonly targetConfiguration?: { readonly timestreamConfiguration: ScheduledTarget };
  readonly kmsKeyId?: string;
}

export interface ReportLocation {
  readonly bucketName: string;
  readonly objectKeyPrefix?: string;
  readonly encryptionOption?: 'SSE_S3' | 'SSE_KMS';
}

/** Maps the rows of the result to records of a table. */
export interface ScheduledTarget {
  readonly databaseName: string;
  readonly tableName: string;
  readonly timeColumn: string;
  readonly dimensionMappings: readonly { readonly name: string }[];
  readonly measureNameColumn?: string;
  readonly multiMeasureMappings?: {
    readonly targetMultiMeasureName?: string;
    readonly multiMeasureAttributeMappings: readonly AttributeMapping[];
  };
  readonly mixedMeasureMappings?: readonly MixedMapping[];
}

export type ScalarValueType = 'BIGINT' | 'BOOLEAN' | 'DOUBLE' | 'VARCHAR' | 'TIMESTAMP';

export interface AttributeMapping {
  readonly sourceColumn: string;
  readonly measureValueType: ScalarValueType;
  readonly targetMultiMeasureAttributeName?: string;
}

export interface MixedMapping {
  readonly measureValueType: Exclude<ScalarValueType, 'TIMESTAMP'> | 'MULTI';
  readonly measureName?: string;
  readonly sourceColumn?: string;
  readonly targetMeasureName?: string;
  readonly multiMeasureAttributeMappings?: readonly AttributeMapping[];
}

export type RunStatus =
  | 'AUTO_TRIGGER_SUCCESS'
  | 'AUTO_TRIGGER_FAILURE'
  | 'MANUAL_TRIGGER_SUCCESS'
  | 'MANUAL_TRIGGER_FAILURE';

export interface ScheduledRun {
  /** The time that the run was scheduled for, which the query can use as `@scheduled_runtime`. */
  readonly invocationMs: number;
  readonly triggerMs: number;
  readonly runStatus: RunStatus;
  readonly executionStats: {
    readonly executionTimeInMillis: number;
    readonly cumulativeBytesScanned: number;
    readonly recordsIngested: number;
    readonly queryResultRows: number;
  };
  readonly errorReport?: { readonly bucketName: string; readonly objectKey: string };
  readonly failureReason?: string;
}

export interface ScheduledQueryEntry {
  /** The last part of the query's ARN: its name and sixteen hexadecimal digits. */
  readonly id: string;
  readonly definition: ScheduledQueryDefinition;
  /** Id of the user for whom the query runs; absent for the account's owner. */
  readonly creator?: string;
  readonly isEnabled: boolean;
  readonly createdMs: number;
  readonly tags: Tags;
  /** The idempotency token of the request that created the query. */
  readonly clientToken?: string;
  /** All runs that were scheduled up to this time have ended or will not take place. */
  readonly scheduledMs: number;
  readonly lastRun?: ScheduledRun;
  /** Failed runs, the newest first. */
  readonly failedRuns: readonly ScheduledRun[];
}
