/** Starts the object store in which every cluster of a run gets an account of its own. */
import { SHARED_STORE, startS3Server } from '../support/servers/s3-server.ts';

export async function setup(): Promise<() => Promise<void>> {
  const { endpoint, configuration, dispose } = await startS3Server();
  process.env[SHARED_STORE] = JSON.stringify({ endpoint, configuration });
  return dispose;
}
