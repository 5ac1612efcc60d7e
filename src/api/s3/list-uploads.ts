/**
 * ListMultipartUploads: incomplete uploads, sorted by key and then by id. Pagination works as for
 * files (list-objects.ts).
 */
import { BUCKET_KEYS_LISTED_MAX } from '../../base/limits/buckets.ts';
import { countIn, isoTime, type S3Call, type S3Response } from './call.ts';
import { behindMarker, textOf } from './list-objects.ts';
import { type XmlMembers, xmlOf } from './xml.ts';

export async function listUploads(call: S3Call): Promise<S3Response> {
  const { buckets, bucket, query, uploads } = call;
  await buckets.requireBucket(bucket);
  const [prefix, delimiter] = [query.get('prefix') ?? '', query.get('delimiter') ?? ''];
  const [marker, idMarker] = [query.get('key-marker') ?? '', query.get('upload-id-marker') ?? ''];
  const behind = behindMarker(query, marker);
  const most = countIn(query, 'max-uploads', BUCKET_KEYS_LISTED_MAX);
  const left = uploads
    .within(call)
    .map(([id, { key, begunMs }]) => ({ id, key, begunMs }))
    .filter(({ key, id }) => {
      const isLater = key > behind || (idMarker !== '' && key === marker && id > idMarker);
      return key.startsWith(prefix) && isLater;
    })
    .toSorted((a, b) => (a.key === b.key ? (a.id < b.id ? -1 : 1) : a.key < b.key ? -1 : 1));
  const Upload: XmlMembers[] = [];
  const common = new Set<string>();
  let last = { key: '', id: '' };
  let isTruncated = false;
  for (const { key, id, begunMs } of left) {
    const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
    const directory = key.slice(0, end + delimiter.length);
    if (end >= 0 && common.has(directory)) continue;
    isTruncated = Upload.length + common.size >= most;
    if (isTruncated) break;
    last = end < 0 ? { key, id } : { key: directory, id: '' };
    if (end >= 0) common.add(directory);
    else {
      const Initiated = isoTime(begunMs);
      Upload.push({ Key: textOf(query, key), UploadId: id, Initiated, StorageClass: 'STANDARD' });
    }
  }
  const members = {
    Bucket: bucket,
    Prefix: textOf(query, prefix),
    MaxUploads: most,
    KeyMarker: textOf(query, marker),
    UploadIdMarker: idMarker,
    ...(delimiter !== '' && { Delimiter: textOf(query, delimiter) }),
    ...(isTruncated && { NextKeyMarker: textOf(query, last.key), NextUploadIdMarker: last.id }),
    EncodingType: query.get('encoding-type') ?? undefined,
    IsTruncated: isTruncated,
    Upload,
    CommonPrefixes: [...common].map((each) => ({ Prefix: textOf(query, each) })),
  };
  return { body: xmlOf('ListMultipartUploadsResult', members) };
}
