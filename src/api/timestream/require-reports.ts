/**
 * A request may name a bucket location for the server's reports. The caller must have write
 * permission for that location.
 */
import type { Caller } from '../../base/caller.ts';

interface ReportPlace {
  readonly bucketName?: string;
  readonly objectKeyPrefix?: string;
}

export function requireReports(caller: Caller, place: ReportPlace | undefined): void {
  if (place?.bucketName === undefined) return;
  caller.require('s3:PutObject', `${place.bucketName}/${place.objectKeyPrefix ?? ''}`);
}
