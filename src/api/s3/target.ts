/**
 * Finds the bucket and key of an S3 request, in path style or virtual-hosted style:
 *
 *     http://localhost:8453/my-bucket/a/b.csv     http://my-bucket.localhost:8453/a/b.csv
 *
 * A host name alone does not show where the bucket name ends, so virtual-hosted style works only
 * under known hosts: `localhost`, and the host of --public-url.
 */
import { S3Error } from './s3-error.ts';

export interface Target {
  /** '' for requests about all buckets. */
  readonly bucket: string;
  /** '' for requests about the bucket. */
  readonly key: string;
  readonly query: URLSearchParams;
}

export function targetOf(url: string, host: string | undefined, hosts: readonly string[]): Target {
  const at = url.indexOf('?');
  const path = at < 0 ? url : url.slice(0, at);
  const query = new URLSearchParams(at < 0 ? '' : url.slice(at + 1));
  const name = (host ?? '').replace(/:\d+$/, '').toLowerCase();
  const known = hosts.find((each) => name.endsWith(`.${each}`));
  if (known !== undefined) {
    return { bucket: name.slice(0, -known.length - 1), key: decoded(path.slice(1)), query };
  }
  const slash = path.indexOf('/', 1);
  if (slash < 0) return { bucket: decoded(path.slice(1)), key: '', query };
  return { bucket: decoded(path.slice(1, slash)), key: decoded(path.slice(slash + 1)), query };
}

/** Throws S3Error InvalidURI. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) throw new S3Error('InvalidURI', "Couldn't parse the URI.");
    throw error;
  }
}
