/**
 * A request may name a bucket location for the server's reports. The caller must have write
 * permission for that location.
 */
import type { Caller } from '../../base/caller.ts';

interface ReportLocation {
  readonly bucketName?: string;
  readonly objectKeyPrefix?: string;
}

export function requireReports(caller: Caller, location: ReportLocation | undefined): void {
  if (location?.bucketName === undefined) return;
  caller.require('s3:PutObject', `${location.bucketName}/${location.objectKeyPrefix ?? ''}`);
}
