/**
 * Batch load tasks as the catalog holds them. What the client has asked for is kept in the
 * structure of the API, with members that begin with a small letter. Times are milliseconds since
 * the epoch.
 *
 *   CREATED ──► IN_PROGRESS ──┬──► SUCCEEDED | FAILED      all files have been read
 *                   ▲         └──► PROGRESS_STOPPED ──► PENDING_RESUME ─┐
 *                   └───────────────────────────────────────────────────┘
 */
import type { ScalarValueType } from './scheduled-query.ts';

export type BatchLoadStatus =
  | 'CREATED'
  | 'IN_PROGRESS'
  | 'FAILED'
  | 'SUCCEEDED'
  | 'PROGRESS_STOPPED'
  | 'PENDING_RESUME';

export type TimeUnit = 'MILLISECONDS' | 'SECONDS' | 'MICROSECONDS' | 'NANOSECONDS';

export interface LoadAttribute {
  readonly sourceColumn: string;
  readonly targetMultiMeasureAttributeName?: string;
  /** If absent, the type that the table has for the attribute, else DOUBLE. */
  readonly measureValueType?: ScalarValueType;
}

export interface LoadMapping {
  readonly measureValueType: ScalarValueType | 'MULTI';
  readonly measureName?: string;
  readonly sourceColumn?: string;
  readonly targetMeasureName?: string;
  readonly multiMeasureAttributeMappings?: readonly LoadAttribute[];
}

/** How rows of a file become records of the table. */
export interface LoadModel {
  readonly timeColumn?: string;
  readonly timeUnit?: TimeUnit;
  readonly dimensionMappings: readonly {
    readonly sourceColumn?: string;
    readonly destinationColumn?: string;
  }[];
  readonly measureNameColumn?: string;
  readonly multiMeasureMappings?: {
    readonly targetMultiMeasureName?: string;
    readonly multiMeasureAttributeMappings: readonly LoadAttribute[];
  };
  readonly mixedMeasureMappings?: readonly LoadMapping[];
}

export interface CsvConfiguration {
  readonly columnSeparator?: string;
  readonly quoteChar?: string;
  readonly escapeChar?: string;
  readonly nullValue?: string;
  readonly trimWhiteSpace?: boolean;
}

export interface BatchLoadDefinition {
  readonly dataSourceConfiguration: {
    readonly dataSourceS3Configuration: {
      readonly bucketName: string;
      readonly objectKeyPrefix?: string;
    };
    readonly csvConfiguration?: CsvConfiguration;
    readonly dataFormat: 'CSV';
  };
  readonly dataModelConfiguration: {
    readonly dataModel?: LoadModel;
    readonly dataModelS3Configuration?: {
      readonly bucketName?: string;
      readonly objectKey?: string;
    };
  };
  readonly reportConfiguration: {
    readonly reportS3Configuration?: {
      readonly bucketName: string;
      readonly objectKeyPrefix?: string;
      readonly encryptionOption?: 'SSE_S3' | 'SSE_KMS';
      readonly kmsKeyId?: string;
    };
  };
  readonly targetDatabaseName: string;
  readonly targetTableName: string;
  /** Decimal digits, as JSON has no integers of 64 bits. */
  readonly recordVersion: string;
}

export interface LoadProgress {
  readonly recordsProcessed: number;
  readonly recordsIngested: number;
  readonly parseFailures: number;
  readonly recordIngestionFailures: number;
  readonly fileFailures: number;
  readonly bytesMetered: number;
}

/** How far a task has come: everything before this place is stored, or counted as a failure. */
export interface LoadPosition {
  readonly key: string;
  readonly etag: string;
  /** Bytes of the file, as UTF-8, that have been read, and the lines in them. */
  readonly bytes: number;
  readonly lines: number;
}

/** A reason for which something was not loaded. */
export interface LoadError {
  /** The key of the file; absent where the reason concerns the whole task. */
  readonly file?: string;
  readonly reason: string;
  /** First and last line of each range, ascending, from 1. */
  readonly lines: readonly (readonly [number, number])[];
}

export interface BatchLoadEntry {
  /** 32 upper-case hexadecimal digits. */
  readonly id: string;
  readonly definition: BatchLoadDefinition;
  /** The data model of the definition, or what its file in a bucket has said. */
  readonly model: LoadModel;
  readonly clientToken?: string;
  /** Id of the user for whom the task runs; absent for the account's owner. */
  readonly creator?: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly status: BatchLoadStatus;
  readonly progress: LoadProgress;
  /** Absent before the first file. */
  readonly place?: LoadPosition;
  /** What the report will tell. It is forgotten when the task has ended. */
  readonly faults: readonly LoadError[];
  readonly message?: string;
  /** Only for a task that has stopped. */
  readonly resumableUntilMs?: number;
}

export interface CreateBatchLoad {
  /** Id of the user for whom the task runs; undefined for the account's owner. */
  readonly creator?: string | undefined;
  readonly definition: BatchLoadDefinition;
  readonly model: LoadModel;
  readonly clientToken?: string;
}

/** What a step of a task changes. `faults` are added to those that there are. */
export interface BatchLoadStep
  extends Pick<
    BatchLoadEntry,
    'status' | 'progress' | 'place' | 'faults' | 'message' | 'resumableUntilMs'
  > {}

export function isOver({ status }: Pick<BatchLoadEntry, 'status'>): boolean {
  return status === 'SUCCEEDED' || status === 'FAILED';
}
