/**
 * Tests the claims of docs/guides/containers.md without Docker.
 *
 * The settings, command and health check are read from deploy/Dockerfile, and run as an
 * unprivileged user in directories like those of the image. Servers listen on the loopback address,
 * regardless of the image's setting.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { MINIMAL_ENVIRONMENT } from '../harness/environment.ts';
import { newAuthority } from '../support/servers/certificates.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const PROGRAM = join(ROOT, 'bin', 'tessera.cjs');
const READY_MS_MAX = 100_000;
const ORDINARY_USER = 1000;

/** The user of the image, if this process may become that user and it may read this checkout. */
const user = { uid: ORDINARY_USER, gid: ORDINARY_USER };
const canBeOrdinary =
  process.getuid?.() === 0 &&
  spawnSync(process.execPath, [PROGRAM, '--version'], user).status === 0;
const identity = canBeOrdinary ? user : {};

type Variables = Readonly<Record<string, string>>;

let directory: string;
let server: ChildProcess | undefined;
let output: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-image-'));
  chmodSync(directory, 0o777);
  output = '';
});

afterEach(async () => {
  await stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Runs `serve` with only these settings, and waits for its ready-file. */
async function start(settings: Variables, command = ['serve']): Promise<Variables> {
  const file = join(directory, 'tessera.env');
  const env = {
    ...MINIMAL_ENVIRONMENT,
    TESSERA_PORT: '0',
    TESSERA_DATA: join(directory, 'data'),
    TESSERA_READY_FILE: file,
    ...settings,
  };
  const stdio = ['ignore', 'pipe', 'pipe'] as const;
  server = spawn(process.execPath, [PROGRAM, ...command], { env, stdio: [...stdio], ...identity });
  for (const stream of [server.stdout, server.stderr])
    stream?.on('data', (text) => (output += text));
  const late = performance.now() + READY_MS_MAX;
  while (!existsSync(file)) {
    if (performance.now() > late || server.exitCode !== null) throw new Error(output);
    await setTimeout(50);
  }
  return variablesIn(readFileSync(file, 'utf8'));
}

/** Stops the server, and resolves with its exit code. */
async function stop(): Promise<number | null> {
  const child = server;
  server = undefined;
  if (child === undefined || child.exitCode !== null) return child?.exitCode ?? null;
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  child.kill('SIGTERM');
  return await ended;
}

function variablesIn(text: string): Variables {
  return Object.fromEntries(
    [...text.matchAll(/(\w+)=(\S+)/g)].map(([, name, value]) => [name, value]),
  );
}

/** Runs a query as a user who has only these variables, in a directory without server data. */
function query(variables: Variables): { readonly status: number | null; readonly stdout: string } {
  const env = { ...MINIMAL_ENVIRONMENT, ...variables };
  const args = [PROGRAM, 'query', 'SELECT 41 + 1'];
  return spawnSync(process.execPath, args, { env, cwd: tmpdir(), encoding: 'utf8' });
}

const dockerfile = readFileSync(join(ROOT, 'deploy', 'Dockerfile'), 'utf8').replaceAll('\\\n', '');
const [health = [], command] = [...dockerfile.matchAll(/\bCMD (\[.*\])$/gm)].map(
  ([, list = '']) => JSON.parse(list) as string[],
);

/** Runs the health check of the image with these settings. */
function isHealthy(settings: Variables): boolean {
  const [program = '', ...args] = health;
  return spawnSync(program, args, { env: { ...process.env, ...settings } }).status === 0;
}

test('the image runs as an unprivileged user, becomes healthy, and logs no secret', async () => {
  expect(dockerfile).toMatch(/^USER node$/m);
  const ofImage = (/^ENV (.*)$/m.exec(dockerfile)?.[1] ?? '')
    .replace('=/tmp/', `=${directory}/`)
    .replace('=/data', `=${directory}/data`);
  const port = String((await freePorts(1))[0]);
  const settings = {
    ...variablesIn(ofImage),
    TESSERA_HOST: '127.0.0.1',
    TESSERA_PORT: port,
  };

  expect(isHealthy({ TESSERA_PORT: port })).toBe(false);
  const ready = await start(settings, command);
  expect(isHealthy({ TESSERA_PORT: port })).toBe(true);
  expect(query(ready).stdout).toContain('42');
  await expect.poll(() => output).toContain(ready['AWS_ACCESS_KEY_ID']);
  expect(output).not.toContain(ready['AWS_SECRET_ACCESS_KEY']);
  expect(await stop()).toBe(0);
  expect(existsSync(join(directory, 'tessera.env'))).toBe(false);
});

test('with a certificate and a key from a secret file, it is healthy and accepts no other key', async () => {
  const authority = await newAuthority();
  const { cert, key } = await authority.issue(['ts.example.com', '127.0.0.1']);
  const files = { cert, key, ca: authority.cert };
  const paths = Object.entries(files).map(([name, text]) => {
    const path = join(directory, `${name}.pem`);
    writeFileSync(path, text, { mode: 0o644 });
    return path;
  });
  const [certFile = '', keyFile = '', authorityFile = ''] = paths;
  const secret = join(directory, 'secret');
  writeFileSync(secret, 'from+a/file\n');
  const port = String((await freePorts(1))[0]);
  const settings = {
    TESSERA_PORT: port,
    TESSERA_TLS_CERT: certFile,
    TESSERA_TLS_KEY: keyFile,
    TESSERA_ACCESS_KEY: 'ci',
    TESSERA_SECRET_KEY_FILE: secret,
  };
  const ready = await start(settings);
  expect(ready).toMatchObject({ AWS_ACCESS_KEY_ID: 'ci', AWS_SECRET_ACCESS_KEY: 'from+a/file' });
  expect(isHealthy(settings)).toBe(true);
  expect(ready['AWS_ENDPOINT_URL_TIMESTREAM_QUERY']).toBe(`https://127.0.0.1:${port}`);
  const trusting = { ...ready, NODE_EXTRA_CA_CERTS: authorityFile };
  expect(query(trusting).stdout).toContain('42');
  expect(query({ ...trusting, AWS_SECRET_ACCESS_KEY: 'another' }).status).toBe(1);
  expect(output).not.toContain('from+a/file');
  expect(existsSync(join(directory, 'data', 'credentials.json'))).toBe(false);
});

test('auth none on a container address requires TESSERA_PUBLISHED_ON_LOOPBACK', async () => {
  // This is a loopback address as well, but in a spelling that the server does not recognise.
  const settings = { TESSERA_HOST: '::ffff:127.0.0.1', TESSERA_AUTH: 'none' };
  await expect(start(settings)).rejects.toThrow('TESSERA_PUBLISHED_ON_LOOPBACK=true');
  output = '';
  const ready = await start({ ...settings, TESSERA_PUBLISHED_ON_LOOPBACK: 'true' });
  expect(query({ ...ready, AWS_ACCESS_KEY_ID: 'whatever' }).stdout).toContain('42');
});

test("the guide's script starts a server, and exports its connection settings", () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'containers.md'), 'utf8');
  const lines = /```sh\n(rm -f tessera\.env\n[\s\S]*?)```/.exec(guide)?.[1] ?? '';
  const program = `'${process.execPath}' '${PROGRAM}'`;
  const script = [
    lines.replace('npx tessera', program),
    `${program} query "SELECT 41 + 1"`,
    'kill $!',
    'wait $!',
  ].join('\n');
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script], {
    cwd: directory,
    env: MINIMAL_ENVIRONMENT,
    encoding: 'utf8',
    timeout: READY_MS_MAX,
  });
  expect(status, stderr).toBe(0);
  expect(stdout).toMatch(/^42$/m);
});
