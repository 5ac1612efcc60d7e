import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type Authority,
  type KeyPair,
  newAuthority,
} from '../../../test/support/servers/certificates.ts';
import { InvalidCertificate, isFor, isTimely, readCertificate } from './certificate.ts';

const DAY_MS = 86_400_000;

let directory: string;
let authority: Authority;
let pair: KeyPair;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-certificate-'));
  authority = await newAuthority();
  pair = await authority.issue(['ts.example.com', '10.0.0.7']);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function read(cert: string, key: string) {
  const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') };
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  return readCertificate(files);
}

test('accepts a certificate with those of its authorities, and knows what it is for', () => {
  const certificate = read(`${pair.cert}\n${authority.cert}\n`, pair.key);
  const hosts = ['ts.example.com', '10.0.0.7', 'localhost', '127.0.0.1'];
  expect(hosts.map((host) => isFor(certificate, host))).toEqual([true, true, false, false]);
  const timely = [0, -1, 400].map((days) => isTimely(certificate, Date.now() + days * DAY_MS));
  expect(timely).toEqual([true, false, false]);
});

const ENCRYPTED =
  '-----BEGIN ENCRYPTED PRIVATE KEY-----\nMII=\n-----END ENCRYPTED PRIVATE KEY-----';

test.each([
  ['a key in place of the certificate', () => [pair.key, pair.key], /tls-cert .* no certificate/],
  ['a certificate in place of the key', () => [pair.cert, pair.cert], /tls-key .* no private key/],
  ['empty files', () => ['', ''], /tls-cert is '.*cert\.pem'; that file has no certificate in PEM/],
  ['an encrypted key', () => [pair.cert, ENCRYPTED], /that key is encrypted; `openssl pkey`/],
  [
    'the key of another',
    () => [pair.cert, authority.key],
    /key\.pem' does not belong to the first/,
  ],
  [
    'the authority first',
    () => [`${authority.cert}\n${pair.cert}`, pair.key],
    /does not belong to the first certificate .* has to be the server's own/,
  ],
  [
    'a chain that was cut off',
    () => [`${pair.cert}\n${authority.cert.slice(0, 200)}`, pair.key],
    /cert\.pem' and '.*key\.pem' cannot be used: /,
  ],
] as const)('refuses %s, in a sentence', (_, texts, message) => {
  const [cert = '', key = ''] = texts();
  expect(() => read(cert, key)).toThrow(InvalidCertificate);
  expect(() => read(cert, key)).toThrow(message);
});

test('names a file that cannot be read', () => {
  const files = { certFile: join(directory, 'none.pem'), keyFile: join(directory, 'key.pem') };
  expect(() => readCertificate(files)).toThrow(/^tls-cert is '.*none\.pem'; .* read \(ENOENT\)$/);
});
