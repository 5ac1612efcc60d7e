/**
 * S3 bucket and object settings that this server does not support. Tools read them before they
 * copy, list or delete, so each returns S3's response for an unset value. Attempts to change them
 * are rejected by request-rule.ts.
 */
import type { S3Call, S3Operation, S3Response } from './call.ts';
import { type S3Code, S3Error } from './s3-error.ts';
import { type XmlMembers, xmlOf } from './xml.ts';

type Level = S3Operation['form'][1];
type Run = S3Operation['run'];

/** Throws S3Error if there is no such bucket or file. */
async function requireThere({ buckets, bucket, key }: S3Call): Promise<void> {
  await buckets.requireBucket(bucket);
  if (key !== '' && (await buckets.find(bucket, key)) === undefined) {
    throw new S3Error('NoSuchKey', 'The specified key does not exist.');
  }
}

function always(root: string, members: XmlMembers): Run {
  return async (call): Promise<S3Response> => {
    await requireThere(call);
    return { body: xmlOf(root, members) };
  };
}

function never(code: S3Code, message: string): Run {
  return async (call) => {
    await requireThere(call);
    throw new S3Error(code, message);
  };
}

async function removeNothing(call: S3Call): Promise<S3Response> {
  await requireThere(call);
  return { status: 204 };
}

const NO_POLICY = never('NoSuchBucketPolicy', 'The bucket policy does not exist');
const NO_LOCK = never('InvalidRequest', 'Bucket is missing Object Lock Configuration');
const BLOCKED = {
  BlockPublicAcls: true,
  IgnorePublicAcls: true,
  BlockPublicPolicy: true,
  RestrictPublicBuckets: true,
};

/** The parameter, the operation, its response, and the policy action if it is named differently. */
const QUESTIONS: readonly (readonly [Level, string, string, Run, string?])[] = [
  ['bucket', 'versioning', 'GetBucketVersioning', always('VersioningConfiguration', {})],
  ['bucket', 'tagging', 'GetBucketTagging', never('NoSuchTagSet', 'The TagSet does not exist')],
  ['bucket', 'policy', 'GetBucketPolicy', NO_POLICY],
  ['bucket', 'policyStatus', 'GetBucketPolicyStatus', NO_POLICY],
  [
    'bucket',
    'lifecycle',
    'GetBucketLifecycleConfiguration',
    never('NoSuchLifecycleConfiguration', 'The lifecycle configuration does not exist'),
    'GetLifecycleConfiguration',
  ],
  [
    'bucket',
    'cors',
    'GetBucketCors',
    never('NoSuchCORSConfiguration', 'The CORS configuration does not exist'),
    'GetBucketCORS',
  ],
  [
    'bucket',
    'website',
    'GetBucketWebsite',
    never(
      'NoSuchWebsiteConfiguration',
      'The specified bucket does not have a website configuration',
    ),
  ],
  [
    'bucket',
    'encryption',
    'GetBucketEncryption',
    never(
      'ServerSideEncryptionConfigurationNotFoundError',
      'The server side encryption configuration was not found',
    ),
    'GetEncryptionConfiguration',
  ],
  [
    'bucket',
    'replication',
    'GetBucketReplication',
    never('ReplicationConfigurationNotFoundError', 'The replication configuration was not found'),
    'GetReplicationConfiguration',
  ],
  [
    'bucket',
    'object-lock',
    'GetObjectLockConfiguration',
    never(
      'ObjectLockConfigurationNotFoundError',
      'Object Lock configuration does not exist for this bucket',
    ),
    'GetBucketObjectLockConfiguration',
  ],
  [
    'bucket',
    'publicAccessBlock',
    'GetPublicAccessBlock',
    always('PublicAccessBlockConfiguration', BLOCKED),
    'GetBucketPublicAccessBlock',
  ],
  [
    'bucket',
    'ownershipControls',
    'GetBucketOwnershipControls',
    always('OwnershipControls', { Rule: { ObjectOwnership: 'BucketOwnerEnforced' } }),
  ],
  [
    'bucket',
    'accelerate',
    'GetBucketAccelerateConfiguration',
    always('AccelerateConfiguration', {}),
    'GetAccelerateConfiguration',
  ],
  [
    'bucket',
    'requestPayment',
    'GetBucketRequestPayment',
    always('RequestPaymentConfiguration', { Payer: 'BucketOwner' }),
  ],
  ['bucket', 'logging', 'GetBucketLogging', always('BucketLoggingStatus', {})],
  [
    'bucket',
    'notification',
    'GetBucketNotificationConfiguration',
    always('NotificationConfiguration', {}),
    'GetBucketNotification',
  ],
  ['object', 'tagging', 'GetObjectTagging', always('Tagging', { TagSet: {} })],
  ['object', 'legal-hold', 'GetObjectLegalHold', NO_LOCK],
  ['object', 'retention', 'GetObjectRetention', NO_LOCK],
];

/** Deleting an unset value is a no-op. */
const REMOVALS: readonly (readonly [Level, string, string, string?])[] = [
  ['bucket', 'tagging', 'DeleteBucketTagging', 'PutBucketTagging'],
  ['bucket', 'policy', 'DeleteBucketPolicy'],
  ['bucket', 'lifecycle', 'DeleteBucketLifecycle', 'PutLifecycleConfiguration'],
  ['bucket', 'cors', 'DeleteBucketCors', 'PutBucketCORS'],
  ['bucket', 'website', 'DeleteBucketWebsite'],
  ['bucket', 'encryption', 'DeleteBucketEncryption', 'PutEncryptionConfiguration'],
  ['bucket', 'replication', 'DeleteBucketReplication', 'PutReplicationConfiguration'],
  ['object', 'tagging', 'DeleteObjectTagging'],
];

export const SETTING_OPERATIONS: readonly S3Operation[] = [
  ...QUESTIONS.map(([level, parameter, name, run, action = name]): S3Operation => {
    const query = level === 'object' ? ['versionId'] : [];
    return { name, action, form: ['GET', level, parameter], run, query };
  }),
  ...REMOVALS.map(([level, parameter, name, action = name]): S3Operation => {
    const query = level === 'object' ? ['versionId'] : [];
    return { name, action, form: ['DELETE', level, parameter], run: removeNothing, query };
  }),
];
