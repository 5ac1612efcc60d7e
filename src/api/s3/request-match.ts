/** Recognises the requests that are meant for the S3 endpoint, by their request line and headers. */
import type { HttpRequest } from '../../http/messages.ts';
import { signedByVersion2 } from './presigned-v2.ts';

/** A match cannot extend over the start of the next one, so that the search takes linear time. */
const PRESIGNED_FOR_S3 = /[?&]X-Amz-Credential=[^?&]*(%2F|\/)s3(%2F|\/)/i;
/** A URL whose path is the root or a bucket. */
const WITHOUT_KEY = /^\/([^/?]+\/?)?(\?|$)/;
const UNSIGNED_METHODS = new Set(['GET', 'HEAD', 'PUT', 'DELETE']);

/** Whether a request is signed for S3, or is a form upload, which no other endpoint handles. */
export function isS3Request(request: HttpRequest): boolean {
  const { headers, url = '' } = request;
  if (isFormUpload(request)) return true;
  if (headers.authorization?.includes('/s3/aws4_request') === true) return true;
  if (!url.includes('?')) return false;
  return PRESIGNED_FOR_S3.test(url) || signedByVersion2(url);
}

/** Whether a request could be an unsigned one for a bucket or a file. */
export function mayBeUnsignedS3Request({ method = '', url = '/', headers }: HttpRequest): boolean {
  if (headers['x-amz-target'] !== undefined) return false;
  return UNSIGNED_METHODS.has(method) && /^\/[^/?]/.test(url);
}

/** Whether a browser uploads files with a form, whose fields have the signature. */
export function isFormUpload({ method, url = '/', headers }: HttpRequest): boolean {
  const type = headers['content-type'] ?? '';
  return method === 'POST' && /^multipart\/form-data\b/i.test(type) && WITHOUT_KEY.test(url);
}
