/**
 * The server's TLS certificate and private key, in two PEM files. The leaf certificate comes first,
 * followed by the intermediates.
 *
 * The pair is accepted or rejected as a whole. Errors name the setting, its file, and the expected
 * contents. Trust and expiry are not checked on loading.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/** The texts of both files, as `node:tls` takes them. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface Certificate extends KeyPair {
  readonly own: X509Certificate;
}

/** A key pair that may be renewed while the server runs. */
export interface RenewedKeyPair<Pair extends KeyPair = KeyPair> {
  current(): Pair;
  /** Calls back with each renewed pair. */
  onRenewal(callback: (pair: Pair) => void): void;
}

/** The certificate of a server. */
export type OwnCertificate = RenewedKeyPair<Certificate>;

/** Thrown when a file cannot be used. */
export class InvalidCertificate extends Error {
  override readonly name = 'InvalidCertificate';
}

/** Throws InvalidCertificate. */
export function readCertificate(files: CertificateFiles): Certificate {
  const cert = readPem('tls-cert', files.certFile);
  return certificateOf([cert, readPem('tls-key', files.keyFile)], files);
}

/** Throws InvalidCertificate. The name is that of the setting. */
export function readPem(name: string, file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new InvalidCertificate(`${name} is '${file}'; that file cannot be read (${code})`);
  }
}

/** Throws InvalidCertificate. The first text is that of the certificate. */
export function certificateOf(
  [cert = '', key = '']: readonly string[],
  { certFile, keyFile }: CertificateFiles,
): Certificate {
  const own = firstCertificate('tls-cert', certFile, cert);
  if (!own.checkPrivateKey(privateKeyOf(key, keyFile))) {
    throw new InvalidCertificate(
      `the key in '${keyFile}' does not belong to the first certificate in '${certFile}', which ` +
        "has to be the server's own",
    );
  }
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    const { message } = error as Error;
    throw new InvalidCertificate(`'${certFile}' and '${keyFile}' cannot be used: ${message}`);
  }
  return { cert, key, own };
}

/** Throws InvalidCertificate. */
export function firstCertificate(name: string, file: string, text: string): X509Certificate {
  try {
    return new X509Certificate(text);
  } catch {
    throw new InvalidCertificate(`${name} is '${file}'; that file has no certificate in PEM form`);
  }
}

function privateKeyOf(text: string, file: string): KeyObject {
  const refused = (why: string) => new InvalidCertificate(`tls-key is '${file}'; ${why}`);
  if (/\bENCRYPTED\b/.test(text)) {
    throw refused('that key is encrypted; `openssl pkey` writes it without a passphrase');
  }
  try {
    return createPrivateKey(text);
  } catch {
    throw refused('that file has no private key in PEM form');
  }
}

/** Whether the certificate may be shown under this host name or IP address. */
export function isFor({ own }: Certificate, host: string): boolean {
  return (isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) !== undefined;
}

/** The time until which the certificate is valid, in seconds since 1970. */
export function expiryOf({ own }: Certificate): number {
  return Date.parse(own.validTo) / 1000;
}

/** Whether the time is within the certificate's validity period. The signature is not checked. */
export function isTimely({ own }: Certificate, nowMs: number): boolean {
  return Date.parse(own.validFrom) <= nowMs && nowMs <= Date.parse(own.validTo);
}
