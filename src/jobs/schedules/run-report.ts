/**
 * Writes the error report of a scheduled query run, in the format and location that Timestream
 * documents:
 *
 *   <ObjectKeyPrefix>/<query>/<invocation, s>/<AUTO|MANUAL>/<trigger, ms>/<report id>
 */
import type { ScheduledQueryEntry, ScheduledRun } from '../../catalog/api.ts';
import { keyUnder, type ReportSink } from '../../magnetic/api.ts';
import type { TargetRecord } from './target-records.ts';

export interface RunError {
  readonly reason: string;
  /** The row of the result, where it could not become a record. */
  readonly rawLine?: string;
  readonly records?: readonly TargetRecord[];
}

/** Writes the report, and resolves with its location. */
export async function putReport(
  sink: ReportSink,
  { definition, id }: ScheduledQueryEntry,
  report: {
    readonly accountId: string;
    readonly errors: readonly RunError[];
    readonly trigger: 'AUTO' | 'MANUAL';
    readonly run: Pick<ScheduledRun, 'invocationMs' | 'triggerMs'>;
    readonly reportId: string;
  },
): Promise<{ readonly bucketName: string; readonly objectKey: string }> {
  const { bucketName, objectKeyPrefix, encryptionOption } =
    definition.errorReportConfiguration.s3Configuration;
  const { errors, trigger, run, reportId } = report;
  const invocation = String(Math.floor(run.invocationMs / 1000));
  const names = [id, invocation, trigger, String(run.triggerMs), reportId];
  const objectKey = keyUnder(objectKeyPrefix, names);
  const text = JSON.stringify({
    reportId,
    errors: errors.map(({ records, ...error }) => ({
      ...error,
      ...(records && { records: records.map(recordJson) }),
    })),
  });
  // The key is that of the whole scheduled query, so it implies nothing about reports.
  const encryption = encryptionOption && { encryptionOption, kmsKeyId: definition.kmsKeyId };
  const location = { account: report.accountId, bucket: bucketName, key: objectKey, encryption };
  await sink.put(location, new TextEncoder().encode(text));
  return { bucketName, objectKey };
}

function recordJson(record: TargetRecord): object {
  return {
    dimensions: record.Dimensions.map(({ Name: name, Value: value }) => ({
      name,
      value,
      dimensionValueType: null,
    })),
    measureName: record.MeasureName,
    measureValue: record.MeasureValue ?? null,
    measureValues:
      record.MeasureValues?.map(({ Name: name, Value: value, Type: type }) => ({
        name,
        value,
        type,
      })) ?? null,
    measureValueType: record.MeasureValueType,
    time: record.Time,
    timeUnit: 'NANOSECONDS',
    version: null,
  };
}
