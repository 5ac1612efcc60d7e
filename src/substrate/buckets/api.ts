/** Public API of this directory: the bucket interface (buckets.ts) and its implementations. */

export {
  BucketError,
  type BucketErrorKind,
  type BucketFile,
  type Buckets,
  type BucketsOf,
  type ByteRange,
  type Encryption,
  FileChangedError,
} from './buckets.ts';
export {
  type AdoptedFile,
  DirectoryBuckets,
  type DirectoryBucketsOf,
  type OpenFile,
} from './directory-buckets.ts';
export { withEncryptionFallback } from './encryption-fallback.ts';
export { bytesOf } from './file-bytes.ts';
export type { FileHeaders, FileMetadata } from './file-metadata.ts';
export { openS3Buckets } from './open-s3-buckets.ts';
export { RestrictedBuckets } from './restricted-buckets.ts';
export type { S3Buckets } from './s3-buckets.ts';
export type { StagedFile, StagingArea } from './staging-area.ts';
