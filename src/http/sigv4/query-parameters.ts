/** Parses and canonicalizes the query string of a signed request. */
type Pair = readonly [name: string, value: string];

const NONE: readonly Pair[] = [];

export class QueryParameters {
  readonly #pairs: readonly Pair[];

  /** Takes the path and the query string as received. */
  constructor(url: string) {
    const at = url.indexOf('?');
    this.#pairs = at < 0 ? NONE : pairsOf(url.slice(at + 1));
  }

  /** The value of the first parameter of that name. */
  get(name: string): string | undefined {
    return this.#pairs.find(([each]) => each === name)?.[1];
  }

  /** Case-insensitive lookup, for headers that the signer has moved into the query string. */
  getAnyCase(name: string): string | undefined {
    return this.#pairs.find(([each]) => each.toLowerCase() === name)?.[1];
  }

  /** The parameters as they are signed: without the signature, which cannot cover itself. */
  canonical(): string {
    if (this.#pairs.length === 0) return '';
    return this.#pairs
      .filter(([name]) => name !== 'X-Amz-Signature')
      .map(([name, value]) => [encoded(name), encoded(value)] as const)
      .sort(([a, x], [b, y]) => order(a, b) || order(x, y))
      .map((pair) => pair.join('='))
      .join('&');
  }
}

function pairsOf(text: string): readonly Pair[] {
  return text
    .split('&')
    .filter((part) => part !== '')
    .map(pairOf);
}

function pairOf(part: string): Pair {
  const equals = part.indexOf('=');
  return equals < 0
    ? [decoded(part), '']
    : [decoded(part.slice(0, equals)), decoded(part.slice(equals + 1))];
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) return text;
    throw error;
  }
}

/** Percent-encodes everything but letters, digits and - . _ ~ (RFC 3986). */
function encoded(text: string): string {
  const hex = (sign: string): string => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(text).replace(/[!'()*]/g, hex);
}

/** Fully percent-encodes a path. S3 clients sign this form, but may send the path unescaped. */
export function escapedPath(path: string): string {
  return path
    .split('/')
    .map((segment) => encoded(decoded(segment)))
    .join('/');
}

function order(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
