/**
 * Splits URLs into their components. For a string that is not a URI by RFC 3986, all are NULL. A
 * missing component is the empty string, except for the port.
 */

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
/** Matches the usual URLs, which have neither a user nor escapes, in a single pass. */
const PLAIN = /^([a-z]+):\/\/([\w.-]*)(?::(\d*))?(\/[\w.~/-]*)?(?:\?([\w.~/=&+-]*))?$/;

/** The path, the query and the fragment of the result are still escaped. */
export function readUri(text: string): Uri | undefined {
  const plain = PLAIN.exec(text);
  if (plain !== null) {
    const { 1: protocol = '', 2: host = '', 3: port, 4: path = '', 5: query = '' } = plain;
    return { protocol, host, port, path, query, fragment: '' };
  }
  const parts = FORBIDDEN.test(text) ? null : PARTS.exec(text);
  if (parts === null) return undefined;
  const authority = AUTHORITY.exec(parts[2] ?? '');
  return {
    protocol: parts[1] ?? '',
    host: authority?.[1] ?? '',
    port: authority?.[2],
    path: parts[3] ?? '',
    query: parts[4] ?? '',
    fragment: parts[5] ?? '',
  };
}

/** Decodes percent escapes. Invalid UTF-8 becomes replacement characters. */
export function percentDecoded(text: string): string {
  if (!text.includes('%')) return text;
  return text.replace(/(?:%[0-9A-Fa-f]{2})+/g, (escapes) => utf8(escapes.slice(1).split('%')));
}

function utf8(hexBytes: readonly string[]): string {
  const bytes = Uint8Array.from(hexBytes, (hex) => Number.parseInt(hex, 16));
  return new TextDecoder().decode(bytes);
}

/** The value of the first parameter with the name, or '' if the parameter has no value. */
export function urlParameter(text: string, name: string): string | null {
  const fragment = text.indexOf('#');
  const end = fragment < 0 ? text.length : fragment;
  const start = text.indexOf('?') + 1;
  if (start === 0 || start > end || FORBIDDEN.test(text)) return null;
  const escaped = text.slice(start, end);
  const query = escaped.includes('+') ? escaped.replaceAll('+', ' ') : escaped;
  for (let from = 0; from <= query.length;) {
    const next = query.indexOf('&', from);
    const pair = query.slice(from, next < 0 ? undefined : next);
    from += pair.length + 1;
    const at = pair.indexOf('=');
    const key = at < 0 ? pair : pair.slice(0, at);
    if (percentDecoded(key) === name) return at < 0 ? '' : percentDecoded(pair.slice(at + 1));
  }
  return null;
}

/** Returns a function that extracts one component of a URL. */
export function urlComponent(name: Exclude<keyof Uri, 'port'>): (text: string) => string | null {
  const isEscaped = name !== 'protocol' && name !== 'host';
  return (text) => {
    const component = readUri(text)?.[name] ?? null;
    return isEscaped && component !== null ? percentDecoded(component) : component;
  };
}
