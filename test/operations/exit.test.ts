/**
 * Tests that a server exits with the documented code on shutdown, whatever its queries are doing.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterEach, expect, test } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../support/servers/tessera.ts';

let server: Tessera | undefined;
afterEach(async () => {
  await server?.kill();
  server = undefined;
});

const NUMBERS = 'UNNEST(sequence(1, 10000))';
/** In older versions of Node, the exit code is lost when a query keeps the process from ending. */
const codeOr = (code: number): unknown =>
  'execve' in process ? code : expect.toBeOneOf([code, null]);

/** This query would run for days. */
const CROSS_JOIN = `SELECT count(*) FROM ${NUMBERS} a(x), ${NUMBERS} b(y), ${NUMBERS} c(z) WHERE x * y % 7 = z % 5`;
/** This value is computed while the statement is planned, which nothing can interrupt. */
const CONSTANT = `SELECT cardinality(filter(sequence(1, 10000), x -> cardinality(filter(sequence(1, 10000),
  y -> cardinality(filter(sequence(1, 10000), z -> x * y % 7 = z % 5)) > 0)) > 0))`;

async function startBusy(...statements: readonly string[]): Promise<Tessera> {
  server = await startTessera();
  for (const QueryString of statements) {
    server.query.send(new QueryCommand({ QueryString })).catch(() => {});
  }
  await setTimeout(1000);
  return server;
}

test('a second signal stops a server with one query executing and one being planned', async () => {
  const { pid, stop } = await startBusy(CROSS_JOIN, CONSTANT);
  const stopped = stop();
  await setTimeout(300);
  process.kill(pid, 'SIGTERM');
  expect(await stopped).toEqual(codeOr(130));
});

test('a server exits after draining even if a query is still running', async () => {
  const { stop } = await startBusy(CONSTANT);
  expect(await stop()).toEqual(codeOr(0));
});

test('a server exits if its parent npm process died during startup', async () => {
  const program = join(process.cwd(), 'bin', 'tessera.cjs');
  // The shell exits at once, as it does when its npm is killed, and orphans the server.
  const command = `${process.execPath} ${program} serve --in-memory --port 0 --auth none & echo $!`;
  const npm = spawn('sh', ['-c', command], {
    env: { ...process.env, npm_lifecycle_event: 'start' },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let output = '';
  npm.stdout.on('data', (text) => (output += String(text)));
  const hasEnded = once(npm.stdout, 'end').then(() => true);
  const isOver = await Promise.race([hasEnded, setTimeout(60_000, false)]);
  if (!isOver) process.kill(Number.parseInt(output, 10), 'SIGKILL');
  expect(isOver).toBe(true);
});

test.each(['SIGTERM', 'SIGKILL'] as const)('%s to `npm start` stops the server', async (signal) => {
  // `npm start` of the project itself could build first, while other tests use what is built.
  const directory = await makeDataDir();
  const start = `node ${join(process.cwd(), 'bin', 'tessera.cjs')} serve --in-memory`;
  await writeFile(join(directory, 'package.json'), JSON.stringify({ scripts: { start } }));
  const args = ['start', '--', '--port', '0', '--auth', 'none'];
  const npm = spawn('npm', args, { cwd: directory, stdio: ['ignore', 'pipe', 'ignore'] });
  let output = '';
  while (!output.includes(' demo ')) output += String(await once(npm.stdout, 'data'));
  const url = /API\s+(http:\/\/\S+)/.exec(output)?.[1];
  expect((await fetch(`${url}/health`)).status).toBe(200);
  npm.kill(signal);
  const answers = () =>
    fetch(`${url}/health`).then(
      () => true,
      () => false,
    );
  await expect.poll(answers).toBe(false);
  await rm(directory, { recursive: true });
});
