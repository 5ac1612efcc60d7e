/**
 * The object store interface: immutable blobs under unique keys.
 *
 * A key is written once and its object never changes; a new version gets a new key. An object is in
 * use when a metadata record names it, so nothing depends on the completeness of list().
 *
 * A key consists of one or more segments of [A-Za-z0-9._=-] joined by `/`, and has at most
 * OBJECT_KEY_BYTES_MAX bytes. No segment begins with a dot. checkObjectKey() throws for other keys.
 * A key must not continue another one (`a` and `a/b`), because on a disk the one would be a file
 * and the other would need a directory.
 */
import { assert } from '../../base/assert.ts';
import { OBJECT_KEY_BYTES_MAX } from '../../base/limits/substrate.ts';

export type PutOutcome = 'stored' | 'present';

export interface Objects {
  /**
   * Resolves when the object is durable. `present` means that the key existed, and its object was
   * left unchanged.
   */
  putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome>;
  /**
   * Like putIfAbsent(), for a local file. The file must not change during the call and is always
   * consumed: it is moved if the store is on the same file system.
   */
  putFileIfAbsent(key: string, path: string): Promise<PutOutcome>;
  /**
   * Server-side copy of an object from `source`, which costs this process no traffic or CPU time.
   * Returns undefined if the object is in another store, is missing, or is not readable with these
   * credentials. Implementations without server-side copy omit the method.
   */
  copyIfAbsent?(key: string, source: Objects, sourceKey: string): Promise<PutOutcome | undefined>;
  /**
   * The whole object in one buffer, which is suitable for small objects; undefined if it does not
   * exist.
   */
  get(key: string): Promise<Uint8Array | undefined>;
  /**
   * Writes the object into a new file on the local disk, without syncing it. Returns false if the
   * object does not exist. After an error the caller has to remove the file.
   */
  getFile(key: string, path: string): Promise<boolean>;
  /** Keys that begin with `prefix`, in ascending order of their UTF-16 code units. */
  list(prefix: string): AsyncIterable<string>;
  /** The sum of the sizes of the objects whose keys begin with `prefix`. */
  bytesOf(prefix: string): Promise<number>;
  /** Deletes the object if it exists. */
  delete(key: string): Promise<void>;
  /**
   * The path of the local file with the object, if the implementation uses files, so that DuckDB
   * can read it in place. The result does not show whether the object exists.
   */
  localPath(key: string): string | undefined;
}

/** A store that queries can read. A backup is none, as its files may be encrypted as a whole. */
export interface RangedObjects extends Objects {
  /** Some bytes of the object, or fewer where it ends; undefined if it does not exist. */
  getRange(
    key: string,
    offset: number,
    bytes: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined>;
}

/** A store whose objects can be overwritten, which only re-encrypting a backup does. */
export interface ReplaceableObjects extends RangedObjects {
  /** Like putFileIfAbsent(), but atomically replaces an existing object. */
  replaceFile(key: string, path: string): Promise<void>;
}

/** The read-only subset of Objects. */
export type StoredObjects = Pick<Objects, 'get' | 'list'>;

const KEY = /^[A-Za-z0-9_=-][A-Za-z0-9._=-]*(\/[A-Za-z0-9_=-][A-Za-z0-9._=-]*)*$/;

/**
 * Checks that a key has the form described above. It makes keys safe as paths (no `..`, no absolute
 * paths, no hidden files), as S3 keys and in URLs, without escaping. Clients cannot choose keys, so
 * a wrong one is a bug.
 */
export function checkObjectKey(key: string): void {
  assert(key.length <= OBJECT_KEY_BYTES_MAX && KEY.test(key), `not an object key: ${key}`);
}
