/**
 * Loads the code for S3-compatible stores only when a server uses one, because its SDK takes a
 * fifth of a second to load in each thread that imports this folder.
 */
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import type { S3Objects, S3ObjectsOptions } from './s3-objects.ts';

export interface OpenS3Options extends S3ObjectsOptions {
  /**
   * Called with a sentence each time that the store has not answered for a while. Then it is waited
   * for; without this function it is an error.
   */
  readonly onSilence?: (sentence: string) => void;
}

/** Throws UnusableDependency when the bucket does not allow everything that is needed. */
export async function openS3Objects(options: OpenS3Options): Promise<S3Objects> {
  const [{ S3Objects }, { mayPass }] = await Promise.all([
    import('./s3-objects.ts'),
    import('./s3-requests.ts'),
  ]);
  const { onSilence } = options;
  for (;;) {
    try {
      return await S3Objects.open(options);
    } catch (error) {
      const isAway = error instanceof UnusableDependency && mayPass(error.cause);
      if (onSilence === undefined || !isAway) throw error;
      onSilence(error.message);
    }
  }
}
