/**
 * POST /v1/oauth/tokens, for clients that obtain their bearer token by OAuth 2. A token is an access
 * key, `id:secret`, so the endpoint only verifies and combines what it is sent:
 *
 *     client credentials (RFC 6749)   the id and the secret, in the form or as Basic authorization
 *     token exchange (RFC 8693)       a token, which is returned unchanged
 *
 * Errors have the format of OAuth 2, not that of the catalog.
 */
import { ServiceError } from '../../base/errors.ts';
import { parseForm } from '../../host/network/form.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { page, refusalPage } from './responses.ts';

const CLIENT_CREDENTIALS = 'client_credentials';
const TOKEN_EXCHANGE = 'urn:ietf:params:oauth:grant-type:token-exchange';
const ACCESS_TOKEN = 'urn:ietf:params:oauth:token-type:access_token';
const BASIC = /^\s*basic\s+(\S+)\s*$/i;

/** Returns whether the credentials of a request are valid. */
type Authenticate = (head: RequestHead) => boolean;

export function tokenRoute(authenticate: Authenticate): BufferedRoute {
  return {
    method: 'POST',
    path: '/v1/oauth/tokens',
    handle: (body, head) => respond(parseForm(body), head, authenticate),
    formatError(thrown) {
      const message = thrown instanceof ServiceError ? thrown.message : 'internal error';
      return { ...refusalPage(thrown), body: oauthError('invalid_request', message).body };
    },
  };
}

function respond(form: URLSearchParams, head: RequestHead, authenticate: Authenticate): HttpPage {
  const firstValid = (tokens: readonly string[]) =>
    tokens.find((token) => {
      const headers = { ...head.headers, authorization: `Bearer ${token}` };
      return authenticate({ ...head, headers, query: new URLSearchParams() });
    });
  const grant = form.get('grant_type') ?? CLIENT_CREDENTIALS;
  if (grant === CLIENT_CREDENTIALS) {
    const token = firstValid(clientTokens(form, head));
    return token === undefined ? invalidClient(head) : issued(token);
  }
  if (grant !== TOKEN_EXCHANGE) {
    const text = `grant_type must be ${CLIENT_CREDENTIALS} or ${TOKEN_EXCHANGE}.`;
    return oauthError('unsupported_grant_type', text);
  }
  const error = exchangeError(form);
  if (error !== undefined) return oauthError('invalid_request', error);
  const token = firstValid(form.getAll('subject_token').slice(0, 1));
  if (token !== undefined) return issued(token);
  return oauthError('invalid_request', 'subject_token is not a valid access key, id:secret.');
}

/** RFC 6749 percent-encodes the parts of Basic authorization, but many clients do not. */
function clientTokens(form: URLSearchParams, { headers }: RequestHead): readonly string[] {
  const basic = BASIC.exec(headers['authorization'] ?? '')?.[1];
  if (basic === undefined || form.has('client_secret')) {
    return [`${form.get('client_id') ?? ''}:${form.get('client_secret') ?? ''}`];
  }
  const sent = Buffer.from(basic, 'base64').toString();
  try {
    return [...new Set([decodeURIComponent(sent), sent])];
  } catch {
    return [sent];
  }
}

function exchangeError(form: URLSearchParams): string | undefined {
  if (form.has('actor_token')) return 'actor_token is not supported: a token acts as its own key.';
  if (form.get('subject_token_type') !== ACCESS_TOKEN) {
    return `subject_token_type must be ${ACCESS_TOKEN}.`;
  }
  const requested = form.get('requested_token_type') ?? ACCESS_TOKEN;
  return requested === ACCESS_TOKEN ? undefined : `requested_token_type must be ${ACCESS_TOKEN}.`;
}

function issued(token: string): HttpPage {
  const content = { access_token: token, token_type: 'bearer', issued_token_type: ACCESS_TOKEN };
  return { ...page(content), headers: { 'Cache-Control': 'no-store' } };
}

function invalidClient({ headers }: RequestHead): HttpPage {
  const text = 'Send an access key id and its secret, in the form or as Basic authorization.';
  const refusal = oauthError('invalid_client', text, 401);
  if (!BASIC.test(headers['authorization'] ?? '')) return refusal;
  return { ...refusal, headers: { 'WWW-Authenticate': 'Basic realm="tessera"' } };
}

function oauthError(error: string, description: string, status = 400): HttpPage {
  return page({ error, error_description: description }, status);
}
