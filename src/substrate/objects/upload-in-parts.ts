/**
 * Uploads a large file as an S3 multipart upload. A few parts are sent at once, and each is resent
 * by itself after a failure. The object appears atomically on completion.
 *
 * A crash leaves an incomplete upload, which is not listed but uses storage. A lifecycle rule on
 * the bucket (AbortIncompleteMultipartUpload) removes it.
 */
import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  type CreateMultipartUploadRequest,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { OBJECT_PART_BYTES } from '../../base/limits/substrate.ts';
import type { DiskFile } from '../../host/files/disk.ts';
import type { S3Requests } from './s3-requests.ts';

export interface PutTarget {
  readonly bucket: string;
  readonly name: string;
  /** A token stored in the object's metadata that identifies this put. */
  readonly mark: string;
}

export type EncryptionMembers = Pick<
  CreateMultipartUploadRequest,
  'ServerSideEncryption' | 'SSEKMSKeyId'
>;

interface Upload {
  readonly requests: S3Requests;
  readonly target: PutTarget;
  readonly file: DiskFile;
  readonly bytes: number;
  readonly encryption?: EncryptionMembers;
  /** Whether the object at the target carries this put's token. */
  readonly isOurs: () => Promise<boolean>;
}

export async function uploadInParts(upload: Upload): Promise<void> {
  const { requests, target: destination, isOurs } = upload;
  const { client } = requests;
  const target = { Bucket: destination.bucket, Key: destination.name };
  const create = new CreateMultipartUploadCommand({
    ...target,
    ...upload.encryption,
    Metadata: { mark: destination.mark },
  });
  const { UploadId } = await requests.try(() => client.send(create));
  const uploaded = { ...target, UploadId };
  try {
    const MultipartUpload = { Parts: await sendParts(upload, uploaded) };
    const complete = new CompleteMultipartUploadCommand({ ...uploaded, MultipartUpload });
    await requests.try(() => client.send(complete));
  } catch (error) {
    // A retried completion may fail because the first attempt already succeeded.
    if (await isOurs()) return;
    await requests.try(() => client.send(new AbortMultipartUploadCommand(uploaded)));
    throw error;
  }
}

async function sendParts(
  { requests, file, bytes }: Upload,
  uploaded: {
    readonly Bucket: string;
    readonly Key: string;
    readonly UploadId: string | undefined;
  },
): Promise<CompletedPart[]> {
  let hasFailed = false;
  const send = async (PartNumber: number): Promise<CompletedPart> => {
    if (hasFailed) return { PartNumber };
    const at = (PartNumber - 1) * OBJECT_PART_BYTES;
    const body = new Uint8Array(Math.min(OBJECT_PART_BYTES, bytes - at));
    try {
      await file.read(body, at);
      const ContentMD5 = createHash('md5').update(body).digest('base64');
      const command = new UploadPartCommand({ ...uploaded, PartNumber, Body: body, ContentMD5 });
      const { ETag } = await requests.try(() => requests.clientFor(body).send(command));
      return { PartNumber, ETag };
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  const length = Math.ceil(bytes / OBJECT_PART_BYTES);
  // Each upload is an account of the semaphore, so a small one does not wait for a large one.
  const sendInTurn = (_: unknown, at: number) =>
    requests.parts.run(() => send(at + 1), uploaded.Key);
  return await allEnded(Array.from({ length }, sendInTurn));
}
