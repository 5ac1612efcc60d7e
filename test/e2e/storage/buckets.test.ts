/** Tests the buckets of a single server through the AWS SDK for S3, and GetCallerIdentity. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  AbortMultipartUploadCommand,
  type ChecksumAlgorithm,
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetBucketAclCommand,
  GetBucketLocationCommand,
  GetBucketPolicyCommand,
  GetObjectAttributesCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  HeadBucketCommand,
  HeadObjectCommand,
  ListBucketsCommand,
  ListMultipartUploadsCommand,
  ListObjectsCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  ListPartsCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
  UploadPartCopyCommand,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { awsSigner } from '../../support/clients/aws-signer.ts';
import { ODD_KEYS } from '../../support/contracts/buckets-contract.ts';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';

const Bucket = 'exchange';
let server: Tessera;
let s3: S3Client;

beforeAll(async () => {
  server = await startTessera();
  s3 = clientOf({});
  await s3.send(new CreateBucketCommand({ Bucket }));
});
afterAll(async () => {
  s3?.destroy();
  await server?.dispose();
});

function clientOf(credentials: { readonly secretAccessKey?: string }): S3Client {
  const { accessKeyId, secretAccessKey } = { ...server, ...credentials };
  return new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    credentials: { accessKeyId, secretAccessKey },
    forcePathStyle: true,
    maxAttempts: 1,
  });
}

async function contentOf(Key: string, more: object = {}): Promise<string> {
  const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key, ...more }));
  return (await Body?.transformToString()) ?? '';
}

describe('files', () => {
  test('are returned with their ETag, headers and metadata, and stored in the data directory', async () => {
    const put = { Bucket, Key: 'load/rows.csv', Body: 'a,1\n', ContentType: 'text/csv' };
    const { ETag } = await s3.send(new PutObjectCommand({ ...put, Metadata: { from: 'me' } }));
    expect(ETag).toBe(`"${createHash('md5').update('a,1\n').digest('hex')}"`);
    const found = await s3.send(new GetObjectCommand({ Bucket, Key: put.Key }));
    expect(await found.Body?.transformToString()).toBe('a,1\n');
    const told = { ETag, ContentType: 'text/csv', Metadata: { from: 'me' }, ContentLength: 4 };
    expect(found).toMatchObject(told);
    expect(await s3.send(new HeadObjectCommand({ Bucket, Key: put.Key }))).toMatchObject(told);
    const path = join(server.dataDir, 'buckets', Bucket, 'load', 'rows.csv');
    expect(await readFile(path, 'utf8')).toBe('a,1\n');
    await writeFile(join(path, '..', 'copied.csv'), 'by hand');
    expect(await contentOf('load/copied.csv')).toBe('by hand');
  });

  test('support range requests and conditional requests', async () => {
    const put = new PutObjectCommand({ Bucket, Key: 'digits', Body: '0123456789' });
    const { ETag } = await s3.send(put);
    expect(await contentOf('digits', { Range: 'bytes=2-4' })).toBe('234');
    expect(await contentOf('digits', { Range: 'bytes=8-' })).toBe('89');
    expect(await contentOf('digits', { Range: 'bytes=-3', IfMatch: ETag })).toBe('789');
    const status = (httpStatusCode: number) => ({ $metadata: { httpStatusCode } });
    await expect(contentOf('digits', { Range: 'bytes=10-' })).rejects.toMatchObject(status(416));
    await expect(contentOf('digits', { IfMatch: '"no"' })).rejects.toMatchObject(status(412));
    await expect(contentOf('digits', { IfNoneMatch: ETag })).rejects.toMatchObject(status(304));
    const again = new PutObjectCommand({ Bucket, Key: 'digits', Body: 'x', IfNoneMatch: '*' });
    await expect(s3.send(again)).rejects.toMatchObject(status(412));
    expect(await contentOf('digits')).toBe('0123456789');
  });

  test.each(['CRC32', 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'] satisfies ChecksumAlgorithm[])(
    'are verified against the trailing %s of a stream',
    async (ChecksumAlgorithm) => {
      const body = Buffer.alloc(300_000, 'tessera');
      const Body = Readable.from([body.subarray(0, 100_000), body.subarray(100_000)]);
      const input = { Bucket, Key: ChecksumAlgorithm, Body, ContentLength: body.length };
      await s3.send(new PutObjectCommand({ ...input, ChecksumAlgorithm }));
      // The SDK also verifies the response against the checksum.
      expect(await contentOf(ChecksumAlgorithm)).toBe(body.toString());
    },
  );

  test('that were corrupted in transit are rejected, and the old content stays', async () => {
    await s3.send(new PutObjectCommand({ Bucket, Key: 'kept', Body: 'old' }));
    const wrong = [{ ContentMD5: 'AAAAAAAAAAAAAAAAAAAAAA==' }, { ChecksumCRC32: 'AAAAAA==' }];
    for (const checksum of wrong) {
      const put = new PutObjectCommand({ Bucket, Key: 'kept', Body: 'new', ...checksum });
      await expect(s3.send(put)).rejects.toMatchObject({ name: 'BadDigest' });
    }
    expect(await contentOf('kept')).toBe('old');
  });

  test('are uploaded in parts, in any order, and copied', async () => {
    const Key = 'large/file';
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key }));
    const parts = ['second', 'first'].map(async (Body, at) => {
      const PartNumber = 2 - at;
      const command = new UploadPartCommand({ Bucket, Key, UploadId, PartNumber, Body });
      return { PartNumber, ETag: (await s3.send(command)).ETag };
    });
    const Parts = (await Promise.all(parts)).reverse();
    const listed = await s3.send(new ListPartsCommand({ Bucket, Key, UploadId }));
    expect(listed.Parts).toMatchObject(Parts);
    const complete = { Bucket, Key, UploadId, MultipartUpload: { Parts } };
    const wrong = { Parts: [{ PartNumber: 1, ETag: '"no"' }] };
    await expect(
      s3.send(new CompleteMultipartUploadCommand({ ...complete, MultipartUpload: wrong })),
    ).rejects.toMatchObject({ name: 'InvalidPart' });
    const { ETag } = await s3.send(new CompleteMultipartUploadCommand(complete));
    expect(ETag).toMatch(/^"[0-9a-f]{32}-2"$/);
    expect(await contentOf(Key)).toBe('firstsecond');
    const source = { CopySource: `${Bucket}/${Key}` };
    await s3.send(new CopyObjectCommand({ Bucket, Key: 'copy', ...source }));
    expect(await contentOf('copy')).toBe('firstsecond');
    const target = { Bucket, Key: 'copied-part', PartNumber: 1, ...source };
    const next = await s3.send(new CreateMultipartUploadCommand(target));
    for (const CopySourceRange of ['bytes=5-', 'bytes=5-11']) {
      const input = { ...target, UploadId: next.UploadId, CopySourceRange };
      const copying = s3.send(new UploadPartCopyCommand(input));
      await expect(copying).rejects.toMatchObject({ name: 'InvalidArgument' });
    }
    const { UploadId: given } = next;
    await s3.send(new AbortMultipartUploadCommand({ ...target, UploadId: given }));
  });

  test.each([
    ['CRC64NVME', 'FULL_OBJECT'],
    ['CRC32', 'FULL_OBJECT'],
    ['SHA256', 'COMPOSITE'],
  ] as const)(
    'from multipart uploads have a %s of type %s',
    async (ChecksumAlgorithm, ChecksumType) => {
      const about = { Bucket, Key: `parts-${ChecksumAlgorithm}` };
      const begin = new CreateMultipartUploadCommand({ ...about, ChecksumAlgorithm, ChecksumType });
      const { UploadId } = await s3.send(begin);
      const Parts = [];
      for (const [at, Body] of ['ab', 'cde'].entries()) {
        const part = { ...about, UploadId, PartNumber: at + 1, Body, ChecksumAlgorithm };
        const { $metadata: _, ...told } = await s3.send(new UploadPartCommand(part));
        Parts.push({ ...told, PartNumber: at + 1 });
      }
      const complete = { ...about, UploadId, MultipartUpload: { Parts }, ChecksumType };
      const name = `Checksum${ChecksumAlgorithm}`;
      const wrong = new CompleteMultipartUploadCommand({ ...complete, [name]: 'AAAAAAAAAAA=' });
      await expect(s3.send(wrong)).rejects.toMatchObject({ name: 'BadDigest' });
      const whole = await s3.send(
        new PutObjectCommand({ ...about, Body: 'abcde', ChecksumAlgorithm }),
      );
      const isWhole = ChecksumType === 'FULL_OBJECT';
      const expected = isWhole ? Object(whole)[name] : expect.stringMatching(/=-2$/);
      const given = isWhole && { [name]: expected };
      const done = new CompleteMultipartUploadCommand({ ...complete, ...given, MpuObjectSize: 5 });
      expect(await s3.send(done)).toMatchObject({ [name]: expected, ChecksumType });
      const head = new HeadObjectCommand({ ...about, ChecksumMode: 'ENABLED' });
      expect(await s3.send(head)).toMatchObject({ [name]: expected, ChecksumType });
    },
  );

  test("are deleted only if the request's conditions match", async () => {
    const ledger = { Bucket, Key: 'ledger' };
    const { ETag } = await s3.send(new PutObjectCommand({ ...ledger, Body: 'newest' }));
    const remove = (more: object) => s3.send(new DeleteObjectCommand({ ...ledger, ...more }));
    await expect(remove({ IfMatch: '"no"' })).rejects.toMatchObject({ name: 'PreconditionFailed' });
    await expect(remove({ VersionId: 'no' })).rejects.toMatchObject({ name: 'NoSuchVersion' });
    const list = [{ ETag: '"no"' }, { VersionId: 'no' }, { Size: 5 }];
    const Delete = { Objects: list.map((condition) => ({ Key: 'ledger', ...condition })) };
    const { Errors } = await s3.send(new DeleteObjectsCommand({ Bucket, Delete }));
    const codes = ['PreconditionFailed', 'NoSuchVersion', 'PreconditionFailed'];
    expect(Errors?.map(({ Code }) => Code)).toEqual(codes);
    expect(await contentOf('ledger')).toBe('newest');
    await remove({ IfMatch: ETag, VersionId: 'null' });
    await expect(remove({ IfMatch: ETag })).rejects.toMatchObject({ name: 'NoSuchKey' });
  });

  test('are not overwritten by an unsupported append or KMS-encrypted put', async () => {
    await s3.send(new PutObjectCommand({ Bucket, Key: 'log', Body: 'first' }));
    for (const wish of [{ WriteOffsetBytes: 5 }, { ServerSideEncryption: 'aws:kms' as const }]) {
      const put = new PutObjectCommand({ Bucket, Key: 'log', Body: 'second', ...wish });
      await expect(s3.send(put)).rejects.toMatchObject({ name: 'NotImplemented' });
    }
    expect(await contentOf('log')).toBe('first');
  });

  test('report one version and no tags, which tools check before they copy or delete', async () => {
    await s3.send(new CreateBucketCommand({ Bucket: 'plain' }));
    const file = { Bucket: 'plain', Key: 'tools/saw.txt' };
    await s3.send(new PutObjectCommand({ ...file, Body: 'teeth' }));
    expect((await s3.send(new GetObjectTaggingCommand(file))).TagSet).toEqual([]);
    const { Versions } = await s3.send(new ListObjectVersionsCommand({ Bucket: 'plain' }));
    expect(Versions).toMatchObject([{ Key: file.Key, VersionId: 'null', IsLatest: true, Size: 5 }]);
    const ObjectAttributes = ['ETag' as const, 'ObjectSize' as const];
    const attributes = new GetObjectAttributesCommand({ ...file, ObjectAttributes });
    expect((await s3.send(attributes)).ObjectSize).toBe(5);
    const policy = s3.send(new GetBucketPolicyCommand({ Bucket: 'plain' }));
    await expect(policy).rejects.toMatchObject({ name: 'NoSuchBucketPolicy' });
    await s3.send(new DeleteObjectCommand({ ...file, VersionId: 'null' }));
    await s3.send(new DeleteBucketCommand({ Bucket: 'plain' }));
  });
});

test('incomplete uploads are listed in pages', async () => {
  const keys = ['a/1', 'a/2', 'b', 'b', 'c'];
  for (const Key of keys) await s3.send(new CreateMultipartUploadCommand({ Bucket, Key }));
  const seen: (string | undefined)[] = [];
  let from = {};
  do {
    const input = { Bucket, Delimiter: '/', MaxUploads: 1, ...from };
    const page = await s3.send(new ListMultipartUploadsCommand(input));
    seen.push(...(page.CommonPrefixes ?? []).map(({ Prefix }) => Prefix));
    seen.push(...(page.Uploads ?? []).map(({ Key }) => Key));
    const { NextKeyMarker: KeyMarker, NextUploadIdMarker: UploadIdMarker } = page;
    from = page.IsTruncated ? { KeyMarker, UploadIdMarker } : {};
  } while (Object.keys(from).length > 0);
  expect(seen).toEqual(['a/', 'b', 'b', 'c']);
});

describe('listings', () => {
  const Other = 'many-keys';

  test('return every key once, in pages, with common prefixes', async () => {
    await s3.send(new CreateBucketCommand({ Bucket: Other }));
    // XML cannot have every character, so the client asks for escaped keys.
    for (const Key of ODD_KEYS) {
      // The SDK treats `.` and `..` as path segments of its URL.
      if (!/(^|\/)\.{1,2}(\/|$)/.test(Key)) {
        await s3.send(new PutObjectCommand({ Bucket: Other, Key, Body: Key }));
      }
    }
    const all: string[] = [];
    let ContinuationToken: string | undefined;
    do {
      const input = { Bucket: Other, MaxKeys: 5, EncodingType: 'url' as const, ContinuationToken };
      const page = await s3.send(new ListObjectsV2Command(input));
      all.push(...(page.Contents ?? []).map(({ Key = '' }) => decodeURIComponent(Key)));
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken !== undefined);
    expect(all).toEqual([...new Set(all)]);
    expect(all).toHaveLength(ODD_KEYS.filter((key) => !/(^|\/)\.{1,2}(\/|$)/.test(key)).length);
    const common: (string | undefined)[] = [];
    let Marker: string | undefined;
    do {
      const input = { Bucket: Other, Prefix: 'a', Delimiter: '/', MaxKeys: 1, Marker };
      const page = await s3.send(new ListObjectsCommand(input));
      common.push(...(page.CommonPrefixes ?? []).map(({ Prefix }) => Prefix));
      Marker = page.NextMarker;
    } while (Marker !== undefined);
    expect(common).toEqual(['a/', 'a=b/']);
  });

  test('are emptied, and then their bucket can be deleted', async () => {
    const remove = new DeleteBucketCommand({ Bucket: Other });
    await expect(s3.send(remove)).rejects.toMatchObject({ name: 'BucketNotEmpty' });
    const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket: Other }));
    const Objects = Contents.map(({ Key }) => ({ Key }));
    await s3.send(new DeleteObjectsCommand({ Bucket: Other, Delete: { Objects } }));
    await s3.send(remove);
    const { Buckets } = await s3.send(new ListBucketsCommand({}));
    expect(Buckets?.map(({ Name }) => Name)).toEqual([Bucket]);
  });
});

test('a bucket reports its region and owner, and a missing bucket is not found', async () => {
  const location = await s3.send(new GetBucketLocationCommand({ Bucket }));
  expect(location.LocationConstraint).toBeUndefined();
  const acl = await s3.send(new GetBucketAclCommand({ Bucket }));
  expect(acl.Grants).toMatchObject([{ Permission: 'FULL_CONTROL' }]);
  const missing = { Bucket: 'missing' };
  await expect(s3.send(new HeadBucketCommand(missing))).rejects.toMatchObject({ name: 'NotFound' });
  const put = new PutObjectCommand({ ...missing, Key: 'k', Body: Buffer.alloc(3_000_000) });
  await expect(s3.send(put)).rejects.toMatchObject({ name: 'NoSuchBucket' });
  const name = new CreateBucketCommand({ Bucket: 'No_Name' });
  await expect(s3.send(name)).rejects.toMatchObject({ name: 'InvalidBucketName' });
});

test('requests need a valid access key, and other routes are unaffected', async () => {
  const stranger = clientOf({ secretAccessKey: 'wrong' });
  const refused = { name: 'SignatureDoesNotMatch' };
  await expect(stranger.send(new ListBucketsCommand({}))).rejects.toMatchObject(refused);
  stranger.destroy();
  const unsigned = await fetch(`${server.url}/${Bucket}/digits`);
  expect(unsigned.status).toBe(404);
  expect(await unsigned.text()).toContain('UnknownOperationException');
  // A bucket may have the name of a route.
  await s3.send(new CreateBucketCommand({ Bucket: 'metrics' }));
  const listed = await s3.send(new ListObjectsV2Command({ Bucket: 'metrics' }));
  expect(listed.Name).toBe('metrics');
  expect(await (await fetch(`${server.url}/metrics`)).text()).toContain('operation="s3:PutObject"');
});

test('browser form uploads are rejected as in S3, wherever the bucket is named', async () => {
  const form = new FormData();
  form.set('key', 'load/rows.csv');
  form.set('policy', 'e30=');
  form.set('file', new Blob(['a,1\n']), 'rows.csv');
  for (const path of [`/${Bucket}`, `/${Bucket}/`, '/']) {
    const answer = await fetch(server.url + path, { method: 'POST', body: form });
    expect(answer.status).toBe(501);
    expect(answer.headers.get('content-type')).toBe('application/xml');
    expect(await answer.text()).toMatch(/<Code>NotImplemented<.*POST policies.*presigned URL/);
  }
});

test('GetCallerIdentity names the account of the key', async () => {
  const ask = async (action: string, secretAccessKey: string) => {
    const { hostname, port, host } = new URL(server.url);
    const body = `Action=${action}&Version=2011-06-15`;
    const signed = await awsSigner({ ...server, secretAccessKey }, 'sts').sign({
      method: 'POST',
      protocol: 'http:',
      hostname,
      port: Number(port),
      path: '/',
      body,
      headers: { host, 'content-type': 'application/x-www-form-urlencoded' },
    });
    return await fetch(server.url, { method: 'POST', headers: signed.headers, body });
  };
  const answer = await ask('GetCallerIdentity', server.secretAccessKey);
  expect(answer.status).toBe(200);
  expect(await answer.text()).toContain('<Account>000000000000</Account>');
  const wrong = await ask('GetCallerIdentity', 'wrong');
  expect([wrong.status, await wrong.text()]).toEqual([
    403,
    expect.stringContaining('<Code>SignatureDoesNotMatch</Code>'),
  ]);
  expect((await ask('AssumeRole', server.secretAccessKey)).status).toBe(400);
});
