/**
 * Public API of this directory: the object store interface (objects.ts) and its implementations.
 */

export { DirectoryObjects } from './directory-objects.ts';
export { InMemoryObjects } from './in-memory-objects.ts';
export type {
  Objects,
  PutOutcome,
  RangedObjects,
  ReplaceableObjects,
  StoredObjects,
} from './objects.ts';
export { checkObjectKey } from './objects.ts';
export { openS3Objects } from './open-s3-objects.ts';
export { ReadOnlyDirectoryObjects } from './read-only-directory-objects.ts';
export type { S3Objects } from './s3-objects.ts';
export type { S3Access } from './s3-requests.ts';
