/** Evaluates the preconditions of a conditional request. */
import type { FileMetadata } from '../../substrate/buckets/api.ts';
import { S3Error } from './s3-error.ts';

type Headers = Readonly<Record<string, string | undefined>>;

/**
 * Returns false if the client's copy is current. Throws S3Error PreconditionFailed if the file is
 * not the expected one.
 */
export function isWanted(headers: Headers, { etag, modifiedMs }: FileMetadata): boolean {
  const { 'if-match': match, 'if-none-match': noneMatch } = headers;
  const seconds = Math.floor(modifiedMs / 1000);
  if (match !== undefined) {
    if (!isNamed(match, etag)) throw failed('If-Match');
  } else if (seconds > secondsOf(headers['if-unmodified-since'])) {
    throw failed('If-Unmodified-Since');
  }
  if (noneMatch !== undefined) return !isNamed(noneMatch, etag);
  return !(seconds <= secondsOf(headers['if-modified-since']));
}

/** Throws S3Error when the file must not be replaced or deleted. */
export function admitChange(headers: Headers, present: FileMetadata | undefined): void {
  const { 'if-match': match, 'if-none-match': noneMatch } = headers;
  if (noneMatch !== undefined && present !== undefined && isNamed(noneMatch, present.etag)) {
    throw failed('If-None-Match');
  }
  const { 'x-amz-if-match-last-modified-time': time, 'x-amz-if-match-size': size } = headers;
  if ((match ?? time ?? size) === undefined) return;
  if (present === undefined) {
    throw new S3Error('NoSuchKey', 'The specified key does not exist.');
  }
  if (match !== undefined && !isNamed(match, present.etag)) throw failed('If-Match');
  if (time !== undefined && secondsOf(time) !== Math.floor(present.modifiedMs / 1000)) {
    throw failed('x-amz-if-match-last-modified-time');
  }
  if (size !== undefined && Number(size) !== present.bytes) throw failed('x-amz-if-match-size');
}

/** Whether the file is still the one that the client has partly read. */
export function isSameFile(
  ifRange: string | undefined,
  { etag, modifiedMs }: FileMetadata,
): boolean {
  if (ifRange === undefined) return true;
  if (/^(W\/)?"/.test(ifRange)) return ifRange === `"${etag}"`;
  return secondsOf(ifRange) === Math.floor(modifiedMs / 1000);
}

function isNamed(list: string, etag: string): boolean {
  return list
    .split(',')
    .map((each) => each.trim().replace(/^W\//, '').replaceAll('"', ''))
    .some((each) => each === '*' || each === etag);
}

/** NaN if there is no time, so that all comparisons are false. */
function secondsOf(httpDate: string | undefined): number {
  return httpDate === undefined ? Number.NaN : Math.floor(Date.parse(httpDate) / 1000);
}

function failed(condition: string): S3Error {
  const message = `At least one of the pre-conditions you specified did not hold: ${condition}`;
  return new S3Error('PreconditionFailed', message);
}
