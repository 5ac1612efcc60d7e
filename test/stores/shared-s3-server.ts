/**
 * The S3 store shared by a test file with several topics. Each topic has its own module and its own
 * buckets.
 */
import { afterAll, beforeAll } from 'vitest';
import { type S3Server, startS3Server } from '../support/servers/s3-server.ts';

export let store: S3Server;
/** Is there from the beginning. */
export const BUCKET = 'tessera';

export function shareS3Server(): void {
  beforeAll(async () => {
    store = await startS3Server();
    await store.newBucket(BUCKET);
  });
  afterAll(async () => await store?.dispose());
}
