/** The multipart upload operations (open-uploads.ts). */
import { BUCKET_KEYS_LISTED_MAX, BUCKET_PARTS_MAX } from '../../base/limits/buckets.ts';
import { REQUEST_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import type { ByteRange } from '../../substrate/buckets/api.ts';
import { countIn, isoTime, quoted, type S3Call, type S3Response, storedHeaders } from './call.ts';
import { CHECKSUM_PREFIX, checksumHeader, checksumMembers } from './checksums.ts';
import { admitChange } from './conditions.ts';
import { checksumOfUpload, checksumToCompare, joinedChecksum } from './joined-checksum.ts';
import { type Part, removeAll, type Upload } from './open-uploads.ts';
import { badDigest } from './received-body.ts';
import { S3Error } from './s3-error.ts';
import { openSource } from './write-file.ts';
import { listOf, readXml, xmlOf } from './xml.ts';

type Checksums = Readonly<Record<string, string>>;

/** The prefix of checksum element names in XML. */
const MEMBER = 'Checksum';

export async function createUpload(call: S3Call): Promise<S3Response> {
  const { buckets, bucket: Bucket, key: Key, headers, uploads } = call;
  const checksum = checksumOfUpload(headers);
  await buckets.requireBucket(Bucket);
  const about = { buckets, bucket: Bucket, key: Key, headers: storedHeaders(headers) };
  const UploadId = await uploads.begin({ ...about, checksum });
  const reported = checksum && {
    'x-amz-checksum-algorithm': checksum.header.slice(CHECKSUM_PREFIX.length).toUpperCase(),
    'x-amz-checksum-type': checksum.type,
  };
  const body = xmlOf('InitiateMultipartUploadResult', { Bucket, Key, UploadId });
  return { body, ...(reported && { headers: reported }) };
}

export async function uploadPart(call: S3Call): Promise<S3Response> {
  const { body } = call;
  const part = await addPart(call, body.read());
  return { headers: { etag: quoted(part.etag), ...part.checksums } };
}

export async function copyPart(call: S3Call): Promise<S3Response> {
  const { headers, uploads, body } = call;
  uploads.of(call);
  const source = await openSource(call);
  try {
    const range = copiedRange(headers['x-amz-copy-source-range'], source.bytes);
    const part = await addPart(call, body.copied(source.read(range)));
    const members = { LastModified: isoTime(part.modifiedMs), ETag: quoted(part.etag) };
    const checksums = Object.entries(part.checksums).map((each) => checksumMembers(...each));
    return { body: xmlOf('CopyPartResult', Object.assign(members, ...checksums)) };
  } finally {
    await source.close();
  }
}

/** Unlike a read range, an invalid copy range does not fall back to the whole file. */
function copiedRange(header: string | undefined, bytes: number): ByteRange | undefined {
  if (header === undefined) return undefined;
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(header.trim()) ?? [];
  const [from, until] = [Number(first), Number(last) + 1];
  if (from < until && until <= bytes) return { from, until };
  const message =
    'The x-amz-copy-source-range value must be of the form bytes=first-last, where first and last ' +
    `are offsets of the source, which has ${bytes} bytes.`;
  throw new S3Error('InvalidArgument', message);
}

async function addPart(call: S3Call, bytes: AsyncIterable<Uint8Array>): Promise<Part> {
  const { uploads, buckets, query, body } = call;
  const { checksum } = uploads.of(call);
  if (checksum !== undefined) body.begin(checksum.header);
  const part = { ...(await buckets.staging.of(bytes)), checksums: body.checksums };
  const number = Number(query.get('partNumber'));
  const isNumber = Number.isInteger(number) && number >= 1 && number <= BUCKET_PARTS_MAX;
  if (!isNumber || !uploads.isOpen(call)) {
    await buckets.staging.remove(part);
    uploads.of(call);
    const range = `between 1 and ${BUCKET_PARTS_MAX}, inclusive`;
    throw new S3Error('InvalidArgument', `Part number must be an integer ${range}`);
  }
  const { parts } = uploads.of(call);
  const replaced = parts.get(number);
  parts.set(number, part);
  if (replaced !== undefined) await buckets.staging.remove(replaced);
  return part;
}

export async function completeUpload(call: S3Call): Promise<S3Response> {
  const { buckets, bucket: Bucket, key: Key, headers, body, uploads } = call;
  uploads.of(call);
  const written = await body.withoutChecksums().whole(REQUEST_BODY_BYTES_MAX);
  const request = readXml(written, 'CompleteMultipartUpload');
  const upload = uploads.take(call);
  let etag: string;
  let checksum: Checksums;
  try {
    const chosen = chosenParts(upload, listOf(request['Part']));
    requireSize(headers['x-amz-mp-object-size'], chosen);
    checksum = await checksumOf(call, upload, chosen);
    const staged = await buckets.staging.joined(chosen);
    ({ etag } = await buckets.place(staged, {
      ...upload,
      headers: { ...upload.headers, ...checksum },
      admit: (present) => admitChange(headers, present),
    }));
  } catch (error) {
    uploads.putBack(call, upload);
    throw error;
  }
  await removeAll(upload.parts, buckets.staging);
  const Location = `/${Bucket}/${Key}`;
  const members = { Location, Bucket, Key, ETag: quoted(etag) };
  const reported = Object.entries(checksum).map((each) => checksumMembers(...each));
  return { body: xmlOf('CompleteMultipartUploadResult', Object.assign(members, ...reported)) };
}

function requireSize(given: string | undefined, parts: readonly Part[]): void {
  const bytes = parts.reduce((sum, part) => sum + part.bytes, 0);
  if (given === undefined || Number(given) === bytes) return;
  const message = `The file has ${bytes} bytes instead of ${given} (x-amz-mp-object-size).`;
  throw new S3Error('InvalidRequest', message);
}

/** The checksum of the whole file, if the client requested one. Throws S3Error on a mismatch. */
async function checksumOf(
  { headers }: S3Call,
  upload: Upload,
  parts: readonly Part[],
): Promise<Checksums> {
  const compared = checksumToCompare(headers, upload.checksum);
  if (compared === undefined) return {};
  const { joined, given } = compared;
  const { header } = joined;
  const sums = parts.map(({ bytes, checksums }) => {
    const checksum = checksums[header];
    if (checksum !== undefined) return { bytes, checksum };
    const message = `The upload was begun without ${header}, and so were its parts.`;
    throw new S3Error('InvalidRequest', message);
  });
  const whole = await joinedChecksum(joined, sums);
  // Some clients leave out the number of parts.
  const isSame = given === undefined || given === whole || given === whole.replace(/-\d+$/, '');
  if (!isSame) throw badDigest(header);
  return { [header]: whole };
}

function chosenParts(
  { parts }: Upload,
  listed: readonly Readonly<Record<string, unknown>>[],
): readonly Part[] {
  let before = 0;
  if (listed.length === 0) throw new S3Error('MalformedXML', 'The request lists no parts.');
  return listed.map(({ PartNumber, ETag, ...checksums }) => {
    const number = Number(PartNumber);
    if (!(number > before)) {
      throw new S3Error('InvalidPartOrder', 'The list of parts was not in ascending order.');
    }
    before = number;
    const part = parts.get(number);
    const isSame =
      String(ETag).replaceAll('"', '') === part?.etag &&
      Object.entries(checksums).every(
        ([name, value]) => part.checksums[checksumHeader(name.slice(MEMBER.length))] === value,
      );
    if (part !== undefined && isSame) return part;
    throw new S3Error(
      'InvalidPart',
      'One or more of the specified parts could not be found. The part may not have been ' +
        "uploaded, or the specified entity tag may not match the part's entity tag.",
    );
  });
}

export async function abortUpload(call: S3Call): Promise<S3Response> {
  const { parts } = call.uploads.take(call);
  await removeAll(parts, call.buckets.staging);
  return { status: 204 };
}

export async function listParts(call: S3Call): Promise<S3Response> {
  const { bucket: Bucket, key: Key, query, uploads } = call;
  const after = countIn(query, 'part-number-marker', BUCKET_PARTS_MAX, 0);
  const max = countIn(query, 'max-parts', BUCKET_KEYS_LISTED_MAX);
  const all = [...uploads.of(call).parts].sort(([a], [b]) => a - b).filter(([n]) => n > after);
  const page = all.slice(0, max);
  const Part = page.map(([PartNumber, { bytes, etag, modifiedMs }]) => {
    return { PartNumber, LastModified: isoTime(modifiedMs), ETag: quoted(etag), Size: bytes };
  });
  const members = {
    Bucket,
    Key,
    UploadId: query.get('uploadId') ?? '',
    PartNumberMarker: after,
    NextPartNumberMarker: page.at(-1)?.[0] ?? 0,
    MaxParts: max,
    IsTruncated: all.length > page.length,
    Part,
  };
  return { body: xmlOf('ListPartsResult', members) };
}
