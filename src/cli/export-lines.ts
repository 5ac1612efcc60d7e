/** The `export` lines in the startup banner, which set the AWS SDK environment variables. */
import { resolve } from 'node:path';
import type { AccessKey } from '../host/credentials.ts';

export function endpointLines(url: string): readonly string[] {
  return [
    `    export AWS_ENDPOINT_URL_TIMESTREAM_WRITE=${url}`,
    `    export AWS_ENDPOINT_URL_TIMESTREAM_QUERY=${url}`,
  ];
}

/** A console URL that signs in automatically. The fragment after `#` never leaves the browser. */
export function consoleLink(url: string, key: AccessKey | undefined, region: string): string {
  if (key === undefined) return `${url}/console`;
  const parts = [key.accessKeyId, key.secretAccessKey, region].map(encodeURIComponent);
  return `${url}/console#sign-in=${parts.join(':')}`;
}

/** The AWS CLI and boto3 know the second name only. */
export function regionText(region: string): string {
  return `AWS_REGION=${region} AWS_DEFAULT_REGION=${region}`;
}

export function keyText({ accessKeyId, secretAccessKey }: AccessKey): string {
  return `AWS_ACCESS_KEY_ID=${accessKeyId} AWS_SECRET_ACCESS_KEY=${secretAccessKey}`;
}

/** Whether a banner may show secrets. Output to a pipe or a file ends up in logs. */
export function isTerminalOutput(): boolean {
  return process.stdout.isTTY === true;
}

/** The key without its secret, followed by a shell comment that says how to get the secret. */
export function keyIdText({ accessKeyId }: AccessKey, hint: string): string {
  return `AWS_ACCESS_KEY_ID=${accessKeyId}   # ${hint}`;
}

/** A key from a credentials file, as a banner shows it. */
export function bannerKeyText(key: AccessKey, credentialsFile: string): string {
  if (isTerminalOutput()) return keyText(key);
  return keyIdText(key, `its secret key is in ${resolve(credentialsFile)}`);
}

/** Replaces a wildcard listen address, as used in containers, with localhost. */
export function fromHere(url: string): string {
  return url.replace(/\/\/(?:0\.0\.0\.0|\[::\])(?=:|$)/, '//localhost');
}
