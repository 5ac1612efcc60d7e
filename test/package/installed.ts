/**
 * Helpers for the package tests: running npm with the test's Node, and a smoke test of an installed
 * program.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, onTestFinished } from 'vitest';
import { NPM_ONLINE } from '../harness/environment.ts';
import { codeBlockWith } from '../support/clients/guide-blocks.ts';
import { startTessera } from '../support/servers/tessera.ts';

const run = promisify(execFile);
/** Installing from the repository also installs the build dependencies. */
const COMMAND_MS_MAX = 280_000;

interface Place {
  readonly cwd: string;
  /** A directory of programs that is added to the shell's PATH. */
  readonly programs?: string;
}

function pathWith(programs: string | undefined): string {
  return [programs, process.env['PATH']].filter(Boolean).join(':');
}

/** Returns a URL of the file, which is valid until the end of the test. */
export async function serveFile(file: string): Promise<string> {
  const server = createServer((_, response) => createReadStream(file).pipe(response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/${basename(file)}`;
}

/** Runs lines of the shell, and returns their output on stdout. */
export async function shell(lines: string, { cwd, programs }: Place): Promise<string> {
  const { stdout } = await run('sh', ['-c', lines], {
    cwd,
    // The error of a failed command includes stderr, where npm then lists its requests.
    env: { ...process.env, ...NPM_ONLINE, npm_config_loglevel: 'http', PATH: pathWith(programs) },
    timeout: COMMAND_MS_MAX,
  });
  return stdout;
}

/**
 * Starts a server, writes a record, and queries it as the server's banner suggests: with its
 * settings pasted into another shell, and with the command that it names.
 */
export async function expectMainJob(
  options: Place & { readonly program: string; readonly command: string },
): Promise<void> {
  const { program, command } = options;
  const server = await startTessera({ program, cwd: options.cwd });
  try {
    const table = { DatabaseName: 'home', TableName: 'rooms' };
    await server.write.send(new CreateDatabaseCommand(table));
    await server.write.send(new CreateTableCommand(table));
    const record = {
      Dimensions: [{ Name: 'room', Value: 'kitchen' }],
      MeasureName: 'temperature',
      MeasureValue: '21.5',
      Time: String(Date.now()),
    };
    await server.write.send(new WriteRecordsCommand({ ...table, Records: [record] }));
    const banner = server.banner();
    expect(banner).toContain(`  ${command} query "SHOW DATABASES"`);
    const settings = `eval "$(${/run: (.+)$/m.exec(banner)?.[1]} 2> /dev/null)"`;
    const sql = 'SELECT room, measure_value::double AS degrees FROM home.rooms';
    const answer = await shell(`${settings}\n${command} query "${sql}"`, options);
    expect(answer).toBe('room,degrees\nkitchen,21.5\n');
  } finally {
    await server.dispose();
  }
}

/** Follows the README in a project that has the package as a dependency. */
export async function expectReadmeExamples(cwd: string): Promise<void> {
  const program = join(cwd, 'node_modules', '.bin', 'tessera');
  const server = await startTessera({ program, cwd, dataDir: join(cwd, 'tessera-data') });
  try {
    const [, copy] = /`(cp -r node_modules.*?)`/.exec(readFileSync('README.md', 'utf8'))!;
    const lines = `set -e\n${copy}\n${codeBlockWith('README.md', 'examples/measurements')}`;
    expect(await shell(lines, { cwd })).toMatch(/measure_name,time.*\n(.*,sensors,.*\n){10}$/);
    expect(existsSync(join(cwd, 'node_modules/tessera-db/deploy/grafana/hosts.json'))).toBe(true);
  } finally {
    await server.dispose();
  }
}

/** Runs the GitHub Action with `source` as its input `package`, and then a later step of the job. */
export async function expectAction(source: string, place: Place): Promise<void> {
  const { cwd } = place;
  const action = readFileSync(join('deploy', 'github-action', 'action.yml'), 'utf8');
  const [, script = ''] = /^ {6}run: \|\n((?: {8}.*\n)+)/m.exec(action) ?? [];
  const paths = { GITHUB_ENV: join(cwd, 'env'), GITHUB_PATH: join(cwd, 'path') };
  // As in a job, no npm waits for the server.
  const noNpm = { npm_lifecycle_event: undefined };
  // The server stays, as that of a job does, and ends with the group of processes.
  const step = spawn('bash', ['--noprofile', '-eo', 'pipefail', '-c', script], {
    cwd,
    detached: true,
    env: {
      ...process.env,
      ...NPM_ONLINE,
      ...noNpm,
      ...paths,
      PATH: pathWith(place.programs),
      RUNNER_TEMP: cwd,
      PACKAGE: source,
      GITHUB_ACTION_PATH: join(process.cwd(), 'deploy', 'github-action'),
      FLAGS: '--in-memory --port 0',
    },
    stdio: 'inherit',
  });
  expect((await once(step, 'exit'))[0]).toBe(0);
  try {
    const programs = readFileSync(paths.GITHUB_PATH, 'utf8').trim();
    const settings = `set -a; . ${paths.GITHUB_ENV}; set +a`;
    const answer = await shell(`${settings}; tessera query "SELECT 41 + 1"`, { cwd, programs });
    expect(answer).toBe('_col0\n42\n');
  } finally {
    process.kill(-step.pid!);
  }
}
