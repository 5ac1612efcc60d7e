/**
 * The system's trusted CA certificates.
 *
 * The list bundled with Node.js lacks CAs that an administrator has added, so it is used only where
 * the system has no trust store, such as in minimal containers.
 */
import { readFileSync } from 'node:fs';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import type { Certificate } from './certificate.ts';

/** Locations of the system trust store. The first one that exists is used. */
const SYSTEM_FILES = [
  // Debian, Ubuntu, Arch Linux
  '/etc/ssl/certs/ca-certificates.crt',
  // Fedora, Red Hat
  '/etc/pki/tls/certs/ca-bundle.crt',
  // SUSE
  '/etc/ssl/ca-bundle.pem',
  // Alpine, macOS, BSD
  '/etc/ssl/cert.pem',
];

/** Environment variables that give Node.js and the AWS SDKs additional CA certificates. */
const FURTHER_FILES = ['NODE_EXTRA_CA_CERTS', 'AWS_CA_BUNDLE'];

/** In PEM form, as `node:tls` takes them. */
function systemAuthorities(): readonly string[] {
  const found = textOfFirst([process.env['SSL_CERT_FILE'] ?? '', ...SYSTEM_FILES]);
  const added = FURTHER_FILES.map((name) => textOfFirst([process.env[name] ?? '']) ?? '');
  return [...(found === undefined ? rootCertificates : [found]), ...added].filter(Boolean);
}

/**
 * Returns a client context that trusts the system's CAs and `authorities`. `certificate` is the
 * client certificate for mutual TLS. Creating a context takes about 100 ms.
 */
export function secureContext(authorities = '', certificate?: Certificate): SecureContext {
  const ca = [...systemAuthorities(), authorities].filter(Boolean);
  return createSecureContext({ ca, cert: certificate?.cert, key: certificate?.key });
}

function textOfFirst(files: readonly string[]): string | undefined {
  for (const file of files) {
    try {
      return readFileSync(file, 'utf8');
    } catch {
      // The next one may exist.
    }
  }
  return undefined;
}
