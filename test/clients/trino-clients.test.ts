/** Trino's own clients against the server, unmodified: for Python, Node, Go, JDBC and terminals. */
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import {
  installed,
  npmPackages,
  pythonPackages,
  QUICK_GO_BUILD,
  runInstaller,
} from '../support/clients/installed-tools.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';

const PYTHON_PACKAGES = ['trino==0.341.0', 'sqlalchemy==2.1.11', 'pandas==3.1.2'];
const NODE_PACKAGE = 'trino-client@0.2.9';
const GO_MODULE = 'github.com/trinodb/trino-go-client@v1.6.0';
const JARS = {
  'trino-jdbc-479.jar': 'io.trino:trino-jdbc:479',
  'trino-cli-476-executable.jar': 'io.trino:trino-cli:476:jar:executable',
};
const COPY = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy';

const server = sharedTessera();
/** How clients sign in by plain HTTP. */
const user = `${server.accessKeyId}:${server.secretAccessKey}`;

function run(command: string, args: readonly string[], more: NodeJS.ProcessEnv = {}): string {
  const env = { ...process.env, ...more };
  const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8', env });
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  return stdout;
}

beforeAll(async () => {
  const now = Math.floor(Date.now() / 1000);
  const many = Array.from({ length: 30_000 }, (_, at) => `long,host=h v=${at}i ${now - at}`);
  const lines = [`climate,line=a celsius=21.5,open=false ${now}`, ...many].join('\n');
  const url = `${server.url}/api/v2/write?bucket=plant&create=all&precision=s`;
  const headers = { authorization: `Token ${user}` };
  expect((await fetch(url, { method: 'POST', headers, body: lines })).status).toBe(204);
});

test('Python, SQLAlchemy and pandas', needs('python'), () => {
  const script = join('test', 'clients', 'programs', 'trino-clients.py');
  run('python3', [script, server.url, user], pythonPackages(PYTHON_PACKAGES));
});

test('Node', () => {
  const directory = npmPackages([NODE_PACKAGE]);
  const { accessKeyId, secretAccessKey } = server;
  const script = join('test', 'clients', 'programs', 'trino-client.mjs');
  run(process.execPath, [script, resolve(directory), server.url, accessKeyId, secretAccessKey]);
});

// The first run downloads and compiles the client's dependencies.
test('Go', needs('go'), () => {
  const directory = installed([GO_MODULE], (target) => {
    run('go', ['-C', target, 'mod', 'init', 'client']);
    runInstaller('go', '-C', target, 'get', GO_MODULE.replace('@', '/trino@'));
  });
  const { host } = new URL(server.url);
  const address = `http://${encodeURIComponent(user)}@${host}?catalog=tessera&schema=plant`;
  run('go', [
    '-C',
    directory,
    'run',
    ...QUICK_GO_BUILD,
    resolve('test', 'clients', 'programs', 'trino-client.go'),
    address,
  ]);
});

describe('Java clients', needs('maven'), () => {
  const jar = (name: keyof typeof JARS): string => {
    const directory = installed([name], (target) =>
      runInstaller(
        'mvn',
        '-q',
        '-B',
        COPY,
        `-Dartifact=${JARS[name]}`,
        `-DoutputDirectory=${target}`,
      ),
    );
    return join(directory, name);
  };

  test('the JDBC driver', () => {
    const address = `jdbc:trino://${new URL(server.url).host}/tessera/plant`;
    const program = join('test', 'clients', 'programs', 'TrinoJdbc.java');
    run('java', ['-cp', jar('trino-jdbc-479.jar'), program, address, user]);
  });

  test('the command line', () => {
    const place = ['--server', server.url, '--user', user, '--catalog', 'tessera'];
    const sql = 'USE plant; SELECT line, celsius FROM climate';
    const cli = ['-jar', jar('trino-cli-476-executable.jar'), ...place, '--execute', sql];
    expect(run('java', cli)).toContain('"a","21.5"');
  });
});
