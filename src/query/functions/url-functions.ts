/** The SQL functions for URLs. */
import { percentDecoded, readUri, urlComponent, urlParameter } from '../../base/text/url.ts';
import { defineFunctions } from './define-functions.ts';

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
  return percentDecoded(text.replaceAll('+', ' '));
}

export const urlFunctions = defineFunctions({
  'fn_url_extract_protocol(varchar) -> varchar': urlComponent('protocol'),
  'fn_url_extract_host(varchar) -> varchar': urlComponent('host'),
  'fn_url_extract_path(varchar) -> varchar': urlComponent('path'),
  'fn_url_extract_query(varchar) -> varchar': urlComponent('query'),
  'fn_url_extract_fragment(varchar) -> varchar': urlComponent('fragment'),
  'fn_url_extract_port(varchar) -> bigint': (text) => {
    const port = readUri(text)?.port;
    return port === undefined || port === '' ? null : BigInt(port);
  },
  'fn_url_extract_parameter(varchar, varchar) -> varchar': urlParameter,
  'fn_url_encode(varchar) -> varchar': encode,
  'fn_url_decode(varchar) -> varchar': decode,
});
