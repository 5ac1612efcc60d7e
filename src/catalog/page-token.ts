/**
 * Encodes and decodes the opaque NextToken of the List operations:
 *
 *     base64url( JSON [scope, after…] )  "."  hash32 of it, in base 36
 *
 * `scope` identifies the list by the database's ID, so a token is not valid for a new database with
 * the name of a deleted one. `after` is the last item of the page, so listing resumes correctly
 * despite concurrent creates and deletes. The hash only detects corruption.
 */
import { validation } from '../base/errors.ts';
import { hash32 } from '../base/hash.ts';

export function encodePageToken(scope: string, after: readonly string[]): string {
  const text = Buffer.from(JSON.stringify([scope, ...after])).toString('base64url');
  return `${text}.${hash32(text).toString(36)}`;
}

/**
 * Returns the `after` that encodePageToken() was given for the same scope. Throws
 * ValidationException for any other token.
 */
export function decodePageToken(token: string, scope: string): readonly string[] {
  const [text = '', check, ...more] = token.split('.');
  if (check !== hash32(text).toString(36) || more.length > 0) throw invalidToken();
  const [of, ...after] = parseStrings(Buffer.from(text, 'base64url').toString());
  if (of !== scope) throw invalidToken();
  return after;
}

/** Clients can compute the hash, so a token with a valid hash is still untrusted input. */
function parseStrings(json: string): readonly string[] {
  try {
    const value: unknown = JSON.parse(json);
    return Array.isArray(value) && value.every((text) => typeof text === 'string') ? value : [];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

function invalidToken() {
  return validation('Invalid NextToken.');
}
