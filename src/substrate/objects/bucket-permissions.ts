/**
 * Checks at startup that a member has every permission it needs on its bucket. Otherwise a missing
 * permission would surface only at the first seal. The cluster guide lists the same actions as a
 * policy.
 */
import {
  AbortMultipartUploadCommand,
  CreateMultipartUploadCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  S3ServiceException,
} from '@aws-sdk/client-s3';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { errorStatusOf, type S3Requests } from './s3-requests.ts';

type Action =
  's3:PutObject' | 's3:GetObject' | 's3:DeleteObject' | 's3:ListBucket' | 's3:AbortMultipartUpload';

const FORBIDDEN = 403;
/** These errors have the same status, but their cause is not a missing permission. */
const WRONG_KEYS = ['SignatureDoesNotMatch', 'InvalidAccessKeyId'];

export interface BucketProbe {
  readonly requests: S3Requests;
  readonly bucket: string;
  /** The key prefix of all objects of the cell. */
  readonly prefix: string;
  /** The key of the probe object, which must exist. */
  readonly name: string;
}

/** Checks all actions but PutObject, which has already succeeded. Throws UnusableDependency. */
export async function checkBucketPermissions(probe: BucketProbe): Promise<void> {
  const { requests, bucket: Bucket, prefix, name } = probe;
  const { client } = requests;
  // This object never exists. A store checks the permission to delete it first.
  const absent = { Bucket, Key: `${name}-none` };
  const read = async () => {
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: name }));
    await Body?.transformToByteArray();
  };
  const list = () => client.send(new ListObjectsV2Command({ Bucket, Prefix: prefix, MaxKeys: 1 }));
  const upload = async () => {
    const { UploadId } = await client.send(new CreateMultipartUploadCommand(absent));
    await client.send(new AbortMultipartUploadCommand({ ...absent, UploadId }));
  };
  await Promise.all([
    requirePermission(probe, 's3:GetObject', () => requests.try(read)),
    requirePermission(probe, 's3:ListBucket', () => requests.try(list)),
    requirePermission(probe, 's3:DeleteObject', () => requests.delete(absent)),
    requirePermission(probe, 's3:AbortMultipartUpload', () => requests.try(upload)),
  ]);
}

/** Throws UnusableDependency if the request fails, naming `action` if it was denied. */
export async function requirePermission<T>(
  { bucket }: Pick<BucketProbe, 'bucket'>,
  action: Action,
  request: () => Promise<T>,
): Promise<T> {
  try {
    return await request();
  } catch (cause) {
    const { name, message } = cause as Error;
    const isForbidden = errorStatusOf(cause) === FORBIDDEN && !WRONG_KEYS.includes(name);
    const what = isForbidden
      ? `its store refuses ${action} to these credentials (${name}); ` +
        'what members need to be allowed is listed in docs/guides/cluster.md'
      : `${name}: ${message}${hint(cause)}`;
    throw new UnusableDependency(`the bucket ${bucket} cannot be used: ${what}`, { cause });
  }
}

function hint(error: unknown): string {
  if (!(error instanceof S3ServiceException)) return '; see --s3-endpoint';
  if (WRONG_KEYS.includes(error.name)) return '; see --s3-access-key and --s3-secret-key';
  return '; see --bucket and --region';
}
