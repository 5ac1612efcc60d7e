/**
 * Loads the S3 implementation lazily, because the SDK takes 200 ms to load in every thread that
 * imports it.
 */
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import type { S3Objects, S3ObjectsOptions } from './s3-objects.ts';

export interface OpenS3Options extends S3ObjectsOptions {
  /**
   * Called with a message each time the store has been unreachable for a while, after which opening
   * is retried. Without this callback, an unreachable store is an error.
   */
  readonly onSilence?: (sentence: string) => void;
}

/** Throws UnusableDependency if a required permission on the bucket is missing. */
export async function openS3Objects(options: OpenS3Options): Promise<S3Objects> {
  const [{ S3Objects }, { isTransient }] = await Promise.all([
    import('./s3-objects.ts'),
    import('./s3-requests.ts'),
  ]);
  const { onSilence } = options;
  for (;;) {
    try {
      return await S3Objects.open(options);
    } catch (error) {
      const isUnreachable = error instanceof UnusableDependency && isTransient(error.cause);
      if (onSilence === undefined || !isUnreachable) throw error;
      onSilence(error.message);
    }
  }
}
