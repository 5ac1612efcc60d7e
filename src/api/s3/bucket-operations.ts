/** Operations on buckets themselves. */
import type { Caller } from '../../base/caller.ts';
import { BUCKETS_LISTED_MAX } from '../../base/limits/buckets.ts';
import { REQUEST_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { countIn, isoTime, type S3Call, type S3Response } from './call.ts';
import { S3Error } from './s3-error.ts';
import { readXml, xmlOf } from './xml.ts';

/** The names that S3 allows for new buckets. */
const NAME = /^(?!.*\.\.)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
/** Its buckets have no location of their own. */
const FIRST_REGION = 'us-east-1';

export async function listBuckets({ buckets, caller, query, region }: S3Call): Promise<S3Response> {
  const most = countIn(query, 'max-buckets', BUCKETS_LISTED_MAX);
  const [after, prefix] = [query.get('continuation-token') ?? '', query.get('prefix') ?? ''];
  const isHere = (query.get('bucket-region') ?? region) === region;
  const all = (isHere ? await buckets.buckets() : [])
    .filter(({ name }) => name.startsWith(prefix) && name > after)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const page = all.slice(0, most);
  const Bucket = page.map(({ name: Name, createdMs }) => {
    return { Name, CreationDate: isoTime(createdMs), BucketRegion: region };
  });
  const members = {
    Owner: owner(caller),
    Buckets: { Bucket },
    Prefix: query.get('prefix') ?? undefined,
    ContinuationToken: all.length > page.length ? page.at(-1)?.name : undefined,
  };
  return { body: xmlOf('ListAllMyBucketsResult', members) };
}

export async function createBucket(call: S3Call): Promise<S3Response> {
  const { buckets, bucket, region, body } = call;
  if (!NAME.test(bucket)) {
    throw new S3Error('InvalidBucketName', 'The specified bucket is not valid.');
  }
  const configuration = await body.whole(REQUEST_BODY_BYTES_MAX);
  if (configuration.length > 0) {
    // A server has the same buckets for all regions.
    const { LocationConstraint: _, ...others } = readXml(
      configuration,
      'CreateBucketConfiguration',
    );
    const [other] = Object.keys(others).filter((name) => others[name] !== '');
    if (other !== undefined) {
      const message = `A configuration of buckets that is not implemented: ${other}`;
      throw new S3Error('NotImplemented', message);
    }
  }
  if (!(await buckets.create(bucket)) && region !== FIRST_REGION) {
    throw new S3Error(
      'BucketAlreadyOwnedByYou',
      'Your previous request to create the named bucket succeeded and you already own it.',
    );
  }
  return { headers: { location: `/${bucket}` } };
}

export async function headBucket({ buckets, bucket, region }: S3Call): Promise<S3Response> {
  await buckets.requireBucket(bucket);
  return { headers: { 'x-amz-bucket-region': region } };
}

export async function deleteBucket({ buckets, bucket }: S3Call): Promise<S3Response> {
  if (await buckets.remove(bucket)) return { status: 204 };
  throw new S3Error('BucketNotEmpty', 'The bucket you tried to delete is not empty');
}

export async function getBucketLocation({ buckets, bucket, region }: S3Call): Promise<S3Response> {
  await buckets.requireBucket(bucket);
  const location = region === FIRST_REGION ? '' : region;
  return { body: xmlOf('LocationConstraint', location) };
}

/** The owner has full control, and there are no other grantees. */
export async function getAcl({ buckets, bucket, key, caller }: S3Call): Promise<S3Response> {
  if (key === '') await buckets.requireBucket(bucket);
  else if ((await buckets.find(bucket, key)) === undefined) {
    throw new S3Error('NoSuchKey', 'The specified key does not exist.');
  }
  const Owner = owner(caller);
  const Grant = { Grantee: Owner, Permission: 'FULL_CONTROL' };
  const text = xmlOf('AccessControlPolicy', { Owner, AccessControlList: { Grant } });
  const type = ' xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"';
  return { body: text.replace('<Grantee>', `<Grantee${type}>`) };
}

function owner({ accountId }: Caller) {
  return { ID: accountId, DisplayName: accountId };
}
