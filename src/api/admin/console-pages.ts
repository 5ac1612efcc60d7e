/**
 * Serves the web console from dist/console/. `/` redirects to it.
 *
 *   /console          the page, with a fresh CSP nonce for each request
 *   /console/FILE     scripts and styles, with content hashes in their names
 *
 * All URLs in the page are relative, so a proxy can serve the console under a path prefix. The page
 * may only load and run content from this server.
 */
import { gzipSync } from 'node:zlib';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { builtFiles, readBuiltFile } from '../../host/process/program-directory.ts';
import { randomId } from '../../host/random-id.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';

const TYPES: Readonly<Record<string, string>> = {
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
};
const NONCE_LENGTH = 26;
const YEAR_SECONDS = 31_536_000;

const SAFE = {
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
};

/**
 * The command that the page suggests running on the server. The page is unauthenticated, so it must
 * not reveal a local path.
 */
const SHOWN_COMMAND = /[/\\]/.test(OWN_COMMAND) ? '' : OWN_COMMAND;

interface Asset {
  readonly plain: Buffer;
  readonly gzip: Buffer;
}

export function consoleRoutes(): readonly BufferedRoute[] {
  const files = builtFiles('console').filter((name) => typeOf(name) !== undefined);
  return [
    { method: 'GET', path: '/', handle: () => redirect },
    { method: 'GET', path: '/console', handle: page },
    ...files.map(
      (name): BufferedRoute => ({
        method: 'GET',
        path: `/console/${name}`,
        handle: (_, head) => asset(name, head),
      }),
    ),
  ];
}

function typeOf(name: string): string | undefined {
  return TYPES[name.split('.').at(-1) ?? ''];
}

const redirect: HttpPage = {
  status: 302,
  contentType: 'text/plain',
  body: 'See /console\n',
  headers: { Location: 'console' },
};

const assets = new Map<string, Asset>();

function assetOf(name: string): Asset {
  let found = assets.get(name);
  if (found === undefined) {
    const plain = readBuiltFile('console', name);
    found = { plain, gzip: gzipSync(plain, { level: 9 }) };
    assets.set(name, found);
  }
  return found;
}

function page(): HttpPage {
  const nonce = randomId(NONCE_LENGTH);
  const html = readBuiltFile('console', 'console.html').toString('utf8');
  const body = html.replaceAll('NONCE', nonce).replace('COMMAND', SHOWN_COMMAND);
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    // The editor injects its styles from a script, using this nonce.
    `style-src 'self' 'nonce-${nonce}'`,
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
  const headers = { ...SAFE, 'Content-Security-Policy': policy, 'Cache-Control': 'no-store' };
  return { status: 200, contentType: 'text/html; charset=utf-8', body, headers };
}

function asset(name: string, { headers }: RequestHead): HttpPage {
  const { plain, gzip } = assetOf(name);
  const acceptsGzip = /\bgzip\b/.test(headers['accept-encoding'] ?? '');
  return {
    status: 200,
    contentType: typeOf(name) ?? '',
    body: acceptsGzip ? gzip : plain,
    headers: {
      ...SAFE,
      Vary: 'Accept-Encoding',
      'Cache-Control': `public, max-age=${YEAR_SECONDS}, immutable`,
      ...(acceptsGzip && { 'Content-Encoding': 'gzip' }),
    },
  };
}
