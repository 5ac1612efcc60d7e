/**
 * Writes the error report of a scheduled query run, in the format and location that Timestream
 * documents:
 *
 *   <ObjectKeyPrefix>/<query>/<invocation, s>/<AUTO|MANUAL>/<trigger, ms>/<report id>
 */

import type { ScheduledQueryEntry, ScheduledRun } from '../../catalog/api.ts';
import type { TypedRecord } from '../../ingest/api.ts';
import { MULTI, WIRE_TYPES } from '../../ingest/api.ts';
import { keyUnder, type ReportSink } from '../../magnetic/api.ts';
import { formatDouble } from '../../query/functions/api.ts';

export interface RunError {
  readonly reason: string;
  /** The row of the result, where it could not become a record. */
  readonly rawLine?: string;
  readonly records?: readonly TypedRecord[];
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

function recordJson({ series, shape, values, time }: TypedRecord): object {
  const measures = values.map((value, at) => ({
    name: shape.names[at],
    value: typeof value === 'number' ? formatDouble(value) : String(value),
    type: WIRE_TYPES[shape.types[at]!],
  }));
  return {
    dimensions: series
      .dimensions()
      .map((dimension) => ({ ...dimension, dimensionValueType: null })),
    measureName: series.form.measureName,
    measureValue: shape.type === MULTI ? null : measures[0]?.value,
    measureValues: shape.type === MULTI ? measures : null,
    measureValueType: WIRE_TYPES[shape.type],
    time: String(time),
    timeUnit: 'NANOSECONDS',
    version: null,
  };
}
