/** Tests the commands as scripts see them: exit codes, data on stdout, and messages on stderr. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../../harness/needs.ts';
import { withoutOverridden } from '../../support/servers/server-flags.ts';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';

let server: Tessera;
let open: Tessera;

beforeAll(async () => {
  server = await startTessera();
  open = await startTessera({ args: ['--in-memory', '--auth', 'none'] });
});

afterAll(async () => {
  await server.dispose();
  await open.dispose();
});

/**
 * An environment without any server or credentials, in which none can be found over the network.
 */
const NOBODY = {
  AWS_ENDPOINT_URL: undefined,
  AWS_ENDPOINT_URL_TIMESTREAM_QUERY: undefined,
  AWS_ENDPOINT_URL_TIMESTREAM_WRITE: undefined,
  AWS_ACCESS_KEY_ID: undefined,
  AWS_SECRET_ACCESS_KEY: undefined,
  AWS_PROFILE: undefined,
  AWS_CONFIG_FILE: '/nowhere',
  AWS_SHARED_CREDENTIALS_FILE: '/nowhere',
  AWS_EC2_METADATA_DISABLED: 'true',
};

const query = (sql: string, ...args: readonly string[]) =>
  runCommand(
    ['query', sql, ...withoutOverridden(['--data', `${tmpdir()}/tessera-nowhere`, ...args])],
    NOBODY,
  );

describe('tessera query', () => {
  test('prints CSV to a pipe and exits with 0', async () => {
    const { url: endpoint, dataDir } = server;
    const sql = `SELECT 1 AS a, 'x,"y' AS b, NULL AS c`;
    const answer = await query(sql, '--endpoint', endpoint, '--data', dataDir);
    expect(answer).toEqual({ code: 0, stdout: 'a,b,c\n1,"x,""y",\n', stderr: '' });
  });

  test('exits with 1 when the statement is rejected', async () => {
    const { url: endpoint, dataDir } = server;
    const answer = await query('SELEC 1', '--endpoint', endpoint, '--data', dataDir);
    expect(answer).toMatchObject({ code: 1, stdout: '' });
    expect(answer.stderr).toMatch(
      /^tessera: ValidationException: .*line 1:1\n {2}SELEC 1\n {2}\^ /,
    );
  });

  test('exits with 3 when no server responds, even without credentials', async () => {
    const answer = await query('SELECT 1', '--endpoint', 'http://127.0.0.1:1');
    expect(answer).toMatchObject({ code: 3, stdout: '' });
    expect(answer.stderr).toMatch(
      /^tessera: no server answers at http:\/\/127.0.0.1:1 \(from --endpoint\): ECONNREFUSED/,
    );
  });

  test('needs no credentials if the server accepts any, and no scheme in the address', async () => {
    const { host } = new URL(open.url);
    expect(await query('SELECT 1 AS a', '--endpoint', host)).toMatchObject({
      code: 0,
      stdout: 'a\n1\n',
    });
  });

  test('reports an endpoint that responds but is not Timestream', async () => {
    const other = createServer((_, response) => response.end('<html></html>'));
    await once(other.listen(0, '127.0.0.1'), 'listening');
    const { port } = other.address() as AddressInfo;
    const { code, stderr } = await query('SELECT 1', '--endpoint', `http://127.0.0.1:${port}`);
    other.close();
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^tessera: the server at \S+ \(from --endpoint\) is not Timestream-compatible: .*\n$/,
    );
  });

  test('says where to find the keys when the server requires one', async () => {
    const answer = await query('SELECT 1', '--endpoint', server.url);
    expect(answer).toMatchObject({ code: 1, stdout: '' });
    expect(answer.stderr).toMatch(/does not know this access key\. .*--data\.\n$/);
  });
});

test('a command does not fetch AWS credentials from the instance metadata service', async () => {
  let asked = 0;
  const metadata = createServer((_, response) => {
    asked += 1;
    response.writeHead(404).end();
  });
  await once(metadata.listen(0, '127.0.0.1'), 'listening');
  const { port } = metadata.address() as AddressInfo;
  const { code } = await runCommand(
    ['query', 'SELECT 1', '--endpoint', open.url, '--data', `${tmpdir()}/tessera-nowhere`],
    {
      ...NOBODY,
      AWS_EC2_METADATA_DISABLED: undefined,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://127.0.0.1:${port}`,
    },
  );
  metadata.close();
  expect({ code, asked }).toEqual({ code: 0, asked: 0 });
});

test('a table fits into a narrow terminal', needs('util-linux'), async () => {
  const sql = "SELECT 'a long text that no narrow terminal has room for' AS a, 1 AS b";
  const program = `${process.execPath} bin/tessera.cjs`;
  const command = `stty cols 40; ${program} query "${sql}" --data ${server.dataDir}`;
  const terminal = spawn('script', ['-qec', command, '/dev/null'], {
    env: { ...process.env, ...NOBODY, NO_COLOR: '1' },
  });
  let output = '';
  terminal.stdout.on('data', (text) => (output += String(text)));
  await once(terminal, 'close');
  const lines = output.split('\r\n');
  expect(lines).toContainEqual(expect.stringMatching(/^│ varchar +│ integer │$/));
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(40);
});

test('a banner that goes to a pipe has no secret, and says how to get it', () => {
  expect(server.banner()).not.toContain(server.secretAccessKey);
  expect(server.banner()).not.toContain('#sign-in');
  expect(server.banner()).toContain(` env --data '${server.dataDir}'`);
});

test('tessera env prints what another terminal needs', async () => {
  const { code, stdout, stderr } = await runCommand(['env', '--data', server.dataDir], NOBODY);
  expect({ code, lines: stdout.split('\n') }).toEqual({
    code: 0,
    lines: [
      `export AWS_ENDPOINT_URL_TIMESTREAM_WRITE=${server.url}`,
      `export AWS_ENDPOINT_URL_TIMESTREAM_QUERY=${server.url}`,
      expect.stringContaining(`AWS_SECRET_ACCESS_KEY=${server.secretAccessKey}`),
      '',
    ],
  });
  expect(stderr).toContain(`Console: ${server.url}/console#sign-in=${server.accessKeyId}:`);
  const nobody = await runCommand(['env', '--data', `${tmpdir()}/tessera-nowhere`], NOBODY);
  expect(nobody).toMatchObject({ code: 3, stdout: '' });
  expect(nobody.stderr).toMatch(/^tessera: no server is ready on .* serve`/);
});

test.each([
  ['an unknown command', ['nonsense']],
  ['an unknown option', ['serve', '--nonsense']],
  ['a missing argument', ['query']],
  ['a choice that is none', ['serve', '--auth', 'basic']],
  ['a value out of range', ['serve', '--port', '65536']],
])('a command line with %s exits with 2', async (_, args) => {
  const { code, stdout, stderr } = await runCommand(args);
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
  expect(stderr).toMatch(/^tessera: [^\n]+\n$/);
});

test.each([
  [['serve', '--prot', '0'], undefined, 'Did you mean --port?'],
  [['qurey', 'SELECT 1'], undefined, 'Did you mean query?'],
  [['query', '--endpoint', 'http://127.0.0.1:1', 'SELECT 1'], 'TESSERA_DAT', 'TESSERA_DATA?'],
  [['serve', '--port', '0', '--data', '/dev/null/none'], 'TESSERA_PROT', 'TESSERA_PORT?'],
] as const)('%j with %j prints a suggestion', async (args, variable, suggestion) => {
  const environment = variable === undefined ? {} : { [variable]: 'x' };
  const { stderr } = await runCommand(args, { ...NOBODY, ...environment });
  expect(stderr).toContain(suggestion);
});

/**
 * Settings that people have in their shells for AWS, and for other products that speak its
 * protocols.
 */
const SOMETHING_ELSE = {
  ...NOBODY,
  AWS_ACCESS_KEY_ID: 'ASIAEXPIRED',
  AWS_SECRET_ACCESS_KEY: 'of another account',
  AWS_SESSION_TOKEN: 'expired',
  AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
  AWS_USE_FIPS_ENDPOINT: 'true',
};

describe('the server running on the data directory', () => {
  const ask = (dataDir: string, environment = {}) =>
    runCommand(['query', 'SELECT 1 AS a', '--data', dataDir], {
      ...SOMETHING_ELSE,
      ...environment,
    });

  const expectNone = async (dataDir: string) => {
    const { code, stderr } = await ask(dataDir);
    expect(code).toBe(3);
    expect(stderr).toContain(`no server runs on ${dataDir}`);
  };

  test('is discovered with its port and key, whatever the environment sets for other services', async () => {
    const found = { code: 0, stdout: 'a\n1\n', stderr: '' };
    expect(await ask(server.dataDir)).toEqual(found);
    const profile = { AWS_ACCESS_KEY_ID: undefined, AWS_PROFILE: 'work' };
    expect(await ask(server.dataDir, profile)).toEqual(found);
    const variable = { TESSERA_DATA: server.dataDir };
    const answer = await runCommand(['query', 'SELECT 1 AS a'], { ...SOMETHING_ELSE, ...variable });
    expect(answer).toEqual(found);
  });

  test('is named in the output of commands that change its users', async () => {
    const user = (...args: string[]) => runCommand(['user', ...args, '--data', server.dataDir]);
    const made = await user('create', 'grafana', '--json');
    expect(made).toMatchObject({
      code: 0,
      stderr: `Writing to ${server.url} (the server of ${server.dataDir})\n`,
    });
    expect(await user('list')).toMatchObject({ code: 0, stderr: '' });
  });

  test('is found when it keeps its data in memory, unless it was killed', async () => {
    expect(await ask(open.dataDir)).toMatchObject({ code: 0 });
    const inMemory = await startTessera({ args: ['--in-memory'] });
    expect(await ask(inMemory.dataDir)).toMatchObject({ code: 0 });
    await inMemory.kill();
    await expectNone(inMemory.dataDir);
    await inMemory.dispose();
  });

  test('has lower precedence than a Timestream endpoint variable, unless --data is given', async () => {
    const given = { AWS_ENDPOINT_URL_TIMESTREAM_QUERY: 'http://127.0.0.1:2' };
    expect(await ask(server.dataDir, given)).toMatchObject({ code: 0 });
    const directory = { TESSERA_DATA: server.dataDir };
    const { code, stderr } = await runCommand(['query', 'SELECT 1'], { ...given, ...directory });
    expect(code).toBe(3);
    expect(stderr).toContain('http://127.0.0.1:2 (from AWS_ENDPOINT_URL_TIMESTREAM_QUERY)');
  });

  test('is no longer discovered after it has stopped', async () => {
    await server.stop();
    await expectNone(server.dataDir);
  });
});
