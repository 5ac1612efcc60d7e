/**
 * Tells the responses of an S3-compatible store from those of a reverse proxy in front of it. While
 * a proxy has no route to the store, it may answer every request with 404, as Traefik does, or with
 * an empty 200, as Caddy does. Taken at their status, these would mean that an object is lost,
 * stored or deleted, or that a bucket is empty.
 *
 *   status   it comes from the store if it has
 *   404      an error code such as NoSuchKey or NoSuchBucket, which a response to HEAD cannot have
 *   200      a request id, an ETag, or the XML document that the request asks for
 *
 * Any other response with these statuses fails with UnverifiedResponse, which is retried. After a
 * HEAD, s3-requests.ts first asks with a GET whether the object is absent.
 */
import { Readable } from 'node:stream';
import type { S3Client } from '@aws-sdk/client-s3';

const OK = 200;
const NOT_FOUND = 404;
/**
 * The SDK's output after a 200 has at least one of these. A deletion gets the status 204 instead.
 */
const S3_MEMBERS = [
  'ETag',
  'CopyObjectResult',
  'UploadId',
  'IsTruncated',
  'KeyCount',
  'Contents',
  'Name',
  'NextContinuationToken',
];

/** An output or an error of the SDK. */
interface Outcome {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly requestId?: string };
  readonly Body?: unknown;
}

/** A response that proves nothing about the store. */
export class UnverifiedResponse extends Error {
  constructor(status: number) {
    super(
      `the response with status ${status} is not in the format of S3; it may come from a proxy ` +
        'that cannot reach the store',
    );
    this.name = 'UnverifiedResponse';
  }
}

/** Makes all requests of the client fail with UnverifiedResponse as described above. */
export function verifyResponses(client: S3Client): S3Client {
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args).catch((error: Error & Outcome) => {
        throw verifiedError(error);
      });
      const output: Outcome = result.output;
      const { httpStatusCode, requestId } = output.$metadata ?? {};
      if (httpStatusCode !== OK || requestId !== undefined) return result;
      if (S3_MEMBERS.some((name) => Reflect.get(output, name) !== undefined)) return result;
      // An unread body would keep its connection.
      if (output.Body instanceof Readable) output.Body.destroy();
      throw new UnverifiedResponse(OK);
    },
    { step: 'initialize', name: 'verifyResponses' },
  );
  return client;
}

function verifiedError(error: Error & Outcome): Error {
  const { httpStatusCode: status, requestId } = error.$metadata ?? {};
  if (status === NOT_FOUND && !error.name.startsWith('NoSuch')) {
    return new UnverifiedResponse(status);
  }
  // The SDK fails after a 200 if the body is not XML, or if a copy reports an error in its body.
  const isUnparsed = status === OK && requestId === undefined && !('Code' in error);
  return isUnparsed ? new UnverifiedResponse(status) : error;
}

/** Whether the store itself has said that there is no such object. */
export function isNoSuchKey(error: unknown): boolean {
  return error instanceof Error && error.name === 'NoSuchKey';
}
