/** Restricts an account to the buckets of an external store that it is allowed to use. */
import {
  BucketError,
  type BucketFile,
  type Buckets,
  type ByteRange,
  type Encryption,
} from './buckets.ts';

export class RestrictedBuckets implements Buckets {
  readonly #store: Buckets;
  readonly #isAllowed: (bucket: string) => boolean;

  constructor(store: Buckets, isAllowed: (bucket: string) => boolean) {
    this.#store = store;
    this.#isAllowed = isAllowed;
  }

  async find(bucket: string, key: string): Promise<BucketFile | undefined> {
    return await this.#storeFor(bucket).find(bucket, key);
  }

  async *list(bucket: string, prefix: string): AsyncGenerator<BucketFile> {
    yield* this.#storeFor(bucket).list(bucket, prefix);
  }

  async *read(
    bucket: string,
    key: string,
    range?: ByteRange,
    etag?: string,
  ): AsyncGenerator<Uint8Array> {
    yield* this.#storeFor(bucket).read(bucket, key, range, etag);
  }

  async put(bucket: string, key: string, body: Uint8Array, encryption?: Encryption): Promise<void> {
    await this.#storeFor(bucket).put(bucket, key, body, encryption);
  }

  async putFile(bucket: string, key: string, path: string, encryption?: Encryption): Promise<void> {
    await this.#storeFor(bucket).putFile(bucket, key, path, encryption);
  }

  async delete(bucket: string, key: string): Promise<void> {
    await this.#storeFor(bucket).delete(bucket, key);
  }

  /** Returns the store, or throws if the account may not use this bucket. */
  #storeFor(bucket: string): Buckets {
    if (this.#isAllowed(bucket)) return this.#store;
    const text = `The bucket '${bucket}' is not one that the account may use (--account-buckets).`;
    throw new BucketError('refused', text);
  }
}
