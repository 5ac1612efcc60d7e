/**
 * The bucket interface. Buckets hold files that users exchange with the server under keys of their
 * choice: batch load input, UNLOAD results and reports.
 *
 * Unlike an object (../objects/objects.ts), a bucket file can be overwritten, and its key can be
 * any string that S3 allows, including `../` and line breaks. An implementation must escape a key
 * before using it as a path.
 */
export interface BucketFile {
  readonly key: string;
  readonly bytes: number;
  /** Changes whenever the content does. */
  readonly etag: string;
  readonly modifiedMs: number;
}

/** The half-open byte range [from, until) of a file. */
export interface ByteRange {
  readonly from: number;
  readonly until: number;
}

/** The server-side encryption that a user has asked for, in the terms of Timestream's API. */
export interface Encryption {
  /** Without it, a key implies SSE_KMS, and otherwise the bucket's default applies. */
  readonly encryptionOption?: 'SSE_S3' | 'SSE_KMS' | undefined;
  readonly kmsKeyId?: string | undefined;
}

export function encryptionOptionOf(encryption: Encryption = {}): Encryption['encryptionOption'] {
  return encryption.encryptionOption ?? (encryption.kmsKeyId === undefined ? undefined : 'SSE_KMS');
}

export interface Buckets {
  /** Undefined if there is no such file. */
  find(bucket: string, key: string): Promise<BucketFile | undefined>;
  /** Files whose keys begin with `prefix`, in ascending order of their UTF-8 bytes. */
  list(bucket: string, prefix: string): AsyncIterable<BucketFile>;
  /**
   * Throws BucketError `no-file` if there is no such file. With `etag`, all bytes are of that
   * version of the file: the read throws FileChangedError instead of returning those of another
   * one.
   */
  read(bucket: string, key: string, range?: ByteRange, etag?: string): AsyncIterable<Uint8Array>;
  /**
   * Resolves when the file is durable. Atomically replaces an existing file. Throws
   * NoEncryptionError if encryption is asked of a store that has none.
   */
  put(bucket: string, key: string, body: Uint8Array, encryption?: Encryption): Promise<void>;
  /** Like put(), for a file on the local disk. The caller removes that file. */
  putFile(bucket: string, key: string, path: string, encryption?: Encryption): Promise<void>;
  /** Deletes the file if it exists. */
  delete(bucket: string, key: string): Promise<void>;
}

/**
 * Returns an account's buckets, given its 12-digit ID or its name in the catalog. Bucket names are
 * scoped to the account, except in an external store, where all accounts share one namespace.
 */
export type BucketsOf = (account: string) => Buckets;

export type BucketErrorKind = 'no-bucket' | 'no-file' | 'refused' | 'unavailable';

/** A bucket error whose message is shown to the user. */
export class BucketError extends Error {
  readonly kind: BucketErrorKind;

  constructor(kind: BucketErrorKind, message: string) {
    super(message);
    this.name = 'BucketError';
    this.kind = kind;
  }
}

/** The file no longer has the content that its reader has asked for. */
export class FileChangedError extends BucketError {
  constructor(bucket: string, key: string) {
    super('refused', `The file s3://${bucket}/${key} has changed.`);
  }
}

export class NoEncryptionError extends BucketError {
  constructor(bucket: string) {
    super('refused', `The store of the bucket '${bucket}' does not implement encryption.`);
  }
}
