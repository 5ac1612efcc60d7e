/**
 * Requests may name a place in a bucket where the server is to write reports. Whoever names it has
 * to be allowed to write there.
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
