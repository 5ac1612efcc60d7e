/**
 * Tests completion in real shells. Lines with Tab keys are typed into a terminal, and a stub named
 * `tessera` records the arguments that the shell calls it with.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';

const PROGRAM = `"${process.execPath}" "${join(process.cwd(), 'bin', 'tessera.cjs')}"`;

/** What each shell is started with, and how it reads the script. */
const SHELLS = {
  bash: {
    command: 'bash --noprofile --rcfile .rc -i',
    rc: 'source <(tessera completion bash)',
  },
  zsh: {
    command: 'ZDOTDIR=$PWD/zsh zsh -d -i',
    rc: 'autoload -U compinit; compinit -u -D; source <(tessera completion zsh)',
  },
  fish: {
    command: 'fish --no-config -i -C "source .rc"',
    rc: 'tessera completion fish | source',
  },
} as const;

/** Names that no server of ours has, and that shells would take apart, replace or run. */
const HARD_NAMES = ["it's my plant", 'a:b\\c', '$(touch ran)'];

let directory: string;
let server: Tessera;
const other = createServer((request, response) => void answerQuery(request, response));
let otherAddress: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-completion-'));
  mkdirSync(join(directory, 'bin'));
  mkdirSync(join(directory, 'zsh'));
  mkdirSync(join(directory, 'new folder'));
  writeFileSync(join(directory, "it's.csv"), '');
  const program = join(directory, 'bin', 'tessera');
  writeFileSync(
    program,
    `#!/bin/sh
case $1 in
  __complete | completion) exec ${PROGRAM} "$@" ;;
esac
{ printf '%s|' "$@"; echo; } >> "${directory}/calls"
`,
  );
  chmodSync(program, 0o755);
  server = await startTessera({ args: ['--in-memory'] });
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant-1' }));
  await server.write.send(
    new CreateTableCommand({ DatabaseName: 'plant-1', TableName: 'sensors.raw' }),
  );
  await once(other.listen(0, '127.0.0.1'), 'listening');
  otherAddress = `127.0.0.1:${(other.address() as AddressInfo).port}`;
});

afterAll(async () => {
  other.closeAllConnections();
  other.close();
  await server?.dispose();
  rmSync(directory, { recursive: true, force: true });
});

/** Responds to queries as Timestream does, except for some database names. */
async function answerQuery(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { QueryString } = (await json(request)) as { QueryString: string };
  if (QueryString.includes('silent')) return;
  if (QueryString.includes('broken')) return void request.socket.destroy();
  response.setHeader('Content-Type', 'application/x-amz-json-1.0');
  const Rows = HARD_NAMES.map((name) => ({ Data: [{ ScalarValue: name }] }));
  const ColumnInfo = [{ Name: 'Database', Type: { ScalarType: 'VARCHAR' } }];
  response.end(JSON.stringify({ QueryId: 'Q', ColumnInfo, Rows }));
}

const environment = () => ({
  ...process.env,
  PATH: `${join(directory, 'bin')}:${process.env['PATH']}`,
  HOME: directory,
  TERM: 'xterm',
  LC_ALL: 'C.UTF-8',
  TESSERA_DATA: server.dataDir,
  AWS_ENDPOINT_URL_TIMESTREAM_QUERY: undefined,
});

/** Types the lines into the shell, and returns the arguments of each call that they became. */
async function callsAfter(shell: keyof typeof SHELLS, lines: readonly string[]) {
  const { command, rc } = SHELLS[shell];
  rmSync(join(directory, 'calls'), { force: true });
  for (const name of ['.rc', 'zsh/.zshrc']) writeFileSync(join(directory, name), `${rc}\n`);
  const terminal = spawn('script', ['-qec', command, '/dev/null'], {
    cwd: directory,
    env: environment(),
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let output = '';
  terminal.stdout.on('data', (text) => (output += String(text)));
  // The end of the input would end the shell before it has read all of it.
  terminal.stdin.write([...lines, 'exit', ''].join('\r'));
  await once(terminal, 'close');
  const calls = readFileSync(join(directory, 'calls'), 'utf8').trimEnd().split('\n');
  return { calls: calls.map((call) => call.split('|').slice(0, -1)), output };
}

describe.each(Object.keys(SHELLS) as (keyof typeof SHELLS)[])('%s', (shell) => {
  test('completes commands, flags, values, names of the running server, and paths', async () => {
    const { calls, output } = await callsAfter(shell, [
      'tessera exp\t --form\tpar\t --table=s\t',
      'tessera import it\t',
      'tessera export --to=new\t',
    ]);
    expect(calls, output).toEqual([
      ['export', '--format', 'parquet', '--table=sensors.raw'],
      ['import', "it's.csv"],
      ['export', expect.stringMatching(/^--to=new folder\/?$/)],
    ]);
  });

  test('writes every name so that it arrives as it is, and runs none', async () => {
    const typed = ['it', 'a:', "'$"];
    const lines = typed.map((word) => `tessera give --endpoint ${otherAddress} ${word}\t`);
    const { calls, output } = await callsAfter(shell, lines);
    expect(
      calls.map((call) => call.at(-1)),
      output,
    ).toEqual(HARD_NAMES);
    expect(existsSync(join(directory, 'ran'))).toBe(false);
  });
});

test.each(['silent', 'broken'])(
  'a %s server yields no completions and no error output',
  async (name) => {
    const line = [
      'tessera',
      'export',
      '--endpoint',
      otherAddress,
      '--database',
      name,
      '--table',
      '',
    ];
    const answer = await runCommand(['__complete', 'fish', ...line], environment());
    expect(answer).toEqual({ code: 0, stdout: 'none\n', stderr: '' });
  },
);
