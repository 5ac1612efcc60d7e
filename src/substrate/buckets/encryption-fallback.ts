/**
 * Stores a file unencrypted, and tells of it, if its store has no encryption at all. Programs that
 * were written for Amazon Timestream ask for it as a matter of course, and must work with any
 * store. Any other refusal, such as that of an unknown key, remains an error.
 */
import { type Buckets, type Encryption, NoEncryptionError } from './buckets.ts';

export function withEncryptionFallback(store: Buckets, warn: (bucket: string) => void): Buckets {
  const put =
    <Content>(
      write: (
        bucket: string,
        key: string,
        content: Content,
        encryption?: Encryption,
      ) => Promise<void>,
    ) =>
    async (bucket: string, key: string, content: Content, encryption?: Encryption) => {
      try {
        await write.call(store, bucket, key, content, encryption);
      } catch (error) {
        if (!(error instanceof NoEncryptionError)) throw error;
        await write.call(store, bucket, key, content);
        warn(bucket);
      }
    };
  return {
    find: (bucket, key) => store.find(bucket, key),
    list: (bucket, prefix) => store.list(bucket, prefix),
    read: (bucket, key, range, etag) => store.read(bucket, key, range, etag),
    put: put(store.put),
    putFile: put(store.putFile),
    delete: (bucket, key) => store.delete(bucket, key),
  };
}
