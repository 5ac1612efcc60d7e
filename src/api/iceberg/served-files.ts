/** Serves a table's files, as an S3 bucket, to engines that have credentials for that table. */
import type { Disk } from '../../host/disk.ts';
import { type ByteRange, bytesOf, type OpenFile } from '../../substrate/buckets/api.ts';
import { TABLES_BUCKET, type TableFile } from './table-files.ts';
import type { TableKeys } from './table-keys.ts';
import type { TableSnapshots } from './table-snapshots.ts';

export class GivenFiles {
  readonly bucket = TABLES_BUCKET;
  readonly #keys: TableKeys;
  readonly #disk: Disk;
  #snapshots: TableSnapshots | undefined;

  constructor(keys: TableKeys, disk: Disk) {
    this.#keys = keys;
    this.#disk = disk;
  }

  open(snapshots: TableSnapshots): void {
    this.#snapshots = snapshots;
  }

  secretOf(accessKeyId: string): string | undefined {
    return this.#keys.secretOf(accessKeyId);
  }

  /** Whether the key grants access to this file. Without authentication, all files are readable. */
  allows(accessKeyId: string | undefined, key: string): boolean {
    return accessKeyId === undefined || this.#keys.tableOf(accessKeyId) === key.split('/', 1)[0];
  }

  async openFile(key: string): Promise<OpenFile | undefined> {
    const file = this.#snapshots?.file(`s3://${TABLES_BUCKET}/${key}`);
    return file && (await opened(this.#disk, file));
  }
}

/** Open files stay readable even if the snapshot is released. */
async function opened(disk: Disk, { paths, bytes, location }: TableFile): Promise<OpenFile> {
  const files = await Promise.all(paths.map((path) => disk.open(path, 'read')));
  async function* read({ from, until }: ByteRange = { from: 0, until: bytes }) {
    let start = 0;
    for (const file of files) {
      const end = start + (await file.size());
      const part = { from: Math.max(from, start) - start, until: Math.min(until, end) - start };
      if (part.from < part.until) yield* bytesOf(file, part);
      start = end;
    }
  }
  const close = async () => void (await Promise.all(files.map((file) => file.close())));
  return { etag: location, bytes, modifiedMs: 0, headers: {}, read, close };
}
