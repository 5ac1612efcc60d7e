/** Tests third-party S3 clients against the server's buckets: Python libraries and the AWS CLI. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';

/** These versions fit together. */
const PACKAGES = [
  'boto3==1.45.11',
  'aiobotocore==3.12.0',
  's3fs==2027.1.0',
  'duckdb==2.0.0',
  'duckdb-extension-httpfs==2.0.0',
];
const DEBIAN = '/usr/sbin:/usr/bin:/sbin:/bin';

const server = sharedTessera();

function run(command: string, args: readonly string[], more: NodeJS.ProcessEnv = {}) {
  const { status, stdout, stderr } = spawnSync(command, args, {
    encoding: 'utf8',
    env: {
      ...process.env,
      AWS_ENDPOINT_URL: server.url,
      AWS_REGION: 'us-east-1',
      AWS_DEFAULT_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
      ...more,
    },
  });
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  return stdout;
}

describe('of Python', needs('python'), () => {
  let packages: NodeJS.ProcessEnv = {};
  beforeAll(() => {
    packages = pythonPackages(PACKAGES);
  }, 300_000);

  test.each(['boto3', 's3fs', 'duckdb'])('%s writes, copies, reads and removes files', (client) => {
    const script = join('test', 'clients', 'programs', 's3-clients.py');
    run('python3', [script, client], packages);
  });
});

test('AWS CLI v2 copies large files within S3', () => {
  // Another version may stand before Debian's.
  const aws = (...args: readonly string[]) => {
    return run('/usr/bin/aws', ['--endpoint-url', server.url, ...args], { PATH: DEBIAN });
  };
  expect(aws('--version')).toMatch(/^aws-cli\/2/);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-aws-'));
  const file = join(directory, 'large.bin');
  writeFileSync(file, Buffer.alloc(9_000_000, 'tessera'));
  aws('s3', 'mb', 's3://cli-files');
  aws('s3', 'cp', '--no-progress', file, 's3://cli-files/a/large.bin');
  aws('s3', 'sync', '--no-progress', 's3://cli-files/a', 's3://cli-files/b');
  aws('s3', 'cp', '--no-progress', 's3://cli-files/b/large.bin', `${file}.back`);
  expect(readFileSync(`${file}.back`).equals(readFileSync(file))).toBe(true);
  aws('s3', 'rb', '--force', 's3://cli-files');
  rmSync(directory, { recursive: true });
});
