/**
 * Parts of URLs. For a text that is not a URI by RFC 3986 all parts are NULL. A part that is
 * missing is the empty text, except for the port, which is NULL.
 */
import { defineFunctions } from './define-functions.ts';

interface Uri {
  readonly protocol: string;
  readonly host: string;
  readonly port: string | undefined;
  readonly path: string;
  readonly query: string;
  readonly fragment: string;
}

const PARTS =
  /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;
/** Characters that a URI contains only when escaped. */
const FORBIDDEN = /[\s"<>\\^`{|}\p{Cc}]|%(?![0-9A-Fa-f]{2})/u;
const AUTHORITY = /^(?:[^@]*@)?(\[[0-9A-Fa-f:.]+\]|[^:@]*)(?::(\d*))?$/;

function readUri(text: string): Uri | undefined {
  if (FORBIDDEN.test(text)) return undefined;
  const parts = PARTS.exec(text);
  if (parts === null) return undefined;
  const authority = AUTHORITY.exec(parts[2] ?? '');
  return {
    protocol: parts[1] ?? '',
    host: authority?.[1] ?? '',
    port: authority?.[2],
    path: decoded(parts[3] ?? ''),
    query: decoded(parts[4] ?? ''),
    fragment: decoded(parts[5] ?? ''),
  };
}

/** Decodes percent escapes. Invalid UTF-8 becomes replacement characters. */
function decoded(text: string): string {
  if (!text.includes('%')) return text;
  return text.replace(/(?:%[0-9A-Fa-f]{2})+/g, (escapes) => utf8(escapes.slice(1).split('%')));
}

function utf8(hexBytes: readonly string[]): string {
  const bytes = Uint8Array.from(hexBytes, (hex) => Number.parseInt(hex, 16));
  return new TextDecoder().decode(bytes);
}

/** The value of the first parameter with the name, or '' if the parameter has no value. */
function parameter(text: string, name: string): string | null {
  if (FORBIDDEN.test(text)) return null;
  const query = PARTS.exec(text)?.[4];
  if (query === undefined) return null;
  for (const pair of query.split('&')) {
    const at = pair.indexOf('=');
    const key = at < 0 ? pair : pair.slice(0, at);
    if (decoded(key) === name) return at < 0 ? '' : decoded(pair.slice(at + 1));
  }
  return null;
}

/** Encodes a string as an HTML form does, with a plus for a space. */
function encode(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()~]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll('%20', '+');
}

function decode(text: string): string {
  if (/%(?![0-9A-Fa-f]{2})/.test(text)) {
    throw new Error('URLDecoder: Illegal hex characters in escape (%) pattern');
  }
  return decoded(text.replaceAll('+', ' '));
}

const textPart = (part: Exclude<keyof Uri, 'port'>) => (text: string) =>
  readUri(text)?.[part] ?? null;

export const urlFunctions = defineFunctions({
  'fn_url_extract_protocol(varchar) -> varchar': textPart('protocol'),
  'fn_url_extract_host(varchar) -> varchar': textPart('host'),
  'fn_url_extract_path(varchar) -> varchar': textPart('path'),
  'fn_url_extract_query(varchar) -> varchar': textPart('query'),
  'fn_url_extract_fragment(varchar) -> varchar': textPart('fragment'),
  'fn_url_extract_port(varchar) -> bigint': (text) => {
    const port = readUri(text)?.port;
    return port === undefined || port === '' ? null : BigInt(port);
  },
  'fn_url_extract_parameter(varchar, varchar) -> varchar': parameter,
  'fn_url_encode(varchar) -> varchar': encode,
  'fn_url_decode(varchar) -> varchar': decode,
});
