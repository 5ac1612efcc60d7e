/**
 * A baseline Node server that runs in a child process and only replays canned responses. It shows
 * the cost of HTTP and the client without any database work.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { assertDefined } from '../../src/base/assert.ts';
import { childMessage } from './child-message.ts';

const SELF = fileURLToPath(import.meta.url);

export class BareServer {
  readonly port: number;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, port: number) {
    this.#child = child;
    this.port = port;
  }

  static async start(): Promise<BareServer> {
    const child = fork(SELF);
    return new BareServer(child, (await childMessage(child)) as number);
  }

  get pid(): number {
    return assertDefined(this.#child.pid, 'a running process');
  }

  /** Sets the response bodies, which the server then sends round-robin. */
  async respondWith(bodies: readonly string[]): Promise<void> {
    this.#child.send(bodies);
    await childMessage(this.#child);
  }

  stop(): void {
    this.#child.kill();
  }
}

if (process.argv[1] === SELF && process.send !== undefined) {
  let bodies: readonly Buffer[] = [];
  let next = 0;
  const server = createServer((request, response) => {
    request.resume().once('end', () => {
      const body = bodies[next++ % bodies.length]!;
      response.writeHead(200, { 'content-length': body.length }).end(body);
    });
  });
  process.on('message', (texts: readonly string[]) => {
    bodies = texts.map((text) => Buffer.from(text));
    next = 0;
    process.send?.('ready');
  });
  // Exit when the benchmark exits, even if it crashes.
  process.once('disconnect', () => process.exit());
  server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));
}
