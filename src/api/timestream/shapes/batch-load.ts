/** Batch load tasks, in requests and responses. */
import type {
  BatchLoadDefinition,
  BatchLoadEntry,
  CsvConfiguration,
  LoadModel,
} from '../../../catalog/api.ts';
import type { JsonObject } from '../../../http/json.ts';
import { epochSeconds } from './epoch-seconds.ts';
import { TARGET_NAME } from './names.ts';
import { choice, flag, list, long, readRequest, required, structure, text } from './shape.ts';
import { keptForm, wireForm } from './stored-form.ts';

const KEY_PATTERN = "[a-zA-Z0-9|!\\-_*'\\(\\)]([a-zA-Z0-9]|[!\\-_*'\\(\\)\\/.])+";
const BUCKET = text({ min: 3, max: 63, pattern: '[a-z0-9][\\.\\-a-z0-9]{1,61}[a-z0-9]' });
const KEY = text({ min: 1, max: 1024, pattern: KEY_PATTERN });
const COLUMN = text({ min: 1, max: 256 });
const NAME = text({ min: 1 });
const CHARACTER = text({ min: 1, max: 1 });
const SCALAR_TYPES = ['DOUBLE', 'BIGINT', 'BOOLEAN', 'VARCHAR', 'TIMESTAMP'] as const;

const ATTRIBUTES = list(
  structure({
    SourceColumn: required(NAME),
    TargetMultiMeasureAttributeName: NAME,
    MeasureValueType: choice(SCALAR_TYPES),
  }),
  { min: 1 },
);

export const MODEL = {
  TimeColumn: COLUMN,
  TimeUnit: choice(['MILLISECONDS', 'SECONDS', 'MICROSECONDS', 'NANOSECONDS']),
  DimensionMappings: required(
    list(structure({ SourceColumn: NAME, DestinationColumn: NAME }), { min: 1 }),
  ),
  MultiMeasureMappings: structure({
    TargetMultiMeasureName: NAME,
    MultiMeasureAttributeMappings: required(ATTRIBUTES),
  }),
  MixedMeasureMappings: list(
    structure({
      MeasureName: NAME,
      SourceColumn: NAME,
      TargetMeasureName: NAME,
      MeasureValueType: required(choice([...SCALAR_TYPES, 'MULTI'])),
      MultiMeasureAttributeMappings: ATTRIBUTES,
    }),
    { min: 1 },
  ),
  MeasureNameColumn: COLUMN,
};

export const TASK_ID = required(text({ min: 3, max: 32, pattern: '[A-Z0-9]+' }));

export const STATUS = choice([
  'CREATED',
  'IN_PROGRESS',
  'FAILED',
  'SUCCEEDED',
  'PROGRESS_STOPPED',
  'PENDING_RESUME',
]);

export const CSV = structure({
  ColumnSeparator: CHARACTER,
  EscapeChar: CHARACTER,
  QuoteChar: CHARACTER,
  NullValue: text({ min: 1, max: 256 }),
  TrimWhiteSpace: flag,
});

/** The members of CreateBatchLoadTask that define the task. */
export const DEFINITION = {
  DataModelConfiguration: structure({
    DataModel: structure(MODEL),
    DataModelS3Configuration: structure({ BucketName: BUCKET, ObjectKey: KEY }),
  }),
  DataSourceConfiguration: required(
    structure({
      DataSourceS3Configuration: required(
        structure({ BucketName: required(BUCKET), ObjectKeyPrefix: KEY }),
      ),
      CsvConfiguration: CSV,
      DataFormat: required(choice(['CSV'])),
    }),
  ),
  ReportConfiguration: required(
    structure({
      ReportS3Configuration: structure({
        BucketName: required(BUCKET),
        ObjectKeyPrefix: text({ min: 1, max: 928, pattern: KEY_PATTERN }),
        EncryptionOption: choice(['SSE_S3', 'SSE_KMS']),
        KmsKeyId: text({ min: 1, max: 2048 }),
      }),
    }),
  ),
  TargetDatabaseName: TARGET_NAME,
  TargetTableName: TARGET_NAME,
  RecordVersion: long,
};

/** Reads a data model from a file, which may begin with a byte-order mark. */
export function modelFrom(file: Uint8Array): LoadModel {
  const hasMark = file[0] === 0xef && file[1] === 0xbb && file[2] === 0xbf;
  return keptForm(readRequest(hasMark ? file.subarray(3) : file, MODEL));
}

/** Converts a parsed DEFINITION to the catalog's representation. */
export function definitionFrom({
  RecordVersion = 1n,
  ...members
}: {
  readonly RecordVersion: bigint | undefined;
}): BatchLoadDefinition {
  return keptForm({ ...members, RecordVersion: String(RecordVersion) });
}

/** Returns an error message if a file's special characters are invalid. */
export function csvError(csv: CsvConfiguration = {}): string | undefined {
  const { columnSeparator: separator = ',', quoteChar: quote = '"', escapeChar } = csv;
  if (/[\r\n]/.test(separator + quote + (escapeChar ?? ''))) {
    return 'A line break cannot be the separator, the quote or the escape character.';
  }
  return separator === quote || separator === escapeChar
    ? 'The separator has to differ from the quote and the escape character.'
    : undefined;
}

/** An item of ListBatchLoadTasks. */
export function renderListed(task: BatchLoadEntry): JsonObject {
  const { targetDatabaseName, targetTableName } = task.definition;
  return { ...renderState(task), DatabaseName: targetDatabaseName, TableName: targetTableName };
}

export function renderDescribed(task: BatchLoadEntry): JsonObject {
  const { dataSourceConfiguration: source, recordVersion, ...definition } = task.definition;
  return {
    ...wireForm(definition),
    DataSourceConfiguration: { CsvConfiguration: {}, ...wireForm(source) },
    RecordVersion: BigInt(recordVersion),
    ...renderState(task),
    ErrorMessage: task.message,
    ProgressReport: wireForm(task.progress),
  };
}

function renderState({ id, status, resumableUntilMs, ...task }: BatchLoadEntry): JsonObject {
  return {
    TaskId: id,
    TaskStatus: status,
    CreationTime: epochSeconds(task.createdMs),
    LastUpdatedTime: epochSeconds(task.updatedMs),
    ResumableUntil: resumableUntilMs === undefined ? undefined : epochSeconds(resumableUntilMs),
  };
}
