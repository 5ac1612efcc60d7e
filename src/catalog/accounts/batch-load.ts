/**
 * The catalog entries of batch load tasks. The client's request is stored in the API's structure,
 * with camelCase field names. Times are milliseconds since the epoch.
 *
 *   CREATED ──► IN_PROGRESS ──┬──► SUCCEEDED | FAILED      all files have been read
 *                   ▲         └──► PROGRESS_STOPPED ──► PENDING_RESUME ─┐
 *                   └───────────────────────────────────────────────────┘
 */
import type { ScalarValueType } from './scheduled-query.ts';

export type BatchLoadStatus =
  'CREATED' | 'IN_PROGRESS' | 'FAILED' | 'SUCCEEDED' | 'PROGRESS_STOPPED' | 'PENDING_RESUME';

export type TimeUnit = 'MILLISECONDS' | 'SECONDS' | 'MICROSECONDS' | 'NANOSECONDS';

export interface LoadAttribute {
  readonly sourceColumn: string;
  readonly targetMultiMeasureAttributeName?: string;
  /** Defaults to the attribute's type in the table, or DOUBLE for a new attribute. */
  readonly measureValueType?: ScalarValueType;
}

export interface LoadMapping {
  readonly measureValueType: ScalarValueType | 'MULTI';
  readonly measureName?: string;
  readonly sourceColumn?: string;
  readonly targetMeasureName?: string;
  readonly multiMeasureAttributeMappings?: readonly LoadAttribute[];
}

/** Maps the rows of a file to records of the table. */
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
  /** A decimal string, because JSON has no 64-bit integers. */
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

/** A file of a task, as it was when the task started. */
export interface LoadFile {
  readonly key: string;
  readonly etag: string;
  readonly bytes: number;
}

/** A task's checkpoint: everything before it is stored or counted as a failure. */
export interface LoadPosition {
  readonly key: string;
  readonly etag: string;
  /** The number of UTF-8 bytes and of lines read so far. */
  readonly bytes: number;
  readonly lines: number;
}

/** An entry of the task's error report. */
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
  /** The data model, either inline in the definition or read from its file in a bucket. */
  readonly model: LoadModel;
  readonly clientToken?: string;
  /** Id of the user for whom the task runs; absent for the account's owner. */
  readonly creator?: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly status: BatchLoadStatus;
  readonly progress: LoadProgress;
  /**
   * The files to load, in key order. They are recorded before the first row is written, and dropped
   * when the task finishes. Release 0.6.0 neither records nor reads them.
   */
  readonly files?: readonly LoadFile[];
  /** Absent before the first file. */
  readonly place?: LoadPosition;
  /** Errors collected for the report. Cleared when the task finishes. */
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

/**
 * A progress update for a task. `faults` are appended, and without `files` the recorded ones stay.
 */
export interface BatchLoadStep
  extends Pick<
    BatchLoadEntry,
    'status' | 'progress' | 'files' | 'place' | 'faults' | 'message' | 'resumableUntilMs'
  > {}

export function isFinished({ status }: Pick<BatchLoadEntry, 'status'>): boolean {
  return status === 'SUCCEEDED' || status === 'FAILED';
}
