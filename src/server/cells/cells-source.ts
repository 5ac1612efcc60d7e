/** Reads and replaces the cells file, which is on a disk or at `s3://bucket/key`. */
import { realpathSync, statSync } from 'node:fs';
import { text as textOf } from 'node:stream/consumers';
import { InvalidCells } from '../../cells/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { readText } from '../../host/files/followed-file.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers, within } from '../../host/timers.ts';
import { openS3Buckets } from '../../substrate/buckets/api.ts';

export interface CellsSource {
  readonly isRemote: boolean;
  /** Throws InvalidCells. */
  read(): Promise<string>;
  write(text: string): Promise<void>;
}

const READ_MS_MAX = 5000;

export async function openCellsSource(
  path: string,
  { store, region }: Pick<Config, 'store' | 'region'>,
): Promise<CellsSource> {
  const unreadable = ({ message }: Pick<Error, 'message'>): never => {
    throw new InvalidCells(`the cells file cannot be read: ${message}`);
  };
  const [, bucket, key = ''] = /^s3:\/\/([^/]+)\/(.+)$/.exec(path) ?? [];
  if (bucket === undefined) {
    return {
      isRemote: false,
      read: () => readText(nodeDisk, path).catch(unreadable),
      write: async (text) => replaceFile(realpathSync(path), text, statSync(path).mode),
    };
  }
  const machine = {
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    timers: systemTimers,
  };
  const buckets = await openS3Buckets({
    ...machine,
    access: { endpoint: store?.endpoint, credentials: store?.credentials, region },
  });
  const limit = {
    limitMs: READ_MS_MAX,
    late: () => unreadable({ message: 'its store does not answer' }),
  };
  return {
    isRemote: true,
    read: () => within(systemTimers, limit, textOf(buckets.read(bucket, key)).catch(unreadable)),
    write: (text) => buckets.put(bucket, key, Buffer.from(text)),
  };
}
