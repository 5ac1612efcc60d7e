/**
 * The table of supported S3 operations: how each is identified in a request, and which query
 * parameters and headers it accepts. request-rule.ts rejects all others.
 */
import type { Caller } from '../../base/caller.ts';
import {
  createBucket,
  deleteBucket,
  getAcl,
  getBucketLocation,
  headBucket,
  listBuckets,
} from './bucket-operations.ts';
import { SETTING_OPERATIONS } from './bucket-settings.ts';
import type { S3Call, S3Operation } from './call.ts';
import { listObjects, listObjectsV2, listVersions } from './list-objects.ts';
import { listUploads } from './list-uploads.ts';
import { getAttributes, getObject, headObject, REPLACEABLE } from './read-file.ts';
import { S3Error } from './s3-error.ts';
import type { Target } from './target.ts';
import {
  abortUpload,
  completeUpload,
  copyPart,
  createUpload,
  listParts,
  uploadPart,
} from './uploads.ts';
import { copyObject, deleteObject, deleteObjects, putObject } from './write-file.ts';

const COPY = 'x-amz-copy-source';
const READING = ['range', 'if-*', 'x-amz-checksum-mode'];
const REPLACING = ['if-match', 'if-none-match'];
/** Attributes accepted for a new file. Some are accepted only with their default value. */
const OF_NEW_FILE = [
  'x-amz-meta-*',
  'x-amz-acl',
  'x-amz-grant-*',
  'x-amz-storage-class',
  'x-amz-tagging',
  'x-amz-object-lock-*',
];
const OF_COPY = [COPY, `${COPY}-if-*`, 'x-amz-source-expected-bucket-owner'];
const OF_LIST = ['prefix', 'delimiter', 'max-keys', 'encoding-type'];
const OF_FILE = ['versionId', 'partNumber', ...REPLACEABLE.map((name) => `response-${name}`)];
const IN_LIST = ['x-amz-optional-object-attributes'];

const OPERATIONS: readonly S3Operation[] = [
  {
    name: 'ListBuckets',
    action: 'ListAllMyBuckets',
    run: listBuckets,
    form: ['GET', 'service'],
    query: ['prefix', 'max-buckets', 'continuation-token', 'bucket-region'],
  },
  { name: 'GetBucketLocation', form: ['GET', 'bucket', 'location'], run: getBucketLocation },
  { name: 'GetBucketAcl', form: ['GET', 'bucket', 'acl'], run: getAcl },
  {
    name: 'ListMultipartUploads',
    action: 'ListBucketMultipartUploads',
    run: listUploads,
    form: ['GET', 'bucket', 'uploads'],
    query: [
      'prefix',
      'delimiter',
      'encoding-type',
      'max-uploads',
      'key-marker',
      'upload-id-marker',
    ],
  },
  {
    name: 'ListObjectVersions',
    action: 'ListBucketVersions',
    run: listVersions,
    form: ['GET', 'bucket', 'versions'],
    query: [...OF_LIST, 'key-marker', 'version-id-marker'],
    headers: IN_LIST,
  },
  {
    name: 'ListObjectsV2',
    action: 'ListBucket',
    run: listObjectsV2,
    form: ['GET', 'bucket', 'list-type'],
    // `metadata` is a MinIO extension, which Amazon S3 ignores too.
    query: [...OF_LIST, 'continuation-token', 'start-after', 'fetch-owner', 'metadata'],
    headers: IN_LIST,
  },
  ...SETTING_OPERATIONS,
  {
    name: 'ListObjects',
    action: 'ListBucket',
    run: listObjects,
    form: ['GET', 'bucket'],
    query: [...OF_LIST, 'marker'],
    headers: IN_LIST,
  },
  { name: 'HeadBucket', action: 'ListBucket', form: ['HEAD', 'bucket'], run: headBucket },
  {
    name: 'CreateBucket',
    form: ['PUT', 'bucket'],
    run: createBucket,
    headers: [
      'x-amz-acl',
      'x-amz-grant-*',
      'x-amz-object-ownership',
      'x-amz-bucket-object-lock-enabled',
    ],
  },
  { name: 'DeleteBucket', form: ['DELETE', 'bucket'], run: deleteBucket },
  {
    name: 'DeleteObjects',
    form: ['POST', 'bucket', 'delete'],
    run: deleteObjects,
    headers: ['x-amz-checksum-*', 'x-amz-bypass-governance-retention'],
  },
  {
    name: 'GetObjectAcl',
    form: ['GET', 'object', 'acl'],
    run: getAcl,
    query: ['versionId'],
  },
  {
    name: 'GetObjectAttributes',
    action: 'GetObject',
    run: getAttributes,
    form: ['GET', 'object', 'attributes'],
    query: ['versionId'],
    headers: ['x-amz-object-attributes', 'x-amz-max-parts', 'x-amz-part-number-marker'],
  },
  {
    name: 'ListParts',
    action: 'ListMultipartUploadParts',
    run: listParts,
    form: ['GET', 'object', 'uploadId'],
    query: ['max-parts', 'part-number-marker'],
  },
  {
    name: 'GetObject',
    form: ['GET', 'object'],
    run: getObject,
    query: OF_FILE,
    headers: READING,
  },
  {
    name: 'HeadObject',
    action: 'GetObject',
    form: ['HEAD', 'object'],
    run: headObject,
    query: OF_FILE,
    headers: READING,
  },
  {
    name: 'UploadPartCopy',
    action: 'PutObject',
    run: copyPart,
    form: ['PUT', 'object', `uploadId ${COPY}`],
    query: ['partNumber'],
    headers: [...OF_COPY, `${COPY}-range`],
  },
  {
    name: 'UploadPart',
    action: 'PutObject',
    run: uploadPart,
    form: ['PUT', 'object', 'uploadId'],
    query: ['partNumber'],
    headers: ['x-amz-checksum-*'],
  },
  {
    name: 'CopyObject',
    action: 'PutObject',
    run: copyObject,
    form: ['PUT', 'object', COPY],
    headers: [
      ...OF_COPY,
      ...REPLACING,
      ...OF_NEW_FILE,
      'x-amz-checksum-algorithm',
      'x-amz-metadata-directive',
      'x-amz-tagging-directive',
    ],
  },
  {
    name: 'PutObject',
    form: ['PUT', 'object'],
    run: putObject,
    headers: [...REPLACING, ...OF_NEW_FILE, 'x-amz-checksum-*'],
  },
  {
    name: 'AbortMultipartUpload',
    run: abortUpload,
    form: ['DELETE', 'object', 'uploadId'],
  },
  {
    name: 'DeleteObject',
    form: ['DELETE', 'object'],
    run: deleteObject,
    query: ['versionId'],
    headers: [
      'if-match',
      'x-amz-if-match-last-modified-time',
      'x-amz-if-match-size',
      'x-amz-bypass-governance-retention',
    ],
  },
  {
    name: 'CreateMultipartUpload',
    action: 'PutObject',
    run: createUpload,
    form: ['POST', 'object', 'uploads'],
    headers: [...OF_NEW_FILE, 'x-amz-checksum-algorithm', 'x-amz-checksum-type'],
  },
  {
    name: 'CompleteMultipartUpload',
    action: 'PutObject',
    run: completeUpload,
    form: ['POST', 'object', 'uploadId'],
    headers: [...REPLACING, 'x-amz-checksum-*', 'x-amz-mp-object-size'],
  },
];

/**
 * Throws AccessDeniedException unless the caller is authorized. Resources other than the request's
 * own bucket and key (files to delete, a copy source) are authorized by the operation itself.
 */
export function requireOperation(
  { name, action = name }: S3Operation,
  { bucket, key, query }: Target,
  caller: Caller,
): void {
  if (name === 'DeleteObjects') return;
  const resource = bucket === '' ? '*' : key === '' ? bucket : `${bucket}/${key}`;
  const prefix = query.get('prefix') ?? '';
  caller.require(`s3:${action}`, resource, key === '' ? { prefix } : {});
}

/** Throws S3Error for unsupported methods. */
export function operationOf(
  method: string,
  { bucket, key, query }: Target,
  headers: S3Call['headers'],
): S3Operation {
  const level = bucket === '' ? 'service' : key === '' ? 'bucket' : 'object';
  const isGiven = (name: string) => (name === COPY ? headers[name] !== undefined : query.has(name));
  const found = OPERATIONS.find(
    ({ form: [each, about, marks] }) =>
      each === method &&
      about === level &&
      (marks === undefined || marks.split(' ').every(isGiven)),
  );
  if (found !== undefined) return found;
  const what = `${method} for ${level === 'service' ? 'all buckets' : `a ${level}`}`;
  throw new S3Error('NotImplemented', `The buckets of this server do not answer ${what}.`);
}
