/** Gets the access key of a server whose output is a pipe, by following the hint in its banner. */
import { existsSync, readFileSync } from 'node:fs';
import { findRunningServer } from '../../../src/cli/running-server.ts';
import type { AccessKey } from '../../../src/host/credentials.ts';

/** The first key of the banner. Its secret is empty if it is in a ready-file or was supplied. */
export function bannerKey(banner: string): Pick<AccessKey, 'accessKeyId' | 'secretAccessKey'> {
  const [, accessKeyId = ''] = /AWS_ACCESS_KEY_ID=(\S+)/.exec(banner) ?? [];
  return { accessKeyId, secretAccessKey: secretOf(accessKeyId, banner) ?? '' };
}

function secretOf(accessKeyId: string, banner: string): string | undefined {
  const [, printed] = /AWS_SECRET_ACCESS_KEY=(\S+)/.exec(banner) ?? [];
  if (printed !== undefined) return printed;
  const [, dataDir] = / env --data '(.+)'$/m.exec(banner) ?? [];
  const announced = dataDir === undefined ? undefined : findRunningServer(dataDir)?.accessKey;
  if (announced?.accessKeyId === accessKeyId) return announced.secretAccessKey;
  // A server on a full disk cannot announce itself.
  const [, file = dataDir && `${dataDir}/credentials.json`] =
    /is in (.+credentials\.json)$/m.exec(banner) ?? [];
  if (file === undefined || !existsSync(file)) return undefined;
  const { keys } = JSON.parse(readFileSync(file, 'utf8')) as { keys: readonly AccessKey[] };
  return keys.find((key) => key.accessKeyId === accessKeyId)?.secretAccessKey;
}
