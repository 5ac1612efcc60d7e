/**
 * The S3-compatible store of a development cluster: a single server's bucket implementation
 * (substrate/buckets) on its own port. It holds the cluster's objects and users' files.
 *
 *   <folder>/buckets/<bucket>/…
 *
 * Requests are not authenticated, so the store listens on 127.0.0.1 only.
 */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Callers } from '../../access/api.ts';
import { S3Endpoint } from '../../api/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { removeDirectory } from '../../host/files/scratch-directory.ts';
import type { Logger } from '../../host/logger.ts';
import { systemRandom } from '../../host/random.ts';
import { type AdoptedFile, DirectoryBuckets } from '../../substrate/buckets/api.ts';
import { ReadOnlyDirectoryObjects } from '../../substrate/objects/api.ts';

export interface ObjectStore {
  readonly endpoint: string;
  stop(): Promise<void>;
}

export interface ObjectStoreOptions {
  /** Only one store may use a directory at a time. */
  readonly directory: string;
  readonly region: string;
  /** The bucket of the cluster, which is created. */
  readonly bucket: string;
  readonly logger: Pick<Logger, 'error'>;
}

/** Opens the store on a free port. */
export async function openObjectStore(options: ObjectStoreOptions): Promise<ObjectStore> {
  const { directory, region, bucket, logger } = options;
  const buckets = await DirectoryBuckets.open({
    directory: join(directory, 'buckets'),
    disk: nodeDisk,
    random: systemRandom,
    hasCapacity: () => true,
  });
  await buckets.create(bucket);
  // Version 0.2 kept objects in another directory, with a slightly different layout.
  const earlier = join(directory, 'objects');
  await buckets.adoptOnce('objects', earlierFiles(earlier));
  await removeDirectory(earlier);
  const s3 = new S3Endpoint({
    region,
    logger,
    hosts: ['localhost'],
    secretOf: undefined,
    callerOf: new Callers({ keys: [], accountId: '000000000000', areVerified: false }).callerOf,
    serves: () => true,
  });
  s3.open(() => buckets);
  const server = createServer((request, response) => {
    const exchange = { request, response, operation: s3.operation, closeIfDraining() {} };
    s3.serve(exchange).catch((err: unknown) => {
      logger.error({ err, method: request.method, url: request.url }, 'the store failed');
      response.destroy();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  return {
    endpoint: `http://127.0.0.1:${port}`,
    async stop() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}

/** Names that began with a dot had a `=` in front. */
async function* earlierFiles(directory: string): AsyncGenerator<AdoptedFile> {
  const objects = new ReadOnlyDirectoryObjects(nodeDisk, directory);
  for await (const name of objects.list('')) {
    const [bucket = '', ...segments] = name.split('/');
    const key = segments.map((segment) => segment.replace(/^=/, '')).join('/');
    yield { bucket, key, path: objects.localPath(name) };
  }
}
