/**
 * A directory in which tests run the commands from the docs, as a reader would. `npm start` and
 * `npx tessera` run the program of this checkout. Nothing in the environment points to another
 * service, whatever a document omits.
 */
import { type ChildProcess, type SpawnSyncReturns, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, vi } from 'vitest';
import { MINIMAL_ENVIRONMENT } from '../../harness/environment.ts';
import { bannerKey } from '../servers/banner-key.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const PROGRAM = `"${process.execPath}" "${join(ROOT, 'bin', 'tessera.cjs')}"`;
const START_MS_MAX = 60_000;

export interface StartedServer {
  readonly url: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export class CommandFolder {
  readonly path = mkdtempSync(join(tmpdir(), 'tessera-guide-'));
  #server: ChildProcess | undefined;

  constructor() {
    mkdirSync(join(this.path, 'bin'));
    // `npm start` of the project itself could build first, while other tests use what is built.
    this.#writeCommand('npm', `[ "$2" = -- ] && shift; shift; exec ${PROGRAM} serve "$@"`);
    this.#writeCommand('npx', `shift; exec ${PROGRAM} "$@"`);
    this.#writeCommand('tessera', `exec ${PROGRAM} "$@"`);
  }

  /** Runs a shell script to completion, stopping at the first failing line. */
  run(script: string, more: NodeJS.ProcessEnv = {}): SpawnSyncReturns<string> {
    const env = { ...this.#environment(), ...more };
    const options = { cwd: this.path, env, encoding: 'utf8' } as const;
    return spawnSync('bash', ['-e', '-c', script], options);
  }

  /** Starts a server, replacing the previous one, and waits until it is ready. */
  async start(command: string): Promise<StartedServer> {
    await this.stop();
    this.#server = spawn('bash', ['-c', `exec ${command}`], {
      cwd: this.path,
      env: this.#environment(),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    // The output of the tests shows the server's warnings and errors, but not its audit log.
    createInterface(this.#server.stderr!).on('line', (line) => {
      if (!line.includes('"trail":')) process.stderr.write(`${line}\n`);
    });
    let banner = '';
    this.#server.stdout?.on('data', (text) => (banner += String(text)));
    const isReady = () => expect(banner).toMatch(/^tessera .* ready[\s\S]*\n$/);
    await vi.waitFor(isReady, { timeout: START_MS_MAX, interval: 50 });
    const [, url = ''] = /API\s+(https?:\/\/\S+)/.exec(banner) ?? [];
    return { url, ...bannerKey(banner) };
  }

  async stop(): Promise<void> {
    if (this.#server === undefined || this.#server.exitCode !== null) return;
    const ended = once(this.#server, 'exit');
    this.#server.kill();
    await ended;
  }

  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.path, { recursive: true, force: true });
  }

  #environment(): NodeJS.ProcessEnv {
    return {
      ...MINIMAL_ENVIRONMENT,
      PATH: `${join(this.path, 'bin')}:${process.env['PATH']}`,
      HOME: this.path,
      TESSERA_PORT: '0',
      TESSERA_LOG_LEVEL: 'warn',
      AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
      // This stops an old client that ignores the endpoint, and would call AWS.
      HTTPS_PROXY: 'http://127.0.0.1:1',
      AWS_ACCESS_KEY_ID: 'none',
      AWS_SECRET_ACCESS_KEY: 'none',
      AWS_PAGER: '',
    };
  }

  #writeCommand(name: string, script: string): void {
    const file = join(this.path, 'bin', name);
    writeFileSync(file, `#!/bin/sh\n${script}\n`);
    chmodSync(file, 0o755);
  }
}
