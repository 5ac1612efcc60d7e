/**
 * The `--ready-file`, for scripts and CI. It exists while the server is ready, and holds connection
 * settings in a format that shells, Docker's `--env-file` and CI systems read:
 *
 *   AWS_ENDPOINT_URL_TIMESTREAM_WRITE=http://127.0.0.1:8453
 *   AWS_ENDPOINT_URL_TIMESTREAM_QUERY=http://127.0.0.1:8453
 *   AWS_REGION=us-east-1
 *   AWS_DEFAULT_REGION=us-east-1
 *   AWS_ACCESS_KEY_ID=…
 *   AWS_SECRET_ACCESS_KEY=…
 *
 * It is written atomically and is readable only by its owner. Each server needs its own path.
 */
import { rmSync } from 'node:fs';
import type { Config } from '../host/config/config.ts';
import type { AccessKey } from '../host/credentials.ts';
import { replaceFile } from '../host/files/replace-file.ts';
import type { Logger } from '../host/logger.ts';

const OWNER_ONLY = 0o600;
/** Addresses that a server can listen on, but that clients cannot connect to everywhere. */
const ANY_ADDRESS = /\/\/(0\.0\.0\.0|\[::\])(?=:)/;

export interface ReadyServer {
  readonly url: string;
  /** Absent when the server has no key of its own. */
  readonly accessKey?: AccessKey | undefined;
}

/**
 * Removes the file before a start, so that nobody mistakes the file of a killed server for that of
 * this one.
 */
export function removeReadyFile({ readyFile }: Config, logger: Logger): void {
  if (readyFile !== undefined) attempt(() => rmSync(readyFile, { force: true }), logger);
}

export function writeReadyFile(config: Config, server: ReadyServer, logger: Logger): void {
  const { readyFile } = config;
  if (readyFile === undefined) return;
  const text = variables(config, server).map((line) => `${line}\n`);
  attempt(() => replaceFile(readyFile, text.join(''), OWNER_ONLY), logger);
}

function variables({ publicUrl, region }: Config, { url, accessKey }: ReadyServer): string[] {
  const reached = publicUrl ?? url.replace(ANY_ADDRESS, '//127.0.0.1');
  return [
    `AWS_ENDPOINT_URL_TIMESTREAM_WRITE=${reached}`,
    `AWS_ENDPOINT_URL_TIMESTREAM_QUERY=${reached}`,
    `AWS_REGION=${region}`,
    `AWS_DEFAULT_REGION=${region}`,
    ...(accessKey === undefined
      ? []
      : [
          `AWS_ACCESS_KEY_ID=${accessKey.accessKeyId}`,
          `AWS_SECRET_ACCESS_KEY=${accessKey.secretAccessKey}`,
        ]),
  ];
}

/**
 * Logs a failure instead of throwing it, because the server works without the file; a container's
 * file system may be read-only.
 */
function attempt(act: () => void, logger: Logger): void {
  try {
    act();
  } catch (error) {
    logger.warn(`the ready-file cannot be written: ${(error as Error).message}`);
  }
}
