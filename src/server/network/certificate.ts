/**
 * This process's TLS certificate, and the CAs with which it verifies peers. The files are reloaded
 * when they change; invalid contents are logged once and ignored.
 *
 * An expired certificate is accepted at startup, because clients then reject it with a clear
 * reason, which helps more than a server that is down. On reload, an expired certificate never
 * replaces a valid one.
 */
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { followFiles } from '../../host/files/followed-file.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  type Certificate,
  certificateOf,
  firstCertificate,
  InvalidCertificate,
  isTimely,
  type OwnCertificate,
  readCertificate,
  readPem,
} from '../../host/tls/certificate.ts';

export interface Certificates {
  /** Undefined for a process that speaks plain HTTP. */
  readonly own: OwnCertificate | undefined;
  /** Returns the CA certificates, as PEM, that are trusted in addition to the system's. */
  readonly authorities: () => string;
}

/** Throws InvalidCertificate. */
export function openCertificates(config: Config, logger: Logger): Certificates {
  return { own: openCertificate(config, logger), authorities: openAuthorities(config, logger) };
}

function openCertificate({ tls }: Config, logger: Logger): OwnCertificate | undefined {
  if (tls === undefined) return undefined;
  const callbacks: ((certificate: Certificate) => void)[] = [];
  let current = readCertificate(tls);
  if (!isTimely(current, systemClock.nowMs())) {
    const { validFrom, validTo } = current.own;
    logger.warn({ ...tls, validFrom, validTo }, 'the certificate is expired or not yet valid');
  }
  const failed = (err: unknown): void => {
    logger.error({ err, ...tls }, 'the certificate cannot be renewed; keeping the current one');
  };
  followFiles({
    disk: nodeDisk,
    timers: systemTimers,
    paths: [tls.certFile, tls.keyFile],
    texts: [current.cert, current.key],
    failed,
    changed(texts) {
      try {
        current = later(current, certificateOf(texts, tls));
      } catch (error) {
        if (!(error instanceof InvalidCertificate)) throw error;
        failed(error);
        return;
      }
      logger.info({ ...tls, validTo: current.own.validTo }, 'the certificate has been renewed');
      for (const callback of callbacks) callback(current);
    },
  });
  return { current: () => current, onRenewal: (callback) => void callbacks.push(callback) };
}

/** Returns the next certificate. Throws InvalidCertificate if the one in use is better. */
function later(current: Certificate, next: Certificate): Certificate {
  const nowMs = systemClock.nowMs();
  if (isTimely(next, nowMs) || !isTimely(current, nowMs)) return next;
  const { validFrom, validTo } = next.own;
  throw new InvalidCertificate(`the new certificate is valid from ${validFrom} until ${validTo}`);
}

/** A single server has no peers to verify. */
function openAuthorities(
  { cluster, cellsFile, authoritiesFile: path }: Config,
  logger: Logger,
): () => string {
  if ((cluster ?? cellsFile) === undefined || path === undefined) return () => '';
  const check = (text: string) => firstCertificate('tls-ca', path, text);
  let authorities = readPem('tls-ca', path);
  check(authorities);
  const failed = (err: unknown): void => {
    logger.error({ err, path }, 'the CA file cannot be used; keeping the last valid version');
  };
  followFiles({
    disk: nodeDisk,
    timers: systemTimers,
    paths: [path],
    texts: [authorities],
    failed,
    changed([text = '']) {
      try {
        check(text);
        authorities = text;
      } catch (error) {
        if (!(error instanceof InvalidCertificate)) throw error;
        failed(error);
      }
    },
  });
  return () => authorities;
}
