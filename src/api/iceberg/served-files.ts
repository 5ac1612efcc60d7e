/**
 * Serves a table's files, as an S3 bucket, to engines that have credentials for that table.
 *
 * Each request is authorized as the access key that loaded the table, under the table's current
 * name. Whatever would deny a new load of the table therefore denies the next read of a file.
 */
import type { AuditLog, CallerOf } from '../../access/api.ts';
import type { TableId } from '../../base/brand.ts';
import { tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import type { Disk, DiskFile } from '../../host/files/disk.ts';
import { type ByteRange, bytesOf, type OpenFile } from '../../substrate/buckets/api.ts';
import type { GivenBucket, GivenRequest } from '../s3/s3-endpoint.ts';
import { type IcebergDeps, whenCurrent } from './deps.ts';
import { TABLES_BUCKET, type TableFile } from './table-files.ts';
import type { TableKeys } from './table-keys.ts';
import { tableMetadata } from './table-metadata.ts';

export interface GivenFilesOptions {
  readonly keys: TableKeys;
  readonly disk: Disk;
  readonly callerOf: CallerOf;
  /** The account of an access key; undefined if the key is not active. */
  readonly accountOf: (accessKeyId: string) => string | undefined;
  readonly auditLog: AuditLog;
}

const READS: Readonly<Record<string, string>> = { GET: 's3:GetObject', HEAD: 's3:HeadObject' };

export class GivenFiles implements GivenBucket {
  readonly bucket = TABLES_BUCKET;
  readonly #options: GivenFilesOptions;
  #deps: IcebergDeps | undefined;

  constructor(options: GivenFilesOptions) {
    this.#options = options;
  }

  open(deps: IcebergDeps): void {
    this.#deps = deps;
  }

  secretOf(accessKeyId: string): string | undefined {
    return this.#options.keys.secretOf(accessKeyId);
  }

  /** Throws ServiceError, and logs the denial, unless the request may read a file. */
  async authorize({ method, key, accessKeyId, origin, claim }: GivenRequest): Promise<void> {
    const { keys, callerOf, accountOf, auditLog } = this.#options;
    const { catalog } = await whenCurrent(this.#deps);
    const grant = keys.grantOf(accessKeyId ?? '');
    const table = catalog.tableById(Number(key.split('/', 1)[0]) as TableId);
    const name = table && { database: table.database, table: table.name };
    try {
      if (!(method in READS) || table === undefined || name === undefined) throw denied();
      if (accessKeyId !== undefined && grant?.table !== table.id) throw denied();
      const caller = await callerOf(grant?.issuedTo, origin);
      // The table may have been dropped, or given to another account.
      if (catalog.forAccount(caller.accountId).findTable(name)?.id !== table.id) throw denied();
      caller.require('timestream:Select', tableResource(name));
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      const id = grant?.issuedTo ?? claim.accessKeyId;
      const event = { ...claim, operation: READS[method] ?? claim.operation, accessKeyId: id };
      const resource = name && tableResource(name);
      auditLog.refused({ ...event, accountId: accountOf(id), resource }, error.name);
      // The message of a policy's denial would reveal the new name of a renamed table.
      throw error.name === 'AccessDeniedException' ? denied() : error;
    }
  }

  async openFile(key: string): Promise<OpenFile | undefined> {
    const location = `s3://${TABLES_BUCKET}/${key}`;
    const file = this.#deps?.snapshots.file(location);
    if (file !== undefined) return await opened(this.#options.disk, file);
    const listed = this.#deps?.snapshots.listedAt(location);
    return listed && inMemory(location, Buffer.from(JSON.stringify(tableMetadata(listed))));
  }
}

function denied(): ServiceError {
  return new ServiceError('AccessDeniedException', 'Access Denied');
}

function inMemory(location: string, content: Uint8Array): OpenFile {
  async function* read(range?: ByteRange) {
    yield content.subarray(range?.from, range?.until);
  }
  const close = () => Promise.resolve();
  return { etag: location, bytes: content.length, modifiedMs: 0, headers: {}, read, close };
}

/** Open files stay readable even if the snapshot is released. */
async function opened(disk: Disk, { paths, bytes, location, pin }: TableFile): Promise<OpenFile> {
  const pinned = pin?.();
  const files: DiskFile[] = [];
  let closing: Promise<unknown> | undefined;
  const close = async (): Promise<void> => {
    closing ??= Promise.all(files.map((file) => file.close())).finally(pinned?.release);
    await closing;
  };
  try {
    await pinned?.fetch?.();
    for (const path of paths) files.push(await disk.open(path, 'read'));
  } catch (error) {
    await close();
    throw error;
  }
  async function* read({ from, until }: ByteRange = { from: 0, until: bytes }) {
    let start = 0;
    for (const file of files) {
      const end = start + (await file.size());
      const part = { from: Math.max(from, start) - start, until: Math.min(until, end) - start };
      if (part.from < part.until) yield* bytesOf(file, part);
      start = end;
    }
  }
  return { etag: location, bytes, modifiedMs: 0, headers: {}, read, close };
}
