/** Writes the error report of a task, as Timestream documents it, to `<prefix>/<task id>/…`. */
import type { BatchLoadEntry, LoadError } from '../../catalog/api.ts';
import { keyUnder } from '../../magnetic/api.ts';
import type { Buckets } from '../../substrate/buckets/api.ts';

const FILE_NAME = 'error-report.json';

/** Returns the address of the report; undefined if the client has named no bucket. */
export async function putLoadReport(
  buckets: Pick<Buckets, 'put'>,
  { id, definition }: BatchLoadEntry,
  errors: readonly LoadError[],
): Promise<string | undefined> {
  const { reportS3Configuration: location } = definition.reportConfiguration;
  if (location === undefined) return undefined;
  const key = keyUnder(location.objectKeyPrefix, [id, FILE_NAME]);
  const report = JSON.stringify(reportOf(id, errors), undefined, 2);
  await buckets.put(location.bucketName, key, new TextEncoder().encode(report), location);
  return `s3://${location.bucketName}/${key}`;
}

function reportOf(taskId: string, problems: readonly LoadError[]): object {
  const files = new Map<string, object[]>();
  for (const { file, reason, lines: lineRanges } of problems) {
    if (file === undefined) continue;
    files.set(file, [...(files.get(file) ?? []), { reason, lineRanges }]);
  }
  return {
    taskId,
    taskErrors: problems.filter(({ file }) => file === undefined).map(({ reason }) => ({ reason })),
    fileErrors: [...files].map(([fileName, errors]) => ({ fileName, errors })),
  };
}
