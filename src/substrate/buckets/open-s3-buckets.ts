/** Loads the S3 SDK lazily, like ../objects/open-s3-objects.ts. */
import type { S3Buckets, S3BucketsOptions } from './s3-buckets.ts';

export async function openS3Buckets(options: S3BucketsOptions): Promise<S3Buckets> {
  const { S3Buckets } = await import('./s3-buckets.ts');
  return new S3Buckets(options);
}
